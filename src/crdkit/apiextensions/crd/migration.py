"""Updates to a CRD's status during a storage version migration (KEP-4192)."""

from typing import Final

from crdkit.apiextensions.crd.conditions import Condition, with_conditions
from crdkit.apiextensions.crd.defaulting import storage_versions
from crdkit.apimachinery.meta.conditions import find_condition
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion

_TYPE: Final = "StorageMigrating"
_UPDATED: Final = "The migration has succeeded and the stored versions have been updated"
_CHANGED: Final = (
    "The migration has succeeded but the stored versions have not been updated due to a generation mismatch"
)


def begin(crd: JsonObject, migration: str, now: str) -> JsonObject:
    """Return a copy of a CRD whose status says that the storage version migration named ``migration`` is running."""
    condition = Condition(_TYPE, "True", "MigrationRunning", f"Migration {migration} is running")
    return _set_observed_generation(with_conditions(crd, condition, now=now))


def start_generation(crd: JsonObject) -> int | None:
    """Return the CRD generation at which the running migration started, or None if none is running."""
    condition = find_condition(crd, _TYPE)
    return condition.get("observedGeneration") if condition.get("status") == "True" else None


def finish(
    crd: JsonObject, now: str, kube: KubeVersion, *, succeeded: bool, started_at_generation: int | None
) -> JsonObject:
    """Return a copy of a CRD whose status records the end of a storage version migration.

    The old versions are also removed from ``status.storedVersions``, unless the CRD's generation changed during the
    migration. Older releases remove them even after a failed migration.
    """
    unchanged = started_at_generation == crd["metadata"].get("generation")
    reason, message = "MigrationFailed", "The migration has failed"
    if succeeded:
        reason, message = "MigrationSucceeded", _UPDATED if unchanged else _CHANGED
    updated = _set_observed_generation(with_conditions(crd, Condition(_TYPE, "False", reason, message), now=now))
    if unchanged and (succeeded or not kube.has(Feature.FAILED_MIGRATION_KEEPS_VERSIONS)):
        updated["status"]["storedVersions"] = storage_versions(updated["spec"])
    return updated


def _set_observed_generation(crd: JsonObject) -> JsonObject:
    """Record the CRD's current generation in its StorageMigrating condition, in place, and return the CRD."""
    condition = find_condition(crd, _TYPE)
    assert condition
    condition["observedGeneration"] = crd["metadata"].get("generation", 0)
    return crd
