"""The CEL cost of functions that scan a whole string or list, such as ``indexOf``."""

from collections.abc import Sequence
from typing import Final

from crdkit.cel.costs import ONE, CallSite, Cost, Interval
from crdkit.cel.limits import check_time
from crdkit.cel.types import Kind
from crdkit.cel.values import LISTS, MAPS, Value, elements_or_errors, find_or_error


def _estimate(site: CallSite) -> Interval:
    """Estimate the CEL cost of searching a string or list: 0.1 per character and 1 per list element."""
    target = site[0]
    if not target.type.parameters:
        return target.size.scaled(0.1)
    per_element = ONE
    if target.type.parameters[0].kind in (Kind.STRING, Kind.BYTES) and target.element is not None:
        per_element = per_element.plus(target.element.scaled(0.1))
    return target.size.times(per_element)


def _actual(arguments: Sequence[Value], _result: Value) -> int:
    return _traversal_cost(arguments[0])


def _traversal_cost(value: Value) -> int:
    """Return the CEL cost of searching through a value, including any nested lists and maps.

    Strings and bytes cost 1 for every 10 bytes, and other scalars cost 1. So ``[7, "0123456789"]`` costs 2.
    """
    check_time()
    if value.__class__ is str:
        return int(len(value.encode("utf-8", "surrogatepass")) * 0.1)
    if value.__class__ is bytes:
        return int(len(value) * 0.1)
    if isinstance(value, LISTS):
        return sum(map(_traversal_cost, elements_or_errors(value)))
    if isinstance(value, MAPS):
        return sum(_traversal_cost(key) + _traversal_cost(find_or_error(value, key)) for key in value)
    return 1


SEARCH_COST: Final = Cost(_estimate, _actual)
INCLUDES_COST: Final = Cost(lambda site: _estimate(site) if site[0].type.parameters else site[0].size, _actual)
