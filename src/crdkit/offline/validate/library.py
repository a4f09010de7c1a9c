"""A collection of CRDs that are parsed only when an object needs them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Final

from crdkit.offline.dry_run.crd import KIND, is_crd
from crdkit.offline.manifests import documents, sources
from crdkit.offline.manifests.documents import Document, Input, NoInput
from crdkit.offline.manifests.identity import GroupKind, defined_kind

_KIND_FIELD: Final = re.compile(rb"""kind["']?\s*+:\s*+["']?([\w-]++)""")


class CRDLibrary:
    """A collection of CRD files in which ``crdkit validate`` looks up the CRD for a manifest's kind.

    ``files`` are ``(name, content)`` pairs. For speed, a lookup parses only the YAML documents that a text search
    finds.
    """

    def __init__(self, files: Iterable[tuple[str, bytes]] = ()) -> None:
        self._files = dict(files)
        self._parsed: dict[tuple[str, int], list[Input]] = {}

    @classmethod
    def read(cls, locations: Iterable[str]) -> CRDLibrary:
        """Collect the CRDs in files, directories, URLs and clusters for later lookup by kind.

        Raises `NoInput` if a location is unreadable or, unless it is a cluster, has no CRDs.
        """
        files = []
        for source in locations:
            contents = ((name, documents.to_utf8(data)) for name, data in sources.fetch(source))
            found = [(name, data) for name, data in contents if KIND.encode() in data]
            if not found and not source.startswith(sources.CLUSTER):
                raise NoInput(f"no CRDs in {source}")
            files += found
        return cls(files)

    def find(self, wanted: GroupKind) -> list[Input]:
        """Return the CRDs that define the ``wanted`` API group and kind.

        If there are none, return clues for the error message instead: the group's other CRDs, in case the kind is
        misspelled, and the syntax errors of YAML documents that mention the group.
        """
        found = [item for item in self._search(wanted.group, wanted.kind) if _defines(item) == wanted]
        return found or list(self._search(wanted.group, KIND))

    def _search(self, group: str, kind: str) -> Iterator[Input]:
        name_suffix = f".{group}".encode()
        for file, data in self._files.items():
            for part, line in documents.split(data) if name_suffix in data else ():
                if name_suffix in part and kind.encode() in _KIND_FIELD.findall(part):
                    yield from (item for item in self._parse(file, part, line) if _may_define_group(item, group))

    def _parse(self, file: str, part: bytes, line: int) -> list[Input]:
        if (file, line) not in self._parsed:
            self._parsed[file, line] = documents.parse(b"\n" * (line - 1) + part, file)
        return self._parsed[file, line]


def _defines(item: Input) -> GroupKind | None:
    return defined_kind(item.document.value) if isinstance(item.document, Document) else None


def _may_define_group(item: Input, group: str) -> bool:
    document = item.document
    return not isinstance(document, Document) or (is_crd(document.value) and defined_kind(document.value)[0] == group)
