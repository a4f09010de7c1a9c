"""What a Flux or Argo CD object says about the files beside it."""

from __future__ import annotations

from typing import Any

import pytest

from crdkit.checkers.manifests import gitops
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


def test_each_patch_has_its_own_words() -> None:
    patches = [{"patch": "spec: {interval: 1h}", "target": {"kind": "HelmRelease"}}, {"patch": "kind: Job"}]
    assert gitops.patch_words(flux("a", patches=patches)) == [{"spec", "interval", "h", "HelmRelease"}, {"kind", "Job"}]
    assert gitops.patch_words(obj("Other", "a", "example.com/v1", spec={"patches": patches})) == []
