"""Finds the values of an object that would change if it were saved in the storage version.

A server converts the response to a dry-run write to the storage version and back. A request in the version in which the
object is stored therefore shows what would be left of it.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apiextensions.schema.defaulting import Defaulter
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ANY_ITEM, METADATA, FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apimachinery.meta.values import deep_copy, deep_equal
from crdkit.apiserver.registry.encoding.patch_types import MERGE_PATCH
from crdkit.checkers.comparison import Difference, Outcome, compare_resources, is_zero
from crdkit.checkers.remote.client import Client
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.versions.migration.probes import FIELD_MANAGER

_EFFECTS: Final = {
    Outcome.LOST: "would be lost",
    Outcome.CHANGED: "would be changed",
    Outcome.ADDED: "would be added",
    Outcome.AMBIGUOUS: "may change its meaning",
}
_MAX_DETAIL_LENGTH: Final = 300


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

    @property
    def defaulted(self) -> JsonObject:
        """The object before the write, with the defaults that it lacks if it is stored in another version."""
        obj: JsonObject = deep_copy(self.before)
        Defaulter(self.schema).apply(obj)
        return obj


def write_dry_run(client: Client, path: str, schema: Structural) -> DryRun:
    """Save the object at the URL path ``path`` unchanged, in a dry run. Raises `ApiError`."""
    before = client.call("GET", path)
    patch = {"metadata": {"resourceVersion": before["metadata"]["resourceVersion"]}}
    after = client.call("PATCH", f"{path}?dryRun=All&fieldManager={FIELD_MANAGER}", patch, content_type=MERGE_PATCH)
    return DryRun(schema, before, after)


def find_changed_values(dry_run: DryRun, written: DryRun) -> Iterator[Problem]:
    """Yield a problem for each value to which a ``dry_run`` may have given another meaning.

    ``written`` is the dry run in the version that the migration writes.
    """
    defaults = list(compare_resources(written.before, written.defaulted, written.schema))
    for difference in compare_resources(dry_run.defaulted, dry_run.after, dry_run.schema):
        if difference.outcome is Outcome.EQUIVALENT or _is_conversion_data(difference, written.before):
            continue
        field = FieldPath(ANY_ITEM if isinstance(step, int) else step for step in difference.path)
        detail = str(difference)
        if len(detail) > _MAX_DETAIL_LENGTH:
            detail = f"{detail[:_MAX_DETAIL_LENGTH]}..."
        is_warning = _is_new_default(difference, defaults) or _is_usually_harmless(difference)
        message = f"{format_path(field)} {_EFFECTS[difference.outcome]}"
        yield Problem(message, detail, Severity.WARNING if is_warning else Severity.ERROR)


def _is_new_default(difference: Difference, defaults: list[Difference]) -> bool:
    """Return whether an absent field gets the value that ``defaults`` add to a field of that name, wherever it is."""
    named = [default.after for default in defaults if default.path[-1] == difference.path[-1]]
    return difference.before is ABSENT and any(deep_equal(difference.after, value) for value in named)


def _is_conversion_data(difference: Difference, converted: JsonObject) -> bool:
    """Return whether an annotation has changed that the webhook consumes in one direction, and writes in the other."""
    path = difference.path
    if path.parent != METADATA / "annotations" or difference.outcome is not Outcome.CHANGED:
        return False
    return paths.get(converted, path) is ABSENT


def _is_usually_harmless(difference: Difference) -> bool:
    """Return whether an empty or zero value is omitted or added, as Go does, or a list with keys is reordered."""
    if difference.outcome is not Outcome.AMBIGUOUS:
        return False
    if difference.before == {}:  # An object without any fields is a marker, and an empty selector matches everything.
        return bool(difference.schema.properties) and "matchLabels" not in difference.schema.properties
    return is_zero(difference.before) or is_zero(difference.after) or isinstance(difference.after, list)
