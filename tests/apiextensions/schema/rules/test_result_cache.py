"""Rules that passed are not run again on the same input of the same object. That must not change any result."""

from functools import partial

import pytest

from crdkit.apiextensions.schema.rules.interpreter import RuleResults
from crdkit.apiextensions.schema.rules.rule_set import BUDGET, SchemaRules
from crdkit.apiextensions.schema.structural import build
from crdkit.apimachinery.meta.offload import BudgetExceeded
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import DEFAULT
from tests.support.apiextensions.rules import spec_schema, with_rules


def size_validator(rule: str) -> partial[RuleResults]:
    rules = SchemaRules.of(build(spec_schema(size=with_rules({"type": "integer"}, rule))), DEFAULT)
    assert rules is not None
    return partial(rules.validate, uid="first")


def sized(size: object) -> JsonObject:
    return {"spec": {"size": size}}


def test_cached_result_is_charged_but_not_evaluated() -> None:
    validate = size_validator("self > 0")
    assert validate(sized(1)).budget == validate(sized(1), sized(1), inline_budget=0).budget < BUDGET


def test_result_depends_on_value_type_and_schema() -> None:
    validate = size_validator("self > 0")
    assert [len(validate(sized(size)).errors) for size in (1, 0, 0, True)] == [0, 1, 1, 1]
    assert size_validator("self > 1")(sized(1)).errors


def test_transition_rule_depends_on_the_old_value() -> None:
    validate = size_validator("self >= oldSelf")
    assert [len(validate(sized(2), old).errors) for old in (None, sized(2), sized(3))] == [0, 0, 1]


def test_ratcheted_failure_is_reported_every_time() -> None:
    validate = size_validator("self > 0")
    assert [len(validate(sized(0), sized(0)).warnings) for _ in range(2)] == [1, 1]
    assert validate(sized(0)).errors


def test_results_are_not_shared_between_objects() -> None:
    validate = size_validator("self > 0")
    validate(sized(1))
    with pytest.raises(BudgetExceeded):
        validate(sized(1), inline_budget=0, uid="second")
