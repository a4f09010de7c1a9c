"""The total requests and limits of a pod, and its quality of service class."""

from collections.abc import Collection
from typing import Final

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.builtin.field_types.resource_lists import (
    HUGE_PAGES,
    ResourceList,
    add_lists,
    max_lists,
    quantity,
)

CPU_AND_MEMORY: Final = ("cpu", "memory")


def is_sidecar(init_container: JsonObject) -> bool:
    """Return whether an init container keeps running beside the pod's containers."""
    return init_container.get("restartPolicy") == "Always"


def is_pod_level_resource(name: str) -> bool:
    """Return whether a resource may be set for a pod as a whole, in ``spec.resources``: CPU, memory or huge pages."""
    return name in CPU_AND_MEMORY or name.startswith(HUGE_PAGES)


def container_total(spec: JsonObject, section: str) -> ResourceList:
    """Return the peak ``requests`` or ``limits`` of a pod's containers, as ``section`` selects (KEP-753).

    For each resource, this is the larger of two amounts: the sum of all regular containers and sidecars, and the
    most that one init container needs together with the sidecars started before it.
    """
    total: ResourceList = {}
    sidecars: ResourceList = {}
    init_peak: ResourceList = {}
    for container in spec.get("containers") or ():
        add_lists(total, container["resources"].get(section, {}))
    for container in spec.get("initContainers", ()):
        own = container["resources"].get(section, {})
        if is_sidecar(container):
            add_lists(total, own)
            add_lists(sidecars, own)
        else:
            running = dict(own)
            add_lists(running, {name: sidecars[name] for name in own if name in sidecars})
            max_lists(init_peak, running)
    max_lists(total, init_peak)
    return total


def unlimited_resources(spec: JsonObject, kube: KubeVersion) -> set[str]:
    """Return which of CPU and memory have no total limit, because a container has none or one of zero."""
    if not kube.has(Feature.PARTIAL_LIMITS_IGNORED):
        return set()
    return {
        name
        for container in (*(spec.get("containers") or ()), *spec.get("initContainers", ()))
        for name in CPU_AND_MEMORY
        if not quantity(container["resources"].get("limits", {}).get(name, "0")).number
    }


def pod_requests(spec: JsonObject) -> ResourceList:
    """Return the effective requests of a pod, including its overhead."""
    total: ResourceList = container_total(spec, "requests") | spec.get("resources", {}).get("requests", {})
    add_lists(total, spec.get("overhead", {}))
    return total


def pod_limits(spec: JsonObject, omitted: Collection[str] = ()) -> ResourceList:
    """Return a pod's total resource limits, without counting its containers' limits of the ``omitted`` resources.

    ``spec.overhead`` is added only to resources that have a limit.
    """
    total = {name: value for name, value in container_total(spec, "limits").items() if name not in omitted}
    total |= spec.get("resources", {}).get("limits", {})
    overhead = spec.get("overhead", {})
    add_lists(total, {name: overhead[name] for name in overhead if quantity(total.get(name, "0")).number})
    return total


def qos_class(spec: JsonObject, kube: KubeVersion) -> str:
    """Return Guaranteed, Burstable or BestEffort. See https://kubernetes.io/docs/concepts/workloads/pods/pod-qos/."""
    is_pod_level = bool(spec.get("resources")) if kube.has(Feature.EMPTY_POD_RESOURCES_IGNORED) else "resources" in spec
    holders = [spec] if is_pod_level else [*(spec.get("containers") or ()), *spec.get("initContainers", ())]
    pairs = [
        [quantity(holder["resources"].get(section, {}).get(name, "0")) for section in ("requests", "limits")]
        for holder in holders
        for name in CPU_AND_MEMORY
    ]
    if not any(request.number > 0 or limit.number > 0 for request, limit in pairs):
        return "BestEffort"
    guaranteed = all(limit.number > 0 and request.compare(limit) == 0 for request, limit in pairs)
    return "Guaranteed" if guaranteed else "Burstable"
