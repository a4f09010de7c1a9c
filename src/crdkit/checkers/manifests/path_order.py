"""Sorts manifests by the paths that the user has named, which is the order in which they are installed.

`loading.load` reads all paths together, and returns the objects in the order in which it has rendered them.
"""

import glob
from collections.abc import Sequence
from functools import cache
from pathlib import Path

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.checkers.manifests.find.files import MARKER_FILES
from crdkit.checkers.manifests.parse import hooks
from crdkit.checkers.manifests.parse.documents import STDIN, Document, Input, objects
from crdkit.checkers.manifests.parse.origin import PLAIN, Overlay, Tool
from crdkit.checkers.manifests.render.result import Manifests


def in_path_order(inputs: Sequence[Input], paths: Sequence[str]) -> list[Input]:
    """Sort manifests by the first of some paths that has them, and drop the copies within each path.

    Within a directory, charts with hooks come first, so that their policies check the other objects. Outside a chart,
    a hook for a test, an upgrade or a deletion is dropped: it is in the saved output of ``helm template``.
    """
    inputs = list(filter(_may_be_installed, inputs))
    names = ["<stdin>" if path == STDIN else path for path in paths]
    matches = [match for name in names for match in (name, *sorted(glob.glob(name, recursive=True)))]  # noqa: PTH207
    roots = {root: index for index, root in enumerate(dict.fromkeys(Path(match).resolve() for match in matches))}
    charts = {item.origin for item in objects(inputs) if item.origin.tool is Tool.CHART and hooks.events(item)}

    @cache
    def path_index(file: str, overlay: Overlay) -> int:
        # The file of an overlay's object may be in a base, outside the path that was named.
        entry_points = [] if overlay.is_plain else [Path(overlay.path, name) for name in sorted(MARKER_FILES)]
        for place in map(Path.resolve, (*entry_points, Path(file), Path(file).parent)):
            if indexes := [roots[root] for root in (place, *place.parents) if root in roots]:
                return min(indexes)
        return len(roots)

    def position(item: Input) -> tuple[int, bool]:
        origin = item.document.origin if isinstance(item.document, Document) else PLAIN
        return path_index(item.file, origin.overlay), origin not in charts

    groups = grouped(sorted(inputs, key=position), position).values()
    return [item for group in groups for item in Manifests(group).distinct()]


def _may_be_installed(item: Input) -> bool:
    document = item.document
    return not isinstance(document, Document) or document.origin.tool is Tool.CHART or hooks.is_installed(document)
