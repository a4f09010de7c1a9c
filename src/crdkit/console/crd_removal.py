"""Deletes the CRDs that are in the way of the manifests of ``crdkit ui``."""

import asyncio
from typing import Final

from crdkit.apiextensions.crd.model import CRD
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.controllers.client import Client, ignore_concurrent_changes
from crdkit.apiserver.controllers.crd_finalizer import instance_prefix
from crdkit.apiserver.resources.registry import Registry
from crdkit.checkers.dry_run.cluster import DEFAULT_DEPLOYER, DeployClient, Method, TargetCluster
from crdkit.checkers.validate.crd_sources.crd_cache import without_placeholder_ca

_DELETION_SECONDS: Final = 10
_POLL_SECONDS: Final = 0.05


async def needs_replacement(registry: Registry, manifest: JsonObject) -> bool:
    """Return whether the server rejects a CRD as an update, such as one of its scope, but would create it."""
    cluster, manifest = TargetCluster(registry), without_placeholder_ca(manifest)
    resource = cluster.find(manifest)
    if resource is None or (await cluster.apply(resource, manifest, dry_run=True)).accepted:
        return False
    created = await cluster.apply(resource, manifest, DeployClient(Method.CREATE), dry_run=True)
    return created.code == 409  # The server reports that a name is taken only after validation and admission.


def custom_resources(registry: Registry, manifest: JsonObject) -> list[JsonObject]:
    """Return the stored objects of a CRD, also if it serves no version."""
    prefix = instance_prefix(manifest["metadata"]["name"])
    return [json.decode(entry.value) for entry in registry.cache.list(prefix).entries]


async def remove_crd(registry: Registry, manifest: JsonObject) -> None:
    """Delete a CRD with its custom resources, and wait until it is gone. Raises `StatusError` or `TimeoutError`."""
    await TargetCluster(registry).delete(registry.crd_resource, manifest, wait=False)
    async with asyncio.timeout(_DELETION_SECONDS):
        while crd := registry.crds.get(manifest["metadata"]["name"]):
            await _remove_finalizers(registry, crd)
            await asyncio.sleep(_POLL_SECONDS)


async def _remove_finalizers(registry: Registry, crd: CRD) -> None:
    """Release the custom resources of a CRD, since the operator that would do so may not be running."""
    # Any other version than the storage version may need a conversion webhook.
    version = max(crd.served_versions, key=lambda version: version.storage, default=crd.storage_version)
    resource = registry.find(crd.group, version.name, crd.names.plural)
    if resource is None:
        return
    client = Client(registry, DEFAULT_DEPLOYER.field_manager)
    for entry in registry.cache.list(resource.info.prefix).entries:
        if json.decode(entry.value)["metadata"].get("finalizers"):
            with ignore_concurrent_changes():
                await client.patch_metadata(resource, entry, {"finalizers": None}, DEFAULT_DEPLOYER.user)
