"""Adjusts the ResourceQuotas of a live cluster to what a deployment would find."""

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.builtin.field_types.resource_lists import subtract_lists


def with_limits_of(updated: JsonObject, quota: JsonObject) -> JsonObject:
    """Return a live quota with the limits of its ``updated`` version. The usage of a new limit is not known."""
    used = mapping_at(quota, "status", "used")
    hard = {name: limit for name, limit in mapping_at(updated, "spec", "hard").items() if name in used}
    return quota | {"status": {"hard": hard, "used": used}}


def after_write(
    quota: JsonObject, resource: str, old: JsonObject | None, new: JsonObject | None, kube: KubeVersion
) -> JsonObject:
    """Return a quota with its usage after an object of a ``resource``, such as ``jobs.batch``, has changed.

    ``old`` is None for a create, and ``new`` for a deletion.
    """
    from crdkit.apiserver.resources.core.quota import charging  # noqa: PLC0415 (few clusters have quotas)

    used = dict(mapping_at(quota, "status", "used"))
    if old is not None:
        freed = dict.fromkeys(used, "0")
        charging.count(freed, quota, resource, charging.Consumer(old, {}), kube)
        subtract_lists(used, freed)
    if new is not None:
        charging.count(used, quota, resource, charging.Consumer(new, {}), kube)
    return quota | {"status": mapping_at(quota, "status") | {"used": used}}


def why_no_secret_fits(quota: JsonObject, kube: KubeVersion) -> str:
    """Return the message with which a quota rejects one more Secret, or else ""."""
    from crdkit.apiserver.resources.core.quota import charging  # noqa: PLC0415 (few clusters have quotas)

    try:
        charging.charge({"status": {}} | quota, "secrets", charging.Consumer({}, {}), None, kube)
    except charging.QuotaError as error:
        return str(error)
    return ""
