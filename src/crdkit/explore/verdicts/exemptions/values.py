"""The exemptions for values that differ even between runs with the same input."""

from __future__ import annotations

from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.explore.traces import keys
from crdkit.explore.verdicts.differences import Difference, Rule, secret_bytes
from crdkit.explore.verdicts.exemptions.context import Context

_NODE_PORTS: Final = ("nodePort", "healthCheckNodePort")
_MIN_GIVEN_LENGTH: Final = 5
"""A shorter value, such as a count, may equal one of the user's by chance."""
_PEM_CERTIFICATE: Final = b"-----BEGIN CERTIFICATE-----"


def is_ignored(difference: Difference, context: Context) -> bool:
    """Return whether the user ignores the object or the field."""
    return difference.key is not None and context.ignore.matches(difference.key, difference.path)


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
    if (difference.key, path) not in masks.values:
        return False
    if difference.expected is None and path[-2:-1] == ("annotations",):
        return True  # It is the hash of a Secret that a change has left, for example.
    return _has_two_values(difference) or path[0] == "metadata"


def is_allocated_port(difference: Difference, context: Context) -> bool:
    """Return whether two node ports differ, neither of which the user has chosen."""
    is_node_port = difference.is_about(keys.SERVICE) and difference.path[-1:] and difference.path[-1] in _NODE_PORTS
    return bool(is_node_port) and _has_two_values(difference) and not _is_given(difference, context)


def is_also_in_reference(difference: Difference, context: Context) -> bool:
    """Return whether a reference that has waited as long has a difference in the same place."""
    comparison = context.comparison
    if difference.place not in comparison.reference.places:
        return False
    if difference.rule is Rule.DIFFERENT and comparison.counterpart is not None:
        # If the field depends on the change, the reference says nothing about it.
        return comparison.counterpart.value(difference.key, difference.path) == difference.expected
    return True


def is_reissued_certificate(difference: Difference, context: Context) -> bool:
    """Return whether a value that was generated again is in a Secret with a certificate."""
    if difference.rule is not Rule.REGENERATED or difference.key is None:
        return False
    fields = context.comparison.actual.fields(difference.key)[0]
    return any(path[0] == "data" and _PEM_CERTIFICATE in secret_bytes(value) for path, value in fields.items())


def _has_two_values(difference: Difference) -> bool:
    is_field = difference.rule in (Rule.DIFFERENT, Rule.INCONSISTENT)
    return is_field and difference.expected is not None and difference.actual is not None


def _is_given(difference: Difference, context: Context) -> bool:
    """Return whether one of the values of a field is one that the user has set."""
    values = [value for value in (difference.expected, difference.actual) if value]
    if difference.is_about(keys.SECRET) and difference.path[:1] == ("data",):
        values = [json.encode(secret_bytes(value).decode(errors="replace")).decode() for value in values]
    return any(len(value) >= _MIN_GIVEN_LENGTH and value in context.given for value in values)
