"""The exemptions for values that differ even between runs with the same input."""

from __future__ import annotations

from collections import Counter
from typing import Final

from crdkit.apimachinery.meta.paths import FieldPath, Step
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.explore.traces import keys
from crdkit.explore.traces.fields import ORDERED_LISTS, without_times
from crdkit.explore.traces.secrets import BINARY
from crdkit.explore.traces.trace import Phase
from crdkit.explore.verdicts.differences import Difference, Rule
from crdkit.explore.verdicts.exemptions.context import Context
from crdkit.explore.verdicts.state import State, line_count, words

_NODE_PORTS: Final = ("nodePort", "healthCheckNodePort")
_MIN_GIVEN_LENGTH: Final = 5
"""A shorter value, such as a count, may equal one of the user's by chance."""
_PEM: Final = "-----BEGIN "
_PEM_CERTIFICATE: Final = "-----BEGIN CERTIFICATE-----"


def is_ignored(difference: Difference, context: Context) -> bool:
    """Return whether the user ignores the object or the field."""
    return difference.key is not None and context.ignore.matches(difference.key, difference.ignored_as)


def is_timestamp(difference: Difference, context: Context) -> bool:
    """Return whether two values differ only in times that the operator has taken from its clock."""
    if not _has_two_values(difference) or _is_given(difference, context):
        return False
    comparison = context.comparison
    return comparison.without_times(difference.expected) == comparison.without_times(difference.actual)


def is_random(difference: Difference, context: Context) -> bool:
    """Return whether a field also differs between runs with the same input."""
    if difference.rule is not Rule.DIFFERENT or difference.key is None or _is_given(difference, context):
        return False
    masks = context.comparison.actual.masks
    path = difference.path
    if any((difference.key, path[:length]) in masks.subtrees for length in range(1, len(path) + 1)):
        return True
    common = masks.values.get((difference.key, path))
    if common is None or difference.is_outdated:
        return False
    if difference.expected is None or difference.actual is None:
        # An extra annotation is the hash of a Secret that a change has left, for example.
        return path[0] == "metadata" or (difference.expected is None and path[-2:-1] == ("annotations",))
    expected = _fixed_words(difference.expected, common, context.comparison.trace.start_time)
    return expected == _fixed_words(difference.actual, common, context.comparison.trace.start_time)


def _fixed_words(value: str, common: frozenset[str], now: float) -> tuple[frozenset[str], int]:
    """Return the words of a value that do not vary between runs, and its number of lines."""
    return words(without_times(value, now)) & common, line_count(value)


def is_derived_value(difference: Difference, context: Context) -> bool:
    """Return whether a value in a Secret that an edit has changed is back when the edit has been undone."""
    comparison = context.comparison
    if difference.rule is not Rule.REGENERATED or comparison.trace.steps[-1].phase is not Phase.UNDO:
        return False
    original, _, restored = comparison.states.steps[-3:]
    return original.value(difference.key, difference.path) == restored.value(difference.key, difference.path)


def is_list_order(difference: Difference, context: Context) -> bool:
    """Return whether a field is in a list whose items have no names, and are only in another order."""
    if difference.rule is not Rule.DIFFERENT or difference.key is None:
        return False
    comparison = context.comparison
    path = difference.path
    for length in range(1, len(path)):
        if isinstance(path[length], int) and path[length - 1] not in (*ORDERED_LISTS, "conditions"):
            expected = _items(comparison.expected, difference.key, path[:length])
            if expected and expected == _items(comparison.actual, difference.key, path[:length]):
                return True
    return False


def _items(state: State, key: ObjectKey, path: FieldPath) -> Counter[frozenset[tuple[FieldPath, str]]]:
    """Return the items of a list, each as the set of its fields."""
    items: dict[Step, set[tuple[FieldPath, str]]] = {}
    for fields in state.fields(key)[:1]:
        for other, value in fields.items():
            if other.is_within(path) and len(other) > len(path):
                items.setdefault(other[len(path)], set()).add((other[len(path) + 1 :], value))
    return Counter(map(frozenset, items.values()))


def is_allocated_port(difference: Difference, context: Context) -> bool:
    """Return whether two node ports differ, neither of which the user has chosen."""
    is_node_port = difference.is_about(keys.SERVICE) and difference.path[-1:] and difference.path[-1] in _NODE_PORTS
    return bool(is_node_port) and _has_two_values(difference) and not _is_given(difference, context)


def is_also_in_reference(difference: Difference, context: Context) -> bool:
    """Return whether a reference that has waited as long has a difference in the same place."""
    comparison = context.comparison
    if comparison.trace.history.check == "reference" or difference.place not in comparison.reference.places:
        return False
    if comparison.counterpart is None or difference.rule is Rule.ENDLESS_WRITES:
        return True
    # If an object or a field depends on the change, the reference says nothing about it.
    if difference.rule is Rule.DIFFERENT:
        return comparison.counterpart.value(difference.key, difference.path) == difference.expected
    return comparison.step.phase is not Phase.EDIT  # The fresh create has waited as long itself.


def is_reissued_certificate(difference: Difference, context: Context) -> bool:
    """Return whether a certificate, its key or a key store was generated again, in a Secret with a certificate."""
    if difference.rule is not Rule.REGENERATED or difference.key is None:
        return False
    values = context.comparison.actual.fields(difference.key)[0].values()
    has_certificate = any(_PEM_CERTIFICATE in value for value in values)
    new = difference.actual or ""
    return has_certificate and (_PEM in new or new.startswith(f'"{BINARY}'))


def _has_two_values(difference: Difference) -> bool:
    return difference.rule is Rule.DIFFERENT and difference.expected is not None and difference.actual is not None


def _is_given(difference: Difference, context: Context) -> bool:
    """Return whether one of the values of a field is one that the user has set."""
    values = [value for value in (difference.expected, difference.actual) if value]
    return any(len(value) >= _MIN_GIVEN_LENGTH and value in context.given for value in values)
