"""The controller that keeps the default ServiceAccount and the root CA ConfigMap in every active namespace."""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from typing import Final

from typing_extensions import override

from crdkit.controllers.controller import Controller, is_terminating
from crdkit.gocompat import json
from crdkit.meta.types import JsonObject
from crdkit.registry.metadata import fill_system_fields
from crdkit.resources.registry import Registry
from crdkit.scheme.kinds import CONFIG_MAP, NAMESPACE, SERVICE_ACCOUNT, BuiltinKind
from crdkit.storage.types import ABSENT, Conflict, Entry, Event, Precondition

_ACCOUNT: Final = "default"
_ROOT_CA: Final = "kube-root-ca.crt"


class NamespaceDefaultsController(Controller):
    """Creates the ``default`` ServiceAccount and the ``kube-root-ca.crt`` ConfigMap in every namespace.

    The ConfigMap holds the PEM bundle ``root_ca``, and is not created if that is None. To keep start-up fast, both
    objects are written directly to storage instead of through API requests.
    """

    prefix = NAMESPACE.prefix
    workers = 4

    def __init__(self, registry: Registry, root_ca: str | None) -> None:
        super().__init__(registry)
        self._root_ca = root_ca

    @override
    async def start(self) -> None:
        await super().start()
        self.subscribe(SERVICE_ACCOUNT.prefix, partial(self._on_content_event, _ACCOUNT))
        self.subscribe(CONFIG_MAP.prefix, partial(self._on_content_event, _ROOT_CA))

    @override
    def on_event(self, event: Event) -> None:
        self.queue.add(event.key.removeprefix(self.prefix))

    def _on_content_event(self, name: str, event: Event) -> None:
        if event.key.endswith(f"/{name}"):
            self.queue.add(event.key.rsplit("/", 2)[1])

    @override
    async def reconcile(self, key: str) -> None:
        namespace = self.cache.get(self.prefix + key)
        if namespace is None or is_terminating(namespace.value):
            return
        with suppress(Conflict):  # the concurrent write has queued another pass
            await self._ensure(namespace, SERVICE_ACCOUNT, _ACCOUNT, {})
            if self._root_ca is not None:
                await self._ensure(namespace, CONFIG_MAP, _ROOT_CA, {"data": {"ca.crt": self._root_ca}})

    async def _ensure(self, namespace: Entry, kind: BuiltinKind, name: str, content: JsonObject) -> None:
        """Make sure that a namespace has an object with this kind and name and the top-level fields in ``content``.

        An existing object is corrected, unless other API servers share the storage and may have written it.
        """
        resource = self.registry.resource_of(kind)
        metadata = {"name": name, "namespace": namespace.key.removeprefix(self.prefix)}
        key = resource.info.key(metadata["namespace"], name)
        if entry := self.cache.get(key):
            obj = json.decode(entry.value)
            if obj | content == obj or self.cache.shared:  # A shared etcd may hold a real cluster's CA.
                return
        else:
            fill_system_fields(metadata)
            obj = {"kind": kind.kind, "apiVersion": kind.api_version, "metadata": metadata}
        encoded, still_active = (
            resource.serializations.encode(obj | content),
            Precondition(namespace.key, namespace.revision),
        )
        await self.registry.store.put(resource, key, encoded, entry.revision if entry else ABSENT, [still_active])
