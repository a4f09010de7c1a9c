"""CRDs that were created through v1beta1 with a non-structural schema, or with none."""

import pytest

from crdkit.apiextensions.crd.conditions import Condition
from crdkit.apiextensions.crd.status import next_status
from crdkit.apimachinery.meta.conditions import find_condition
from crdkit.apimachinery.meta.version import V1_36
from tests.support.apiextensions.widgets import NOW, stored, update_errors, version, widget

UNTYPED = {"type": "object", "properties": {"a": {}}}
PRESERVES = "spec.preserveUnknownFields: Invalid value: true: must be false"
NO_TYPE = "openAPIV3Schema.properties[a].type: Required value: must not be empty for specified object fields"


def legacy(schema):
    return stored(
        widget(version(schema=schema and {"openAPIV3Schema": schema}), preserveUnknownFields=True), established=True
    )


@pytest.mark.parametrize(
    ("schema", "status", "reason", "message"),
    [
        (None, "True", "Violations", PRESERVES),
        ({"type": "object"}, "True", "Violations", PRESERVES),
        (UNTYPED, "True", "Violations", f"[{PRESERVES}, spec.versions[0].schema.{NO_TYPE}]"),
        (
            {"$schema": "x"},
            "Unknown",
            "StructuralError",
            "failed to check validation schema for version v1: OpenAPIV3Schema 'schema' is not supported",
        ),
    ],
)
def test_the_condition_is_set_once(schema, status, reason, message):
    crd = next_status(legacy(schema), [], NOW, V1_36)
    assert Condition.of(find_condition(crd, "NonStructuralSchema")) == ("NonStructuralSchema", status, reason, message)
    assert next_status(crd, [], NOW, V1_36) is None


@pytest.mark.parametrize("schema", [None, UNTYPED, {"$schema": "x"}])
def test_a_legacy_crd_can_still_be_updated(schema):
    assert update_errors(legacy(schema), lambda crd: crd["metadata"].update(labels={"a": "b"})) == []


@pytest.mark.parametrize(
    ("schema", "error"),
    [
        (UNTYPED, f"spec.validation.{NO_TYPE}"),
        (None, "spec.versions[0].schema.openAPIV3Schema: Required value: because otherwise all fields are pruned"),
    ],
)
def test_enabling_pruning_requires_a_structural_schema(schema, error):
    assert update_errors(legacy(schema), lambda crd: crd["spec"].pop("preserveUnknownFields")) == [error]
