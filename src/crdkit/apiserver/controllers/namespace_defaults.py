"""The controller that keeps the default ServiceAccount and the root CA ConfigMap in every active namespace."""

from functools import partial
from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CONFIG_MAP, NAMESPACE, SERVICE_ACCOUNT, BuiltinKind
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.controllers.client import controller_user, ignore_concurrent_changes
from crdkit.apiserver.controllers.controller import Controller, is_terminating
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Event

_ACCOUNT: Final = "default"
_ROOT_CA: Final = "kube-root-ca.crt"
_ACCOUNT_USER: Final = controller_user("service-account-controller")
_ROOT_CA_USER: Final = controller_user("root-ca-cert-publisher")


class NamespaceDefaultsController(Controller):
    """Creates the ``default`` ServiceAccount and the ``kube-root-ca.crt`` ConfigMap in every namespace.

    The ConfigMap holds the PEM bundle ``root_ca``, and is not created if that is None.
    """

    prefix = NAMESPACE.prefix
    workers = 4

    def __init__(self, registry: Registry, root_ca: str | None) -> None:
        super().__init__(registry)
        self._root_ca = root_ca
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
        # A webhook that rejects one of the objects must not keep the other from being created.
        try:
            await self._ensure(SERVICE_ACCOUNT, key, _ACCOUNT, {}, _ACCOUNT_USER)
        finally:
            if self._root_ca is not None:
                await self._ensure(CONFIG_MAP, key, _ROOT_CA, {"data": {"ca.crt": self._root_ca}}, _ROOT_CA_USER)

    async def _ensure(self, kind: BuiltinKind, namespace: str, name: str, content: JsonObject, user: User) -> None:
        """Make sure that a namespace has an object with this kind and name and the top-level fields in ``content``.

        An existing object is corrected, unless other API servers share the storage and may have written it.
        """
        resource = self.registry.resource_of(kind)
        if entry := self.cache.get(resource.info.key(namespace, name)):
            obj = json.decode(entry.value)
            if obj | content == obj or self.cache.shared:  # A shared etcd may hold a real cluster's CA.
                return
            obj["metadata"]["resourceVersion"] = str(entry.revision)
        else:
            obj = {"metadata": {"name": name, "namespace": namespace}}
        with ignore_concurrent_changes():
            await self.client.write("update" if entry else "create", kind, obj | content, user)
