"""Which differences are errors, and which are warnings."""

import json

import pytest

from tests.support.checkers.conversions import (
    LOGIN,
    QUESTIONABLE,
    SIZE,
    ZONED,
    Case,
    by_spec,
    first_record,
    found,
    move,
    records,
)
from tests.support.checkers.widgets import PRESERVE, boolean, integer, mapping, string, struct, widget

pytestmark = pytest.mark.slow

OPAQUE = struct({"value": PRESERVE, "size": integer()})


def _strings_or_json(value):
    items = value.values() if isinstance(value, dict) else value
    return value if all(isinstance(item, str) for item in items) else json.dumps(value)


def test_made_up_content_that_changes_its_type_is_a_warning():
    case = Case((OPAQUE, OPAQUE), by_spec(move("value", "value", _strings_or_json)))
    assert found(case.check()) == {("unusual-value", "spec.value")}
    assert found(case.check(objects=[widget({"value": [1]})]), "error") == {("value-changed", "spec.value")}


def test_an_opaque_field_that_is_dropped_with_any_content_is_an_error():
    assert found(Case((OPAQUE, SIZE), None).check()) == {("value-lost", "spec.value")}


def test_an_opaque_field_that_is_kept_with_some_content_is_a_warning():
    function = by_spec(lambda spec: isinstance(spec.get("value", ""), str) or spec.pop("value"))
    assert found(Case((OPAQUE, OPAQUE), function).check()) == {("unusual-value", "spec.value")}


def test_a_loss_in_the_content_of_a_sample_has_its_full_path():
    function = by_spec(move("value", "value", lambda value: json.loads(json.dumps(value).replace(', "tty": true', ""))))
    report = Case((OPAQUE, OPAQUE), function).check(
        objects=[widget({"value": {"steps": [{"name": "a", "tty": True}]}})]
    )
    assert found(report) == {("value-lost", "spec.value.steps[*].tty")}
    assert report.not_exercised == ["v2 spec.value"]


@pytest.mark.parametrize(
    ("description", "rule"),
    [
        ("Deprecated: Use auth.", "deprecated-field-lost"),
        ("The login. Deprecated: Use auth.", "deprecated-field-lost"),
        ("The login \n Deprecated: Use auth.", "deprecated-field-lost"),
        ("Replaces the deprecated field auth.", "value-lost"),
        ("One of:\n- Plain (Deprecated: use TLS)", "value-lost"),
    ],
)
def test_the_marker_of_a_deprecated_section_covers_its_fields(description, rule):
    old = struct({"size": integer(), "deprecated": LOGIN | {"description": description}})
    assert found(Case((old, SIZE), None).check()) == {(rule, "spec.deprecated.host"), (rule, "spec.deprecated.user")}


def test_a_deprecated_spec_excuses_nothing():
    old = ZONED | {"description": "Deprecated: Use v2."}
    assert found(Case((old, SIZE), None).check()) == {("value-lost", "spec.zone")}


def test_a_deprecated_field_must_not_get_a_wrong_value():
    schema = struct({"zone": string(description="Deprecated: Use zones.")})
    report = Case((schema, schema), by_spec(move("zone", "zone", str.upper))).check()
    assert found(report) == {("value-changed", "spec.zone")}


def test_a_default_that_overwrites_a_value_is_an_error():
    assert found(Case((SIZE, SIZE), by_spec(lambda spec: spec.update(size=3))).check()) == {
        ("value-changed", "spec.size")
    }


def test_a_key_that_is_added_to_the_users_map_is_a_warning():
    schema = struct({"selector": mapping(string())})
    function = by_spec(move("selector", "selector", lambda labels: labels | {"tier": "web"}))
    assert found(Case((schema, schema), function).check()) == {("value-added", "spec.selector")}


def test_a_lost_section_with_defaults_is_an_error():
    old = struct({"size": integer(), "retry": struct({"limit": integer(default=3)})})
    assert found(Case((old, SIZE), None).check()) == {("value-lost", "spec.retry.limit")}


def test_a_section_that_comes_back_zeroed_is_one_cause():
    zero = {"host": "", "port": 0, "verify": False, "timeout": "0s"}
    tls = struct({"host": string(), "port": integer(), "verify": boolean(), "timeout": string(format="duration")})
    schema = struct({"size": integer(), "tls": tls})
    report = Case((schema, schema), by_spec(lambda spec: spec.update(tls=zero))).check()
    assert found(report) == {("value-lost", f"spec.tls.{name}") for name in zero}
    assert len({record.cause for record in records(report)}) == 1


def test_equal_schemas_are_not_called_stricter():
    assert found(QUESTIONABLE["omits a required empty string"].check()) == {("invalid-result", "spec.name")}


def test_a_deprecated_alias_may_follow_its_successor():
    schema = struct({"user": string(description="Deprecated: Use login."), "login": string()})
    function = by_spec(lambda spec: spec.get("login") and spec.update(user=spec["login"]))
    assert found(Case((schema, schema), function).check()) == {("deprecated-field-lost", "spec.user")}


def test_each_lost_value_of_an_enum_has_a_key_for_the_baseline():
    schema = struct({"mode": string(enum=["A", "B", "C", "D"])})
    function = by_spec(move("mode", "mode", lambda mode: "A" if mode in "BC" else mode))
    record = first_record(Case((schema, schema), function).check(), "value-changed")
    key = "widgets.example.com v1/v2 spec.mode: loses"
    assert record.covers == (f"{key} a value", f'{key} "B"', f'{key} "C"')
    assert record.finding.result.endswith('these values never come back: "B", "C"')


def test_a_field_whose_default_is_true_belongs_to_its_lost_section():
    schema = struct({"size": integer(), "tls": struct({"host": string(), "verify": boolean(default=True)})})
    report = Case((schema, schema), by_spec(lambda spec: (spec.get("tls") or {}).clear())).check()
    assert found(report) == {("value-lost", "spec.tls.host"), ("zero-value-lost", "spec.tls.verify")}
    assert len({record.cause for record in records(report)}) == 1


def test_deprecated_fields_are_one_warning_and_added_values_are_one_each():
    deprecated = string(description="Deprecated: It has no effect.")
    old = struct({"a": deprecated, "b": deprecated, "c": string(), "d": string()})
    function = by_spec(lambda spec: spec.update({"c": "x", "d": "y"} | spec))
    groups = {}
    for record in records(Case((old, struct({"c": string(), "d": string()})), function).check()):
        groups.setdefault(record.cause, set()).add(record.finding.field)
    assert sorted(map(sorted, groups.values())) == [["spec.a", "spec.b"], ["spec.c"], ["spec.d"]]
