"""Evaluation of attributes: a variable or value followed by field selections and indexes.

Each qualifier costs 1 and the attribute itself costs 1, even if they fail. An optional qualifier that finds nothing is
free and skips the rest. A presence test is charged only for its qualifiers.
"""

from __future__ import annotations

from dataclasses import replace

from crdkit.cel.errors import EvaluationError, no_such_overload
from crdkit.cel.indexing import check_key, select, select_if_present
from crdkit.cel.interpreter.plans import (
    UNSET,
    Attribute,
    Conditional,
    Constant,
    Evaluator,
    Frame,
    Plan,
    Qualifier,
    value_or_error,
    with_cost,
)
from crdkit.cel.values import MISSING, NONE, Optional, Value


def variable(slot: int, name: str, initialize: Evaluator | None = None) -> Attribute:
    """Plan the lookup of the variable in ``slot``. For a loop's accumulator, ``initialize`` sets it on first use."""

    def evaluate(frame: Frame) -> Value:
        value = frame.slots[slot]
        if value is UNSET:
            if initialize is None:
                raise EvaluationError(f"no such attribute(s): {name}")
            value = frame.slots[slot] = value_or_error(initialize, frame)
        if value.__class__ is EvaluationError:
            raise value
        return value

    return Attribute(evaluate)


def qualify(plan: Plan, qualifier: Qualifier) -> Plan:
    """Return ``plan`` extended by one field selection or index, such as ``a.b`` from ``a``."""
    if isinstance(plan, Attribute):
        return Attribute(plan.root, (*plan.qualifiers, qualifier))
    if isinstance(plan, Conditional):
        return replace(plan, qualifiers=(*plan.qualifiers, qualifier))
    return Attribute(evaluator(plan), (qualifier,))


def evaluator(plan: Plan) -> Evaluator:
    """Return the evaluator for a plan, including all of its costs."""
    if isinstance(plan, Attribute) and not any(qualifier.test_only for qualifier in plan.qualifiers):
        return with_cost(resolver(plan), 1)
    return resolver(plan)


def resolver(plan: Plan, qualifiers: tuple[Qualifier, ...] = ()) -> Evaluator:
    """Return an evaluator for ``plan`` followed by ``qualifiers``, without the base cost of an access like ``a.b``.

    The base cost of 1 does not apply to an access that is a branch of ``? :`` or is used as an index.
    """
    match plan:
        case Conditional():
            return _conditional(plan, plan.qualifiers + qualifiers)
        case Attribute():
            return _qualified(plan.root, plan.qualifiers + qualifiers)
        case Constant(value):
            return _qualified(lambda _: value, qualifiers)
        case _:
            return _qualified(plan, qualifiers)


def _conditional(plan: Conditional, qualifiers: tuple[Qualifier, ...]) -> Evaluator:
    condition = plan.condition
    if_true, if_false = resolver(plan.if_true, qualifiers), resolver(plan.if_false, qualifiers)

    def evaluate(frame: Frame) -> Value:
        value = condition(frame)
        if value.__class__ is not bool:
            raise no_such_overload()
        return if_true(frame) if value else if_false(frame)

    return evaluate


def _qualified(root: Evaluator, qualifiers: tuple[Qualifier, ...]) -> Evaluator:
    def evaluate(frame: Frame) -> Value:
        value = root(frame)
        if value is NONE:
            return False if qualifiers[-1].test_only else NONE
        if value.__class__ is Optional:
            return _select_optional(value.value, qualifiers, frame)
        for qualifier in qualifiers:
            if qualifier.optional:
                return _select_optional(value, qualifiers[qualifiers.index(qualifier) :], frame)
            try:
                key = qualifier.key if qualifier.compute_key is None else check_key(qualifier.compute_key(frame))
                value = select_if_present(value, key) is not MISSING if qualifier.test_only else select(value, key)
            finally:
                frame.charge(1)
        return value

    return evaluate if qualifiers else root


def _select_optional(value: Value, qualifiers: tuple[Qualifier, ...], frame: Frame) -> Value:
    """Apply field selections and indexes until one finds nothing; return an optional, or a boolean for ``has()``."""
    for qualifier in qualifiers:
        key = qualifier.key if qualifier.compute_key is None else check_key(qualifier.compute_key(frame))
        value = select_if_present(value, key)
        if value is MISSING:
            return False if qualifiers[-1].test_only else NONE
        frame.charge(1)
        if qualifier.test_only:
            return True
    return Optional(value)
