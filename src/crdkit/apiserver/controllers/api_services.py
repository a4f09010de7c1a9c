"""The API server's controller for the Available condition of APIServices."""

from __future__ import annotations

from typing import Final

from typing_extensions import override

from crdkit.apiextensions.crd.conditions import Condition, with_conditions
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.conditions import find_condition
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.auth.user import API_SERVER
from crdkit.apiserver.controllers.client import ignore_concurrent_changes
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.registry.field_management import APISERVER_MANAGER
from crdkit.apiserver.resources.apiregistration.availability import API_SERVICE, LOCAL_CONDITION, NOT_PROXIED
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Event

_SERVICE: Final = find_kind("v1", "Service")
_ENDPOINTS: Final = find_kind("v1", "Endpoints")
_SLICE: Final = find_kind("discovery.k8s.io/v1", "EndpointSlice")
_PROBE_REASONS: Final = ("Passed", "FailedDiscoveryCheck")
"""The results of calling the Service, which only a kube-apiserver on the same etcd can report."""


class APIServiceController(Controller):
    """Reports whether the Service of an APIService exists and has ready endpoints. The Service is never called."""

    prefix = API_SERVICE.prefix
    field_manager = APISERVER_MANAGER

    def __init__(self, registry: Registry) -> None:
        super().__init__(registry)
        for kind in (_SERVICE, _ENDPOINTS, _SLICE):
            self.subscribe(kind.prefix, self._on_backend_event)

    @override
    def on_event(self, event: Event) -> None:
        if b'"service"' in event.value or b'"reason":"Local"' not in event.value:
            self.queue.add(event.key.removeprefix(self.prefix))

    def _on_backend_event(self, event: Event) -> None:
        for name, api in self.registry.remote_apis.by_name.items():
            if api.namespace == event.key.rsplit("/", 2)[-2]:
                self.queue.add(name)

    @override
    async def reconcile(self, key: str) -> None:
        if (entry := self.cache.get(self.prefix + key)) is None:
            return
        obj = await self.registry.resource_of(API_SERVICE).read(entry)
        service = obj["spec"].get("service")
        old = find_condition(obj, "Available")
        condition = await self._availability(service) if service else Condition.of(LOCAL_CONDITION)
        # Servers that share an etcd must not keep overwriting each other's result.
        accepted = (condition.reason, *(_PROBE_REASONS if condition is NOT_PROXIED else ()))
        if self.cache.shared and old.get("reason") in accepted:
            return
        if (new := with_conditions(obj, condition, now=time.now())) != obj:
            with ignore_concurrent_changes():
                await self.client.write("update", API_SERVICE, new, API_SERVER, "status")

    async def _availability(self, reference: JsonObject) -> Condition:
        namespace, name, port = reference["namespace"], reference["name"], reference["port"]
        subject = f"service/{name} in {quote(namespace)}"
        if (entry := self.cache.get(f"{_SERVICE.prefix}{namespace}/{name}")) is None:
            return _unavailable("ServiceNotFound", f"{subject} is not present")
        spec = json.decode(entry.value)["spec"]
        if spec["type"] != "ClusterIP":
            return NOT_PROXIED
        port_name = next((entry.get("name", "") for entry in spec.get("ports") or () if entry["port"] == port), None)
        if port_name is None:
            return _unavailable("ServicePortError", f"{subject} is not listening on port {port}")
        kind = _SLICE if self.registry.kube.has(Feature.API_SERVICE_ENDPOINT_SLICES) else _ENDPOINTS
        entries = self.cache.list(f"{kind.prefix}{namespace}/").entries
        objects = [json.decode(entry.value) async for entry in time_sliced(entries) if name.encode() in entry.value]
        backends = [obj for obj in objects if _service_name(obj) == name]
        if not backends:
            return _unavailable("EndpointsNotFound", f"cannot find {kind.plural} for {subject}")
        if not any(port.get("name", "") == port_name for obj in backends for port in _ready_ports(obj)):
            message = f"{kind.plural} for {subject} have no addresses with port name {quote(port_name)}"
            return _unavailable("MissingEndpoints", message)
        return NOT_PROXIED


def _unavailable(reason: str, message: str) -> Condition:
    return Condition("Available", "False", reason, message)


def _service_name(obj: JsonObject) -> str | None:
    """Return the name of the Service that an EndpointSlice or Endpoints object belongs to."""
    metadata = obj["metadata"]
    name: str | None = metadata.get("labels", {}).get("kubernetes.io/service-name")
    return name if obj["kind"] == _SLICE.kind else metadata["name"]


def _ready_ports(obj: JsonObject) -> list[JsonObject]:
    """Return the ports of an EndpointSlice or Endpoints object that have a ready address."""
    if any(endpoint.get("conditions", {}).get("ready", True) for endpoint in obj.get("endpoints") or ()):
        return [port for port in obj.get("ports") or () if "port" in port]
    return [
        port for subset in obj.get("subsets") or () if subset.get("addresses") for port in subset.get("ports") or ()
    ]
