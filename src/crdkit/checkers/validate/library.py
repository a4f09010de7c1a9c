"""The CRDs given with ``--crds``, which are parsed only when an object needs them."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property, partial
from typing import Final

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.dry_run.crd import KIND, is_crd
from crdkit.checkers.manifests import crossplane, documents, files, git, loading, parallel, sources
from crdkit.checkers.manifests.documents import Document, Input, NoInput
from crdkit.checkers.manifests.identity import GroupKind, defined_kind, served_versions
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.renderers import MARKER_FILES
from crdkit.checkers.validate import catalog, crd_cache

CATALOG_HINT: Final = (
    "To download the missing CRDs, add: --crds "
    "'https://raw.githubusercontent.com/CustomResourceDefinition/catalog/main/definitions/{group}/{kind}.yaml'"
)
_FIELD: Final = re.compile(rb"""(kind|group)["']?\s*+:\s*+["']?([\w.-]++)""")
_MARKERS: Final = (KIND.encode(), crossplane.KIND.encode())


class _Collection:
    """CRDs in files, which are given as ``(name, content)``, and in ``inputs`` that are already parsed.

    For speed, a lookup parses only the YAML documents that a text search finds.
    """

    def __init__(self, contents: Sequence[tuple[str, bytes]], inputs: Sequence[Input]) -> None:
        self._contents, self._inputs = contents, inputs
        self._parsed: dict[tuple[str, int, KubeVersion], list[Input]] = {}

    @cached_property
    def _index(self) -> dict[str, list[tuple[str, bytes, int, set[str]]]]:
        """The file, text, first line and mentioned kinds of each document that may define an API group."""
        index: dict[str, list[tuple[str, bytes, int, set[str]]]] = {}
        for file, data in self._contents:
            for part, line in documents.split(data):
                fields = {(name, value.decode()) for name, value in _FIELD.findall(part)}
                kinds = {value for name, value in fields if name == b"kind"}
                for name, group in fields if kinds & {KIND, crossplane.KIND} else ():
                    if name == b"group":
                        index.setdefault(group, []).append((file, part, line, kinds))
        return index

    def find(self, kind: GroupKind, _versions: Collection[str], kube: KubeVersion) -> list[Input]:
        return [item for item in self.search(kind.group, kube, kind.kind) if _defines(item) == kind]

    def search(self, group: str, kube: KubeVersion, kind: str = "") -> Iterator[Input]:
        """Yield the CRDs of a group whose text mentions a kind, and the syntax errors of such documents."""
        candidates = list(self._inputs)
        for file, part, line, kinds in self._index.get(group, ()):
            if not kind or kind in kinds:
                if (key := (file, line, kube)) not in self._parsed:
                    parse = partial(_parse, part, file, line)
                    self._parsed[key] = crd_cache.validated(f"{file}:{line}", part, kube, parse)
                candidates += self._parsed[key]
        return (item for item in candidates if not isinstance(item.document, Document) or _group(item) == group)


class CRDLibrary:
    """The places in which to look up the CRD for a kind. The first that has it is taken.

    A location is anything that `loading.load` reads, or a template for `catalog.Catalog`. A catalog is passed over
    if its CRD is invalid or lacks a version in use. Raises `NoInput` if one is
    unreadable or, unless it is a cluster or a template, has no CRDs.
    """

    def __init__(self, locations: Iterable[str] = (), options: ReadOptions | None = None) -> None:
        self._options = options or ReadOptions()
        self._places: list[catalog.Catalog | _Collection] = []
        for location in locations:
            is_template = catalog.is_template(location)
            self._places += [catalog.Catalog(location)] if is_template else _collect(location, self._options)
        self._collections = [place for place in self._places if isinstance(place, _Collection)]
        self.has_catalog = len(self._collections) < len(self._places)

    def find_all(self, wanted: Mapping[GroupKind, Collection[str]], kube: KubeVersion) -> list[tuple[Input, bool]]:
        """Return the CRDs for kinds and their versions in use, each with whether it is from a catalog.

        For a kind without one, the list has clues for the error message instead: the group's other CRDs, in case the
        kind is misspelled, and the syntax errors of YAML documents that mention the group.
        """
        for collection in self._collections if wanted else ():
            list(collection.search("", kube))  # This builds the index once, instead of in each process.
        tasks = [partial(self._find, kind, wanted[kind], kube) for kind in sorted(wanted)] if self._places else []
        found = [pair for pairs in parallel.run_all(tasks, self._options.jobs) for pair in pairs]
        return list({_identity(item): (item, from_catalog) for item, from_catalog in found}.values())

    def _find(self, kind: GroupKind, versions: Collection[str], kube: KubeVersion) -> list[tuple[Input, bool]]:
        first: list[tuple[Input, bool]] = []
        for place in self._places:
            items = place.find(kind, versions, kube)
            found = [(item, isinstance(place, catalog.Catalog)) for item in items]
            served = {name for document in documents.objects(items) for name in served_versions(document.value)}
            is_usable = all(it.is_stored for it in documents.objects(items))
            is_usable &= served.issuperset(f"{kind.group}/{version}" for version in versions)
            if is_usable or (items and isinstance(place, _Collection)):
                return found
            first = first or found
        return first or [
            (item, False) for collection in self._collections for item in collection.search(kind.group, kube)
        ]

    def apis(self, groups: set[str]) -> Iterator[str]:
        """Yield ``group/version/Kind`` for the CRDs of some groups. Those in catalogs do not count as installed."""
        kube = self._options.kube
        found = (item for place in self._collections for group in groups for item in place.search(group, kube))
        for document in documents.objects(found):
            yield from (f"{name}/{defined_kind(document.value).kind}" for name in served_versions(document.value))


def _parse(part: bytes, file: str, line: int) -> list[Input]:
    return list(crossplane.with_derived_crds(documents.parse(part, file, line)))


def _collect(location: str, options: ReadOptions) -> list[_Collection]:
    """Return the CRDs that the kustomizations and charts at a location render, then those in its files."""
    is_revision, contents, inputs = git.is_revision_path(location), [], []
    if is_revision or (options.render and not sources.is_remote(location) and _needs_rendering(location)):
        found = loading.load([location], replace(options, exclude=(), helm_values=())).distinct()
        inputs = [item for item in found if not isinstance(item.document, Document) or _defines(item)]
    if not is_revision:
        texts = ((name, documents.to_utf8(data)) for name, data in sources.fetch(location))
        contents = [(name, data) for name, data in texts if any(marker in data for marker in _MARKERS)]
    if not (contents or inputs or location.startswith(sources.CLUSTER)):
        raise NoInput(f"no CRDs in {location}")
    return [_Collection((), inputs), _Collection(contents, ())]


def _needs_rendering(location: str) -> bool:
    return any(path.name in MARKER_FILES for path in files.Listing([location]).found)


def _defines(item: Input) -> GroupKind | None:
    document = item.document
    return defined_kind(document.value) if isinstance(document, Document) and is_crd(document.value) else None


def _group(item: Input) -> str | None:
    return kind.group if (kind := _defines(item)) else None


def _identity(item: Input) -> tuple[str, int, GroupKind | None]:
    document = item.document
    return item.file, document.source.first_line if isinstance(document, Document) else document.line, _defines(item)
