"""Which failures of Helm are errors, and what a chart sees of the cluster."""

from __future__ import annotations

import random
from pathlib import Path
from typing import Any

import pytest

from tests.support.checkers.charts import SERVICE, Repository, application, chart, helm_release
from tests.support.checkers.crontabs import make_crd
from tests.support.checkers.repository import deployed, errors, load, obj, objects, outcome, stream, write
from tests.support.programs import needs_helm

pytestmark = [pytest.mark.slow, needs_helm]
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
        (LOOKUP, None, "known only in the cluster"),
        (LOOKUP, helm_release(), "known only in the cluster"),
        (LOOKUP, application(), "error"),
        (OTHER_LOOKUP, helm_release(), "error"),
        (NEEDS_API, None, "known only in the cluster"),
        (NEEDS_API, helm_release(), "known only in the cluster"),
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


TYPO = "# {{ .Values.imgae.tag }}\n"
NEEDS_DOT = '{{ if not (contains "." .Values.a) }}{{ fail "no domain" }}{{ end }}\n'
NEEDS_PROD = '{{ if not (has .Values.a (list "prod")) }}{{ fail "unknown stage" }}{{ end }}\n'
NEEDS_LOW_PORT = '{{ if gt (int .Values.port) 9 }}{{ fail "too high" }}{{ end }}# {{ .Values.a }}\n'


@pytest.mark.parametrize(
    ("template", "expected"),
    [
        (NEEDS_DOT, "variable without a value"),
        (NEEDS_PROD, "variable without a value"),
        ('# {{ ternary "a" "b" .Values.a }}\n', "variable without a value"),
        ("{{ $stage := .Values.a }}" + NEEDS_PROD.replace(".Values.a", "$stage"), "variable without a value"),
        (NEEDS_LOW_PORT, "variable without a value"),
        ('# {{ required "a" .Values.a | trunc 3 }}\n' + TYPO, "error"),
    ],
)
def test_a_template_fails_on_a_stand_in_or_for_another_reason(template: str, expected: str) -> None:
    write(chart(template=template + SERVICE) | {"a.yaml": helm_release(values={"a": "${A}"})})
    assert outcome().startswith(expected)


def test_a_variable_hides_neither_a_violation_of_the_schema_nor_a_fault_behind_it() -> None:
    values = {"protocol": "HTTP", "port": "${PORT}", "env": [{"name": "TZ", "value": "${ZONE}"}]}
    write(chart() | {"c/values.schema.json": SCHEMA, "a.yaml": helm_release(values=values)})
    assert outcome().startswith("error")
    write(chart(template=TYPO) | {"a.yaml": helm_release(values={"port": "${PORT}"})})
    assert outcome().startswith("error")


@pytest.mark.parametrize(
    ("template", "is_error"),
    [
        (TYPO, True),
        ("# {{ .Values.port }}\n" + TYPO + "# {{ .Values.db.auth.user }}", True),
        ("{{ with .Values.db }}{{ end }}" + TYPO, True),
        ('# {{ include "db.host" . }}\n' + TYPO, True),
        ('{{- include "db.mergeDefaults" . }}\n' + TYPO, False),
        ("# {{ .Values.db.auth.user }}", False),
        ("{{ $db := default dict .Values.db }}# {{ $db.auth.user }}", False),
        ('# {{ include "db.host" . }}', False),
    ],
)
def test_a_missing_dependency_explains_only_what_it_could_supply(template: str, *, is_error: bool) -> None:
    write(chart(template=template, dependencies=[{"name": "db", "repository": "https://example.com"}]))
    assert outcome().startswith("error" if is_error else "not downloaded: the dependency")
    assert "'helm template' failed" in outcome()


@pytest.mark.parametrize("size", [700_000, 1_100_000])
def test_a_release_must_fit_into_a_secret(size: int) -> None:
    write(chart() | {"c/data.txt": random.Random(0).randbytes(size // 2).hex(), "a.yaml": helm_release()})
    Path("c/more.bin").write_bytes(random.Random(1).randbytes(size - 650_000))
    assert ("Secret for the release" in outcome()) is (size > 1 << 20)


def test_an_object_behind_a_test_for_its_api_is_checked() -> None:
    guarded = '{{ if .Capabilities.APIVersions.Has "example.com/v1" }}\n' + CHOOSES + "{{ end }}"
    write(chart(template=guarded))
    assert (len(deployed("CronTab")), objects()) == (1, [])


def test_a_failure_behind_a_test_for_an_api_is_unchecked() -> None:
    write(chart(template='{{ if .Capabilities.APIVersions.Has "example.com/v1" }}{{ fail "broken" }}{{ end }}'))
    assert outcome() == (
        "known only in the cluster: rendered without its optional APIs:"
        " 'helm template' failed: Error: execution error at (c/templates/a.yaml:1:58): broken"
    )


def test_a_remote_schema_is_fetched_once_and_enforced(repository: Repository) -> None:
    repository.content["/a.json"] = b'{"definitions": {"port": {"$ref": "#/definitions/low"}, "low": {"maximum": 99}}}'
    schema = {"properties": {"port": {"$ref": f"http://{repository.address}/a.json#/definitions/port"}}}
    write(chart() | {"c/values.schema.json": schema})
    write({f"{port}.yaml": helm_release(values={"port": port}) for port in (98, 99, 100)})
    assert list(errors(load(follow_releases=True, allow_remote=True))) == ["100.yaml"]
    assert repository.requests == ["/a.json"]


def test_the_rest_of_a_schema_applies_if_a_remote_part_cannot_be_fetched() -> None:
    schema = {"properties": {"port": {"$ref": "http://127.0.0.1:1/a.json"}, "protocol": {"enum": ["TCP"]}}}
    write(chart() | {"c/values.schema.json": schema, "a.yaml": helm_release()})
    assert outcome(allow_remote=True).startswith("download failed: a part of the chart's schema: cannot read")
    write({"a.yaml": helm_release(values={"protocol": "UDP"})})
    assert outcome(allow_remote=True).startswith("error")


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


@pytest.mark.parametrize(("template", "expected"), [("{{ .Values.a | qoute }}", "error"), (TYPO, "known only in")])
def test_missing_values_do_not_explain_a_template_that_cannot_be_parsed(template: str, expected: str) -> None:
    write(chart(template=template) | {"a.yaml": helm_release(valuesFrom=[{"kind": "Secret", "name": "v"}])})
    assert outcome().startswith(expected)


def test_a_variable_does_not_explain_a_misspelled_key() -> None:
    schema = SCHEMA | {"additionalProperties": False}
    write(chart() | {"c/values.schema.json": schema, "a.yaml": helm_release(values={"prot": "${PORT}"})})
    assert outcome().startswith("error")


def test_a_required_value_in_a_file_for_tpl_is_no_error() -> None:
    write(chart(template='{{ tpl (.Files.Get "files/templates/a.yaml") . }}'))
    write({"c/files/templates/a.yaml": '# {{ required "a host" .Values.host }}\n' + SERVICE})
    assert outcome().startswith("the chart needs values")
