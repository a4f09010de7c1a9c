"""The NamespaceLifecycle admission plugin, which keeps new objects out of missing and terminating namespaces."""

from typing import override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import GroupResource, StatusError, forbidden, not_found
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import NAMESPACE
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.resource import ResourceChanged
from crdkit.apiserver.storage.types import Entry, Precondition


class NamespaceLifecycle(AdmissionPlugin):
    """Rejects new objects in namespaces that are missing or terminating, and before 1.37 updates in missing ones."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if not ctx.info.namespaced:
            return
        if old is not None:
            if not ctx.info.kube.has(Feature.UPDATE_WITHOUT_NAMESPACE):
                self._namespace(ctx)
            return
        name = new["metadata"].get("name") or new["metadata"].get("generateName") or ""
        admitted = self._active_namespace(ctx, name)

        async def still_active() -> list[Precondition]:
            current = self._active_namespace(ctx, name)
            if current.revision != admitted.revision and _uid(current) != _uid(admitted):
                raise ResourceChanged
            return [Precondition(current.key, current.revision)]

        ctx.guards.append(still_active)

    def _namespace(self, ctx: WriteContext) -> Entry:
        """Return the Namespace of a request. Raises `StatusError` (404) if it does not exist."""
        entry = self.cluster.cache.get(NAMESPACE.prefix + ctx.request.namespace)
        if entry is None:
            raise not_found(GroupResource("", "namespaces"), ctx.request.namespace)
        return entry

    def _active_namespace(self, ctx: WriteContext, name: str) -> Entry:
        """Return the Namespace of a new object called ``name``. Raises `StatusError` unless it is active."""
        entry = self._namespace(ctx)
        if b"Terminating" in entry.value and json.decode(entry.value).get("status", {}).get("phase") == "Terminating":
            raise _terminating(ctx.info, ctx.request.namespace, name)
        return entry


def _uid(namespace: Entry) -> str | None:
    uid: str | None = json.decode(namespace.value)["metadata"].get("uid")
    return uid


def _terminating(info: ResourceInfo, namespace: str, name: str) -> StatusError:
    error = forbidden(
        info.group_resource,
        name,
        f"unable to create new content in namespace {namespace} because it is being terminated",
    )
    error.status["details"]["causes"] = [
        {
            "reason": "NamespaceTerminating",
            "message": f"namespace {namespace} is being terminated",
            "field": "metadata.namespace",
        }
    ]
    return error
