"""The intermediate results of planning, and the state of one evaluation."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, TypeAlias

from crdkit.cel.errors import CostLimitExceeded, EvaluationError
from crdkit.cel.values import Value
from crdkit.meta.records import record


class Frame:
    """The state of one evaluation: the variables by slot number, the cost so far and the cost limit.

    A slot holds a value, an `EvaluationError`, or `UNSET`.
    """

    __slots__ = ("cost", "limit", "slots")

    def __init__(self, slots: list[Value], limit: int) -> None:
        self.slots = slots
        self.limit = limit
        self.cost = 0

    def charge(self, cost: int) -> None:
        """Add to the cost. Raises `CostLimitExceeded`."""
        self.cost += cost
        if self.cost > self.limit:
            raise CostLimitExceeded


UNSET: Final = object()
Evaluator = Callable[[Frame], Value]
"""Evaluates a subexpression and charges for it. Raises `CelError`."""


@record
class Constant:
    """A subexpression whose value is known when planning. It costs nothing."""

    value: Value


@record
class Qualifier:
    """One field selection or index of an attribute. The key is a constant unless ``compute_key`` is set."""

    key: Value
    compute_key: Evaluator | None = None
    optional: bool = False
    test_only: bool = False


@record
class Attribute:
    """A variable or computed value with the qualifiers applied to it, such as ``self.items[0].name``."""

    root: Evaluator
    qualifiers: tuple[Qualifier, ...] = ()


@record
class Conditional:
    """``condition ? if_true : if_false``, with the qualifiers that apply to whichever branch is taken."""

    condition: Evaluator
    if_true: Plan
    if_false: Plan
    qualifiers: tuple[Qualifier, ...] = ()


Plan: TypeAlias = Constant | Attribute | Conditional | Evaluator


def value_or_error(evaluate: Evaluator, frame: Frame) -> Value:
    """Evaluate a subexpression, returning an `EvaluationError` instead of raising it."""
    try:
        return evaluate(frame)
    except EvaluationError as error:
        return error.with_traceback(None)  # a traceback would grow each time the error is raised again


def with_cost(evaluate: Evaluator, cost: int) -> Evaluator:
    """Return an evaluator that charges ``cost`` after evaluating, even if that produces an error."""

    def charged(frame: Frame) -> Value:
        try:
            value = evaluate(frame)
        except EvaluationError:
            frame.charge(cost)
            raise
        frame.cost += cost  # Frame.charge, inlined because every variable reference runs it
        if frame.cost > frame.limit:
            raise CostLimitExceeded
        return value

    return charged
