"""Evaluates field and index accesses such as ``self.ports[0]``, which cel-go calls attributes.

The parts ``.ports`` and ``[0]`` are called qualifiers. Each has a CEL cost of 1, even if it fails. Reading ``self``
costs 1 more, except inside ``has()``. In ``self.?a.b``, neither qualifier costs anything if ``a`` is missing.
"""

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
    """Compile a read of the CEL variable ``name``, whose value is kept in ``frame.slots[slot]`` during evaluation.

    If the variable has no value yet, the read calls ``initialize`` to compute one, or fails if ``initialize`` is
    None.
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
    """Turn a compiled CEL subexpression into a function that evaluates it without charging for reading its variable.

    For example, ``a.b`` then has a CEL cost of 1 instead of the usual 2. cel-go counts this way in the branches of
    ``? :`` and inside an index. ``qualifiers`` are further field or index accesses to apply to the result.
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
    """Evaluate an optional CEL access such as ``value.?a.b``, where ``qualifiers`` holds ``.?a`` and ``.b``.

    The result is a CEL optional, which is empty if ``a`` or ``b`` is missing. Inside ``has()``, it is a boolean.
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
