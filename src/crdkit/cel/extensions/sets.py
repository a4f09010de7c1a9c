"""The cel-go sets extension, which treats lists as sets."""

from typing import Final

from crdkit.cel.comparison import list_contains
from crdkit.cel.costs import Cost, by_sizes
from crdkit.cel.declarations import Library
from crdkit.cel.types import BOOL, list_of, parameter
from crdkit.cel.values import Value, elements_or_errors

LIBRARY: Final = Library("cel.lib.ext.sets")

_LIST: Final = list_of(parameter("T"))
_ONE_WAY_COST: Final[Cost] = by_sizes(lambda left, right: left * right + 1)
_TWO_WAY_COST: Final[Cost] = by_sizes(lambda left, right: 2 * left * right + 1)


@LIBRARY.function("sets.contains", (_LIST, _LIST), BOOL, cost=_ONE_WAY_COST)
def contains_all(left: Value, right: Value) -> bool:
    """Return whether the first list contains every element of the second: ``sets.contains([1, 2], [2])``."""
    return all(list_contains(left, element) for element in elements_or_errors(right))


@LIBRARY.function("sets.equivalent", (_LIST, _LIST), BOOL, cost=_TWO_WAY_COST)
def equivalent(left: Value, right: Value) -> bool:
    """Return whether two lists contain the same elements: ``sets.equivalent([1], [1, 1])``."""
    return contains_all(left, right) and contains_all(right, left)


@LIBRARY.function("sets.intersects", (_LIST, _LIST), BOOL, cost=_ONE_WAY_COST)
def intersects(left: Value, right: Value) -> bool:
    """Return whether two lists share an element: ``sets.intersects([1, 2], [2, 3])``."""
    return any(list_contains(right, element) for element in elements_or_errors(left))
