"""Finds the values of an object that would change if it were written in the storage version.

A server converts the response to a dry-run write to the storage version and back. A request in the version in which the
object is stored therefore shows what would be left of the object. Each difference is an error that stops the migration,
unless it is one that any client in Go makes too. For a zero, the response is not enough, and the result is a `Doubt`.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final, NamedTuple

from crdkit.apiextensions.schema.defaulting import Defaulter
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.gocompat.yaml import YamlError
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apimachinery.meta.values import deep_copy, is_empty, same_fingerprint
from crdkit.checkers.comparison import (
    Difference,
    Outcome,
    compare_resources,
    is_empty_or_zero,
    is_map,
    means_the_same,
    show,
)
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.versions.migration.carried_fields import declared_values

_EFFECTS: Final = {
    Outcome.LOST: "would be lost",
    Outcome.CHANGED: "would be changed",
    Outcome.ADDED: "would be added",
    Outcome.AMBIGUOUS: "may change its meaning",
}
_MAX_DETAIL_LENGTH: Final = 300
"""Where the old and new values in a message are cut, to keep it readable. They are compared whole."""


class Problem(NamedTuple):
    """Something that a migration may do to an object. ``message`` names the field, and ``detail`` has its values.

    An error stops the migration. It is not a `Finding`, since it is about a cluster and no baseline may accept it.
    """

    message: str
    detail: str = ""
    severity: Severity = Severity.ERROR


class DryRun(NamedTuple):
    """An object in the API version with the ``schema``, as it is read now and after it has been written."""

    schema: Structural
    before: JsonObject
    after: JsonObject


class Doubt(NamedTuple):
    """A zero or an empty object in a ``field``, which is lost unless the webhook carries that field's other values."""

    field: FieldPath
    shown: str
    """The value as JSON."""
    is_in_place: bool
    """Whether the new version has the field at the same path, and reads as the same value or as none."""

    def problem(self, *, is_carried: bool | None) -> Problem | None:
        """Return the problem, given whether the webhook carries the field. None means that no dry run can show that."""
        if is_carried or (is_carried is None and self.is_in_place):
            return None
        if is_carried is None:
            detail = f"it is {self.shown}, and no dry run shows that the webhook converts the field"
            return Problem(f"{format_path(self.field)} may be lost", detail)
        detail = f"it is {self.shown}, and the webhook does not convert the field"
        return Problem(f"{format_path(self.field)} would be lost", detail)


def with_defaults(obj: JsonObject, schema: Structural) -> JsonObject:
    """Return an object with the defaults of ``schema``, without changing ``obj``.

    A server adds only the defaults of the version in which the object is stored, and not of the version that is read.
    """
    if not schema.contains_defaults:
        return obj
    # The metadata is the larger part of many objects, and a schema cannot declare its nested fields.
    defaulted = {name: dict(value) if name == "metadata" else deep_copy(value) for name, value in obj.items()}
    Defaulter(schema).apply(defaulted)
    return defaulted


def find_differences(dry_run: DryRun) -> Iterator[Difference]:
    """Yield the differences of a dry run that may matter.

    `compare_resources` treats a missing field as equal to the field's default, so losing ``replicas: 1`` is no
    difference to it if the default is 1. Here that loss matters, since the server no longer applies the defaults of the
    old version after the migration.
    """
    if same_fingerprint(dry_run.before, dry_run.after):
        return
    for difference in compare_resources(with_defaults(dry_run.before, dry_run.schema), dry_run.after, dry_run.schema):
        if difference.outcome is not Outcome.EQUIVALENT:
            yield difference
        elif difference.after is ABSENT and paths.get(dry_run.before, difference.path) is not ABSENT:
            is_unset = all(is_empty_or_zero(value) for _, value in paths.scalars(difference.before))
            outcome = Outcome.AMBIGUOUS if is_unset else Outcome.LOST
            yield difference._replace(outcome=outcome, schema=replace(difference.schema, default=ABSENT))


def describe(difference: Difference, severity: Severity) -> Problem:
    """Return the problem for a difference."""
    field = paths.any_items(difference.path)
    detail = str(difference)
    if len(detail) > _MAX_DETAIL_LENGTH:
        detail = f"{detail[:_MAX_DETAIL_LENGTH]}..."
    if difference.is_parent_lost:
        detail += f"; all of {format_path(field.parent)} disappears"
    return Problem(f"{format_path(field)} {_EFFECTS[difference.outcome]}", detail, severity)


def is_usual_in_go(difference: Difference) -> bool:
    """Return whether an empty or zero value is omitted or added, or a list with keys is reordered.

    An object other than a map does not count, since it can select or enable something even while it is empty.
    """
    if difference.outcome is not Outcome.AMBIGUOUS or difference.is_parent_lost:
        return False
    has_object = isinstance(difference.before, dict) or isinstance(difference.after, dict)
    if has_object and not is_map(difference.schema):
        return False
    return is_empty(difference.before) or is_empty(difference.after) or difference.is_reordering


def is_reformatted(difference: Difference) -> bool:
    """Return whether a string comes back as the same YAML or JSON object, as when the new version has it as fields."""
    if not (isinstance(difference.before, str) and isinstance(difference.after, str)):
        return False
    if "\n---" in difference.before:  # Only the first document is compared.
        return False
    try:
        before, after = (yaml.read(text.encode()).value for text in (difference.before, difference.after))
    except YamlError:
        return False
    return isinstance(before, dict) and means_the_same(before, after)


def is_omitted_struct(difference: Difference, dry_run: DryRun) -> bool:
    """Return whether an empty object is omitted, as Go's ``omitzero`` does, where only its content has a meaning.

    An empty label selector matches everything. In a union, an empty member is the choice, as ``selfSigned: {}`` is in
    cert-manager's Issuer. A union has a field that names the member, or has only objects as its optional fields.
    """
    fields = difference.schema.properties
    if (difference.before, difference.after) != ({}, ABSENT) or not fields or "matchLabels" in fields:
        return False
    parent = _declared(dry_run.schema, difference.field.parent)
    assert parent is not None
    options = [field for name, field in parent.properties.items() if name not in parent.required]
    siblings = paths.get(dry_run.before, difference.path.parent).values()
    is_named = str(difference.path[-1]).lower() in (value.lower() for value in siblings if isinstance(value, str))
    is_union = is_named or (len(options) > 1 and all(field.type == "object" for field in options))
    return not (is_union or difference.is_parent_lost)


def find_doubts(dry_run: DryRun, new_schema: Structural, new: JsonObject) -> Iterator[tuple[Doubt, FieldPath]]:
    """Yield a doubt and a path for each zero that seems unharmed. ``new`` is the object in the new version."""
    for path, field, value in declared_values(dry_run.before, dry_run.schema):
        if is_empty_or_zero(value) and is_empty_or_zero(paths.get(dry_run.after, path)):
            counterpart = _declared(new_schema, field)
            is_declared = counterpart is not None and not counterpart.properties
            yield Doubt(field, show(value), is_declared and is_empty_or_zero(paths.get(new, path))), path


def _declared(root: Structural, field: FieldPath) -> Structural | None:
    """Return the schema of a field, or None if it is not declared."""
    schema = root
    for step in field:
        if step is ANY_ITEM:
            inner = schema.items
        else:
            inner = schema.values if step is ANY_KEY else schema.properties.get(str(step), schema.values)
        if inner is None:
            return None
        schema = inner
    return schema
