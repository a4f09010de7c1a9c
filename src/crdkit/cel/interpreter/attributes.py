"""Evaluation of field and index accesses such as ``self.ports[0].name``, which cel-go calls attributes.

Each step (a "qualifier", like ``.ports`` or ``[0]``) has a CEL cost of 1 even if it fails, and the access as a whole
costs 1 more, except inside ``has()``. An optional step like ``.?name`` that finds nothing is free and skips the
rest.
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
    """Build the interpreter's code for reading a CEL variable. ``slot`` is its index in the list of variable values.

    If the variable is unset, ``initialize`` computes its value. Without ``initialize``, that is an evaluation error.
    """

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
    """Append a field selection or index to a compiled CEL subexpression, turning ``a`` into ``a.b`` or ``a[0]``."""
    if isinstance(plan, Attribute):
        return Attribute(plan.root, (*plan.qualifiers, qualifier))
    if isinstance(plan, Conditional):
        return replace(plan, qualifiers=(*plan.qualifiers, qualifier))
    return Attribute(evaluator(plan), (qualifier,))


def evaluator(plan: Plan) -> Evaluator:
    """Turn a compiled CEL subexpression into a function that computes its value and counts its cost."""
    if isinstance(plan, Attribute) and not any(qualifier.test_only for qualifier in plan.qualifiers):
        return with_cost(resolver(plan), 1)
    return resolver(plan)


def resolver(plan: Plan, qualifiers: tuple[Qualifier, ...] = ()) -> Evaluator:
    """Return a function that evaluates a CEL subexpression and then the field or index accesses in ``qualifiers``.

    Each access has a CEL cost of 1. Unlike with `evaluator`, reading the variable itself is free, so ``a.b`` costs 1
    instead of 2. cel-go counts this way in the branches of ``? :`` and inside an index.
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
    """Evaluate the rest of an optional access such as ``value.?a.b``. ``qualifiers`` holds its fields and indexes.

    Returns a CEL optional, which is empty if one of them is missing. Inside ``has()``, returns a boolean instead.
    """
    for qualifier in qualifiers:
        key = qualifier.key if qualifier.compute_key is None else check_key(qualifier.compute_key(frame))
        value = select_if_present(value, key)
        if value is MISSING:
            return False if qualifiers[-1].test_only else NONE
        frame.charge(1)
        if qualifier.test_only:
            return True
    return Optional(value)
