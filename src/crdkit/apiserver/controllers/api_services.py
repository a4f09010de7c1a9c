"""The API server's controller for APIServices, which sets their Available condition and discovers their resources."""

import logging
from typing import Final, override

from crdkit.apiextensions.crd.conditions import Condition, with_conditions
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.conditions import find_condition
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.aggregation import discovery
from crdkit.apiserver.aggregation.client import ExtensionClient, ExtensionError
from crdkit.apiserver.aggregation.remote_apis import API_SERVICE, NOT_PROXIED, RemoteAPI
from crdkit.apiserver.auth.user import API_SERVER
from crdkit.apiserver.controllers.client import ignore_concurrent_changes
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.controllers.work_queue import WorkQueue
from crdkit.apiserver.registry.field_management import APISERVER_MANAGER
from crdkit.apiserver.resources.apiregistration.availability import LOCAL_CONDITION
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Event
from crdkit.apiserver.webhooks.client_config import Service

logger = logging.getLogger(__name__)

RECHECK_SECONDS: Final = 30.0
"""The time between the checks of a server that works, as in kube-apiserver."""
FIRST_RETRY_SECONDS: Final = 0.1
MAX_RETRY_SECONDS: Final = 5.0
_MAX_CONCURRENT_CHECKS: Final = 64
_SERVICE: Final = find_kind("v1", "Service")
_ENDPOINTS: Final = find_kind("v1", "Endpoints")
_SLICE: Final = find_kind("discovery.k8s.io/v1", "EndpointSlice")
_PASSED: Final = Condition("Available", "True", "Passed", "all checks passed")
_FAILED: Final = "FailedDiscoveryCheck"
_CHECK_REASONS: Final = (_PASSED.reason, _FAILED)
"""The reasons that result from calling the Service."""


class APIServiceController(Controller):
    """Reports whether the Service of an APIService has ready endpoints, and whether its server responds.

    The calls have a work queue of their own, so that nothing which waits for this controller waits for the network.
    """

    prefix = API_SERVICE.prefix
    field_manager = APISERVER_MANAGER

    def __init__(self, registry: Registry) -> None:
        super().__init__(registry)
        self._apis = registry.remote_apis
        self._checks = WorkQueue(self._check, name="APIService checks", workers=_MAX_CONCURRENT_CHECKS)
        self._retry_seconds: dict[str, float] = {}
        self._warned: set[str] = set()
        for kind in (_SERVICE, _ENDPOINTS, _SLICE):
            self.subscribe(kind.prefix, self._on_backend_event)

    @override
    async def start(self) -> None:
        await super().start()
        self._checks.start()

    @override
    async def stop(self) -> None:
        await super().stop()
        await self._checks.stop()

    @override
    def on_event(self, event: Event) -> None:
        if b'"service"' not in event.value and b'"reason":"Local"' in event.value:
            return
        name = event.key.removeprefix(self.prefix)
        if not _is_result_of_check(event):
            self.queue.add(name)
        elif not self.cache.shared:  # A client may have written that condition. Otherwise another server may have.
            self.queue.add_after(name, FIRST_RETRY_SECONDS)

    def _on_backend_event(self, event: Event) -> None:
        for name, api in self._apis.by_name.items():
            service = api.target.service
            value = event.value + (event.previous.value if event.previous else b"")
            if service.namespace == event.key.rsplit("/", 2)[-2] and service.name.encode() in value:
                self.queue.add(name)

    @override
    async def reconcile(self, key: str) -> None:
        self._retry_seconds.pop(key, None)
        if (entry := self.cache.get(self.prefix + key)) is None:
            self._warned.discard(key)
        elif "service" not in json.decode(entry.value)["spec"]:
            await self._set_condition(key, Condition.of(LOCAL_CONDITION))
        elif (api := self._apis.by_name.get(key)) is None:
            message = "crdkit does not delegate the core group or that of APIServices"
            await self._set_condition(key, Condition("Available", "Unknown", NOT_PROXIED, message))
        elif problem := await self._service_problem(api.target.service):
            self._apis.record(api, None)
            await self._set_condition(key, problem)
        else:
            self._checks.add(key)

    async def _check(self, key: str) -> None:
        """Call the server of an APIService, record what it serves, and then set the condition."""
        api = self._apis.by_name.get(key)
        if api is None or await self._service_problem(api.target.service):
            return
        client = self.registry.extensions
        try:
            address = await client.address(api.target.service) if client else None
            if client is None or address is None:
                await self._report_no_address(api)
                return
            await self._require_response(client, api, address)
        except ExtensionError as error:
            self._apis.record(api, None)
            await self._report_check(api, _unavailable(_FAILED, str(error)))
            self._retry(key)
            return
        try:
            self._apis.record(api, await discovery.discover(client, api, self.registry.kube))
        except ExtensionError as error:  # As on a cluster, the API is then available, but stale in discovery.
            logger.debug("discovery of %s has failed: %s", api.api_version, error)
            self._apis.record(api, None)
            self._retry(key)
        else:
            self._retry_seconds.pop(key, None)
            self._checks.add_after(key, RECHECK_SECONDS)
        await self._report_check(api, _PASSED)

    async def _require_response(self, client: ExtensionClient, api: RemoteAPI, address: str) -> None:
        """Raise `ExtensionError` unless a server responds with success to the discovery request for its API."""
        target = api.target
        if not self.registry.kube.has(Feature.API_SERVICE_CHECK_VERIFIES_TLS):
            target = target._replace(is_insecure=True)
        path = f"/apis/{api.api_version}"
        url = f"https://{address}{path}"
        try:
            response = await client.request(target, "GET", path, discovery.AGGREGATOR)
        except ExtensionError as error:
            raise ExtensionError(f"failing or missing response from {url}: Get {quote(url)}: {error}") from error
        if not 200 <= response.status < 300:
            raise ExtensionError(f"failing or missing response from {url}: bad status from {url}: {response.status}")

    def _retry(self, key: str) -> None:
        seconds = self._retry_seconds.get(key, FIRST_RETRY_SECONDS)
        self._retry_seconds[key] = min(2 * seconds, MAX_RETRY_SECONDS)
        self._checks.add_after(key, seconds)

    async def _report_no_address(self, api: RemoteAPI) -> None:
        self._apis.record(api, None, has_address=False)
        if self.registry.extensions and api.name not in self._warned:
            self._warned.add(api.name)
            logger.warning("warning: APIService %s is not served, because %s", api.name, api.advice)
        await self._report_check(api, Condition("Available", "Unknown", NOT_PROXIED, api.advice))

    async def _report_check(self, api: RemoteAPI, condition: Condition) -> None:
        """Set the condition that a call has resulted in, unless the APIService or its Service has changed meanwhile."""
        if await self._service_problem(api.target.service):
            self._apis.record(api, None)  # The call has ended after `reconcile` marked the API as stale.
            return
        if (current := self._apis.by_name.get(api.name)) and current.target == api.target:
            await self._set_condition(api.name, condition)

    async def _set_condition(self, name: str, condition: Condition) -> None:
        if (entry := self.cache.get(self.prefix + name)) is None:
            return
        obj = await self.registry.resource_of(API_SERVICE).read(entry)
        # Servers that share an etcd must not keep overwriting each other's result.
        accepted = (condition.reason, *(_CHECK_REASONS if condition.reason == NOT_PROXIED else ()))
        if self.cache.shared and find_condition(obj, "Available").get("reason") in accepted:
            return
        if (new := with_conditions(obj, condition, now=time.now())) != obj:
            with ignore_concurrent_changes():
                await self.client.write("update", API_SERVICE, new, API_SERVER, "status")

    async def _service_problem(self, service: Service) -> Condition | None:
        """Return the condition for a Service that is missing or has no ready endpoints, or else None."""
        if self.registry.extensions and self.registry.extensions.services.find(service):
            return None  # As for a webhook, --service-resolver takes the place of the Service and its endpoints.
        namespace = service.namespace
        name = service.name
        port = service.port
        subject = f"service/{name} in {quote(namespace)}"
        if (entry := self.cache.get(f"{_SERVICE.prefix}{namespace}/{name}")) is None:
            return _unavailable("ServiceNotFound", f"{subject} is not present")
        spec = json.decode(entry.value)["spec"]
        if spec["type"] != "ClusterIP":
            return None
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
        return None


def _is_result_of_check(event: Event) -> bool:
    """Return whether a write to an APIService has only changed its condition to the result of a call.

    Reacting to that at once would call a Service without pause if its results keep changing.
    """
    if event.previous is None or not event.value:
        return False
    new = json.decode(event.value)
    old = json.decode(event.previous.value)
    is_result = find_condition(new, "Available").get("reason") in _CHECK_REASONS
    return is_result and new["spec"] == old["spec"] and new["status"] != old["status"]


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
