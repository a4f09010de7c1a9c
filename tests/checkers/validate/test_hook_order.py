"""Hooks that need an object which does not exist when they run."""

from typing import Any

import pytest

from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.validate import pipeline
from crdkit.checkers.validate.settings import Settings
from tests.support.checkers.charts import application
from tests.support.checkers.hooks import (
    ACCOUNT,
    CART,
    CONFIG_MAP,
    CRD,
    FAILING,
    IN_NAMESPACE,
    JOB,
    NAMESPACE,
    WORKING,
    Manifest,
    chart,
    hook,
    job,
    pod,
)
from tests.support.checkers.repository import commit, obj, stream, write
from tests.support.programs import needs_helm

pytestmark = needs_helm


def findings(*against: str, **reading: Any) -> list[str]:
    options = pipeline.Options(paths=["."], reading=ReadOptions(**reading), settings=Settings(), against=against)
    report = pipeline.validate_paths(options)
    assert report.checked
    lines = [f"{finding.severity}: {finding.message}" for finding in report.findings]
    return [line for line in lines if "hook needs" in line or "need the hook" in line]


def severities(*against: str, **reading: Any) -> list[str]:
    return [finding.partition(":")[0] for finding in findings(*against, **reading)]


@pytest.mark.parametrize("case", FAILING)
def test_a_chart_that_helm_cannot_install_is_an_error(case: str) -> None:
    write(chart("c", *FAILING[case]))
    needed = FAILING[case][0]
    (finding,) = findings()
    assert finding.startswith("error: ")
    assert f"needs {needed['kind']} {needed['metadata']['name']}, " in finding
    assert ("delete policy" in finding) == (case == "deleted")


@pytest.mark.parametrize("case", WORKING)
def test_a_chart_that_helm_installs_passes(case: str) -> None:
    write(chart("c", *WORKING[case]))
    assert findings() == []


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        pytest.param(chart("c", hook(JOB)), [], id="not in the chart"),
        pytest.param(chart("c", hook(JOB)) | chart("c/charts/d", ACCOUNT), ["error"], id="subchart"),
        pytest.param(chart("c", hook(JOB)) | chart("d", ACCOUNT), [], id="other chart"),
        pytest.param(chart("c", hook(JOB), ACCOUNT) | chart("d", ACCOUNT), ["error"], id="also in other chart"),
        pytest.param(chart("c", hook(JOB), ACCOUNT) | {"a.yaml": ACCOUNT}, [], id="also in a file"),
        pytest.param(chart("c", hook(CART)) | {"c/crds/a.yaml": CRD}, [], id="crds"),
        pytest.param({"a.yaml": stream(hook(JOB), ACCOUNT)}, [], id="plain"),
        pytest.param(
            chart("c", hook(job(serviceAccountName="default")), obj("ServiceAccount", "default")), [], id="default"
        ),
        pytest.param(chart("c", hook(job(volumes=[1, None], initContainers="a")), ACCOUNT), [], id="malformed"),
    ],
)
def test_only_the_objects_of_the_release_can_come_too_late(files: dict[str, object], expected: list[str]) -> None:
    write(files)
    assert severities() == expected


@pytest.mark.parametrize("flags", ["--namespace=shop", "--namespace shop", "-n shop", "-nshop"])
def test_the_namespace_of_the_release_exists_and_is_the_default(flags: str) -> None:
    account = obj("ServiceAccount", "shop", metadata={"namespace": "shop"})
    write(chart("c", NAMESPACE, hook(IN_NAMESPACE), account, hook(JOB)))
    (finding,) = findings(helm_option=tuple(flags.split()))
    assert "needs ServiceAccount shop" in finding


@pytest.mark.parametrize(
    ("old", "event", "expected"),
    [
        ([ACCOUNT], "pre-upgrade", []),
        ([], "pre-upgrade", ["error"]),
        ([], "post-upgrade", []),
        ([], "pre-install,pre-upgrade", ["error"]),
        ([hook(ACCOUNT, policy="hook-succeeded")], "pre-upgrade", ["error"]),
        ([ACCOUNT], "pre-install,pre-upgrade", ["warning"]),
    ],
)
def test_an_upgrade_has_the_objects_of_the_old_release(old: list[Manifest], event: str, expected: list[str]) -> None:
    write(chart("c", CONFIG_MAP, *old))
    commit()
    write(chart("c", CONFIG_MAP, ACCOUNT, hook(JOB, event)))
    assert severities("old") == expected


def test_a_chart_that_argo_cd_may_deploy_gets_a_warning() -> None:
    write(chart("d", *FAILING["later name"]) | {"a.yaml": application(path="charts/d")})
    assert severities() == ["warning"]
    write({"a.yaml": application(path="other")})
    assert severities() == ["error"]


@pytest.mark.parametrize(
    "workload",
    [
        obj("Deployment", "a", "apps/v1", spec={"template": JOB["spec"]["template"]}),
        obj("CronJob", "a", "batch/v1", spec={"schedule": "@daily", "jobTemplate": {"spec": JOB["spec"]}}),
        JOB,
        pod(serviceAccountName="shop"),
    ],
    ids=lambda workload: workload["kind"],
)
def test_a_workload_cannot_use_a_deleted_hook(workload: Manifest) -> None:
    write(chart("d", hook(ACCOUNT), workload))
    assert severities() == []
    write(chart("d", hook(ACCOUNT, policy="hook-succeeded"), workload))
    assert severities() == ["error"]
    write({"a.yaml": application(path="d")})
    assert severities() == ["warning"]
