"""Stage 1: sorts the files of a tree into Helm charts, kustomizations and plain manifests."""

from __future__ import annotations

from pathlib import Path
from typing import Final, NamedTuple

from crdkit.checkers.manifests.renderers import other_tools
from crdkit.checkers.manifests.renderers.flux.kustomizations import likely_inputs
from crdkit.checkers.manifests.renderers.helm.charts import CHART
from crdkit.checkers.manifests.renderers.helm.standalone import FoundCharts, find_charts
from crdkit.checkers.manifests.renderers.kustomize.sources import FILE_NAMES
from crdkit.checkers.manifests.renderers.kustomize.standalone import FoundKustomizations, find_kustomizations
from crdkit.checkers.manifests.tree import Tree

MARKER_FILES: Final = frozenset({CHART, *FILE_NAMES})
"""The names of the files that make a directory a chart or a kustomization, and that can refer to files elsewhere."""


class Discovery(NamedTuple):
    """The files of a tree, by how they are built. The input of other tools, such as helmfile, is left out."""

    charts: FoundCharts
    kustomizations: FoundKustomizations
    plain_files: list[Path]
    flux_files: set[Path]
    """The kustomizations and plain files that the path of a Flux Kustomization points to."""


def discover(tree: Tree) -> Discovery:
    """Assign each file to a chart, another tool, a kustomization or the plain files, in that order of preference.

    If rendering is turned off, all files are plain. Raises `NoInput` if a file is unreadable.
    """
    paths = list(tree.listing.found)
    if not tree.options.render:
        tree.read_all(paths)
        return Discovery(FoundCharts(), FoundKustomizations(), paths, set())
    charts = find_charts(tree, paths)
    paths = _without(paths, charts.files)
    tree.read_all(paths)  # Not earlier, since the templates of charts are not YAML.
    flux_files = likely_inputs(tree, paths)
    paths = _without(paths, other_tools.skip_inputs(tree, paths))
    kustomizations = find_kustomizations(tree, paths)
    return Discovery(charts, kustomizations, _without(paths, set(kustomizations.files)), flux_files)


def _without(paths: list[Path], taken: set[Path]) -> list[Path]:
    return [path for path in paths if path not in taken]
