"""Version 3 of cel-go's list extension: ``slice``, ``flatten``, ``sort``, ``distinct`` and others."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import cmp_to_key
from typing import Final

from crdkit.cel.ast import Node
from crdkit.cel.comparison import COMPARABLE, compare_or_tie, equal_or_false
from crdkit.cel.costs import MAX_COST, CallSite, Cost, Estimate, Interval, same_size
from crdkit.cel.declarations import Library, Overload
from crdkit.cel.errors import CostLimitExceeded, EvaluationError, Panic
from crdkit.cel.indexing import go_type_name
from crdkit.cel.limits import ELEMENT_BYTES, check_time, reserve
from crdkit.cel.macros import Macro, NodeFactory, expand_map
from crdkit.cel.types import BYTES, DYN, INT, PRIMITIVES, STRING, Type, list_of, parameter
from crdkit.cel.values import LISTS, Value, overload_mismatch, size_of, type_of

LIBRARY: Final = Library("cel.lib.ext.lists")
REVISED_COSTS: Final = Library("cel.lib.ext.lists.revised")
"""Overrides for Kubernetes versions in which a call that fails has only the base cost."""
LEGACY_SIZES: Final = Library("cel.lib.ext.lists.legacy")
"""Overrides for Kubernetes versions that check neither the size of a range nor the depth in the cost of ``flatten``."""

_T: Final = list_of(parameter("T"))
_BASE_COST: Final = 11
"""The cost of a call that creates a list."""
_MAX_RANGE: Final = 1_000_000
"""A longer range would exceed the cost limit, so it is never built."""
_HASHABLE: Final = frozenset({str, bytes, bool, int})


def _list_cost(factor: float, size: Interval) -> Interval:
    return size.scaled(factor).plus(Interval(_BASE_COST, _BASE_COST))


def _literal_size(literal: Value, default: int) -> int:
    """Return the value of a CEL call's argument for cost estimation, such as the 3 in ``lists.range(3)``.

    A negative number counts as 0. If the argument is not an integer literal, return ``default``.
    """
    return max(int(literal), 0) if literal.__class__ is int else default


def _cost_by_result(size: Estimate) -> Cost:
    """Return the cost formula for a CEL function, such as ``slice``, that is charged per element of its result.

    ``size`` predicts the number of elements, so that the cost can be estimated without running the function.
    """
    return Cost(
        lambda site: _list_cost(1, size(site)), lambda _, result: size_of(result) + _BASE_COST, uses_result=True
    )


def _slice_size(site: CallSite) -> Interval:
    """Estimate the length of the result of CEL's ``slice``, such as 2 for ``list.slice(1, 3)``.

    For ``list.slice(3, 1)`` the estimate is huge, because cel-go subtracts unsigned integers.
    """
    size = (_literal_size(site[2].literal, site[0].size.high) - _literal_size(site[1].literal, 0)) & MAX_COST
    return Interval.exactly(size)


@LIBRARY.member("slice", (_T, INT, INT), _T, cost=_cost_by_result(_slice_size), size=_slice_size)
def slice_list(values: Value, start: int, end: int) -> list[Value]:
    """Return the elements from ``start`` up to ``end``: ``[1, 2, 3].slice(0, 2) == [1, 2]``."""
    reason = ""
    if start < 0 or end < 0:
        reason = "negative indexes not supported"
    elif start > end:
        reason = "start index must be less than or equal to end index"
    elif len(values) < end:
        reason = f"list is length {len(values)}"
    if reason:
        raise EvaluationError(f"cannot slice({start}, {end}), {reason}")
    return [values[index] for index in range(start, end)]


def _estimate_flatten(site: CallSite) -> Interval:
    depth = _literal_size(site[1].literal, MAX_COST) if len(site) > 1 else 1
    return _list_cost(float(depth), site[0].size)


def _flatten_depth(arguments: Sequence[Value]) -> int:
    depth = arguments[1] if len(arguments) > 1 else 1
    if depth.__class__ is not int:
        raise _panic(f"ref.Val is {go_type_name(depth)}, not types.Int")
    return int(depth)


def _flatten_cost(arguments: Sequence[Value], _result: Value) -> int:
    depth = _flatten_depth(arguments)
    if depth < 0:
        depth = 1
    return int(size_of(arguments[0]) * float(depth)) + _BASE_COST


def _legacy_flatten_cost(arguments: Sequence[Value], _result: Value) -> int:
    cost = int(size_of(arguments[0]) * float(_flatten_depth(arguments))) + _BASE_COST
    return cost if cost >= 0 else MAX_COST  # cel-go's unsigned cost wraps around.


def _panic(string: str) -> Panic:
    """Build the error ``interface conversion: <string>`` for a CEL list function's argument of the wrong type.

    This is the message of the Go panic that such a call causes in kube-apiserver.
    """
    return Panic(f"interface conversion: {string}")


_FLATTEN_COST: Final = Cost(_estimate_flatten, _flatten_cost)
_LEGACY_FLATTEN_COST: Final = Cost(_estimate_flatten, _legacy_flatten_cost)
LEGACY_SIZES.declare(
    "flatten", Overload((list_of(DYN), INT), list_of(DYN), member=True, cost=_LEGACY_FLATTEN_COST, size=same_size(0))
)


@LIBRARY.operator(
    "flatten",
    Overload((list_of(_T),), _T, member=True, cost=_FLATTEN_COST, size=same_size(0)),
    Overload((list_of(DYN), INT), list_of(DYN), member=True, cost=_FLATTEN_COST, size=same_size(0)),
)
def flatten(values: Value, depth: Value = 1, *more: Value) -> list[Value]:
    """Flatten nested lists up to a depth: ``[[1], [2]].flatten() == [1, 2]``."""
    if not isinstance(values, LISTS) or depth.__class__ is not int or more:
        raise EvaluationError(f"no such overload: {type_of(values).name}.flatten()")
    if depth < 0:
        raise EvaluationError("level must be non-negative")
    check_time()
    reserve(len(values) * ELEMENT_BYTES)
    flat: list[Value] = []
    for value in values:
        if depth and isinstance(value, LISTS):
            flat += flatten(value, depth - 1)
        else:
            flat.append(value)
    return flat


def _range_size(site: CallSite) -> Interval:
    size = _literal_size(site[0].literal, MAX_COST)
    return Interval.exactly(size)


@LIBRARY.function("lists.range", (INT,), list_of(INT), cost=_cost_by_result(_range_size), size=_range_size)
def make_range(size: int) -> list[int]:
    """Return the integers below ``size``: ``lists.range(3) == [0, 1, 2]``."""
    if size < 0:
        raise EvaluationError(f"lists.range: size must be non-negative, got {size}")
    if size > _MAX_RANGE:
        raise EvaluationError(f"lists.range: size {size} exceeds maximum allowed ({_MAX_RANGE})")
    return list(range(size))


@LEGACY_SIZES.function("lists.range", (INT,), list_of(INT), cost=_cost_by_result(_range_size), size=_range_size)
def _legacy_make_range(size: int) -> list[int]:
    if size > _MAX_RANGE:
        raise CostLimitExceeded
    return list(range(size))


@LIBRARY.member("reverse", (_T,), _T, cost=_cost_by_result(same_size(0)), size=same_size(0))
def reverse(values: Value) -> list[Value]:
    """Reverse a list: ``[1, 2].reverse() == [2, 1]``."""
    return list(values)[::-1]


def _squared(position: int) -> Callable[[CallSite], Interval]:
    return lambda site: site[position].size.times(site[position].size)


def _quadratic_cost(position: int, element: Type | None = None, *, dynamic: bool = True) -> Cost:
    """Return the cost formula for CEL's ``sort`` or ``distinct``: about ``2 * n * n`` for a list of ``n`` elements.

    ``position`` is the list's index among the arguments. If its ``element`` type is string or bytes, the factor is
    2.1. With ``dynamic=False``, a call whose overload is only chosen at run time costs 1 instead.
    """
    size, factor = _squared(position), 2.1 if element in (STRING, BYTES) else 2.0

    def actual(arguments: Sequence[Value], _result: Value) -> int:
        values = arguments[position]
        if not isinstance(values, LISTS):
            raise _panic(f"{go_type_name(values)} is not traits.Lister: missing method Add")
        has_strings = bool(len(values)) and values[0].__class__ in (str, bytes)
        return int(float(len(values) ** 2) * (2.1 if has_strings else 2.0)) + _BASE_COST

    return Cost(lambda site: _list_cost(factor, size(site)), actual, dynamic=dynamic)


@LIBRARY.member("distinct", (_T,), _T, cost=_quadratic_cost(0), size=_squared(0))
def distinct(values: Value) -> Value:
    """Remove duplicates, keeping the first: ``[1, 2, 1].distinct() == [1, 2]``."""
    elements = list(values)
    kinds = {element.__class__ for element in elements}
    if len(kinds) == 1 and kinds <= _HASHABLE:
        return list(dict.fromkeys(elements))
    unique: list[Value] = []
    for element in elements:
        if not any(equal_or_false(element, other) for other in unique):
            unique.append(element)
    return unique


_sort_key: Final = cmp_to_key(compare_or_tie)


def _sorted_by(values: Value, keys: Value) -> Value:
    """Sort ``values``, using ``keys[i]`` as the sort key of ``values[i]``."""
    if len(values) != len(keys):
        raise EvaluationError(
            "@sortByAssociatedKeys() expected a list of the same size as the associated keys list, "
            f"but got {len(values)} and {len(keys)} elements respectively"
        )
    reserve(len(keys) * 16 * ELEMENT_BYTES)
    keyed = list(keys)
    if not keyed:
        return values
    kind = keyed[0].__class__
    if kind not in COMPARABLE:
        raise EvaluationError("list elements must be comparable")
    if any(key.__class__ is not kind for key in keyed):
        raise EvaluationError("list elements must have the same type")
    indexes = sorted(range(len(keyed)), key=lambda index: _sort_key(keyed[index]))
    return [values[index] for index in indexes]


def _overload(arguments: tuple[Type, ...], position: int, element: Type) -> Overload:
    cost = _quadratic_cost(position, element, dynamic=False)
    return Overload(arguments, arguments[0], member=True, cost=cost, size=_squared(position))


@LIBRARY.operator("sort", *(_overload((list_of(type_),), 0, type_) for type_ in PRIMITIVES.values()))
def sort(values: Value) -> Value:
    """Sort a list whose elements have one comparable type: ``[2, 1].sort() == [1, 2]``."""
    if not isinstance(values, LISTS):
        raise overload_mismatch("sort", [values])
    return _sorted_by(values, values)


@LIBRARY.operator(
    "@sortByAssociatedKeys", *(_overload((_T, list_of(type_)), 1, type_) for type_ in PRIMITIVES.values())
)
def sort_by_keys(values: Value, keys: Value) -> Value:
    """Sort a list by the keys that the ``sortBy`` macro computed."""
    if not isinstance(values, LISTS):
        raise overload_mismatch("@sortByAssociatedKeys", [values, keys])
    return _sorted_by(values, keys)


_INPUT: Final = "@__sortBy_input__"


def _sort_by(factory: NodeFactory, target: Node, arguments: Sequence[Node]) -> Node:
    """Expand the CEL macro ``items.sortBy(x, x.age)`` into a call that sorts ``items`` by ``items.map(x, x.age)``."""
    keys = expand_map(factory, factory.ident(_INPUT), arguments)
    return factory.bind(_INPUT, target, factory.member("@sortByAssociatedKeys", factory.ident(_INPUT), keys))


LIBRARY.macros.append(Macro("sortBy", 2, True, _sort_by))


def _revised_result_cost(_arguments: Sequence[Value], result: Value) -> int:
    return _BASE_COST if isinstance(result, EvaluationError) else size_of(result) + _BASE_COST


def _revised_flatten_cost(arguments: Sequence[Value], result: Value) -> int:
    return _BASE_COST if _flatten_depth(arguments) < 0 else _flatten_cost(arguments, result)


def _revised_flatten_estimate(site: CallSite) -> Interval:
    is_negative = site[1].literal.__class__ is int and site[1].literal < 0
    return _list_cost(float(MAX_COST), site[0].size) if is_negative else _estimate_flatten(site)


def _declare_revised_costs() -> None:
    for name in ("lists.range", "reverse", "slice"):
        (overload,) = LIBRARY.functions[name].overloads
        REVISED_COSTS.declare(name, replace(overload, cost=replace(overload.cost, actual=_revised_result_cost)))
    with_depth = LIBRARY.functions["flatten"].overloads[-1]
    REVISED_COSTS.declare("flatten", replace(with_depth, cost=Cost(_revised_flatten_estimate, _revised_flatten_cost)))


_declare_revised_costs()
