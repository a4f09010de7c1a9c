"""The CRDs given with ``--crds``, which are parsed only when an object needs them.

A collection can have hundreds of large CRDs, of which the input uses a few. Parsing them all would take longer than the
validation. So their text is searched for groups and kinds, and only the matching documents are parsed.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property, partial
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests import loading
from crdkit.checkers.manifests.find import files, git, sources
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import crossplane, documents
from crdkit.checkers.manifests.parse.documents import Document, Input, NoInput
from crdkit.checkers.manifests.parse.identity import CRD_KIND, GroupKind, defined_kind, served_versions
from crdkit.checkers.manifests.render import parallel
from crdkit.checkers.report.unchecked import Reason
from crdkit.checkers.validate.crd_sources import catalog, crd_cache
from crdkit.checkers.validate.live.connection import LiveCluster

CATALOG_HINT: Final = (
    "To download the missing CRDs, add: --crds "
    "'https://raw.githubusercontent.com/CustomResourceDefinition/catalog/main/definitions/{group}/{kind}.yaml'"
)
_FIELD: Final = re.compile(rb"""(kind|group)["']?\s*+:\s*+["']?([\w.-]++)""")
"""Finds each ``kind:`` and ``group:`` in the text of a YAML or JSON document, at any depth."""
_MARKERS: Final = (CRD_KIND.encode(), crossplane.KIND.encode())
"""A file that has neither of these kinds in its text cannot define a CRD, and is not searched."""


class _Part(NamedTuple):
    """The text of a YAML document that may be a CRD, its place, and the kinds that it mentions."""

    file: str
    text: bytes
    line: int
    kinds: set[str]


class _Collection:
    """CRDs in files, which are given as ``(name, content)``, and in ``inputs`` that are already parsed.

    For speed, a lookup parses only the YAML documents that a text search finds.
    """

    def __init__(self, contents: Sequence[tuple[str, bytes]], inputs: Sequence[Input]) -> None:
        self._contents = contents
        self._inputs = inputs
        self._parsed: dict[tuple[str, int, KubeVersion], list[Input]] = {}

    @cached_property
    def _index(self) -> dict[str, list[_Part]]:
        """The documents that may define each API group."""
        index: dict[str, list[_Part]] = {}
        for file, data in self._contents:
            for text, line in documents.split(data):
                fields = {(name, value.decode()) for name, value in _FIELD.findall(text)}
                kinds = {value for name, value in fields if name == b"kind"}
                if kinds.isdisjoint({CRD_KIND, crossplane.KIND}):
                    continue
                for name, group in fields:
                    if name == b"group":
                        index.setdefault(group, []).append(_Part(file, text, line, kinds))
        return index

    def find(self, kind: GroupKind, _versions: Collection[str], kube: KubeVersion) -> list[Input]:
        """Return the CRDs that define a kind, whichever versions they have."""
        found = self.search(kind.group, kube, kind.kind)
        return [
            item for item in found if isinstance(item.document, Document) and defined_kind(item.document.value) == kind
        ]

    def search(self, group: str, kube: KubeVersion, kind: str = "") -> Iterator[Input]:
        """Yield the CRDs of a group, and the syntax errors of the documents that may be such CRDs.

        With ``kind``, only the documents whose text mentions that kind are parsed.
        """
        candidates = list(self._inputs)
        for part in self._index.get(group, ()):
            if not kind or kind in part.kinds:
                candidates += self._parse_once(part, kube)
        return (
            item
            for item in candidates
            if not isinstance(item.document, Document) or defined_kind(item.document.value).group == group
        )

    def _parse_once(self, part: _Part, kube: KubeVersion) -> list[Input]:
        key = (part.file, part.line, kube)
        if key not in self._parsed:
            self._parsed[key] = crd_cache.validated(f"{part.file}:{part.line}", part.text, kube, partial(_parse, part))
        return self._parsed[key]


class CRDLibrary:
    """The places in which to look up the CRD for a kind. The first place that has the CRD is used.

    A location is anything that `loading.load` reads, or a template for `catalog.Catalog`. Raises `NoInput` if a
    location is unreadable, or if it has no CRDs and is neither a cluster nor a template.

    The CRDs of live ``clusters`` come after the other locations, but before the catalogs. Those then only stand in for
    a CRD that the first cluster has, and that the user may not read.
    """

    def __init__(
        self, locations: Iterable[str] = (), options: ReadOptions | None = None, clusters: Sequence[LiveCluster] = ()
    ) -> None:
        self._options = options or ReadOptions()
        self._places: list[catalog.Catalog | _Collection] = []
        for location in locations:
            if catalog.is_template(location):
                self._places.append(catalog.Catalog(location))
            else:
                self._places += _collect(location, self._options)
        self._served: set[tuple[str, str]] | None = None
        if clusters:
            self._places += [_Collection(cluster.crd_files(), ()) for cluster in clusters]
            self._places.sort(key=lambda place: isinstance(place, catalog.Catalog))
            self._served = {(version.rpartition("/")[0], kind) for version, kind in clusters[0].discovery.kinds}
        self._collections = [place for place in self._places if isinstance(place, _Collection)]
        self.has_catalog = len(self._collections) < len(self._places)

    def find_all(self, wanted: Mapping[GroupKind, Collection[str]], kube: KubeVersion) -> list[tuple[Input, bool]]:
        """Return the CRDs for the ``wanted`` kinds and their versions in use, each with whether it is from a catalog.

        For a kind without a CRD, the list has clues for the error message instead: the group's other CRDs, in case the
        kind is misspelled, and the syntax errors of YAML documents that mention the group.
        """
        if not wanted or not self._places:
            return []
        for collection in self._collections:
            list(collection.search("", kube))  # This builds the index once, instead of in each process.
        tasks = [partial(self._find, kind, wanted[kind], kube) for kind in sorted(wanted)]
        found = parallel.run_all(tasks, self._options.jobs)
        distinct = {_identity(item): (item, from_catalog) for items in found for item, from_catalog in items}
        return list(distinct.values())

    def _find(self, kind: GroupKind, versions: Collection[str], kube: KubeVersion) -> list[tuple[Input, bool]]:
        """Return the CRDs for one kind, as `find_all` does.

        A catalog may be out of date. If its CRD is invalid or lacks a version in use, it is used only if no later place
        has a better one. The CRD of a collection is the user's own choice, and is always used.
        """
        fallback: list[tuple[Input, bool]] = []
        for place in self._places:
            is_catalog = isinstance(place, catalog.Catalog)
            if is_catalog and self._served is not None and kind not in self._served:
                continue
            items = place.find(kind, versions, kube)
            found = [(item, is_catalog) for item in items]
            if _is_usable(items, kind, versions) or (items and not is_catalog):
                return found
            fallback = fallback or found
        if not fallback:
            for collection in self._collections:
                fallback += [(item, False) for item in collection.search(kind.group, kube)]
        return fallback

    def apis(self, groups: set[str]) -> Iterator[str]:
        """Yield ``group/version/Kind`` for the CRDs of some groups, for a chart's ``.Capabilities.APIVersions``.

        A catalog has CRDs of all projects, so its CRDs do not count as installed.
        """
        for collection in self._collections:
            for group in groups:
                for document in documents.objects(collection.search(group, self._options.kube)):
                    kind = defined_kind(document.value).kind
                    yield from (f"{api_version}/{kind}" for api_version in served_versions(document.value))


def _is_usable(items: Sequence[Input], kind: GroupKind, versions: Collection[str]) -> bool:
    """Return whether the CRDs for a kind are valid and serve all the versions in use."""
    crds = list(documents.objects(items))
    served = {api_version for crd in crds for api_version in served_versions(crd.value)}
    return all(crd.is_stored for crd in crds) and all(f"{kind.group}/{version}" in served for version in versions)


def _parse(part: _Part) -> list[Input]:
    return list(crossplane.with_derived_crds(documents.parse_text(part.text, part.file, part.line)))


def _collect(location: str, options: ReadOptions) -> list[_Collection]:
    """Return two collections for a location: the CRDs that its kustomizations and charts render, and its raw files.

    The rendered CRDs come first, because a kustomization may patch the CRDs in the files.
    """
    is_revision = git.is_revision_path(location)
    inputs = []
    if is_revision or (options.render and not sources.is_remote(location) and _needs_rendering(location)):
        manifests = loading.load([location], replace(options, exclude=(), helm_values=(), find_release=None))
        for file, _, cause, _ in manifests.unrendered:
            if cause.reason is Reason.NO_SUBMODULE:
                options.notices.add(f"CRDs may be missing: {file}: {cause}")
        inputs = crd_cache.crds_and_errors(manifests.distinct())
    contents = []
    if not is_revision:
        for name, data in sources.fetch(location):
            text = documents.manifest_text(data)
            if any(marker in text for marker in _MARKERS):
                contents.append((name, text))
    if not (contents or inputs or location.startswith(sources.CLUSTER)):
        raise NoInput(f"no CRDs in {location}")
    return [_Collection((), inputs), _Collection(contents, ())]


def _needs_rendering(location: str) -> bool:
    """Return whether a location has a kustomization or a chart, whose CRDs may differ from those in its files."""
    return any(path.name in files.MARKER_FILES for path in files.Listing([location]).found)


def _identity(item: Input) -> tuple[str, int, GroupKind | None]:
    """Return what distinguishes a CRD or a syntax error, which the lookups for several kinds may all return."""
    if isinstance(item.document, Document):
        return item.file, item.document.source.first_line, defined_kind(item.document.value)
    return item.file, item.document.line, None
