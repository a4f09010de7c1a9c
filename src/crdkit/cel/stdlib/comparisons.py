"""Equality and ordering operators."""

import math
from collections.abc import Callable, Sequence
from itertools import permutations
from typing import Final

from crdkit.cel.comparison import COMPARABLE, compare, equal, equal_or_false
from crdkit.cel.costs import CONSTANT, CallSite, Cost, Interval, string_cost
from crdkit.cel.declarations import Library, Overload
from crdkit.cel.errors import EvaluationError
from crdkit.cel.types import BOOL, BYTES, DOUBLE, INT, PRIMITIVES, STRING, UINT, Type, parameter
from crdkit.cel.values import Value, size_of

LIBRARY: Final = Library("comparisons")
LEGACY_NAN: Final = Library("comparisons.legacy")
"""Overrides for the Kubernetes versions in which ordering NaN is an error."""
_A: Final = parameter("A")


def _estimate(site: CallSite) -> Interval:
    smaller = min(site[0].size.high, site[1].size.high)
    return Interval(1 if smaller else 0, smaller).scaled(0.1)


def _actual(arguments: Sequence[Value], _result: Value) -> int:
    return string_cost(min(size_of(arguments[0]), size_of(arguments[1])))


_BY_SIZE: Final = Cost(_estimate, _actual, dynamic=False)


LIBRARY.operator("_==_", Overload((_A, _A), BOOL, cost=_BY_SIZE))(equal)


@LIBRARY.operator("_!=_", Overload((_A, _A), BOOL, cost=_BY_SIZE))
def not_equals(left: Value, right: Value) -> bool:
    """Return whether two values differ. Values that cannot be compared count as different."""
    return not equal_or_false(left, right)


def _ordering_overload(left: Type, right: Type) -> Overload:
    cost = _BY_SIZE if left in (STRING, BYTES) else CONSTANT
    return Overload((left, right), BOOL, cost=cost)


def _declare_ordering(function: str, predicate: Callable[[int], bool]) -> None:
    pairs = [*((type_, type_) for type_ in PRIMITIVES.values()), *permutations((INT, UINT, DOUBLE), 2)]

    @LEGACY_NAN.operator(function)
    def ordered(left: Value, right: Value) -> bool:
        if left.__class__ not in COMPARABLE:
            raise EvaluationError(f"no such overload: {function}")
        return predicate(compare(left, right))

    @LIBRARY.operator(function, *(_ordering_overload(left, right) for left, right in pairs))
    def ordered_unless_nan(left: Value, right: Value) -> bool:
        return not (_is_nan(left) or _is_nan(right)) and ordered(left, right)


def _is_nan(value: Value) -> bool:
    return value.__class__ is float and math.isnan(value)


_declare_ordering("_<_", lambda order: order < 0)
_declare_ordering("_<=_", lambda order: order <= 0)
_declare_ordering("_>_", lambda order: order > 0)
_declare_ordering("_>=_", lambda order: order >= 0)
