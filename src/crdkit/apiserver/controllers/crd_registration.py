"""The API server's controller that keeps an APIService for each API version that a CRD serves."""

from typing import Final, override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION
from crdkit.apiserver.aggregation.remote_apis import API_SERVICE
from crdkit.apiserver.auth.user import API_SERVER
from crdkit.apiserver.controllers.client import ignore_concurrent_changes
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.registry.field_management import APISERVER_MANAGER
from crdkit.apiserver.resources.apiregistration.automanaged import (
    AUTOMANAGED,
    CONTINUOUSLY,
    CRD_GROUP_PRIORITY,
    CRD_VERSION_PRIORITY,
    automanaged_api_service,
)
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Entry, Event, EventKind

_LABEL: Final = f'"{AUTOMANAGED}":"{CONTINUOUSLY}"'.encode()


class CRDRegistrationController(Controller):
    """Creates, restores and deletes the APIServices of CRDs. It leaves alone an APIService that lacks their label.

    The work queue holds API groups.
    """

    prefix = API_SERVICE.prefix
    field_manager = APISERVER_MANAGER

    def __init__(self, registry: Registry) -> None:
        super().__init__(registry)
        self.subscribe(CUSTOM_RESOURCE_DEFINITION.prefix, lambda event: self.queue.add(_group_of(event.key)))

    @override
    async def start(self) -> None:
        await super().start()
        self.queue.add(*(crd.group for crd in self.registry.crds.all()))

    @override
    def on_event(self, event: Event) -> None:
        if event.kind is EventKind.DELETE or _LABEL in event.value:
            self.queue.add(_group_of(event.key))

    @override
    async def reconcile(self, key: str) -> None:
        desired = self._desired(key)
        stored = {entry.key: entry for entry in self.cache.list(self.prefix).entries if _group_of(entry.key) == key}
        for storage_key in sorted(desired.keys() | stored.keys()):
            with ignore_concurrent_changes():
                await self._sync(stored.get(storage_key), desired.get(storage_key))

    def _desired(self, group: str) -> dict[str, JsonObject]:
        """Return the APIServices that the CRDs of an API group need, by their storage keys."""
        crds = [crd for crd in self.registry.crds.all() if crd.group == group]
        versions = {version.name for crd in crds for version in crd.served_versions}
        return {
            f"{self.prefix}{version}.{group}": automanaged_api_service(
                group, version, CONTINUOUSLY, group_priority=CRD_GROUP_PRIORITY, version_priority=CRD_VERSION_PRIORITY
            )
            for version in versions
        }

    async def _sync(self, entry: Entry | None, desired: JsonObject | None) -> None:
        """Create, update or delete one APIService. Either the stored ``entry`` or the ``desired`` object is given."""
        if entry is None:
            assert desired is not None
            await self.client.write("create", API_SERVICE, desired, API_SERVER)
            return
        resource = self.registry.resource_of(API_SERVICE)
        current = await resource.read(entry)
        metadata = current["metadata"]
        if metadata.get("labels", {}).get(AUTOMANAGED) != CONTINUOUSLY:
            return
        if desired is None:
            await self.client.delete(resource, entry.key, {"preconditions": {"uid": metadata["uid"]}}, API_SERVER)
        elif current["spec"] != desired["spec"]:
            await self.client.write("update", API_SERVICE, current | {"spec": desired["spec"]}, API_SERVER)


def _group_of(storage_key: str) -> str:
    """Return the API group in the storage key of a CRD or an APIService, whose names both end with it."""
    return storage_key.rpartition("/")[2].partition(".")[2]
