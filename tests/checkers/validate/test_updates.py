"""Updates of the objects whose Argo CD Application ignores some of their fields."""

from __future__ import annotations

from typing import Any

import pytest

from tests.support.checkers.charts import application, block, chart
from tests.support.checkers.repository import commit, obj, write
from tests.support.cli.commands import validate
from tests.support.programs import needs_helm

pytestmark = pytest.mark.slow

SIDECAR = '.spec.template.spec.containers[] | select(.name == "sidecar") | .image'


def job(image: str) -> dict[str, Any]:
    pod = {"restartPolicy": "Never", "containers": [{"name": "main", "image": image}]}
    return obj("Job", "migrate", "batch/v1", spec={"template": {"spec": pod}})


def ignoring(expression: str, **source: Any) -> dict[str, Any]:
    """Return an Application that does not sync the fields of Jobs that a jq expression selects."""
    owner = application("jobs", **source)
    owner["spec"]["project"] = "default"
    owner["spec"]["destination"]["server"] = "https://kubernetes.default.svc"
    owner["spec"]["syncPolicy"] = {"syncOptions": ["RespectIgnoreDifferences=true"]}
    owner["spec"]["ignoreDifferences"] = [{"group": "batch", "kind": "Job", "jqPathExpressions": [expression]}]
    return owner


def update(expression: str, image: str) -> dict[str, Any]:
    """Return the report on a Job whose image, which is immutable, changes from ``old`` to ``image``."""
    write({"application.yaml": ignoring(expression), "jobs/job.yaml": job("old")})
    commit()
    write({"jobs/job.yaml": job(image)})
    return validate(".", "--against=old", "--ignore-kind=Application")


@pytest.mark.parametrize(
    ("expression", "errors"),
    [
        (".spec.template.spec.containers[].image", []),
        ('.spec["template"]."spec".containers[0]?.image', []),
        (".spec.template.spec.containers[1].image", ["jobs/job.yaml"]),
        (".spec.suspend", ["jobs/job.yaml"]),
        ('.spec.template.spec.volumes[] | select(.name == "cache")', ["jobs/job.yaml"]),
        ('.spec.template.spec.volumes[] | select(.name | IN("cache", "logs"))', ["jobs/job.yaml"]),
        (".spec.template.spec.volumes[-1].name", ["jobs/job.yaml"]),
        (".spec.template.spec.volumes[1:][].name", ["jobs/job.yaml"]),
    ],
)
def test_a_path_decides_whether_a_change_is_sent(expression: str, errors: list[str]) -> None:
    report = update(expression, "new")
    assert report["errors"] == errors
    assert "jobs/job.yaml" not in report["reasons"]


@pytest.mark.parametrize(
    "expression",
    [
        SIDECAR,
        'select(.metadata.name == "migrate").spec.template',
        ".spec.suspend, .spec.template",
        ".spec.suspend // .spec.template",
    ],
)
def test_a_change_that_jq_may_select_gets_a_warning_and_is_checked_in_part(expression: str) -> None:
    report = update(expression, "new")
    assert [(finding["severity"], finding["field"]) for finding in report["findings"]] == [("warning", "spec.template")]
    assert report["reasons"]["jobs/job.yaml"] == f"not supported: the jq expression {expression}"


def test_an_unchanged_object_needs_no_jq() -> None:
    report = update(SIDECAR, "old")
    assert report["errors"] == []
    assert "jobs/job.yaml" not in report["reasons"]


@needs_helm
def test_a_change_outside_the_jq_filter_is_an_error_although_values_are_missing() -> None:
    owner = ignoring(SIDECAR, helm={"valueFiles": ["secrets://values.yaml"]})
    write({"application.yaml": owner, **chart("jobs", block(job("old")))})
    commit()
    changed = job("new")
    changed["spec"] |= {"completionMode": "Indexed", "completions": 1}
    write(chart("jobs", block(changed)))
    report = validate(".", "--against=old", "--ignore-kind=Application")
    severities = {finding["field"]: finding["severity"] for finding in report["findings"]}
    assert severities == {"spec.completionMode": "error", "spec.template": "warning"}
