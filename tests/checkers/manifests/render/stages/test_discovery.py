"""Finding the builds of a tree, which runs no program."""

from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.render.build import Build
from crdkit.checkers.manifests.render.stages import discovery
from crdkit.checkers.manifests.render.tree import Tree
from crdkit.checkers.report.progress import NO_PROGRESS
from tests.support.checkers.charts import chart
from tests.support.checkers.crontabs import make_crd
from tests.support.checkers.repository import config_map, flux, write

KUSTOMIZATIONS = {
    "base/kustomization.yaml": {"resources": ["a.yaml"]},
    "base/a.yaml": config_map("a"),
    "prod/kustomization.yaml": {"resources": ["../base"], "namespace": "prod"},
}


def discover(*paths: str, **options: Any) -> discovery.Builds:
    return discovery.discover(Tree(paths or ["."], ReadOptions(**options), None, NO_PROGRESS, Path()))


def names(builds: list[Build]) -> list[str]:
    return [build.origin.label or build.file.relative_to(Path.cwd()).as_posix() for build in builds]


def test_each_file_belongs_to_a_chart_a_kustomization_or_itself() -> None:
    write(chart() | KUSTOMIZATIONS | {"plain.yaml": config_map("b"), "settings.yaml": {"color": "red"}})
    builds = discover()
    assert (names(builds.others), names(builds.charts)) == (["plain.yaml", "prod"], ["c"])


def test_all_files_are_plain_without_rendering() -> None:
    write(KUSTOMIZATIONS)
    assert names(discover(render=False).others) == ["base/a.yaml"]


def test_a_flux_kustomization_adds_no_build() -> None:
    write({"flux.yaml": flux("apps", targetNamespace="shop"), "apps/a.yaml": config_map("a")})
    assert names(discover("flux.yaml").others) == ["flux.yaml"]


def test_charts_with_crds_come_first() -> None:
    write(chart("a") | chart("b") | {"b/crds/a.yaml": make_crd()})
    assert names(discover().charts) == ["b", "a"]


def test_only_validation_uses_the_value_files_of_a_chart() -> None:
    write(chart() | {"c/ci/a-values.yaml": "port: 1", "c/values-prod.yaml": "port: 2"})
    assert names(discover().charts) == ["c"]
    assert names(discover(is_validation=True).charts) == ["c with ci/a-values.yaml", "c with values-prod.yaml", "c"]


@pytest.mark.parametrize(
    ("path", "is_assumed"), [(".", True), ("pkg", True), ("pkg/testdata", False), ("pkg/testdata/a.yaml", False)]
)
def test_only_test_data_below_the_named_path_is_assumed_not_to_be_deployed(path: str, *, is_assumed: bool) -> None:
    write({"pkg/testdata/a.yaml": config_map("a")})
    (build,) = discover(path).others
    assert (build.assumption is not None) == is_assumed
