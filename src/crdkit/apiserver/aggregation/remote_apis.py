"""An index of the APIServices that name a Service, with what their extension API servers have said they serve."""

import base64
from collections.abc import Callable
from typing import Final, NamedTuple

from crdkit.apiextensions.crd.versions import priority_key
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.conditions import find_condition
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Event, EventKind
from crdkit.apiserver.webhooks.client_config import Service

API_SERVICE: Final = find_kind("apiregistration.k8s.io/v1", "APIService")
NOT_PROXIED: Final = "NotProxied"
"""The reason of the Available condition if a real cluster would call the Service, but crdkit has no address for it."""


class ExtensionService(NamedTuple):
    """The Service of an extension API server, and how to verify its certificate."""

    service: Service
    ca_bundle: bytes
    """The CAs to trust. If there are none, those of the system are trusted."""
    is_insecure: bool


class Discovered(NamedTuple):
    """The documents that an extension API server has returned for one API version."""

    resources: list[JsonObject]
    """The APIResourceDiscovery objects of aggregated discovery."""
    openapi_urls: dict[str, str]
    """The URLs of the OpenAPI v3 documents, by keys such as ``apis/example.com/v1``."""


class RemoteAPI(NamedTuple):
    """An API version that an APIService delegates to an extension API server."""

    group: str
    version: str
    group_priority: int
    version_priority: int
    target: ExtensionService
    is_available: bool
    """Whether the APIService's Available condition is true, so that requests are passed on."""
    has_address: bool = True
    """False if a real cluster would call the Service, but nothing that crdkit can call stands behind it."""
    discovered: Discovered | None = None
    """The result of the last attempt at discovery, or None if that has failed or has not been made."""
    message: str = ""
    """The message of the Available condition."""

    @property
    def name(self) -> str:
        """The name of the APIService, such as ``v1.example.com``."""
        return f"{self.version}.{self.group}"

    @property
    def api_version(self) -> str:
        """The group and the version, such as ``example.com/v1``."""
        return f"{self.group}/{self.version}"

    @property
    def advice(self) -> str:
        """The explanation for a user if the Service has no address."""
        service = self.target.service
        return (
            f'service "{service.name}" has no address: run its program with --exec, '
            f"or give one with --service-resolver {service.name}.{service.namespace}=HOST:PORT"
        )


class RemoteAPIs:
    """The stored APIServices that name a Service. ``generation`` changes whenever ``by_name`` does."""

    def __init__(self) -> None:
        self.by_name: dict[str, RemoteAPI] = {}
        self.generation = 0
        self.listeners: set[Callable[[str], None]] = set()
        """Functions that are called with the group of each API that has changed."""
        self.stop: Callable[[], None] = lambda: None

    def start(self, cache: Cache) -> None:
        """Index the stored APIServices, and follow their changes until ``stop`` is called."""
        self.stop = cache.subscribe(API_SERVICE.prefix, self._on_event)
        for entry in cache.list(API_SERVICE.prefix).entries:
            self._on_event(Event(EventKind.PUT, entry.key, entry.value, entry.revision, None))

    def listed(self) -> list[RemoteAPI]:
        """Return the APIs that discovery lists, sorted by group and with the preferred version first.

        One without an address is left out, so that it breaks neither clients nor the deletion of namespaces.
        """
        apis = (api for api in self.by_name.values() if api.has_address)
        return sorted(apis, key=lambda api: (api.group, -api.version_priority, priority_key(api.version)))

    def for_path(self, path: str) -> RemoteAPI | None:
        """Return the API whose server handles a URL path: one of its resources, or its OpenAPI document."""
        match path.split("/", 5):
            case ["", "apis", group, version, *_]:
                api = self.by_name.get(f"{version}.{group}")
                return api if api and api.group == group else None
            case ["", "openapi", "v3", *_]:
                key = path.removeprefix("/openapi/v3/")
                return next(
                    (api for api in self.listed() if api.discovered and key in api.discovered.openapi_urls), None
                )
        return None

    def record(self, api: RemoteAPI, discovered: Discovered | None, *, has_address: bool = True) -> None:
        """Record the result of an attempt at discovery, unless the APIService has been given another target since."""
        current = self.by_name.get(api.name)
        if current is None or current.target != api.target:
            return
        if (changed := current._replace(discovered=discovered, has_address=has_address)) != current:
            self.by_name[api.name] = changed
            self.generation += 1
            self._notify(api.group)

    def _notify(self, group: str) -> None:
        for listener in self.listeners:
            listener(group)

    def _on_event(self, event: Event) -> None:
        name = event.key.removeprefix(API_SERVICE.prefix)
        old = self.by_name.get(name)
        self._index(name, event)
        if api := old or self.by_name.get(name):
            self._notify(api.group)

    def _index(self, name: str, event: Event) -> None:
        old = self.by_name.pop(name, None)
        self.generation += 1
        obj = json.decode(event.value) if event.kind is EventKind.PUT and b'"service"' in event.value else {}
        spec = obj.get("spec", {})
        # Without these two groups, nobody could repair the Service or delete the APIService.
        if "service" not in spec or spec.get("group", "") in ("", API_SERVICE.group):
            return
        condition = find_condition(obj, "Available")
        api = RemoteAPI(
            spec["group"],
            spec["version"],
            spec["groupPriorityMinimum"],
            spec["versionPriority"],
            _target(spec),
            is_available=condition.get("status") == "True",
            has_address=condition.get("reason") != NOT_PROXIED,
            message=condition.get("message", ""),
        )
        if old and old.target == api.target:
            api = api._replace(has_address=old.has_address, discovered=old.discovered)
        self.by_name[name] = api


def _target(spec: JsonObject) -> ExtensionService:
    """Return the target in the spec of an APIService that names a Service."""
    reference = spec["service"]
    service = Service(reference["namespace"], reference["name"], reference["port"])
    ca_bundle = base64.b64decode(spec.get("caBundle", ""))
    return ExtensionService(service, ca_bundle, spec.get("insecureSkipTLSVerify", False))
