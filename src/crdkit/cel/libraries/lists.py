"""The Kubernetes list library: ``isSorted``, ``sum``, ``min``, ``max``, ``indexOf`` and ``lastIndexOf``."""

from collections.abc import Callable
from functools import reduce
from itertools import pairwise
from typing import Final

from crdkit.cel.comparison import COMPARABLE, compare_or_tie, equal_or_false
from crdkit.cel.declarations import Implementation, Library
from crdkit.cel.errors import EvaluationError, no_such_overload
from crdkit.cel.extensions.search_cost import INCLUDES_COST, SEARCH_COST
from crdkit.cel.stdlib.arithmetic import add
from crdkit.cel.types import BOOL, DYN, INT, PRIMITIVES, list_of, parameter
from crdkit.cel.values import LISTS, Duration, Uint, Value, elements_or_errors

LIBRARY: Final = Library("kubernetes.lists")
INCLUDES: Final = Library("kubernetes.lists.includes")

_A: Final = parameter("A")
_ZEROS: Final = {"int": 0, "uint": Uint(0), "double": 0.0, "duration": Duration(0)}


def _comparable(values: Value) -> list[Value]:
    elements = list(values)
    if not all(element.__class__ in COMPARABLE for element in elements):
        raise no_such_overload()
    return elements


def _is_sorted(values: Value) -> bool:
    elements = _comparable(values)
    return all(compare_or_tie(left, right) <= 0 for left, right in pairwise(elements))


def _sum_from(zero: Value) -> Implementation:
    def impl(values: Value) -> Value:
        return reduce(add, values, zero)

    return impl


def _extremum(name: str, better: Callable[[int], bool]) -> Implementation:
    """Return the function that implements CEL's ``list.min()`` or ``list.max()``.

    Each element is compared with the best one so far, giving -1, 0 or 1. If ``better`` returns True for that number,
    the element becomes the new best.
    """

    def impl(values: Value) -> Value:
        elements = _comparable(values)
        if not elements:
            raise EvaluationError(f"{name} called on empty list")
        return reduce(lambda best, element: element if better(compare_or_tie(element, best)) else best, elements)

    return impl


def _declare() -> None:
    """Register CEL's ``isSorted``, ``min``, ``max`` and ``sum`` for lists of each element type that supports them."""
    minimum, maximum = _extremum("min", lambda compared: compared < 0), _extremum("max", lambda compared: compared > 0)
    for name, type_ in PRIMITIVES.items():
        values = (list_of(type_),)
        LIBRARY.member("isSorted", values, BOOL, cost=SEARCH_COST)(_is_sorted)
        LIBRARY.member("min", values, type_, cost=SEARCH_COST)(minimum)
        LIBRARY.member("max", values, type_, cost=SEARCH_COST)(maximum)
        if name in _ZEROS:
            LIBRARY.member("sum", values, type_, cost=SEARCH_COST)(_sum_from(_ZEROS[name]))


_declare()


@LIBRARY.member("indexOf", (list_of(_A), _A), INT, cost=SEARCH_COST)
def index_of(values: Value, target: Value) -> int:
    """Return the index of the first equal element, or -1: ``[1, 2, 2].indexOf(2) == 1``."""
    return next((index for index, value in enumerate(elements_or_errors(values)) if equal_or_false(value, target)), -1)


@LIBRARY.member("lastIndexOf", (list_of(_A), _A), INT, cost=SEARCH_COST)
def last_index_of(values: Value, target: Value) -> int:
    """Return the index of the last equal element, or -1: ``[1, 2, 2].lastIndexOf(2) == 2``."""
    elements = list(elements_or_errors(values))
    return next((index for index in range(len(elements) - 1, -1, -1) if equal_or_false(elements[index], target)), -1)


@INCLUDES.member("includes", (DYN, DYN), BOOL, cost=INCLUDES_COST)
def includes(values: Value, target: Value) -> bool:
    """Return whether a list contains ``target``. A non-list counts as a one-element list: ``"a".includes("a")``."""
    return index_of(values if isinstance(values, LISTS) else [values], target) >= 0
