"""What a Flux or Argo CD object says about the files beside it."""

from __future__ import annotations

from typing import Any

import pytest

from crdkit.checkers.manifests import gitops
from tests.support.checkers.charts import application, helm_release
from tests.support.checkers.repository import flux, obj


@pytest.mark.parametrize(
    ("manifest", "may_install"),
    [
        (helm_release(), True),
        (application(path="charts/c/"), True),
        (application(path="."), True),
        (obj("ApplicationSet", "a", "argoproj.io/v1alpha1"), True),
        (application(path="c/other"), False),
        (flux("c"), False),
        (obj("Application", "a", "example.com/v1", spec={"path": "c"}), False),
    ],
)
def test_an_object_may_install_the_chart_that_it_names(manifest: dict[str, Any], *, may_install: bool) -> None:
    assert gitops.may_install_chart(manifest, "c") == may_install


def test_each_patch_has_its_own_words() -> None:
    patches = [{"patch": "spec: {interval: 1h}", "target": {"kind": "HelmRelease"}}, {"patch": "kind: Job"}]
    assert gitops.patch_words(flux("a", patches=patches)) == [{"spec", "interval", "h", "HelmRelease"}, {"kind", "Job"}]
    assert gitops.patch_words(obj("Other", "a", "example.com/v1", spec={"patches": patches})) == []
