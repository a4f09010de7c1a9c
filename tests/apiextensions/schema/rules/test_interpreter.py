import logging
from typing import Any

import pytest

from crdkit.apimachinery.meta.offload import BudgetExceeded
from crdkit.apimachinery.meta.version import V1_33, V1_36
from tests.support.apiextensions.rules import Schema, failures, rules_of, run_rules, spec_schema, with_rules

STRING = {"type": "string"}
NUMBER = {"type": "integer"}


class TestWording:
    def test_errors_show_scalar_values_only(self) -> None:
        assert failures(spec_schema(v=with_rules(STRING, "self == 'y'")), {"v": "x"}) == [
            "spec.v: Invalid value: \"x\": failed rule: self == 'y'"
        ]
        assert failures(spec_schema(v=with_rules({"type": "object"}, "false")), {"v": {}}) == [
            "spec.v: Invalid value: failed rule: false"
        ]

    def test_1_33_shows_the_type(self) -> None:
        assert failures(spec_schema(v=with_rules(NUMBER, "self > 1")), {"v": 1}, kube=V1_33) == [
            'spec.v: Invalid value: "integer": failed rule: self > 1'
        ]

    @pytest.mark.parametrize(
        ("rule", "error"),
        [
            ({"message": " too small\n"}, "spec.v: Invalid value: 1: too small"),
            ({"messageExpression": "'not ' + string(self)"}, "spec.v: Invalid value: 1: not 1"),
            ({"messageExpression": "' '", "message": "m"}, "spec.v: Invalid value: 1: m"),
            ({"messageExpression": "'a\\nb'"}, "spec.v: Invalid value: 1: failed rule: self > 1"),
            ({"messageExpression": "string(1 / (self - 1))"}, "spec.v: Invalid value: 1: failed rule: self > 1"),
            ({"reason": "FieldValueForbidden"}, "spec.v: Forbidden: failed rule: self > 1"),
            ({"reason": "FieldValueRequired"}, "spec.v: Required value: failed rule: self > 1"),
            ({"reason": "FieldValueDuplicate"}, "spec.v: Duplicate value: 1"),
        ],
    )
    def test_messages_and_reasons(self, rule: Schema, error: str) -> None:
        assert failures(spec_schema(v=with_rules(NUMBER, {"rule": "self > 1", **rule})), {"v": 1}) == [error]

    def test_field_path_extends_the_error_path(self) -> None:
        node = {"type": "object", "properties": {"m": {"type": "object", "additionalProperties": STRING}}}
        assert failures(spec_schema(v=with_rules(node, {"rule": "false", "fieldPath": ".m['a.b/c']"})), {"v": {}}) == [
            "spec.v.m[a.b/c]: Invalid value: failed rule: false"
        ]

    def test_evaluation_errors(self) -> None:
        node = with_rules(
            {"type": "object", "properties": {"a": STRING, "p": {"x-kubernetes-int-or-string": True}}},
            "self.a == 'x'",
            "self.p > 'a'",
        )
        assert failures(spec_schema(v=node), {"v": {"p": 1}}) == [
            "spec.v: Invalid value: \"object\": no such key: a evaluating rule: self.a == 'x'",
            (
                "spec.v: Invalid value: \"object\": 'no such overload': call arguments did not match a supported operator, function or macro"
                " signature for rule: self.p > 'a'"
            ),
        ]

    def test_failing_message_expression_is_logged(self, caplog: pytest.LogCaptureFixture) -> None:
        with caplog.at_level(logging.WARNING):
            failures(
                spec_schema(v=with_rules(NUMBER, {"rule": "false", "messageExpression": "string(1 / self)"})), {"v": 0}
            )
        assert caplog.messages == ["spec.v: messageExpression 'string(1 / self)' failed: division by zero"]


class TestOrder:
    def test_parents_run_before_children(self) -> None:
        items = with_rules({"type": "string"}, "self != 'x'")
        schema = spec_schema(
            v=with_rules({"type": "array", "items": items}, "false", "self.size() > 9"),
            w=with_rules(NUMBER, "self > 1"),
        )
        assert failures(schema, {"v": ["x", "y", "x"], "w": 1}) == [
            "spec.v: Invalid value: failed rule: false",
            "spec.v: Invalid value: failed rule: self.size() > 9",
            "spec.v[0]: Invalid value: \"x\": failed rule: self != 'x'",
            "spec.v[2]: Invalid value: \"x\": failed rule: self != 'x'",
            "spec.w: Invalid value: 1: failed rule: self > 1",
        ]

    def test_rules_do_not_run_on_null(self) -> None:
        assert failures(spec_schema(v=with_rules({**STRING, "nullable": True}, "false")), {"v": None}) == []

    def test_error_paths_include_map_keys(self) -> None:
        assert failures(
            spec_schema(v={"type": "object", "additionalProperties": with_rules(STRING, "self != 'x'")}),
            {"v": {"k": "x"}},
        ) == ["spec.v[k]: Invalid value: \"x\": failed rule: self != 'x'"]


def map_list(*rules: str | Schema) -> Schema:
    items = {"type": "object", "required": ["k"], "properties": {"k": STRING, "n": NUMBER}}
    return {
        "type": "array",
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["k"],
        "items": with_rules(items, *rules),
    }


class TestTransitions:
    def test_transition_rules_are_skipped_for_new_values(self) -> None:
        schema = spec_schema(v=with_rules(NUMBER, "self >= oldSelf"))
        assert failures(schema, {"v": 1}) == []
        assert failures(schema, {"v": 1}, {}) == []
        assert failures(schema, {"v": 1}, {"v": 2}) == ["spec.v: Invalid value: 1: failed rule: self >= oldSelf"]

    @pytest.mark.parametrize("rule", ["oldSelf.value() == self", "oldSelf.orValue('z') != self"])
    def test_an_old_value_of_the_wrong_type_is_present_but_unreadable(self, rule: str) -> None:
        schema = spec_schema(v=with_rules({"type": "string"}, {"rule": rule, "optionalOldSelf": True}))
        detail = "unsupported conversion to ref.Val: (*errors.errorString)invalid data, expected string, got int64"
        assert failures(schema, {"v": "a"}, {"v": 1}) == [
            f'spec.v: Invalid value: "string": {detail} evaluating rule: {rule}'
        ]
        there = spec_schema(v=with_rules({"type": "string"}, {"rule": "oldSelf.hasValue()", "optionalOldSelf": True}))
        assert failures(there, {"v": "a"}, {"v": 1}) == []

    def test_an_old_list_reports_its_first_wrongly_typed_item(self) -> None:
        schema = spec_schema(v=with_rules({"type": "array", "items": {"type": "string"}}, "self.all(x, x in oldSelf)"))
        detail = "invalid data, expected string, got int64 evaluating rule: self.all(x, x in oldSelf)"
        assert failures(schema, {"v": ["a"]}, {"v": [1, True]}) == [f'spec.v: Invalid value: "array": {detail}']
        assert failures(schema, {"v": ["a"]}, {"v": [1, "a"]}) == []

    def test_optional_old_self(self) -> None:
        schema = spec_schema(
            v=with_rules(NUMBER, {"rule": "oldSelf.hasValue() && self >= oldSelf.value()", "optionalOldSelf": True})
        )
        assert len(failures(schema, {"v": 1})) == 1
        assert failures(schema, {"v": 1}, {"v": 1}) == []

    def test_items_of_map_lists_are_found_by_their_keys(self) -> None:
        schema = spec_schema(v=map_list("self.n >= oldSelf.n"))
        old = {"v": [{"k": "a", "n": 1}, {"k": "b", "n": 5}]}
        assert failures(schema, {"v": [{"k": "b", "n": 4}, {"k": "a", "n": 1}, {"k": "c", "n": 0}]}, old) == [
            "spec.v[0]: Invalid value: failed rule: self.n >= oldSelf.n"
        ]


class TestRatcheting:
    def schema_errors(self, schema: Schema, spec: Any, old: Any) -> tuple[list[str], list[str]]:
        found = run_rules(schema, spec, old)
        return [error.text(V1_36) for error in found.errors], [error.text(V1_36) for error in found.warnings]

    def test_ratcheted_failure_becomes_a_warning(self) -> None:
        schema = spec_schema(v=with_rules(NUMBER, {"rule": "self < 5", "message": "five at most"}), w=NUMBER)
        assert self.schema_errors(schema, {"v": 10, "w": 2}, {"v": 10, "w": 1}) == (
            [],
            ["spec.v: Invalid value: 10: five at most"],
        )
        assert self.schema_errors(schema, {"v": 11, "w": 2}, {"v": 10, "w": 1}) == (
            ["spec.v: Invalid value: 11: five at most"],
            [],
        )

    def test_transition_rules_are_never_ratcheted(self) -> None:
        schema = spec_schema(v=with_rules(NUMBER, "self > oldSelf"))
        assert self.schema_errors(schema, {"v": 1}, {"v": 1}) == (
            ["spec.v: Invalid value: 1: failed rule: self > oldSelf"],
            [],
        )

    def test_evaluation_errors_are_never_ratcheted(self) -> None:
        schema = spec_schema(v=with_rules({"type": "object", "properties": {"a": STRING}}, "self.a == ''"))
        errors, warnings = self.schema_errors(schema, {"v": {}}, {"v": {}})
        assert (len(errors), warnings) == (1, [])

    def test_items_of_an_unchanged_list_are_unchanged(self) -> None:
        schema = spec_schema(v={"type": "array", "items": with_rules(STRING, "self != 'x'")}, w=NUMBER)
        assert self.schema_errors(schema, {"v": ["x"], "w": 2}, {"v": ["x"], "w": 1})[0] == []
        assert len(self.schema_errors(schema, {"v": ["x", "y"]}, {"v": ["x"]})[0]) == 1

    def test_map_list_items_are_ratcheted_individually(self) -> None:
        schema = spec_schema(v=map_list("self.n < 5"))
        new, old = [{"k": "b", "n": 1}, {"k": "a", "n": 9}], [{"k": "a", "n": 9}]
        assert self.schema_errors(schema, {"v": new}, {"v": old}) == (
            [],
            ["spec.v[1]: Invalid value: failed rule: self.n < 5"],
        )


@pytest.mark.slow
class TestBudgets:
    LONG = "self.all(a, self.all(b, a + b >= 0))"

    def test_cost_limit_per_evaluation_is_one_million(self) -> None:
        schema = spec_schema(v=with_rules({"type": "array", "items": NUMBER}, self.LONG, "false"))
        assert failures(schema, {"v": [1] * 500}) == [
            (
                "spec.v: Invalid value: \"array\": 'operation cancelled: actual cost limit exceeded': no further validation rules will be run due"
                f" to call cost exceeds limit for rule: {self.LONG}"
            )
        ]

    @pytest.mark.slow
    def test_cost_budget_per_object_is_ten_million(self) -> None:
        lists = {"type": "array", "items": with_rules({"type": "array", "items": NUMBER}, self.LONG)}
        assert failures(spec_schema(v=lists), {"v": [[1] * 300] * 20}) == [
            'spec.v[15]: Invalid value: "array": validation failed due to running out of cost budget, no further validation rules will be run'
        ]

    @pytest.mark.parametrize("rule", [LONG, {"rule": "self.size() < 20", "messageExpression": f"{LONG} ? 'a' : 'b'"}])
    def test_compilation_and_expensive_expressions_need_a_worker_thread(self, rule) -> None:
        rules = rules_of(spec_schema(v=with_rules({"type": "array", "items": NUMBER}, rule)))
        small, large = {"spec": {"v": [1] * 3}}, {"spec": {"v": [1] * 300}}
        with pytest.raises(BudgetExceeded):
            rules.validate(small, inline_budget=50_000)
        assert rules.validate(small).errors == []
        assert rules.validate(small, inline_budget=50_000).errors == []
        with pytest.raises(BudgetExceeded):
            rules.validate(large, inline_budget=50_000)

    def test_time_on_the_event_loop_adds_up_over_list_items(self, monkeypatch) -> None:
        rules = rules_of(spec_schema(v={"type": "array", "items": with_rules(NUMBER, "self > 0")}))
        assert rules.validate({"spec": {"v": [1]}}).errors == []
        milliseconds = iter(range(1_000_000))
        for clock in ("monotonic", "thread_time"):
            monkeypatch.setattr(f"crdkit.cel.limits.{clock}", lambda: next(milliseconds) / 1000)
        assert rules.validate({"spec": {"v": [2]}}, inline_budget=50_000).errors == []
        with pytest.raises(BudgetExceeded):
            rules.validate({"spec": {"v": [1] * 200}}, inline_budget=50_000)
        assert rules.validate({"spec": {"v": [1] * 200}}).errors == []


@pytest.mark.parametrize("type_", ["object", "string"])
def test_rules_on_the_items_of_a_former_array_fail_even_if_unchanged(type_: str) -> None:
    items = with_rules({"type": "object", "properties": {"n": NUMBER}}, "self.n < 5")
    spec = {"l": [{"n": 1}]}
    assert failures(spec_schema(l={"type": type_, "items": items}), spec, spec) == [
        'spec.l[0]: Invalid value: "object": rule compiler initialization error: failed to convert to declType for CEL validation rules'
    ]
