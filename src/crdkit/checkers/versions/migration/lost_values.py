"""Finds the values of an object that would change if it were saved in the storage version.

A server converts the response to a dry-run write to the storage version and back. A request in the version in which the
object is stored therefore shows what would be left of the object. Each difference is an error that stops the migration,
unless it is expected: a default of the new version, an annotation that the webhook maintains, or a zero that Go omits.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final, NamedTuple

from crdkit.apiextensions.schema.defaulting import Defaulter
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, format_path
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apimachinery.meta.values import deep_copy, deep_equal, is_empty
from crdkit.apiserver.registry.encoding.patch_types import MERGE_PATCH
from crdkit.checkers.comparison import (
    CONVERTIBLE_METADATA,
    Difference,
    Outcome,
    compare_resources,
    is_empty_or_zero,
    is_map,
    means_the_same,
)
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


def with_defaults(obj: JsonObject, schema: Structural) -> JsonObject:
    """Return a copy of an object with the defaults of ``schema``.

    A server adds only the defaults of the version in which the object is stored, and not of the version that is read.
    """
    # The metadata is the larger part of many objects, and a schema cannot declare its nested fields.
    defaulted = {name: dict(value) if name == "metadata" else deep_copy(value) for name, value in obj.items()}
    Defaulter(schema).apply(defaulted)
    return defaulted


def write_dry_run(client: Client, path: str, obj: JsonObject, schema: Structural) -> DryRun:
    """Save ``obj``, which was read from the URL path ``path``, unchanged and in a dry run. Raises `ApiError`."""
    patch = {"metadata": {"resourceVersion": obj["metadata"]["resourceVersion"]}}
    after = client.call("PATCH", f"{path}?dryRun=All&fieldManager={FIELD_MANAGER}", patch, content_type=MERGE_PATCH)
    return DryRun(schema, obj, after)


def shows_all_values(dry_run: DryRun, other: JsonObject) -> bool:
    """Return whether a dry run has kept exactly the values of ``other``, which is its object in another version."""
    if other["metadata"].get("resourceVersion") != dry_run.before["metadata"]["resourceVersion"]:
        return False
    values = _values(other)
    return deep_equal(values, _values(dry_run.before)) and deep_equal(values, _values(dry_run.after))


def _values(obj: JsonObject) -> JsonObject:
    """Return the parts of an object that a conversion must keep."""
    return obj | {"apiVersion": "", "metadata": {name: obj["metadata"].get(name) for name in CONVERTIBLE_METADATA}}


def find_changed_values(dry_run: DryRun, written: DryRun) -> Iterator[Problem]:
    """Yield a problem for each value to which a ``dry_run`` may have given another meaning.

    ``written`` is the dry run in the version that the migration writes. It shows which defaults that version adds.
    """
    defaults = added_defaults(written)
    dry_run = _with_new_defaults(dry_run, defaults)
    for difference in _differences(dry_run):
        field = paths.any_items(difference.path)
        detail = str(difference)
        if len(detail) > _MAX_DETAIL_LENGTH:
            detail = f"{detail[:_MAX_DETAIL_LENGTH]}..."
        if difference.is_parent_lost:
            detail += f"; all of {format_path(field.parent)} disappears"
        is_expected = _is_new_default(difference, defaults) or _is_rewritten_annotation(difference, written)
        severity = Severity.WARNING if is_expected or _is_usually_harmless(difference) else Severity.ERROR
        yield Problem(f"{format_path(field)} {_EFFECTS[difference.outcome]}", detail, severity)


def added_defaults(written: DryRun) -> list[Difference]:
    """Return the defaults that an object lacks, and gets in the version that the migration writes."""
    return list(compare_resources(written.before, with_defaults(written.before, written.schema), written.schema))


def _with_new_defaults(dry_run: DryRun, defaults: list[Difference]) -> DryRun:
    """Return a dry run whose result has the new version's ``defaults`` in place of the values that were dropped.

    For example, a webhook forgets ``enabled: false`` in both directions, and the new version has ``default: true``. The
    old version then shows only that a zero is omitted, which looks harmless, although ``true`` would be stored.
    """
    after = dry_run.after
    for default in defaults:
        path = default.path
        if is_empty_or_zero(default.after) or paths.get(dry_run.before, path) is ABSENT:
            continue
        if isinstance(paths.get(after, path.parent), dict) and is_empty_or_zero(paths.get(after, path)):
            after = paths.replace(after, path, default.after)
    return dry_run._replace(after=after)


def _differences(dry_run: DryRun) -> Iterator[Difference]:
    """Yield the differences of a dry run that may matter.

    `compare_resources` treats a missing field as equal to the field's default, so losing ``replicas: 1`` is no
    difference to it if the default is 1. Here that loss matters, since the server no longer applies the defaults of the
    old version after the migration.
    """
    for difference in compare_resources(with_defaults(dry_run.before, dry_run.schema), dry_run.after, dry_run.schema):
        if difference.outcome is not Outcome.EQUIVALENT:
            yield difference
        elif difference.after is ABSENT and paths.get(dry_run.before, difference.path) is not ABSENT:
            is_unset = all(is_empty_or_zero(value) for _, value in paths.scalars(difference.before))
            outcome = Outcome.AMBIGUOUS if is_unset else Outcome.LOST
            yield difference._replace(outcome=outcome, schema=replace(difference.schema, default=ABSENT))


def _is_new_default(difference: Difference, defaults: list[Difference]) -> bool:
    """Return whether an absent field gets a value that is explained by one of the new version's ``defaults``.

    The default must be for a field of the same name, but may be at another path, since the webhook may move the field.
    """
    named = [default.after for default in defaults if default.path[-1] == difference.path[-1]]
    is_default = any(means_the_same(value, difference.after, difference.schema) for value in named)
    return difference.before is ABSENT and is_default


def _is_rewritten_annotation(difference: Difference, written: DryRun) -> bool:
    """Return whether a changed annotation is maintained by a webhook, so that the change is expected.

    If the new version has the annotation, it must change in the dry run ``written`` too, as a timestamp would. If only
    the old version has it, its value must look like a JSON object, in which a conversion keeps its data.
    """
    if difference.path.parent != METADATA / "annotations" or difference.outcome is not Outcome.CHANGED:
        return False
    converted = paths.get(written.before, difference.path)
    if converted is ABSENT:
        return bool(difference.before.startswith("{") and difference.after.startswith("{"))
    return bool(converted != paths.get(written.after, difference.path))


def _is_usually_harmless(difference: Difference) -> bool:
    """Return whether an empty or zero value is omitted or added, as Go does, or a list with keys is reordered.

    An object other than a map must stay, since it can select or enable something even while it is empty, as
    ``selfSigned: {}`` does in cert-manager's Issuer.
    """
    if difference.outcome is not Outcome.AMBIGUOUS or difference.is_parent_lost:
        return False
    has_object = isinstance(difference.before, dict) or isinstance(difference.after, dict)
    if has_object and not is_map(difference.schema):
        return False
    return is_empty(difference.before) or is_empty(difference.after) or difference.is_reordering
