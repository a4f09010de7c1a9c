"""The NamespaceLifecycle admission plugin, which keeps new objects out of missing and terminating namespaces."""

from __future__ import annotations

from typing_extensions import override

from crdkit.gocompat import json
from crdkit.meta.status import GroupResource, StatusError, forbidden, not_found
from crdkit.meta.types import JsonObject
from crdkit.registry.admission import AdmissionPlugin
from crdkit.registry.context import WriteContext
from crdkit.registry.info import ResourceInfo
from crdkit.scheme.kinds import NAMESPACE
from crdkit.storage.types import Precondition


class NamespaceLifecycle(AdmissionPlugin):
    """Rejects new objects in namespaces that are missing or terminating."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is not None or not ctx.info.namespaced:
            return
        namespace = ctx.request.namespace
        entry = self.cluster.cache.get(NAMESPACE.prefix + namespace)
        if entry is None:
            raise not_found(GroupResource("", "namespaces"), namespace)
        if b"Terminating" in entry.value and json.decode(entry.value).get("status", {}).get("phase") == "Terminating":
            name = new["metadata"].get("name") or new["metadata"].get("generateName") or ""
            raise _terminating(ctx.info, namespace, name)
        ctx.preconditions.append(Precondition(entry.key, entry.revision))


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
