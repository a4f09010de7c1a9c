"""Parses the files in ``scheme/data`` that describe built-in types. See docs/development/adding-a-kind.md."""

from collections.abc import Iterator
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.version import KubeVersion

DATA_DIRECTORY: Final = Path(__file__).parent / "data"


class Row(NamedTuple):
    """One parsed line of a file in ``scheme/data``, where the built-in Kubernetes types are defined.

    For example, the line ``a b c=d`` has the ``words`` ``["a", "b"]`` and the ``options`` ``{"c": "d"}``.
    """

    words: list[str]
    options: dict[str, str]

    def split_option(self, key: str) -> tuple[str, ...]:
        """Split ``self.options[key]`` at commas: ``"a,b"`` gives ``("a", "b")``. A missing key gives ``()``."""
        return tuple(self.options[key].split(",")) if key in self.options else ()


def parse_entries(content: str, kube: KubeVersion) -> list[tuple[Row, list[Row]]]:
    """Parse a data file into pairs of a heading line and its indented lines, such as a type and its fields.

    Lines whose ``since=`` or ``before=`` option excludes the Kubernetes version ``kube`` are skipped.
    """
    entries: list[tuple[Row, list[Row]]] = []
    for indented, row in _parse_rows(content):
        if not _applies_to(row, kube):
            continue
        if indented:
            entries[-1][1].append(row)
        else:
            entries.append((row, []))
    return entries


def _parse_rows(content: str) -> Iterator[tuple[bool, Row]]:
    for line in content.splitlines():
        if line and not line.startswith("#"):
            cells = line.split()
            options = dict(cell.split("=", 1) for cell in cells if "=" in cell)
            yield line.startswith(" "), Row([cell for cell in cells if "=" not in cell], options)


def _applies_to(row: Row, kube: KubeVersion) -> bool:
    since, before = row.options.get("since"), row.options.get("before")
    return (since is None or has_reached(kube, since)) and (before is None or not has_reached(kube, before))


def has_reached(kube: KubeVersion, release: str) -> bool:
    """Return whether ``kube`` is the release that a data file names, such as ``1.34``, or a later one."""
    return kube >= tuple(map(int, release.split(".")))
