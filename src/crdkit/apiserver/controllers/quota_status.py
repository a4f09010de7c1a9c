"""The controller that keeps ``status.hard`` and ``status.used`` of each ResourceQuota up to date."""

from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.controllers.client import controller_user
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Event

_QUOTA: Final = find_kind("v1", "ResourceQuota")
_USER: Final = controller_user("resourcequota-controller")
_RECOUNT_SECONDS: Final = 30.0
"""The interval between recounts, which free any quota that admission reserved for writes that then failed."""


class QuotaStatusController(Controller):
    """Recomputes a ResourceQuota's status when its spec changes, or a counted object is updated or deleted.

    Creating an object does not trigger this. Admission has already added it to ``status.used``, and a recount would
    lose the usage of other objects that are admitted but not yet stored.
    """

    prefix = _QUOTA.prefix

    def __init__(self, registry: Registry) -> None:
        super().__init__(registry)
        self._counted_prefixes: dict[str, tuple[str, ...]] = {}
        self.subscribe("", self._on_content_event)

    @override
    def on_event(self, event: Event) -> None:
        if (
            not (event.value and event.previous)
            or json.decode(event.value)["spec"] != json.decode(event.previous.value)["spec"]
        ):
            self.queue.add(event.key)

    def _on_content_event(self, event: Event) -> None:
        if self._counted_prefixes and event.previous and not (event.value and event.key.startswith(self.prefix)):
            self.queue.add(*(key for key, prefixes in self._counted_prefixes.items() if event.key.startswith(prefixes)))

    @override
    async def reconcile(self, key: str) -> None:
        if (entry := self.cache.get(key)) is None:
            self._counted_prefixes.pop(key, None)
            return
        quota = await self.registry.resource_of(_QUOTA).read(entry)
        status = {"hard": quota["spec"].get("hard"), "used": await self._count(key, quota)}
        updated = quota | {"status": {name: amounts for name, amounts in status.items() if amounts}}
        self.queue.add_after(key, _RECOUNT_SECONDS)
        if updated != quota:
            try:
                await self.client.write("update", _QUOTA, updated, _USER, "status")
            except StatusError:
                if self.cache.get(key) == entry:
                    raise
                self.queue.add(key)

    async def _count(self, key: str, quota: JsonObject) -> dict[str, str]:
        from crdkit.apiserver.resources.core.quota import charging, usage  # noqa: PLC0415 (few servers have quotas)

        used = dict.fromkeys(filter(usage.consumer_of, quota["spec"].get("hard", ())), "0")
        consumers = set(map(usage.consumer_of, used))
        if any(name.startswith("requests.") and "/" in name for name in used):
            consumers.add(usage.RESOURCE_CLAIMS)  # Their devices can count as extended resources.
        prefixes = {
            name: resource.info.key(quota["metadata"]["namespace"], "")
            for resource in self.registry.namespaced()
            if (name := str(resource.info.group_resource)) in consumers
        }
        self._counted_prefixes[key] = tuple(prefixes.values())
        for name, prefix in prefixes.items():
            async for entry in time_sliced(self.cache.list(prefix).entries):
                consumer = charging.Consumer.of(json.decode(entry.value), name, self.cache, self.registry.kube)
                charging.count(used, quota, name, consumer, self.registry.kube)
        return used
