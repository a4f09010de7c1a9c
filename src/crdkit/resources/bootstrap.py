"""Creates the objects that every cluster starts with."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator
from typing import Final

from crdkit.auth import bootstrap
from crdkit.auth.user import MASTERS, User
from crdkit.gocompat import json
from crdkit.meta.status import StatusError
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.registry.admission import AdmissionChain
from crdkit.registry.context import Cluster
from crdkit.registry.field_management import APISERVER_MANAGER
from crdkit.registry.handlers.create import create
from crdkit.registry.request import Request
from crdkit.registry.resource import Resource
from crdkit.registry.store import Store
from crdkit.scheme import kinds
from crdkit.scheme.kinds import BuiltinKind

SYSTEM_NAMESPACES: Final = ("default", "kube-node-lease", "kube-public", "kube-system")


def _bootstrap_objects() -> Iterator[tuple[BuiltinKind, list[JsonObject]]]:
    """Yield the objects of each kind, in the order of creation."""
    yield kinds.NAMESPACE, [{"metadata": {"name": name}} for name in SYSTEM_NAMESPACES]
    yield kinds.CLUSTER_ROLE, bootstrap.cluster_roles()
    yield kinds.CLUSTER_ROLE_BINDING, bootstrap.cluster_role_bindings()


async def create_bootstrap_objects(
    cluster: Cluster, kube: KubeVersion, resource_of: Callable[[BuiltinKind], Resource]
) -> None:
    """Create the missing bootstrap objects. Admission is skipped, so that a stored webhook cannot block start-up."""
    store = Store(cluster, kube, AdmissionChain())
    # Concurrent writes share one storage transaction.
    await asyncio.gather(
        *(_ensure(store, resource_of(kind), obj) for kind, objects in _bootstrap_objects() for obj in objects)
    )


async def _ensure(store: Store, resource: Resource, obj: JsonObject) -> None:
    info, namespace = resource.info, obj["metadata"].get("namespace", "")
    if store.cache.get(info.key(namespace, obj["metadata"]["name"])) is not None:
        return
    request = Request(
        "create",
        info.group,
        info.version,
        info.plural,
        namespace=namespace,
        body=json.encode(obj),
        user=User("system:apiserver", (MASTERS,)),
        user_agent=APISERVER_MANAGER,
    )
    try:
        await create(store, resource.main, request)
    except StatusError as error:
        if error.status.get("reason") != "AlreadyExists":  # Another server on the same etcd may have created it.
            raise
