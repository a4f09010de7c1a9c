"""Renders Helm charts for the emulated cluster, and traces the objects back to their templates."""

from __future__ import annotations

import glob
import itertools
import os
import re
import shutil
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Final

from crdkit.gocompat import json
from crdkit.manifests import documents, files
from crdkit.manifests.documents import Document, Input
from crdkit.manifests.options import ReadOptions
from crdkit.manifests.renderers import programs
from crdkit.manifests.tree import Tree, at_start_of
from crdkit.meta.types import JsonObject
from crdkit.meta.values import string_at
from crdkit.scheme.kinds import all_kinds

CHART: Final = "Chart.yaml"
_SOURCE: Final = re.compile(rb"^# Source: [^/\n]+/(.+?)\r?$", re.MULTILINE)
_API_NAME: Final = re.compile(rb'"([a-z0-9-]++(?>\.[a-z0-9-]++)++)/v[0-9]')


class Chart:
    """The chart that a Chart.yaml describes. ``files`` are all files and links below its directory."""

    def __init__(self, tree: Tree, file: Path) -> None:
        self.file, self.directory = file, file.parent
        self.metadata: JsonObject = next((document.value for document in tree.objects(file)), {})
        self.files = [
            Path(parent, name)
            for parent, directories, names in os.walk(self.directory, followlinks=False)
            for name in (*names, *(name for name in directories if Path(parent, name).is_symlink()))
        ]
        self._tree = tree

    def check_links(self, checkout: files.Checkout) -> None:
        """Raise `NoInput` if a link would let the templates read a file outside the checkout."""
        pending, seen = [file for file in self.files if file.is_symlink()], set[Path]()
        for link in pending:  # The list grows meanwhile.
            checkout.check(link)
            if (target := files.real(link)) not in seen and target.is_dir():
                seen.add(target)
                pending += [entry for entry in target.rglob("*") if entry.is_symlink()]

    def value_sets(self, patterns: Sequence[str]) -> list[tuple[Path, ...]]:
        """Return the value files for each rendering that ``--helm-values`` asks for.

        A pattern is relative to the chart, or else to the working directory. Commas separate files to combine.
        """
        return [
            combination
            for pattern in patterns
            for combination in itertools.product(*map(self._matching_files, pattern.split(",")))
        ]

    def _matching_files(self, pattern: str) -> list[Path]:
        found = [self.directory / name for name in glob.glob(pattern, root_dir=self.directory)]  # noqa: PTH207
        return sorted(map(files.locate, found or glob.glob(pattern)))  # noqa: PTH207 (Path.glob takes no absolute patterns)

    def mentioned_groups(self) -> set[str]:
        """Return the API groups that the templates quote, as in ``.Capabilities.APIVersions.Has "example.com/v1"``."""
        templates = [file for file in self.files if "templates" in file.parts and file.is_file()]
        return {group.decode() for file in templates for group in _API_NAME.findall(self._tree.content(file))}

    def missing_dependencies(self) -> list[str]:
        """Return the names of the dependencies that are not in the ``charts`` directory."""
        declared = self.metadata.get("dependencies")
        if (requirements := self.directory / "requirements.yaml") in self.files:
            declared = next((document.value.get("dependencies") for document in self._tree.objects(requirements)), None)
        present = [entry.name for entry in self.directory.glob("charts/*")]
        present += [
            string_at(document.value, "name")
            for document in self._tree.objects(*self.directory.glob(f"charts/*/{CHART}"))
        ]
        names = [string_at(entry, "name") for entry in declared] if isinstance(declared, list) else []
        return [name for name in names if not any(_is_chart_named(name, each) for each in present)]

    def render(
        self, values: Sequence[Path], apis: Iterable[str], missing: Sequence[str], options: ReadOptions
    ) -> list[Document]:
        """Run ``helm template``, without the ``missing`` dependencies. Raises `DocumentError`.

        ``apis`` are the custom APIs of the cluster, as ``group/version/Kind``.
        """
        served = {*apis, *(f"{kind.api_version}/{kind.kind}" for kind in all_kinds(options.kube))}
        flags = [f"--api-versions={api}" for api in sorted(served | {api.rpartition("/")[0] for api in served})]
        flags += ["--include-crds", f"--kube-version={options.kube}.0", *(f"--values={file}" for file in values)]
        with tempfile.TemporaryDirectory(prefix="crdkit-") as temporary:
            directory = self._copy_without(missing, Path(temporary, "chart")) if missing else self.directory
            command = ["helm", "template", str(directory), *flags, *options.helm_option]
            return programs.run(command, allow_remote=options.allow_remote)

    def _copy_without(self, missing: Sequence[str], copy: Path) -> Path:
        try:
            shutil.copytree(self.directory, copy, ignore=shutil.ignore_patterns(".git", "requirements.*"))
        except OSError as error:
            raise documents.DocumentError(f"cannot copy the chart: {error}", 1) from error
        kept = [entry for entry in self.metadata.get("dependencies") or () if string_at(entry, "name") not in missing]
        (copy / CHART).write_bytes(json.encode(self.metadata | {"dependencies": kept}))
        return copy

    def trace(self, rendered: Sequence[Document]) -> Iterator[tuple[Path, Input]]:
        """Yield the template of each rendered object, and the object as attributed to it."""
        template = self.file
        for document in rendered:
            if match := _SOURCE.search(document.source.data):  # A file in crds/ names itself only once.
                template = self.directory / os.fsdecode(match[1])
            yield template, at_start_of(self._tree.name(template), document)


def _is_chart_named(name: str, entry: str) -> bool:
    """Return whether an entry of a ``charts`` directory, such as ``redis`` or ``redis-1.2.3.tgz``, is this chart."""
    version = entry.removeprefix(f"{name}-") if entry.startswith(f"{name}-") and entry.endswith(".tgz") else ""
    return entry == name or version.removeprefix("v")[:1].isdecimal()
