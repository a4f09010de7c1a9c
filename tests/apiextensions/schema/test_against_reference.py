"""Property tests that compare CompiledSchema with the `reference` implementations."""

import copy
from typing import Any

import pytest
from hypothesis import assume, given, settings

from crdkit.apiextensions.schema.checks import check_schema
from crdkit.apiextensions.schema.compiled import CompiledSchema
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.version import V1_36
from tests.apiextensions.schema import reference
from tests.apiextensions.schema.strategies import cases

pytestmark = pytest.mark.slow

Case = tuple[dict[str, Any], dict[str, Any]]
MANY = settings(max_examples=80, deadline=None)


def compiled(schema: dict[str, Any]) -> CompiledSchema:
    return CompiledSchema(schema, kube=V1_36)


def fingerprint(value: object) -> bytes:
    """Serialize a value so that 1, 1.0 and true differ but field order does not matter."""
    return repr(_sorted(value)).encode()


def _sorted(value: object) -> object:
    if isinstance(value, dict):
        return {name: _sorted(value[name]) for name in sorted(value)}
    return [_sorted(item) for item in value] if isinstance(value, list) else value


def has_valid_defaults(schema: dict[str, Any]) -> bool:
    """Return whether CRD validation accepts the defaults of a schema."""
    found = check_schema(copy.deepcopy(schema), ROOT, kube=V1_36, status_subresource=False)
    return not any("default" in error.path for error in found)


@MANY
@given(cases())
def test_pruning(case: Case) -> None:
    schema, obj = case
    expected = copy.deepcopy(obj)
    paths = list(reference.prune(schema, expected))
    found = compiled(schema).prune(obj)
    assert sorted(map(str, found)) == sorted(paths)
    assert fingerprint(obj) == fingerprint(expected)
    assert compiled(schema).prune(obj) == []


@MANY
@given(cases())
def test_defaulting(case: Case) -> None:
    schema, obj = case
    assume(has_valid_defaults(schema))
    expected = copy.deepcopy(obj)
    reference.drop_nulls(schema, expected)
    reference.fill(schema, expected)
    compiled(schema).drop_nulls(obj)
    compiled(schema).apply_defaults(obj)
    assert fingerprint(obj) == fingerprint(expected)
    once = copy.deepcopy(obj)
    compiled(schema).drop_nulls(obj)
    compiled(schema).apply_defaults(obj)
    assert fingerprint(obj) == fingerprint(once)


@MANY
@given(cases())
def test_validation(case: Case) -> None:
    schema, obj = case
    assert (compiled(schema).validate(obj) == []) == reference.is_valid(schema, obj)


@MANY
@given(cases())
def test_coerce_prunes_and_drops_nulls_in_one_pass(case: Case) -> None:
    schema, obj = case
    expected = copy.deepcopy(obj)
    paths = sorted(reference.prune(schema, expected))
    reference.drop_nulls(schema, expected)
    assert list(map(str, compiled(schema).coerce(obj))) == paths
    assert fingerprint(obj) == fingerprint(expected)


@MANY
@given(cases())
def test_an_admitted_object_is_admitted_again_unchanged(case: Case) -> None:
    schema, obj = case
    assume(has_valid_defaults(schema))
    subject = compiled(schema)
    subject.coerce(obj)
    subject.apply_defaults(obj)
    if subject.validate(obj):
        return
    again = json.decode(json.encode(obj))
    assert subject.coerce(again) == []
    subject.apply_defaults(again)
    assert fingerprint(again) == fingerprint(json.decode(json.encode(obj)))
    assert subject.validate(again) == []


@MANY
@given(cases())
def test_an_unchanged_object_is_always_valid(case: Case) -> None:
    schema, obj = case
    subject = compiled(schema)
    subject.prune(obj)
    if "x-kubernetes-preserve-unknown-fields" not in repr(schema) and "additionalProperties': True" not in repr(schema):
        assert subject.validate(obj, copy.deepcopy(obj)) == []
