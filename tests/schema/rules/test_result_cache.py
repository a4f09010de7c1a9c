"""Rules that passed are not run again on the same input. That must not change any result."""

from __future__ import annotations

from crdkit.meta.types import JsonObject
from crdkit.meta.version import DEFAULT
from crdkit.schema.rules.rule_set import BUDGET, SchemaRules
from crdkit.schema.structural import build
from tests.schema.rules.helpers import spec_schema, with_rules


def size_rules(rule: str) -> SchemaRules:
    rules = SchemaRules.of(build(spec_schema(size=with_rules({"type": "integer"}, rule))), DEFAULT)
    assert rules is not None
    return rules


def sized(size: object) -> JsonObject:
    return {"spec": {"size": size}}


def test_cached_result_is_charged_but_not_evaluated() -> None:
    rules = size_rules("self > 0")
    assert rules.validate(sized(1)).budget == rules.validate(sized(1), sized(1), inline_budget=0).budget < BUDGET


def test_result_depends_on_value_type_and_schema() -> None:
    rules = size_rules("self > 0")
    assert [len(rules.validate(sized(size)).errors) for size in (1, 0, 0, True)] == [0, 1, 1, 1]
    assert size_rules("self > 1").validate(sized(1)).errors


def test_transition_rule_depends_on_the_old_value() -> None:
    rules = size_rules("self >= oldSelf")
    assert [len(rules.validate(sized(2), old).errors) for old in (None, sized(2), sized(3))] == [0, 0, 1]


def test_ratcheted_failure_is_reported_every_time() -> None:
    rules = size_rules("self > 0")
    assert [len(rules.validate(sized(0), sized(0)).warnings) for _ in range(2)] == [1, 1]
    assert rules.validate(sized(0)).errors
