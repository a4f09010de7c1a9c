"""Code shared by the binding and eviction subresources."""

import contextlib
from collections.abc import Callable

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import not_found
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.storage.types import Conflict, Entry


def success_status(pod: Entry, kube: KubeVersion) -> JsonObject:
    """Return the response to a binding or an eviction, given the pod's last storage entry."""
    metadata = {"resourceVersion": str(pod.revision)} if kube.has(Feature.POD_ACTION_RESOURCE_VERSION) else {}
    return {"kind": "Status", "apiVersion": "v1", "metadata": metadata, "status": "Success", "code": 201}


async def read_pod(store: Store, pods: Resource, namespace: str, name: str) -> tuple[JsonObject, Entry]:
    """Return a decoded pod and its raw storage entry, which has its key and revision. Raises `StatusError` (404)."""
    if (entry := store.cache.get(pods.info.key(namespace, name))) is None:
        raise not_found(pods.info.group_resource, name)
    return await pods.read(entry), entry


async def change_pod(
    store: Store,
    pods: Resource,
    ctx: WriteContext,
    name: str,
    change: Callable[[JsonObject], None],
    *,
    is_for_deletion: bool = False,
) -> Entry:
    """Read a pod, let ``change`` modify it in place, and store it, retrying if another write gets there first.

    This skips admission, validation and managedFields, as binding and eviction do in kube-apiserver. A dry run
    stores nothing. Returns the pod's storage entry. Raises `StatusError` (404) if the pod does not exist.
    """
    while True:
        pod, entry = await read_pod(store, pods, ctx.request.namespace, name)
        change(pod)
        with contextlib.suppress(Conflict):  # Retry after a concurrent write.
            if not ctx.options.dry_run and (encoded := await pods.encode(pod)).data != entry.value:
                entry = await store.put(pods, entry.key, encoded, entry.revision, is_for_deletion=is_for_deletion)
            return entry
