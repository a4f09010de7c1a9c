"""The charts and patches that a Flux or Argo CD object refers to."""

from typing import Any

import pytest

from crdkit.checkers.manifests.parse import gitops
from tests.support.checkers.charts import application, helm_release
from tests.support.checkers.repository import flux, obj


@pytest.mark.parametrize(
    ("manifest", "names"),
    [
        (helm_release(values={"ingress": {"path": "/"}, "chart": "d"}), {"c"}),
        (obj("HelmChart", "a", "source.toolkit.fluxcd.io/v1", spec={"chart": "./charts/c"}), {"c"}),
        (application(path="charts/c/", helm={"valuesObject": {"path": "/"}}), {"c"}),
        (application(path="."), {""}),
        (application() | {"spec": {"sources": [{"chart": "a"}, {"path": "b"}, {"ref": "values"}]}}, {"a", "b"}),
        (obj("ApplicationSet", "a", "argoproj.io/v1alpha1"), {gitops.ANY_CHART}),
        (flux("c"), set()),
        (obj("Application", "a", "example.com/v1", spec={"source": {"path": "c"}}), set()),
    ],
)
def test_only_the_fields_for_a_chart_name_one(manifest: dict[str, Any], names: set[str]) -> None:
    assert gitops.chart_names(manifest) == names


@pytest.mark.parametrize(
    ("path", "directory"), [("./apps/prod/", "/apps/prod/"), ("./", ""), ("./apps/${cluster}", "")]
)
def test_a_patch_is_for_the_directory_of_its_kustomization(path: str, directory: str) -> None:
    assert list(gitops.patches(flux(path, components=["a"]))) == [gitops.Patch(None, directory)]


def test_a_patch_of_a_release_is_for_its_chart() -> None:
    release = helm_release(postRenderers=[{"kustomize": {"patches": [{"patch": "a", "target": {"kind": "Job"}}]}}])
    assert list(gitops.patches(release)) == [gitops.Patch("a", "/c/", "Job")]


def test_other_kinds_have_no_patches() -> None:
    assert list(gitops.patches(obj("Other", "a", "example.com/v1", spec={"patches": [{"patch": "kind: Job"}]}))) == []
