"""Old CRDs that a cluster can hold although it would no longer create them."""

import json

import pytest

from tests.support.checkers.repository import write
from tests.support.checkers.widgets import PRESERVE, integer, manifest, struct, v1beta1_manifest, version, widget
from tests.support.cli.diff import run

A = struct({"a": integer()})
EXPLICIT = manifest(version(A), preserveUnknownFields=True)
EXPORTED = EXPLICIT | {"metadata": EXPLICIT["metadata"] | {"uid": "1"}}
LAST_APPLIED = {"annotations": {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(EXPLICIT)}}
WEBHOOK = {"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": {"url": "https://a"}}}


@pytest.fixture(autouse=True)
def directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def diff(old, new):
    write({"old.json": old, "new.json": new, "object.json": widget({"a": 1})})
    return run("diff old.json new.json --objects object.json")


@pytest.mark.parametrize("old", [EXPORTED, v1beta1_manifest(struct({"spec": A}))])
@pytest.mark.parametrize(
    ("new", "status", "text"),
    [
        (manifest(version(struct({"a": integer(default=1)}))), 1, "must be false in order to use defaults"),
        (manifest(version(A), conversion=WEBHOOK), 1, "must be None if spec.preserveUnknownFields is true"),
        (manifest(version(A)), 0, "review      spec.preserveUnknownFields: stays true"),
        (manifest(version(A), preserveUnknownFields=False), 1, "now pruned: spec.unknownField"),
        (manifest(version(A | PRESERVE), preserveUnknownFields=False), 1, "now pruned: unknownField"),
        (EXPORTED, 2, "new.json:1: "),
    ],
)
def test_upgrade_of_a_crd_that_preserves_unknown_fields(old, new, status, text):
    result = diff(old, new)
    assert text in result.output
    assert result.exit_code == status


@pytest.mark.parametrize("old", [EXPLICIT, EXPORTED | {"metadata": EXPORTED["metadata"] | LAST_APPLIED}])
def test_apply_removes_the_field_if_the_old_manifest_set_it(old):
    result = diff(old, manifest(version(A)))
    assert (result.exit_code, "now pruned: spec.unknownField" in result.stdout) == (1, True)


@pytest.mark.parametrize(
    ("schema", "text"),
    [
        (None, "undecided   spec: field added"),
        ({"properties": {"spec": {"properties": {"a": {"minimum": 0}}}}}, "Accepted before, now rejected: spec"),
    ],
)
def test_schema_that_is_missing_or_not_structural_is_compared(schema, text):
    result = diff(v1beta1_manifest(schema), manifest(version(struct({"a": integer(minimum=2)}))))
    assert text in result.stdout
    assert "1 of 1 objects affected" in result.stdout


@pytest.mark.parametrize(
    "old",
    [
        manifest(version({"properties": {}})),
        manifest(version(storage=False)),
        manifest(scope=1),
        *(crd | {"spec": spec} for crd in (manifest(), v1beta1_manifest()) for spec in (None, {}, {"versions": [1]})),
    ],
)
def test_crd_that_no_cluster_can_hold_is_an_error(old):
    result = diff(old, manifest())
    assert (result.exit_code, "old.json:1: " in result.stderr) == (2, True)


def test_a_file_that_may_be_an_export_gets_both_outcomes():
    report = diff(EXPLICIT, manifest(version(struct({"a": integer(default=1)})))).stdout
    assert "now false, so objects lose their unknown fields" in report
    assert "if the cluster has set it by default, it stays true" in report


def test_the_last_applied_manifest_decides_in_an_export_without_a_uid():
    plain = manifest(version(A))
    annotations = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(plain)}
    result = diff(EXPLICIT | {"metadata": EXPLICIT["metadata"] | {"annotations": annotations}}, plain)
    assert "stays true" in result.stdout
    assert "now false" not in result.stdout
