"""The references between the objects of Flux and of Argo CD."""

from __future__ import annotations

from typing import Any

import pytest

from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.validator import validate
from tests.support.checkers.charts import flux_source, helm_release
from tests.support.checkers.manifests import placed
from tests.support.checkers.repository import flux, obj

ARGO = "argoproj.io/v1alpha1"


def findings(*values: Any) -> list[str]:
    return [
        f"{finding.severity}: {finding.message}" for finding in validate(placed("a.yaml", *values), Settings()).findings
    ]


def named(value: dict[str, Any], name: str, namespace: str = "shop") -> dict[str, Any]:
    return value | {"metadata": {"name": name, "namespace": namespace}}


def waiting(name: str, *others: str) -> dict[str, Any]:
    return named(flux(name, dependsOn=[{"name": other} for other in others]), name)


@pytest.mark.parametrize(
    ("sources", "is_reported"),
    [
        ([], False),
        ([flux_source("GitRepository", "")], False),
        ([named(flux_source("GitRepository", ""), "source", "")], False),
        ([named(flux_source("GitRepository", ""), "sources")], True),
        ([named(flux_source("GitRepository", ""), "source", "other")], True),
        ([named(flux_source("GitRepository", ""), "${NAME}")], False),
        ([named(flux_source("HelmRepository", ""), "other")], False),
    ],
)
def test_a_missing_source_is_named_if_there_are_others(sources: list[Any], *, is_reported: bool) -> None:
    expected = ["warning: GitRepository shop/source is not in the input"] if is_reported else []
    assert [text.partition(";")[0] for text in findings(helm_release(), *sources)] == expected


def test_the_source_of_a_flux_instance_counts() -> None:
    sync = {"kind": "GitRepository", "name": "source"}
    instance = named(obj("FluxInstance", "", "fluxcd.controlplane.io/v1", spec={"sync": sync}), "flux")
    assert findings(helm_release(), instance, named(flux_source("GitRepository", ""), "other")) == []


@pytest.mark.slow
def test_dependencies() -> None:
    assert findings(waiting("a", "b"), waiting("b")) == findings(waiting("a", "b")) == []
    assert findings(waiting("a", "c"), waiting("b")) == ["warning: Kustomization shop/c is not in the input"]
    errors = findings(waiting("a", "b"), waiting("b", "a"), waiting("c", "a"))
    assert [error.partition(" waits")[0] for error in errors] == [
        "error: Kustomization shop/b",
        "error: Kustomization shop/a",
    ]


@pytest.mark.parametrize(("project", "expected"), [("team", []), ("default", []), ("taem", ["AppProject taem"])])
def test_a_missing_project_is_named(project: str, expected: list[str]) -> None:
    application = named(obj("Application", "", ARGO, spec={"project": project}), "a", "argocd")
    found = findings(application, named(obj("AppProject", "", ARGO, spec={}), "team", "argocd"))
    assert found == [f"warning: {name} is not in the input" for name in expected]


@pytest.mark.parametrize(("entry", "is_error"), [({"name": "test"}, True), ({"server": "https://prod"}, False)])
def test_a_cluster_may_be_permitted_by_its_other_name(entry: dict[str, str], *, is_error: bool) -> None:
    spec = {"project": "team", "destination": {"name": "prod", "namespace": "a"}}
    project = obj("AppProject", "team", ARGO, spec={"destinations": [entry | {"namespace": "*"}]})
    assert bool(findings(obj("Application", "a", ARGO, spec=spec), project)) is is_error


@pytest.mark.parametrize("places", [("dev/a.yaml", "prod/a.yaml"), ("dev", "prod")])
def test_each_cluster_has_its_own_project(places: tuple[str, str]) -> None:
    application = obj("Application", "a", ARGO, spec={"destination": {"name": "a", "namespace": "shop"}})
    inputs = []
    for place, pattern in zip(places, ("*", "prod-*"), strict=True):
        project = obj("AppProject", "default", ARGO, spec={"destinations": [{"name": "*", "namespace": pattern}]})
        inputs += placed(place, application, project)
    assert [finding.file for finding in validate(inputs, Settings()).findings] == [places[1]]


@pytest.mark.parametrize(
    ("reference", "is_reported"),
    [({"name": "flux-sytem"}, True), ({"kind": "GitRepositry"}, True), ({"name": "charts"}, False), ({}, False)],
)
def test_a_source_that_is_spelled_almost_like_the_others(reference: dict[str, str], *, is_reported: bool) -> None:
    usual = {"kind": "GitRepository", "name": "flux-system"}
    values = [named(flux(name, sourceRef=usual), name) for name in "ab"]
    found = findings(*values, named(flux("c", sourceRef=usual | reference), "c"))
    assert [text.partition("; ")[2] for text in found] == ["did you mean GitRepository shop/flux-system?"] * is_reported
