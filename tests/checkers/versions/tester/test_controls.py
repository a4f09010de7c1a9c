"""The experiments that tell a loss from a move, a random order and an unusual value."""

import itertools

import pytest

from tests.support.checkers.conversions import (
    LOGIN,
    QUESTIONABLE,
    SIZE,
    TWO_TIMEOUTS,
    Case,
    by_spec,
    first,
    found,
    in_go_map_order,
    move,
    move_timeout,
)
from tests.support.checkers.widgets import array, boolean, string, struct

PARAMETER = struct({"name": string(), "value": string(), "note": string()}, required=["name", "value"])
PARAMETERS = struct({"params": array(PARAMETER)})


def test_a_move_and_what_it_overwrites_are_one_warning():
    findings = QUESTIONABLE["moves a value"].check().findings
    replaced = "changes when spec.timeout moves to spec.timeouts.total in v1 -> v2 -> v1"
    assert {finding.field: finding.message for finding in findings} == {
        "spec.timeout": "moves to spec.timeouts.total in v1 -> v2 -> v1",
        "spec.timeouts.total": replaced,
        "spec.timeouts.step": replaced,
    }
    assert len({finding.cause for finding in findings}) == 1


def test_a_value_may_move_only_if_the_other_field_is_absent():
    def up(spec):
        if "timeout" in spec:
            spec.setdefault("timeouts", {}).setdefault("total", spec.pop("timeout"))

    assert found(Case(TWO_TIMEOUTS, by_spec(up)).check()) == {
        ("value-moved", "spec.timeout"),
        ("value-moved", "spec.timeouts.total"),
    }


def test_a_move_does_not_excuse_a_loss_in_another_section():
    def up(spec):
        if "timeout" in spec:
            spec.pop("zone", None)
        move_timeout(spec)

    assert found(Case(TWO_TIMEOUTS, by_spec(up)).check(), "error") == {("value-lost", "spec.zone")}


def test_a_move_of_only_the_first_item_is_a_loss():
    old = struct({"hosts": array(string(), minItems=1), "host": string()})
    function = by_spec(move("hosts", "host", lambda hosts: hosts[0]))
    assert ("value-lost", "spec.hosts") in found(Case((old, struct({"host": string()})), function).check())


def test_a_default_with_the_same_value_is_no_move():
    old = struct({"debug": boolean(), "metrics": boolean()})
    function = by_spec(lambda spec: (spec.pop("debug", 0), spec.setdefault("metrics", True)))
    assert found(Case((old, old), function).check()) == {("value-lost", "spec.debug"), ("value-added", "spec.metrics")}


def test_swapped_fields_are_one_error():
    def swap(spec):
        swapped = {{"host": "user", "user": "host"}[name]: spec.pop(name) for name in list(spec)}
        spec.update(swapped)

    report = Case((LOGIN, LOGIN), by_spec(swap)).check()
    assert {finding.field for finding in report.errors} == {"spec.host", "spec.user"}
    assert len({finding.cause for finding in report.findings}) == 1


@pytest.mark.parametrize("seed", range(3))
def test_a_random_order_is_neither_taken_for_a_loss_nor_hides_one(seed):
    def through_map(params):
        values = {param["name"]: param["value"] for param in params}
        return in_go_map_order([{"name": name, "value": value} for name, value in values.items()])

    report = Case((PARAMETERS, PARAMETERS), by_spec(move("params", "params", through_map))).check(seed=seed)
    assert found(report, "error") == {("order-varies", "spec.params"), ("value-lost", "spec.params[*].note")}


def test_the_order_of_a_set_may_vary():
    schema = struct({"hosts": array(string(), **{"x-kubernetes-list-type": "set"})})
    assert Case((schema, schema), by_spec(move("hosts", "hosts", in_go_map_order))).check().findings == []


def test_items_that_are_merged_because_their_keys_are_equal_are_unusual():
    item = struct({"type": string(enum=["A", "B"]), "note": string()}, required=["type", "note"])
    schema = struct({"items": array(item)})
    function = by_spec(move("items", "items", lambda items: list({item["type"]: item for item in items}.values())))
    assert found(Case((schema, schema), function).check()) == {("unusual-value", "spec.items")}


def test_a_loss_in_some_calls_is_reported_as_that():
    calls = itertools.count()
    report = Case((SIZE, SIZE), by_spec(lambda spec: next(calls) % 3 or spec.clear())).check()
    assert first(report, "value-lost").result.endswith("comes back as no value, but not in every call")
