"""Which failures of Helm are errors, and what a chart sees of the cluster."""

import random
from pathlib import Path

import pytest

from tests.support.checkers.charts import SERVICE, Repository, chart, helm_release
from tests.support.checkers.crontabs import make_crd
from tests.support.checkers.repository import deployed, obj, objects, outcome, stream, write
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


TYPO = "# {{ .Values.imgae.tag }}\n"


@pytest.mark.parametrize(
    ("template", "expected"),
    [(LOOKUP, "known only in the cluster"), (OTHER_LOOKUP, "error"), (NEEDS_API, "known only in the cluster")],
)
def test_a_failure_that_the_cluster_may_prevent(template: str, expected: str) -> None:
    write(chart(template=template + SERVICE) | {"c/ci/a-values.yaml": "a: b"})
    assert outcome().startswith(expected)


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
    write(chart() | {"c/data.txt": random.Random(0).randbytes(size // 2).hex()})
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
        " 'helm template' failed: Error: execution error at (c/templates/a.yaml:1:116): broken"
    )


def test_a_remote_schema_is_fetched_once_and_enforced(repository: Repository) -> None:
    repository.content["/a.json"] = b'{"definitions": {"port": {"$ref": "#/definitions/low"}, "low": {"maximum": 99}}}'
    schema = {"properties": {"port": {"$ref": f"http://{repository.address}/a.json#/definitions/port"}}}
    write(chart() | {"c/values.schema.json": schema})
    write({f"c/ci/{port}-values.yaml": {"port": port} for port in (98, 99, 100)})
    assert [line.split()[2] for line in outcome(allow_remote=True).splitlines()] == ["ci/100-values.yaml:"]
    assert repository.requests == ["/a.json"]


def test_the_rest_of_a_schema_applies_if_a_remote_part_cannot_be_fetched() -> None:
    schema = {"properties": {"port": {"$ref": "http://127.0.0.1:1/a.json"}, "protocol": {"enum": ["TCP"]}}}
    write(chart() | {"c/values.schema.json": schema})
    assert outcome(allow_remote=True).startswith("download failed: a part of the chart's schema: cannot read")
    write({"c/ci/a-values.yaml": {"protocol": "UDP"}})
    assert outcome(allow_remote=True).startswith("error")


@pytest.mark.parametrize("others", [[], [make_crd()], [obj("CronTab", "b", "example.com/v1")]])
def test_a_chart_does_not_fall_back_on_an_old_api(others: list[object]) -> None:
    write(chart(template=CHOOSES) | {"a.yaml": stream(*others)})
    assert {it["apiVersion"] for it in deployed("CronTab")} == {"example.com/v1"}


@pytest.mark.parametrize(("is_update", "expected"), [(False, ["a-1"]), (True, ["a-1", "a-999", "upgrade"])])
def test_an_update_is_rendered_as_an_upgrade_too(expected: list[str], *, is_update: bool) -> None:
    job = "apiVersion: batch/v1\nkind: Job\nmetadata:\n  name: {}\n"
    upgrade = "{{ if .Release.IsUpgrade }}\n---\n" + job.format("upgrade") + "{{ end }}"
    write(chart(template=job.format("a-{{ $.Release.Revision }}") + upgrade))
    assert [it["metadata"]["name"] for it in deployed("Job", is_update=is_update)] == expected


@pytest.mark.parametrize(
    ("template", "expected"), [("{{ .Values.a | qoute }}", "error"), (TYPO, "the chart needs values")]
)
def test_missing_values_do_not_explain_a_template_that_cannot_be_parsed(template: str, expected: str) -> None:
    write(chart(template=template) | {"a.yaml": helm_release()})
    assert outcome().startswith(expected)


def test_a_required_value_in_a_file_for_tpl_is_no_error() -> None:
    write(chart(template='{{ tpl (.Files.Get "files/templates/a.yaml") . }}'))
    write({"c/files/templates/a.yaml": '# {{ required "a host" .Values.host }}\n' + SERVICE})
    assert outcome().startswith("the chart needs values")


@pytest.mark.parametrize(("key", "expected"), [("port", "known only in the cluster"), ("other", "")])
def test_a_failure_with_encrypted_values_is_unchecked(key: str, expected: str) -> None:
    values = {key: "ENC[AES256_GCM,data:YQ==,type:int]", "sops": {}}
    write(chart() | {"c/values.schema.json": SCHEMA, "secrets.yaml": values})
    assert outcome("c", helm_values=("secrets.yaml",)).partition(":")[0] == expected


@pytest.mark.parametrize(
    ("schema", "template", "expected"),
    [
        ({"required": ["host"]}, SERVICE, "the chart needs values"),
        ({"required": ["host"]}, TYPO, "error"),
        ({"properties": {"port": {"maximum": 1}}}, SERVICE, "error"),
        ({"required": ["host"], "additionalProperties": False}, SERVICE, "error"),
        ({}, "# {{ .Values.name | lower }}", "the chart needs values"),
        ({}, '{{ fail "set a host" }}' + TYPO, "the chart needs values"),
    ],
)
def test_missing_values_explain_only_what_a_value_could_correct(schema: object, template: str, expected: str) -> None:
    write(chart(template=template) | {"c/values.schema.json": schema, "c/values.yaml": "{port: 80, name: null}"})
    assert outcome().startswith(expected)


def test_a_missing_dependency_may_supply_what_the_schema_requires() -> None:
    write(chart(dependencies=[{"name": "db", "repository": "https://example.com"}]))
    write({"c/values.schema.json": {"required": ["db"], "properties": {"db": {}}}, "c/ci/a-values.yaml": "a: b"})
    assert outcome().startswith("not downloaded: the dependency")
