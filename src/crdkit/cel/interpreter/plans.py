"""The interpreter's data types: compiled CEL subexpressions ("plans"), and the state of a running evaluation."""

from collections.abc import Callable
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.cel.errors import CostLimitExceeded, EvaluationError
from crdkit.cel.values import Value


class Frame:
    """The state of one running CEL evaluation: its variables, its cost so far and its cost limit.

    ``slots`` has one entry per variable, which is a value, an `EvaluationError`, or `UNSET`.
    """

    __slots__ = ("cost", "limit", "slots")

    def __init__(self, slots: list[Value], limit: int) -> None:
        self.slots = slots
        self.limit = limit
        self.cost = 0

    def charge(self, cost: int) -> None:
        """Add to the running evaluation's CEL cost. Raises `CostLimitExceeded` if the total passes the limit."""
        self.cost += cost
        if self.cost > self.limit:
            raise CostLimitExceeded


UNSET: Final = object()
Evaluator = Callable[[Frame], Value]
"""Evaluates a subexpression and charges for it. Raises `CelError`."""


@record
class Constant:
    """A CEL subexpression whose value is known before evaluation, so that it has no run-time cost."""

    value: Value


@record
class Qualifier:
    """One step, such as ``.name`` or ``[0]``, of a CEL access like ``self.items[0].name``.

    ``key`` is the field name or index, unless ``compute_key`` evaluates it at run time. ``optional`` marks
    ``.?name``, and ``test_only`` the last step inside ``has()``.
    """

    key: Value
    compute_key: Evaluator | None = None
    optional: bool = False
    test_only: bool = False


@record
class Attribute:
    """A CEL access such as ``self.items[0]``: a value (``root``) and its fields and indexes (``qualifiers``)."""

    root: Evaluator
    qualifiers: tuple[Qualifier, ...] = ()


@record
class Conditional:
    """A CEL ``condition ? if_true : if_false``. ``qualifiers`` are accesses on its result, as in ``(c ? a : b).x``."""

    condition: Evaluator
    if_true: Plan
    if_false: Plan
    qualifiers: tuple[Qualifier, ...] = ()


type Plan = Constant | Attribute | Conditional | Evaluator


def value_or_error(evaluate: Evaluator, frame: Frame) -> Value:
    """Evaluate a subexpression, returning an `EvaluationError` instead of raising it."""
    try:
        return evaluate(frame)
    except EvaluationError as error:
        return error.with_traceback(None)  # a traceback would grow each time the error is raised again


def with_cost(evaluate: Evaluator, cost: int, *, charges_errors: bool = True) -> Evaluator:
    """Wrap an evaluation function so that each call adds ``cost`` to the CEL cost, by default even if it fails."""

    def charged(frame: Frame) -> Value:
        try:
            value = evaluate(frame)
        except EvaluationError:
            if charges_errors:
                frame.charge(cost)
            raise
        frame.cost += cost  # Frame.charge, inlined because every variable reference runs it
        if frame.cost > frame.limit:
            raise CostLimitExceeded
        return value

    return charged
