"""Runs ``helm template`` on a chart in memory, and finds the template that each rendered object comes from."""

import base64
import hashlib
import os
import re
import zlib
from collections.abc import Callable, Mapping, Sequence
from dataclasses import field, replace
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.find.files import CHART
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, DocumentText, ProgramError
from crdkit.checkers.manifests.render import programs
from crdkit.checkers.manifests.render.helm import capabilities
from crdkit.checkers.manifests.render.helm.charts import Package, is_template
from crdkit.checkers.manifests.render.programs import Workspace, WorkspacePath
from crdkit.checkers.manifests.render.tree import Tree

OLDEST: Final = (3, 17)
_VERSION: Final = re.compile(r"v([0-9]{1,4}+)\.([0-9]{1,4}+)")
_MAX_SECRET_BYTES: Final = 1 << 20
_MARGIN: Final = 1.02
"""The factor by which the estimated size of a release may exceed the limit, since Helm's own encoding differs."""
_SOURCE: Final = re.compile(rb"^# Source: [^/\n]+/(.+?)\r?$", re.MULTILINE)


def version_numbers(tree: Tree) -> tuple[int, int]:
    """Return the major and minor version of Helm, or zeros if that is unknown."""
    helm = programs.find(tree, "helm")
    match = _VERSION.search(helm.version) if helm else None
    return (int(match[1]), int(match[2])) if match else (0, 0)


class Values(NamedTuple):
    """A value file. Helm gets its ``content`` as it is, and ``documents`` are the mappings that crdkit finds in it."""

    name: str
    content: bytes
    documents: Sequence[Document]
    error_line: int = 0
    """The first line at which the file is malformed, or 0."""
    advice: str = ""
    """The probable cause of that error, which Helm's message may lack."""

    @classmethod
    def of(cls, values: JsonObject) -> Values:
        """Return a file for some values that crdkit has chosen."""
        return cls("values", json.encode(values), [Document("values", values, DocumentText(b"", 1))])


@record(kw_only=True)
class Command:
    """All inputs of one run of ``helm template``. ``values`` are in increasing precedence."""

    package: Package
    values: Sequence[Values] = ()
    flags: Sequence[str] = ()
    file_parameters: Mapping[str, bytes] = field(default_factory=dict)
    """The content for each key of ``--set-file``."""

    @property
    def encoded_values(self) -> bytes:
        """The values as JSON, in which comments and spelling make no difference."""
        return json.encode([document.value for values in self.values for document in values.documents])

    def with_flags(self, *flags: str) -> Command:
        """Return the command with more flags."""
        return replace(self, flags=[*self.flags, *flags])

    def with_files(self, changed: Package) -> Command:
        """Return the command with some files of the chart added or replaced."""
        return replace(self, package=self.package | changed)

    def with_templates(self, rewrite: Callable[[bytes], bytes]) -> Command:
        """Return the command with the text of each template rewritten."""
        return self.with_files({name: rewrite(text) for name, text in self.package.items() if is_template(name)})

    def digest(self) -> bytes:
        """Return a hash of the chart, the values and all flags but ``--api-versions``."""
        flags = [flag for flag in self.flags if not flag.startswith("--api-versions=")]
        files = {**self.package, **{f"--set-file={key}": data for key, data in self.file_parameters.items()}}
        digest = hashlib.sha256(self.encoded_values + json.encode(flags))
        for part in Workspace(files=files).key():
            digest.update(part)
        return digest.digest()

    def try_run(self, tree: Tree) -> list[Document] | ProgramError:
        """Return the objects, or Helm's failure."""
        try:
            return self.run(tree)
        except ProgramError as error:
            return error

    def run(self, tree: Tree) -> list[Document]:
        """Return the objects, each with its ``template``. Raises `ProgramError`."""
        if (0, 0) < version_numbers(tree) < OLDEST:
            raise ProgramError(f"Helm {OLDEST[0]}.{OLDEST[1]} or later is needed to render charts", 1)
        served_only = capabilities.without_helms_own(self.flags)
        inputs = {f"chart/{name}": served_only(content) for name, content in self.package.items()}
        names = {}
        arguments: list[programs.Argument] = ["helm", "template"]
        for number, values in enumerate(self.values):
            place = f"values-{number}.yaml"
            inputs[place] = served_only(values.content)
            names[place] = values.name
            arguments.append(WorkspacePath(place, prefix="--values="))
        for number, (key, content) in enumerate(self.file_parameters.items()):
            inputs[f"parameter-{number}"] = content
            arguments.append(WorkspacePath(f"parameter-{number}", prefix=f"--set-file={key}="))
        arguments += [*self.flags, "--", WorkspacePath("chart")]
        output = programs.render(tree, arguments, Workspace(files=inputs, names=names))
        templates = _templates_by_line(output, self.package)
        return [
            replace(document, template=templates.get(document.source.first_line, CHART))
            for document in programs.parse(tree, "helm template", output)
        ]


def check_size(command: Command, objects: Sequence[Document]) -> None:
    """Raise `DocumentError` if the record of a release is too large for the Secret in which Helm stores it.

    The record is JSON with the chart's own files in base64, the values and the manifests. It is compressed with gzip,
    and encoded in base64 again. See https://helm.sh/docs/topics/advanced/#storage-backends.
    """
    own_files = [content for name, content in command.package.items() if not name.startswith("charts/")]
    manifests = [document.source.data for document in objects if not document.is_in_crds_directory]
    values = command.encoded_values
    if 2 * (sum(map(len, own_files)) + sum(map(len, manifests)) + len(values)) < _MAX_SECRET_BYTES:
        return
    content = b"".join([*map(base64.b64encode, own_files), values, *manifests])
    size = len(zlib.compress(content, level=9)) * 4 // 3
    if size > _MAX_SECRET_BYTES * _MARGIN:
        problem = f"Helm's Secret for the release would have about {size} bytes, and may have {_MAX_SECRET_BYTES}"
        raise DocumentError(f"{problem}; list the files that the templates do not need in .helmignore", 1)


def _templates_by_line(output: bytes, package: Package) -> dict[int, str]:
    """Return the template of each document in Helm's output, by the document's first line."""
    crds = b"\n".join(content for name, content in package.items() if documents.chart_subdirectory(name) == "crds")
    # A file in crds/ is often the output of another chart, and then has "# Source:" comments of its own.
    copied = {match[0] for match in _SOURCE.finditer(crds)}
    templates = {}
    template = CHART
    for text, line in documents.split(output):
        match = _SOURCE.search(text)  # A file in crds/ is named only once, maybe before a separator.
        if match and match[0] not in copied:
            template = os.fsdecode(match[1])
        templates[line] = template
    return templates
