"""The experiments that distinguish a loss from a move, a random order and an unusual value."""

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
    first_record,
    found,
    in_go_map_order,
    move,
    move_timeout,
    records,
)
from tests.support.checkers.widgets import array, boolean, string, struct

pytestmark = pytest.mark.slow

PARAMETER = struct({"name": string(), "value": string(), "note": string()}, required=["name", "value"])
PARAMETERS = struct({"params": array(PARAMETER)})


def test_a_move_and_what_it_overwrites_are_one_warning():
    report = QUESTIONABLE["moves a value"].check()
    replaced = "changes when spec.timeout moves to spec.timeouts.total in v1 -> v2 -> v1"
    assert {finding.field: finding.message for finding in report.findings} == {
        "spec.timeout": "moves to spec.timeouts.total in v1 -> v2 -> v1",
        "spec.timeouts.total": replaced,
        "spec.timeouts.step": replaced,
    }
    assert len({record.cause for record in records(report)}) == 1


def test_a_value_may_move_only_if_the_other_field_is_absent():
    def up(spec):
        if "timeout" in spec:
            spec.setdefault("timeouts", {}).setdefault("total", spec.pop("timeout"))

    assert found(Case(TWO_TIMEOUTS, by_spec(up)).check()) == {
        ("value-moved", "spec.timeout"),
        ("value-moved", "spec.timeouts.total"),
    }


def test_a_move_does_not_excuse_the_loss_of_other_fields():
    def up(spec):
        if "timeout" in spec:
            spec.pop("zone", None)
        move_timeout(spec)

    assert found(Case(TWO_TIMEOUTS, by_spec(up)).check(), "error") == {
        ("value-lost", "spec.zone"),
        ("value-lost", "spec.timeouts.step"),
    }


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
    assert len({record.cause for record in records(report)}) == 1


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


@pytest.mark.parametrize(("key", "rule"), [(string(), "unusual-value"), (string(enum=["A", "B"]), "value-changed")])
def test_equal_values_in_two_items_are_unusual_except_in_an_enum(key, rule):
    item = struct({"type": key, "note": string()}, required=["type", "note"])
    schema = struct({"items": array(item)})
    function = by_spec(move("items", "items", lambda items: list({item["type"]: item for item in items}.values())))
    assert found(Case((schema, schema), function).check()) == {(rule, "spec.items")}


def test_a_loss_in_some_calls_is_reported_as_that():
    calls = itertools.count()
    report = Case((SIZE, SIZE), by_spec(lambda spec: next(calls) % 3 or spec.clear())).check()
    assert first(report, "value-lost").result.endswith("comes back as no value, but not in every call")


def test_a_value_that_moves_only_in_some_objects_is_lost_in_the_others():
    def up(spec):
        if "timeout" in spec:
            spec.setdefault("timeouts", {"total": spec.pop("timeout")})

    (error,) = Case(TWO_TIMEOUTS, by_spec(up)).check().errors
    assert (error.field, error.example["spec"]["timeouts"]) == ("spec.timeout", {})


@pytest.mark.parametrize("seed", range(4))
def test_a_sorted_list_whose_items_also_lose_a_field_has_two_errors(seed):
    def sort(params):
        return [
            {"name": param["name"], "value": param["value"]}
            for param in sorted(params, key=lambda param: param["name"])
        ]

    report = Case((PARAMETERS, PARAMETERS), by_spec(move("params", "params", sort))).check(seed=seed)
    assert found(report) == {("value-changed", "spec.params"), ("value-lost", "spec.params[*].note")}
    assert first_record(report, "value-changed").covers == ("widgets.example.com v1/v2 spec.params: reordered",)


def test_a_random_order_does_not_hide_a_lost_item():
    function = by_spec(move("params", "params", lambda params: in_go_map_order(params[:2])))
    assert ("value-changed", "spec.params") in found(Case((PARAMETERS, PARAMETERS), function).check())


def test_an_order_that_is_found_to_vary_later_is_not_also_reported_as_reordered():
    calls = itertools.count()

    def reorder(params):
        is_varying = len(params) > 1 and next(calls) > 60
        return in_go_map_order(params[::-1]) if is_varying else params[::-1]

    report = Case((PARAMETERS, PARAMETERS), by_spec(move("params", "params", reorder))).check()
    assert found(report) == {("order-varies", "spec.params")}
