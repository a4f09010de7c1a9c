"""Decides whether creating or updating an object would exceed a ResourceQuota.

As in Kubernetes, the limits are read from the quota's ``status.hard``, not from ``spec.hard``.
"""

from collections.abc import Iterator
from typing import NamedTuple

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.builtin.field_types.resource_lists import (
    ResourceList,
    add_lists,
    milli_value,
    subtract_lists,
)
from crdkit.apiserver.resources.core.quota.extended_resources import extended_usage
from crdkit.apiserver.resources.core.quota.scopes import CPU_AND_MEMORY_QUOTAS, in_scope
from crdkit.apiserver.resources.core.quota.usage import RESOURCE_CLAIMS, consumer_of, usage_of
from crdkit.apiserver.storage.cache import Cache


class QuotaError(Exception):
    """A ResourceQuota does not allow an object to be created or updated. The message says why."""


class Consumer(NamedTuple):
    """An object that counts against quotas, with its ``extended`` usage, which depends on other objects."""

    obj: JsonObject
    extended: ResourceList

    @classmethod
    def of(cls, obj: JsonObject, resource: str, cache: Cache, kube: KubeVersion) -> Consumer:
        """Look up the objects on which the usage of ``obj`` depends. Call this on the event loop."""
        return cls(obj, extended_usage(cache, obj, kube) if resource == RESOURCE_CLAIMS else {})

    def usage(self, resource: str, kube: KubeVersion) -> ResourceList:
        """Return all that the object counts against a ResourceQuota."""
        return usage_of(resource, self.obj, kube) | self.extended


def charge(
    quota: JsonObject, resource: str, new: Consumer, old: Consumer | None, kube: KubeVersion
) -> ResourceList | None:
    """Return a ResourceQuota's ``status.used`` as it would be after a write, or None if usage does not increase.

    ``new`` is the object being written, ``old`` its stored version (None on create), and ``resource`` its resource,
    such as ``pods``. Raises `QuotaError` if the quota does not allow the write.
    """
    name, hard, used = quota["metadata"]["name"], quota["status"].get("hard", {}), quota["status"].get("used", {})
    tracked = sorted(key for key in hard if consumer_of(key) == resource or key in new.extended)
    if not tracked or not in_scope(quota, resource, new.obj, kube):
        return None
    before = old.usage(resource, kube) if old and in_scope(quota, resource, old.obj, kube) else {}
    after = new.usage(resource, kube)
    if after == before:
        return None
    if resource == "pods" and (missing := "; ".join(_unspecified_resources(new.obj["spec"], tracked, kube))):
        raise QuotaError(f"failed quota: {name}: must specify {missing}")
    if tracked - used.keys():
        raise QuotaError(f"status unknown for quota: {name}, resources: {','.join(tracked)}")
    subtract_lists(after, before)
    requested = {key: after[key] for key in tracked if milli_value(after.get(key, "0")) > 0}
    total = dict(used)
    add_lists(total, requested)
    if exceeded := [key for key in requested if milli_value(total[key]) > milli_value(hard[key])]:
        shown = [",".join(f"{key}={amounts[key]}" for key in exceeded) for amounts in (requested, used, hard)]
        raise QuotaError("exceeded quota: {}, requested: {}, used: {}, limited: {}".format(name, *shown))
    return total if requested else None


def count(used: ResourceList, quota: JsonObject, resource: str, consumer: Consumer, kube: KubeVersion) -> None:
    """Add what an object consumes to the running totals in ``used``, if it matches the ResourceQuota's scopes.

    Only keys that are already in ``used`` are updated. ``resource`` is the object's resource, such as ``pods``.
    """
    if in_scope(quota, resource, consumer.obj, kube):
        add_lists(used, {name: value for name, value in consumer.usage(resource, kube).items() if name in used})


def _unspecified_resources(spec: JsonObject, tracked: list[str], kube: KubeVersion) -> Iterator[str]:
    """Find the containers of a pod that omit a CPU or memory value which a ResourceQuota requires them to set.

    ``tracked`` lists the quota's keys, such as ``limits.cpu``. Yields phrases for the error message, such as
    ``limits.cpu for: app,proxy``. A pod that sets ``spec.resources`` is exempt, from 1.38 only for what it sets there.
    """
    pod_level = spec.get("resources", {})
    if pod_level and not kube.has(Feature.QUOTA_CHECKS_POD_LEVEL):
        return
    for key in sorted(CPU_AND_MEMORY_QUOTAS.intersection(tracked)):
        section, _, name = key.rpartition(".")
        if name in pod_level.get(section or "requests", ()):
            continue
        missing = sorted(
            container["name"]
            for container in (*spec["containers"], *spec.get("initContainers", ()))
            if name not in container["resources"].get(section or "requests", ())
        )
        if missing:
            yield f"{key} for: {','.join(missing)}"
