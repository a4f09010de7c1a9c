"""Stage 3: runs Helm or kustomize for each build that needs it, in parallel if the builds take long enough."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from crdkit.checkers.manifests import parallel
from crdkit.checkers.manifests.documents import DocumentError
from crdkit.checkers.manifests.renderers.build import Build, FailedBuild, Outcome, Output, ReadyBuild
from crdkit.checkers.manifests.renderers.helm.rendering import ChartBuild, HelmRun
from crdkit.checkers.manifests.renderers.kustomize.builds import KustomizeBuild, KustomizeRun
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import NotChecked


def render(tree: Tree, builds: Sequence[Build]) -> list[Outcome]:
    """Return the outcome of each build, in order. A `ReadyBuild` holds its own objects, so its output is empty."""
    runs = [partial(_run_program, tree, build) for build in builds if isinstance(build, ChartBuild | KustomizeBuild)]
    tree.progress.begin("Rendering", len(runs))
    program_outcomes = iter(parallel.run_all(runs, tree.options.jobs, tree.progress))
    outcomes: list[Outcome] = []
    for build in builds:
        if isinstance(build, ReadyBuild):
            outcomes.append(Output())
        elif isinstance(build, FailedBuild):
            outcomes.append(build.cause)
        else:
            outcomes.append(next(program_outcomes))
    return outcomes


def _run_program(tree: Tree, build: ChartBuild | KustomizeBuild) -> Outcome:
    """Render one build. This may run in a forked process, where any change to the tree is lost."""
    try:
        if isinstance(build, ChartBuild):
            return HelmRun(tree, build.release).output()
        return KustomizeRun(tree, build).output()
    except DocumentError as error:
        return error
    except NotChecked as error:
        return error.record
