"""The exemptions for the fields that record an object's history: mostly the status."""

from __future__ import annotations

from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.values import items_at, value_at
from crdkit.checkers.comparison import is_empty_or_zero
from crdkit.explore.verdicts.differences import Difference, Rule
from crdkit.explore.verdicts.exemptions.context import Context

METADATA_MAPS: Final = (("metadata", "annotations"), ("metadata", "labels"))


def condition_status_path(difference: Difference) -> FieldPath | None:
    """Return the path of the ``status`` of the condition that a difference is in, or None if it is in none."""
    path = difference.path
    if difference.is_in_status and len(path) >= 4 and path[-3] == "conditions":
        return path.parent / "status"
    return None


def is_condition_detail(difference: Difference, context: Context) -> bool:
    """Return whether a condition has the expected status, and differs in another field."""
    path = condition_status_path(difference)
    if path is None or difference.path[-1] == "type" or difference.is_outdated:
        return False
    expected = context.comparison.expected.value(difference.key, path)
    return expected is not None and expected == context.comparison.actual.value(difference.key, path)


def is_false_condition(difference: Difference, context: Context) -> bool:
    """Return whether a condition is False in one run, and absent in the other."""
    path = condition_status_path(difference)
    if path is None:
        return False
    comparison = context.comparison
    statuses = {state.value(difference.key, path) for state in (comparison.expected, comparison.actual)}
    return statuses == {None, '"False"'}


def is_condition_log(difference: Difference, context: Context) -> bool:
    """Return whether conditions that are kept as a log differ, but end with the same entry."""
    comparison = context.comparison
    if difference.path[:2] != ("status", "conditions") or not difference.is_about(*comparison.reference.condition_logs):
        return False
    last_entries = []
    for state in (comparison.expected, comparison.actual):
        conditions = items_at(state.first(difference.key), "status", "conditions")
        last_entries.append([(value_at(entry, "type"), value_at(entry, "status")) for entry in conditions[-1:]])
    return last_entries[0] == last_entries[1]


def is_counter(difference: Difference, context: Context) -> bool:
    """Return whether a change has raised a positive number in a status that is the same in both fresh installs."""
    counterpart = context.comparison.counterpart
    expected = difference.expected or ""
    actual = difference.actual or ""
    if counterpart is None or not (difference.is_in_status and expected.isdecimal() and actual.isdecimal()):
        return False
    return 0 < int(expected) < int(actual) and counterpart.value(difference.key, difference.path) == expected


def is_extra_status_field(difference: Difference, context: Context) -> bool:
    """Return whether a change has added a field to a status, apart from its conditions, that no fresh install has."""
    if not difference.is_in_status or difference.expected is not None or condition_status_path(difference):
        return False
    return context.comparison.is_new_value(difference)


def is_change_marker(difference: Difference, context: Context) -> bool:
    """Return whether a change has left a label or an annotation with a value that no fresh install has."""
    is_marker = difference.path[-3:-1] in METADATA_MAPS and context.comparison.is_new_value(difference)
    return is_marker and not (difference.expected in context.given and len(difference.expected or "") > 3)


def is_zero_value(difference: Difference, context: Context) -> bool:
    """Return whether a field in the spec of the edited sample is absent in one run, and a zero value in the other."""
    if difference.rule is not Rule.DIFFERENT or difference.key != context.comparison.sample:
        return False
    values = [value for value in (difference.expected, difference.actual) if value is not None]
    return difference.path[0] == "spec" and len(values) == 1 and is_empty_or_zero(json.decode(values[0].encode()))
