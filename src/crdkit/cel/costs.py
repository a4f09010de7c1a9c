"""Formulas for the cost of CEL function calls, both as estimated at compile time and as counted at run time.

Kubernetes uses these abstract units to limit the work of an expression. Costs and sizes are capped at `MAX_COST`.
See https://kubernetes.io/docs/reference/using-api/cel/#resource-constraints.
"""

import math
from collections.abc import Callable, Sequence
from typing import Any, Final, NamedTuple, Protocol

from crdkit.apimachinery.meta.records import record
from crdkit.cel.types import Type
from crdkit.cel.values import Value, size_of

MAX_COST: Final = 2**64 - 1
LIST_COST: Final = 10
MAP_COST: Final = 30
OBJECT_COST: Final = 40
STRING_FACTOR: Final = 0.1
"""The cost of traversing one character of a string."""
PATTERN_FACTOR: Final = 0.25
"""The cost factor for each character of a regular expression."""


def scale(size: int, factor: float) -> int:
    """Return ``size * factor``, rounded up."""
    scaled = float(size) * factor
    return MAX_COST if scaled >= 2.0**64 else math.ceil(scaled)


def saturating_add(one: int, other: int) -> int:
    """Return the sum of two costs, capped at `MAX_COST`."""
    return min(one + other, MAX_COST)


def string_cost(size: int) -> int:
    """Return the cost of traversing a string of ``size`` characters."""
    return scale(size, STRING_FACTOR)


def regex_cost(size: int) -> int:
    """Return the CEL cost factor for a regular expression of ``size`` characters.

    A match costs this factor times the cost of scanning the input string.
    """
    return scale(size, PATTERN_FACTOR)


class Interval(NamedTuple):
    """The minimum and maximum of an estimated cost or size."""

    low: int
    high: int

    @classmethod
    def exactly(cls, value: int) -> Interval:
        """Return the interval that contains only one value."""
        return cls(value, value)

    def plus(self, other: Interval) -> Interval:
        """Add two intervals."""
        return Interval(min(self.low + other.low, MAX_COST), min(self.high + other.high, MAX_COST))

    def times(self, other: Interval) -> Interval:
        """Multiply two intervals."""
        return Interval(min(self.low * other.low, MAX_COST), min(self.high * other.high, MAX_COST))

    def scaled(self, factor: float) -> Interval:
        """Multiply both bounds by a factor, rounding up."""
        return Interval(scale(self.low, factor), scale(self.high, factor))

    def union(self, other: Interval) -> Interval:
        """Return the smallest interval that contains both intervals."""
        return Interval(min(self.low, other.low), max(self.high, other.high))


UNKNOWN: Final = Interval(0, MAX_COST)
ZERO: Final = Interval(0, 0)
ONE: Final = Interval(1, 1)


class Operand(Protocol):
    """The compile-time facts about one argument of a CEL call, from which the call's cost is estimated.

    In a method call such as ``x.f(y)``, ``x`` counts as the first argument.
    """

    @property
    def size(self) -> Interval:
        """The minimum and maximum length of this CEL call argument.

        An unknown length gives the widest possible range.
        """

    @property
    def computed(self) -> Interval | None:
        """The estimated minimum and maximum length of this CEL call argument, or None if unknown."""

    @property
    def type(self) -> Type:
        """The argument's CEL type, as determined by the type checker."""

    @property
    def literal(self) -> Any:
        """The value of this CEL call argument if it is a constant such as ``3``, otherwise None."""

    @property
    def element(self) -> Interval | None:
        """The minimum and maximum length of each element in this CEL call argument, such as each string in a list.

        It is None if the argument is not a container.
        """


CallSite = Sequence[Operand]
Estimate = Callable[[CallSite], Interval]
Actual = Callable[[Sequence[Value], Value], int]


@record
class Cost:
    """How the cost of calling a CEL function is computed: ``estimate`` at compile time, ``actual`` at run time."""

    estimate: Estimate
    actual: Actual
    """Computes the run-time cost from the arguments and the result, any of which may be an `EvaluationError`."""
    fixed: int | None = None
    """The cost, if it is constant."""
    dynamic: bool = True
    """Whether the formula also applies if the overload is chosen only at run time. If not, such a call costs 1."""
    uses_result: bool = False
    """Whether ``actual`` needs the result. If not, the call is charged before it runs."""


def fixed(cost: int) -> Cost:
    """Return the cost formula for a CEL function whose calls always cost the same."""
    return Cost(lambda _: Interval.exactly(cost), lambda _arguments, _result: cost, fixed=cost)


def by_sizes(rule: Callable[..., int], *, dynamic: bool = True) -> Cost:
    """Return the cost formula for a CEL function whose cost depends on the lengths of its arguments.

    ``rule`` computes the cost from those lengths, as in ``lambda a, b: a * b``, and must not decrease as they grow.

    ``dynamic=False`` limits the formula to calls whose overload is known at compile time. Other calls cost 1.
    """

    def estimate(site: CallSite) -> Interval:
        sizes = [operand.size for operand in site]
        return Interval(
            min(rule(*[size.low for size in sizes]), MAX_COST), min(rule(*[size.high for size in sizes]), MAX_COST)
        )

    def actual(arguments: Sequence[Value], _result: Value) -> int:
        return rule(*map(size_of, arguments))

    return Cost(estimate, actual, dynamic=dynamic)


def traversal(position: int, factor: float = STRING_FACTOR, *, dynamic: bool = True) -> Cost:
    """Return the cost formula for a CEL function that scans one of its arguments, such as a string.

    The cost is ``factor`` times the length of the argument at index ``position``. ``dynamic=False`` limits the
    formula to calls whose overload is known at compile time. Other calls cost 1.
    """

    def estimate(site: CallSite) -> Interval:
        return site[position].size.scaled(factor)

    def actual(arguments: Sequence[Value], _result: Value) -> int:
        return math.ceil(size_of(arguments[position]) * factor)

    return Cost(estimate, actual, dynamic=dynamic)


def same_size(position: int) -> Estimate:
    """Return a result-length estimator for a CEL function whose result is as long as its argument at ``position``."""
    return lambda site: site[position].size


CONSTANT: Final = fixed(1)
"""The default cost of a call."""
