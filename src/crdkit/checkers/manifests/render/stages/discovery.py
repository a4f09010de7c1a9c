"""Finds the Helm charts, kustomizations and plain manifests among the files of a tree, and returns their builds."""

from typing import NamedTuple

from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.render import other_tools, plain
from crdkit.checkers.manifests.render.build import Build
from crdkit.checkers.manifests.render.tree import Tree

# ruff: noqa: PLC0415 (a renderer is imported only if a file needs it, since that is slow compared with a server's start)


class Builds(NamedTuple):
    """The builds of a tree. Those of ``charts`` run last, since a chart can ask which CRDs the ``others`` define."""

    others: list[Build]
    charts: list[Build]


def discover(tree: Tree) -> Builds:
    """Assign each file to a chart, another tool, a kustomization or the plain manifests, in that order of preference.

    The input of other tools, such as helmfile, gets no build. If rendering is turned off, all files are plain. Raises
    `NoInput` if a file is unreadable.
    """
    paths = list(tree.listing.found)
    if not tree.options.render:
        tree.read_all(paths)
        return Builds([plain.plan(tree, path) for path in paths if plain.accept(tree, path)], [])
    charts = None
    if any(path.name == files.CHART for path in paths):
        from crdkit.checkers.manifests.render.helm.discovery import find_charts, plan_charts

        charts = find_charts(tree, paths)
        paths = [path for path in paths if path not in charts.files]
    tree.read_all(paths)  # Not earlier, since the templates of charts are not YAML.
    skipped = other_tools.skip_inputs(tree, paths)
    paths = [path for path in paths if path not in skipped]
    written = tree.objects(*paths)
    kustomize_builds: list[Build] = []
    if any(path.name in files.KUSTOMIZATION_NAMES for path in paths):
        from crdkit.checkers.manifests.render.kustomize.discovery import find_kustomizations, plan_kustomizations

        kustomizations = find_kustomizations(tree, paths)
        kustomize_builds = list(plan_kustomizations(tree, kustomizations, written))
        taken = set(kustomizations.files)
        paths = [path for path in paths if path not in taken]
    builds = [plain.plan(tree, path) for path in paths if plain.accept(tree, path)]
    builds = [other_tools.with_test_data_assumption(tree, build) for build in (*builds, *kustomize_builds)]
    return Builds(builds, plan_charts(tree, charts, written) if charts else [])
