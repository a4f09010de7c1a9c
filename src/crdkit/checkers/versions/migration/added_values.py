"""Finds out where a value comes from that a dry run adds to an object in its old version.

It is harmless if it is a default of the new version, or if the webhook derives it from the object's other values, as a
first address from a subnet. Any other is invented, and would change what the object means.
"""

from itertools import islice
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.checkers.comparison import Difference, compare_resources, is_empty_or_zero, means_the_same, show
from crdkit.checkers.samples.scalars import other_values
from crdkit.checkers.versions.migration import crds
from crdkit.checkers.versions.migration.lost_values import DryRun, with_defaults
from crdkit.checkers.versions.migration.managers.entry_conversion import EntryConverter
from crdkit.checkers.versions.migration.objects import CustomResources
from crdkit.checkers.versions.migration.probes import affected_fields, try_patch

_MAX_CHANGES: Final = 50
"""The number of changes to an object's other values that are tried for a field. Each costs a request."""


class AddedValues:
    """Explains the values that are added to the objects of one CRD, with dry runs for each field. It is thread-safe."""

    def __init__(self, resources: CustomResources, converter: EntryConverter) -> None:
        self._resources = resources
        self._converter = converter
        self._defaults: dict[tuple[str, FieldPath, str], bool] = {}
        """Whether a value that appears in a field of an old version is the default of another field."""
        self._derived: dict[tuple[str, FieldPath], bool] = {}

    def is_explained(self, url: str, dry_run: DryRun, difference: Difference, new: JsonObject) -> bool:
        """Return whether a difference is a harmless addition. ``new`` is the object at ``url`` in the new version."""
        if difference.before is not ABSENT:
            return False
        schema = self._resources.schemas[self._resources.version]
        defaults = list(compare_resources(new, with_defaults(new, schema), schema))
        same_path = (default.after for default in defaults if default.path == difference.path)
        if any(means_the_same(value, difference.after, difference.schema) for value in same_path):
            return True
        if not crds.uses_webhook(self._resources.crd):
            return False
        key = dry_run.before["apiVersion"], difference.field
        if self._derived.get(key) or (defaults and self._is_moved_default(url, dry_run, difference, new)):
            return True
        if key not in self._derived:
            self._derived[key] = self._is_derived(url, dry_run, difference)
        return self._derived[key]

    def _is_moved_default(self, url: str, dry_run: DryRun, difference: Difference, new: JsonObject) -> bool:
        """Return whether the field is converted to one that gets a default."""
        key = dry_run.before["apiVersion"], difference.field, show(difference.after)
        if key not in self._defaults:
            changed = paths.replace(dry_run.before, difference.path, difference.after)
            defaulted = self._converter.defaulted_fields(new)
            client = self._resources.client
            affected = affected_fields(
                client, url, changed, difference.path, new["apiVersion"], defaulted, are_absent=True
            )
            if affected is None:
                return False
            self._defaults[key] = bool(affected)
        return self._defaults[key]

    def _is_derived(self, url: str, dry_run: DryRun, difference: Difference) -> bool:
        """Return whether the added value changes with another value of the ``spec``, or of the ``status``."""
        section = str(difference.path[0])
        if section not in dry_run.before or section not in dry_run.schema.properties:
            return False
        if section == "status" and crds.has_status(self._resources.crd, dry_run.before["apiVersion"].partition("/")[2]):
            url += "/status"
        for other in islice(other_values(dry_run.before[section], dry_run.schema.properties[section]), _MAX_CHANGES):
            value = paths.get(try_patch(self._resources.client, url, {section: other}), difference.path)
            if not is_empty_or_zero(value) and value != difference.after:
                return True
        return False
