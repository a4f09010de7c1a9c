"""Provides the base class for the renderers of Flux HelmReleases and Argo CD Applications."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import ClassVar, Final

from typing_extensions import override

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests import causes, documents, files, variables
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, NoInput, Source
from crdkit.checkers.manifests.identity import GroupKind, display_name, group_kind
from crdkit.checkers.manifests.origin import Origin, Substitution, Tool
from crdkit.checkers.manifests.renderers.base import Build, Incomplete, Renderer, failure
from crdkit.checkers.manifests.renderers.helm.template import Release, Rendering
from crdkit.checkers.manifests.tree import Tree

_MAX_NESTED: Final = 1000
_MAX_REPEATS: Final = 5
"""How often one file may be on the way to a release. More is taken for a cycle."""
_SCHEMA_PATH: Final = re.compile(r"at '([^']*+)': (?:additional properties '([^']*+)'|(?!'|validation failed))")
_SHARED_FLAGS: Final = ("--api-versions=", "--skip-schema-validation")
"""The values of ``--helm-option`` that describe the cluster or the check, and so apply to releases too."""


class Releases(Renderer):
    """Collects the objects of one ``kind``, and builds what they deploy once the objects that they need are known."""

    kind: ClassVar[GroupKind]
    tool: ClassVar[Tool]

    def __init__(self, tree: Tree) -> None:
        super().__init__(tree)
        self._pending: list[Document] = []
        self._seen: dict[str, list[Document]] = {}
        self._nested = 0

    def prepare(self, release: Document, origin: Origin) -> Iterable[Build]:
        """Return the builds of a release. Raises `Incomplete`, or `NoInput` or `DocumentError` if it cannot work."""
        raise NotImplementedError

    @override
    def follow(self, objects: Sequence[Document]) -> Iterable[Build]:
        for document in objects if self.tree.options.follow_releases else ():
            if group_kind(document.value) == self.kind and isinstance(document.value.get("spec"), dict):
                seen = self._seen.setdefault(string_at(document.value, "metadata", "name"), [])
                if not any(_is_repeat(document, other) for other in seen):
                    seen.append(document)
                    self._pending.append(document)
        return ()

    @override
    def late_builds(self) -> Iterable[Build]:
        pending, self._pending = self._pending, []
        return [build for document in pending for build in self._builds(document)]

    def _builds(self, release: Document) -> Iterator[Build]:
        tree, parent, file = self.tree, release.origin, files.locate(release.file)
        substituted = variables.substitute(release, tree.options.variables) if release.unresolved is None else release
        if release.unresolved is not None or tree.options.variables:
            parent = parent._replace(substitution=Substitution.NEVER)
        overlay = tree.overlay(file.parent) if parent.overlay.is_plain else parent.overlay
        label, ancestors = display_name(release.value), (*parent.ancestors, file)
        if file not in parent.ancestors and files.locate(parent.label) not in file.parents:
            label += f" in {parent.label}" if parent.label else ""  # Several overlays may patch the same file.
        origin = Origin(label, overlay, parent.substitution, ancestors, self.tool)
        self._nested += ancestors.count(file) > 1
        try:
            if ancestors.count(file) > _MAX_REPEATS or self._nested > _MAX_NESTED:
                raise Incomplete("too deeply nested")  # noqa: TRY301 (reported like the other reasons)
            yield from (replace(build, owner=release) for build in self.prepare(substituted, origin))
        except Incomplete as error:
            tree.mark(release, error.reason, warn=error.is_suspicious)
        except (NoInput, DocumentError) as error:
            yield from failure(tree, release, str(error))

    def chart_build(
        self, owner: Document, origin: Origin, release: Release, namespace: str, parameters: Sequence[Document] = ()
    ) -> Build:
        """Return the build of a release's chart. ``parameters`` are the values that are passed as flags."""
        tree, chart = self.tree, release.chart
        if not shutil.which("helm"):
            raise Incomplete("helm is not installed")
        shared = [flag for flag in tree.options.helm_option if flag.startswith(_SHARED_FLAGS)]
        flags, unknown = [f"--namespace={namespace}", *shared, *release.flags], owner.unresolved or frozenset()
        rendering = Rendering(tree, replace(release, flags=flags, unknown=release.unknown | unknown))
        values, file = [*release.values, *parameters], chart.directory / "values.yaml"
        defaults = tree.objects(file) if file in tree.listing.found else []
        tree.deployed.add(chart.directory)

        def trace(rendered: list[Document]) -> Iterator[Input]:
            place = Source(b"", owner.line("metadata.name"))
            for document in rendered:
                tree.used.add(chart.directory / document.file)
                duplicates = tuple(replace(it, line=place.first_line) for it in document.duplicates)
                moved = replace(document, file=owner.file, source=place, duplicates=duplicates)
                moved.is_uncertain |= owner.is_uncertain
                # The values that are missing may override the defaults.
                moved.values = values if moved.is_uncertain else defaults + values
                moved.unresolved = moved.unresolved if origin.substitution is Substitution.NEVER else None
                yield Input(owner.file, in_namespace(moved, namespace))

        return Build(
            file=origin.ancestors[-1],
            sources=[chart.file, file, *(files.locate(document.file) for document in values)],
            origin=origin,
            run=rendering.run,
            trace=trace,
            locate=partial(_locate, owner, defaults + values),
            unchecked=next(iter(chart.missing.values()), ""),
            has_crds=chart.has_crds,
            depends_on_version=True,
        )

    def read_values(self, path: Path, checkout: files.Checkout) -> list[Document]:
        """Return the documents of a value file. Raises `NoInput` if it is malformed, missing or outside a checkout."""
        if not checkout.contains(path):
            raise NoInput(f"the value file {path.name} is outside the checkout")
        if not files.is_file(path):
            raise NoInput(f"the value file {self.tree.name(path)} does not exist")
        return parse_values(self.tree.content(files.locate(path)), self.tree.name(files.locate(path)), 1)


def parse_values(text: bytes, file: str, line: int) -> list[Document]:
    """Return the Helm values in YAML that begins at a line of a file. Raises `NoInput` if they are malformed."""
    try:
        parsed = [
            (yaml.read(part, strict_merges=False).value, Source(part, at)) for part, at in documents.split(text, line)
        ]
    except yaml.YamlError as error:
        raise NoInput(f"the values in {file} are malformed: {error}") from error
    if not all(isinstance(value, dict | None) for value, _ in parsed):
        raise NoInput(f"the values in {file} are not a mapping")
    return [Document(file, value, source) for value, source in parsed if value]


def embedded(document: Document, path: str, value: JsonObject) -> Document:
    """Return the values in a field of a document, with their lines."""
    return Document(document.file, value, document.source, f"{document.list_path}.{path}".lstrip("."))


def in_namespace(document: Document, namespace: str) -> Document:
    """Return an object with a namespace, unless it has one. That of a cluster-scoped object is ignored later."""
    if not isinstance(metadata := document.value.get("metadata"), dict) or metadata.get("namespace") or not namespace:
        return document
    return replace(document, value=document.value | {"metadata": metadata | {"namespace": namespace}})


def _is_repeat(release: Document, other: Document) -> bool:
    """Return whether a release deploys the same as an earlier one, as when an Application manages itself."""
    namespaces = {string_at(it.value, "metadata", "namespace") for it in (release, other)} - {""}
    is_argo = group_kind(release.value).kind == "Application"
    is_same_cluster = is_argo or (release.origin.overlay == other.origin.overlay and release.file == other.file)
    return is_same_cluster and len(namespaces) < 2 and release.value["spec"] == other.value["spec"]


def _locate(release: Document, values: Sequence[Document], error: DocumentError) -> Input:
    """Attribute a failure to the value that the chart's schema rejects, or else to the release."""
    match = _SCHEMA_PATH.search(str(error))
    keys = [*match[1].split("/")[1:], *filter(None, [match[2]])] if match else []
    file, line = (keys and causes.at(values, keys)) or (release.file, release.line("metadata.name"))
    return Input(file, DocumentError(f"{display_name(release.value)}: {error}", line))
