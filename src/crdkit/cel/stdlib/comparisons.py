"""Equality and ordering operators."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final

from crdkit.cel.comparison import compare, equal
from crdkit.cel.costs import CONSTANT, CallSite, Cost, Interval, string_cost
from crdkit.cel.declarations import Library, Overload
from crdkit.cel.errors import EvaluationError
from crdkit.cel.types import BOOL, BYTES, DOUBLE, DURATION, INT, STRING, TIMESTAMP, UINT, Type, parameter
from crdkit.cel.values import Duration, Timestamp, Uint, Value, size_of

LIBRARY: Final = Library("comparisons")
_A: Final = parameter("A")
_ORDERED: Final = frozenset({bool, int, Uint, float, str, bytes, Timestamp, Duration})


def _estimate(site: CallSite) -> Interval:
    smaller = min(site[0].size.high, site[1].size.high)
    return Interval(1 if smaller else 0, smaller).scaled(0.1)


def _actual(arguments: Sequence[Value], _result: Value) -> int:
    return string_cost(min(size_of(arguments[0]), size_of(arguments[1])))


_BY_SIZE: Final = Cost(_estimate, _actual, dynamic=False, inline="STRING_COSTS[min({0}, {1})]")


@LIBRARY.operator("_==_", Overload("equals", (_A, _A), BOOL, member=False, cost=_BY_SIZE, inline="{0} == {1}"))
def equals(left: Value, right: Value) -> bool:
    """Return whether two values are equal."""
    return equal(left, right)


@LIBRARY.operator("_!=_", Overload("not_equals", (_A, _A), BOOL, member=False, cost=_BY_SIZE, inline="{0} != {1}"))
def not_equals(left: Value, right: Value) -> bool:
    """Return whether two values differ; values that cannot be compared do."""
    try:
        return not equal(left, right)
    except EvaluationError:
        return True


def _ordering_overloads(name: str, symbol: str) -> list[Overload]:
    """Return the overloads of an ordering operator: for each ordered type, and for mixed numeric types."""
    ordered = {"bool": BOOL, "int64": INT, "uint64": UINT, "double": DOUBLE, "string": STRING, "bytes": BYTES,
            "timestamp": TIMESTAMP, "duration": DURATION}  # fmt: skip
    numbers = {"int64": INT, "uint64": UINT, "double": DOUBLE}
    overloads = [_ordering_overload(f"{name}_{id}", type_, type_, symbol) for id, type_ in ordered.items()]
    overloads += [
        _ordering_overload(f"{name}_{id}_{right_id}", type_, right, symbol)
        for id, type_ in numbers.items()
        for right_id, right in numbers.items()
        if id != right_id
    ]
    return overloads


def _ordering_overload(id: str, left: Type, right: Type, symbol: str) -> Overload:
    cost = _BY_SIZE if left in (STRING, BYTES) else CONSTANT
    inline = f"{{0}} {symbol} {{1}}" if left is right and left in (INT, STRING) else None
    return Overload(id, (left, right), BOOL, member=False, cost=cost, inline=inline)


def _declare_ordering(function: str, name: str, predicate: Callable[[int], bool]) -> None:
    @LIBRARY.operator(function, *_ordering_overloads(name, function.strip("_")))
    def ordered(left: Value, right: Value) -> bool:
        if left.__class__ not in _ORDERED:
            raise EvaluationError(f"no such overload: {function}")
        return predicate(compare(left, right))


_declare_ordering("_<_", "less", lambda order: order < 0)
_declare_ordering("_<=_", "less_equals", lambda order: order <= 0)
_declare_ordering("_>_", "greater", lambda order: order > 0)
_declare_ordering("_>=_", "greater_equals", lambda order: order >= 0)
