"""The cost rule that the string and list libraries share for ``indexOf`` and similar functions."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from crdkit.cel.costs import ONE, CallSite, Cost, Interval
from crdkit.cel.errors import EvaluationError
from crdkit.cel.libraries.elements import each
from crdkit.cel.types import Kind
from crdkit.cel.values import LISTS, MAPS, Value, find


def _estimate(site: CallSite) -> Interval:
    """Estimate 1 for each element, plus the traversal of string elements. Any other target counts as a string."""
    target = site[0]
    if not target.type.parameters:
        return target.size.scaled(0.1)
    each = ONE
    if target.type.parameters[0].kind in (Kind.STRING, Kind.BYTES) and target.element is not None:
        each = each.plus(target.element.scaled(0.1))
    return target.size.times(each)


def _actual(arguments: Sequence[Value], _result: Value) -> int:
    return _traversal_cost(arguments[0])


def _traversal_cost(value: Value) -> int:
    """Return the cost of traversing a value. Here kube-apiserver measures strings in bytes and rounds down."""
    if value.__class__ is str:
        return int(len(value.encode("utf-8", "surrogatepass")) * 0.1)
    if value.__class__ is bytes:
        return int(len(value) * 0.1)
    if isinstance(value, LISTS):
        return sum(map(_traversal_cost, each(value)))
    if isinstance(value, MAPS):
        return sum(_traversal_cost(key) + _entry_cost(value, key) for key in value)
    return 1


def _entry_cost(container: Value, key: Value) -> int:
    try:
        return _traversal_cost(find(container, key))
    except EvaluationError:
        return 1


SEARCH_COST: Final = Cost(_estimate, _actual)
