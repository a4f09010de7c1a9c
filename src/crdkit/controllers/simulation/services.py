"""Simulated endpoints and load balancers for Services."""

from __future__ import annotations

from collections.abc import Sequence
from ipaddress import IPv4Network
from typing import Final

from typing_extensions import override

from crdkit.controllers.events import reference
from crdkit.controllers.simulation.objects import (
    ENDPOINT_SLICE,
    ENDPOINTS,
    POD,
    SERVICE,
    digest,
    key_of,
    owned_metadata,
)
from crdkit.controllers.simulation.simulator import Simulator
from crdkit.meta.types import JsonObject
from crdkit.resources.core.pod.conditions import has_condition, is_finished
from crdkit.scheme.kinds import BuiltinKind

_LOAD_BALANCER_NETWORK: Final = IPv4Network("198.18.0.0/15")
_MAX_ENDPOINTS: Final = 1000


class ServiceSimulator(Simulator):
    """Keeps an Endpoints object and one EndpointSlice for each Service with a selector. The Service owns both."""

    kind, prefix = SERVICE, SERVICE.prefix
    depends_on = (POD, ENDPOINTS, ENDPOINT_SLICE)

    @override
    async def simulate(self, obj: JsonObject) -> None:
        spec = obj["spec"]
        if spec.get("selector") and spec["type"] != "ExternalName":
            pods = (await self._select_pods(obj))[:_MAX_ENDPOINTS]
            await self._publish(ENDPOINTS, _endpoints(obj, pods))
            await self._publish(ENDPOINT_SLICE, _endpoint_slice(obj, pods))
        needs_address = (
            spec["type"] == "LoadBalancer" and "loadBalancerClass" not in spec and not obj["status"].get("loadBalancer")
        )
        if needs_address and await self.outcome(obj) not in ("pending", "fail"):
            index = int(obj["metadata"]["resourceVersion"]) % _LOAD_BALANCER_NETWORK.num_addresses
            obj["status"]["loadBalancer"] = {"ingress": [{"ip": str(_LOAD_BALANCER_NETWORK[index])}]}

    async def _select_pods(self, service: JsonObject) -> list[JsonObject]:
        selector = service["spec"]["selector"]
        pods = await self.scan(
            key_of(POD, service), lambda value: all(item.encode() in value for item in selector.values())
        )
        selected = [pod for pod in pods if selector.items() <= pod["metadata"].get("labels", {}).items()]
        return [pod for pod in selected if "podIP" in pod["status"] and not is_finished(pod)]

    async def _publish(self, kind: BuiltinKind, desired: JsonObject) -> None:
        stored = await self.ensure(kind, desired)
        await self.update(kind, stored | desired | {"metadata": stored["metadata"] | desired["metadata"]})


def _endpoints(service: JsonObject, pods: Sequence[JsonObject]) -> JsonObject:
    subset: JsonObject = {"ports": _ports(service, pods)}
    for pod in pods:
        group = subset.setdefault("addresses" if _is_published(service, pod) else "notReadyAddresses", [])
        group.append({"ip": pod["status"]["podIP"], **_target(pod)})
    metadata = owned_metadata(service, name=service["metadata"]["name"], labels=service["metadata"].get("labels", {}))
    return {"metadata": metadata, "subsets": [subset] if pods else []}


def _endpoint_slice(service: JsonObject, pods: Sequence[JsonObject]) -> JsonObject:
    name = service["metadata"]["name"]
    labels = service["metadata"].get("labels", {}) | {
        "kubernetes.io/service-name": name,
        "endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io",
    }
    endpoints = [
        {
            "addresses": [pod["status"]["podIP"]],
            "conditions": {
                "ready": _is_published(service, pod),
                "serving": has_condition(pod, "Ready"),
                "terminating": False,
            },
            **_target(pod),
        }
        for pod in pods
    ]
    metadata = owned_metadata(service, name=f"{name}-{digest(service['metadata']['uid'])[:5]}", labels=labels)
    return {"metadata": metadata, "addressType": "IPv4", "endpoints": endpoints, "ports": _ports(service, pods)}


def _is_published(service: JsonObject, pod: JsonObject) -> bool:
    return service["spec"].get("publishNotReadyAddresses") or has_condition(pod, "Ready")


def _target(pod: JsonObject) -> JsonObject:
    return {"nodeName": pod["spec"].get("nodeName"), "targetRef": reference(pod)}


def _ports(service: JsonObject, pods: Sequence[JsonObject]) -> list[JsonObject]:
    """Return the target ports of a Service. A named port is left out unless one of the pods declares it."""
    containers = [
        container
        for pod in pods
        for name in ("initContainers", "containers")
        for container in pod["spec"].get(name, ())
    ]
    numbers = {
        port.get("name"): port["containerPort"] for container in containers for port in container.get("ports", ())
    }
    return [
        {"name": port.get("name", ""), "port": number, "protocol": port["protocol"]}
        for port in service["spec"].get("ports", ())
        if isinstance(number := numbers.get(port["targetPort"], port["targetPort"]), int)
    ]
