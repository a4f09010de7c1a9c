"""Small objects cannot cause unbounded work, errors or defaults."""

import pytest

from crdkit.apiextensions.schema import error_limits
from crdkit.apiextensions.schema.compiled import CompiledSchema
from crdkit.apimachinery.meta.offload import BudgetExceeded
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.version import V1_36
from tests.support.apiextensions.checks import schema_errors
from tests.support.apiextensions.rules import with_rules

STRING = {"type": "string"}
LONG_KEY = "k" * 1_000_000


def map_of_lists(items, **keywords):
    spec = {"type": "object", "additionalProperties": {"type": "array", "items": items, **keywords}}
    return CompiledSchema({"type": "object", "properties": {"spec": spec}}, kube=V1_36)


@pytest.mark.slow
def test_tens_of_thousands_of_errors_are_all_reported():
    errors = map_of_lists(STRING).validate({"spec": {"k": [1] * 60_000}})
    assert [str(error.path) for error in errors] == [f"spec.k[{index}]" for index in range(60_000)]


@pytest.mark.parametrize(
    ("items", "keywords", "values"),
    [
        (STRING, {}, [1] * 5000),
        ({"type": "integer"}, {"x-kubernetes-list-type": "set"}, [*range(5000)] * 2),
        ({"type": "object", "x-kubernetes-embedded-resource": True}, {}, [{}] * 5000),
    ],
    ids=["types", "duplicates", "embedded"],
)
def test_many_errors_need_a_worker_thread_and_are_bounded_in_size(items, keywords, values):
    schema = map_of_lists(items, **keywords)
    with pytest.raises(BudgetExceeded):
        schema.validate({"spec": {"k": values}}, inline=True)
    assert 0 < len(schema.validate({"spec": {LONG_KEY: values}})) < 20


@pytest.mark.slow
def test_many_junctor_branches_need_a_worker_thread():
    schema = map_of_lists({**STRING, "allOf": [{"minLength": 1}] * 200})
    with pytest.raises(BudgetExceeded):
        schema.validate({"spec": {"k": ["a"] * 200}}, inline=True)
    assert schema.validate({"spec": {"k": ["a"] * 200}}) == []


def test_all_unknown_fields_are_pruned_even_if_not_all_are_reported():
    obj = {"spec": {LONG_KEY: [{"x": 1} for _ in range(5000)]}}
    assert 0 < len(map_of_lists({"type": "object"}).prune(obj)) < 20
    assert not any(obj["spec"][LONG_KEY])


def test_rule_errors_are_bounded():
    rules = map_of_lists(with_rules(STRING, "self == ''")).rules
    assert 0 < len(rules.validate({"spec": {LONG_KEY: ["x"] * 5000}}).errors) < 20


def test_a_rule_error_is_found_after_too_many_warnings(monkeypatch):
    monkeypatch.setattr(error_limits, "MAX_BYTES", 1000)
    old = {"a": ["x"] * 100}
    results = map_of_lists(with_rules(STRING, "self == ''")).rules.validate(
        {"spec": {**old, "b": ["x"]}}, {"spec": old}
    )
    assert len(results.warnings) < 10
    assert [str(error.path) for error in results.errors] == ["spec[b][0]"]


@pytest.mark.slow
@pytest.mark.parametrize("invalid", [{}, {"type": "unknown"}, {"type": "string", "default": 1}])
def test_errors_in_a_schema_are_bounded(invalid):
    wide = {"type": "object", "properties": {str(index): invalid for index in range(2000)}}
    assert 0 < len(schema_errors({"type": "object", "properties": {LONG_KEY: wide}})) < 20


def test_defaults_cannot_inflate_an_object_without_bound():
    schema = map_of_lists({"type": "object", "properties": {"a": {**STRING, "default": "x" * 5000}}})
    with pytest.raises(StatusError, match="defaults would add more than 3145728 bytes") as raised:
        schema.apply_defaults({"spec": {"k": [{} for _ in range(20_000)]}})
    assert raised.value.code == 413


def test_large_enums_are_not_searched_for_each_item():
    schema = map_of_lists({"type": "integer", "enum": list(range(50_000))})
    assert schema.validate({"spec": {"k": [49_999] * 50_000}}) == []


@pytest.mark.parametrize("values", [["a" * 20_000 + "c"], ["a" * 1001 + "c"] * 20], ids=["one", "many"])
def test_long_pattern_matches_need_a_worker_thread(values):
    schema = map_of_lists({**STRING, "pattern": "a[ab]{1000}c"})
    with pytest.raises(BudgetExceeded):
        schema.validate({"spec": {"k": values}}, inline=True)
    assert schema.validate({"spec": {"k": values}}) == []
