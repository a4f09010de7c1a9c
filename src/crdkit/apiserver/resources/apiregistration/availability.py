"""The Available condition of APIServices, and an index of those that name a Service."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, NamedTuple

from crdkit.apiextensions.crd.conditions import Condition
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.conditions import find_condition
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Event, EventKind

API_SERVICE: Final = find_kind("apiregistration.k8s.io/v1", "APIService")
NOT_PROXIED: Final = Condition(
    "Available", "Unknown", "NotProxied", "crdkit does not proxy requests to aggregated API servers"
)
"""The condition of an APIService whose Service a real cluster would call."""
LOCAL_CONDITION: Final = {
    "type": "Available",
    "status": "True",
    "lastTransitionTime": None,
    "reason": "Local",
    "message": "Local APIServices are always available",
}


class RemoteAPI(NamedTuple):
    """An API version that an APIService delegates to a Service in ``namespace``."""

    group: str
    version: str
    namespace: str
    is_failing: bool
    """Whether the Service is known to be unavailable. If not, it might work on a real cluster."""


class RemoteAPIs:
    """The stored APIServices that name a Service. ``generation`` changes whenever ``by_name`` does."""

    def __init__(self) -> None:
        self.by_name: dict[str, RemoteAPI] = {}
        self.generation = 0
        self.stop: Callable[[], None] = lambda: None

    def start(self, cache: Cache) -> None:
        """Index the stored APIServices, and follow their changes until ``stop`` is called."""
        self.stop = cache.subscribe(API_SERVICE.prefix, self._on_event)
        for entry in cache.list(API_SERVICE.prefix).entries:
            self._on_event(Event(EventKind.PUT, entry.key, entry.value, entry.revision, None))

    def failing(self) -> list[RemoteAPI]:
        """Return the API versions whose discovery fails, sorted by group and version."""
        return sorted(api for api in self.by_name.values() if api.is_failing)

    def _on_event(self, event: Event) -> None:
        name = event.key.removeprefix(API_SERVICE.prefix)
        self.by_name.pop(name, None)
        self.generation += 1
        obj = json.decode(event.value) if event.kind is EventKind.PUT and b'"service"' in event.value else {}
        spec = obj.get("spec", {})
        # Without these two groups, nobody could repair the Service or delete the APIService.
        if "service" in spec and spec.get("group", "") not in ("", API_SERVICE.group):
            is_failing = find_condition(obj, "Available").get("status") == "False"
            self.by_name[name] = RemoteAPI(spec["group"], spec["version"], spec["service"]["namespace"], is_failing)


def describe_availability(api_service: JsonObject) -> str:
    """Format an APIService's Available condition for a table cell, such as ``True`` or ``False (MissingEndpoints)``."""
    for condition in api_service["status"].get("conditions", ()):
        if condition["type"] == "Available":
            status: str = condition["status"]
            return f"{status} ({condition['reason']})" if status != "True" and "reason" in condition else status
    return "Unknown"
