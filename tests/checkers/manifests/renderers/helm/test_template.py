"""Which failures of Helm are errors, and what a chart sees of the cluster."""

from __future__ import annotations

from typing import Any

import pytest

from tests.checkers.crontabs import make_crd
from tests.checkers.manifests.charts import SERVICE, application, chart, helm_release
from tests.checkers.manifests.repository import deployed, obj, outcome, stream, write
from tests.support.programs import needs_helm

pytestmark = needs_helm
LOOKUP = '{{ if not (lookup "v1" "Secret" "a" "b") }}{{ fail "no Secret" }}{{ end }}'
OTHER_LOOKUP = '{{ $a := lookup "v1" "Secret" "a" "b" }}{{ fail "wrong" }}'
NEEDS_API = '{{ if not (.Capabilities.APIVersions.Has "example.com/v1") }}{{ fail "no CRD" }}{{ end }}'
CHOOSES = """\
apiVersion: example.com/{{ .Capabilities.APIVersions.Has "example.com/v1/CronTab" | ternary "v1" "v1alpha1" }}
kind: CronTab
metadata: {name: a}
"""
SCHEMA = {"properties": {"port": {"type": "integer"}, "protocol": {"enum": ["TCP"]}}}


@pytest.mark.parametrize(
    ("template", "release", "expected"),
    [
        (LOOKUP, None, "the chart depends on the cluster"),
        (LOOKUP, helm_release(), "the chart depends on the cluster"),
        (LOOKUP, application(), "error"),
        (OTHER_LOOKUP, None, "error"),
        (NEEDS_API, None, "error"),
        (NEEDS_API, helm_release(), "the chart depends on the cluster"),
    ],
)
def test_a_failure_that_the_cluster_may_prevent(template: str, release: object, expected: str) -> None:
    write(chart(template=template + SERVICE) | {"a.yaml": release or ""})
    assert outcome().startswith(expected)


@pytest.mark.parametrize(
    ("values", "expected"),
    [
        ({"port": "${PORT}"}, "variable without a value"),
        ({"port": "a", "title": "${OTHER}"}, "error"),
    ],
)
def test_a_failure_that_a_variable_may_cause(values: dict[str, Any], expected: str) -> None:
    write(chart() | {"c/values.schema.json": SCHEMA, "a.yaml": helm_release(values=values)})
    assert outcome().startswith(expected)


@pytest.mark.parametrize("others", [[], [make_crd()], [obj("CronTab", "b", "example.com/v1")]])
def test_a_release_does_not_fall_back_on_an_old_api(others: list[object]) -> None:
    write(chart(template=CHOOSES) | {"a.yaml": stream(helm_release(), *others)})
    assert {it["apiVersion"] for it in deployed("CronTab")} == {"example.com/v1"}


def test_a_release_sees_the_crds_of_another() -> None:
    write(chart(template=NEEDS_API) | chart("operator", "") | {"operator/crds/a.yaml": make_crd()})
    write({"a.yaml": helm_release(), "b.yaml": helm_release("operator")})
    assert not outcome()


@pytest.mark.parametrize(("is_update", "expected"), [(False, ["a-1"]), (True, ["a-1", "a-999", "upgrade"])])
def test_an_update_is_rendered_as_an_upgrade_too(expected: list[str], *, is_update: bool) -> None:
    job = "apiVersion: batch/v1\nkind: Job\nmetadata:\n  name: {}\n"
    upgrade = "{{ if .Release.IsUpgrade }}\n---\n" + job.format("upgrade") + "{{ end }}"
    write(chart(template=job.format("a-{{ $.Release.Revision }}") + upgrade))
    assert [it["metadata"]["name"] for it in deployed("Job", is_update=is_update)] == expected
