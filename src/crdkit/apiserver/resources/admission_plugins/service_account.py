"""The ServiceAccount admission plugin, which gives each new pod a ServiceAccount and mounts its token."""

import asyncio
from contextlib import suppress
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apimachinery.scheme.kinds import SERVICE_ACCOUNT
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.metadata import generate_name
from crdkit.apiserver.resources.admission_plugins.common import get_object, rejection
from crdkit.apiserver.resources.core.pod.traversal import all_containers

_MOUNT_PATH: Final = "/var/run/secrets/kubernetes.io/serviceaccount"
_VOLUME_PREFIX: Final = "kube-api-access-"
_DEFAULT_ACCOUNT_WAIT_SECONDS: Final = 1.5


class ServiceAccount(AdmissionPlugin):
    """Defaults a new pod's ServiceAccount, checks that it exists, and adds its token volume and image pull secrets."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is not None:
            return
        spec = new["spec"]
        if "kubernetes.io/config.mirror" in annotations_of(new):
            if "serviceAccountName" in spec:
                raise rejection(ctx, new, "a mirror pod may not reference service accounts")
            return
        namespace = ctx.request.namespace
        name = spec["serviceAccount"] = spec.setdefault("serviceAccountName", "default")
        if name == "default":
            await self._wait_for(f"{SERVICE_ACCOUNT.prefix}{namespace}/{name}")
        if (account := get_object(self.cluster, SERVICE_ACCOUNT, namespace, name)) is None:
            detail = f"error looking up service account {namespace}/{name}: serviceaccount {fmt.quote(name)} not found"
            raise rejection(ctx, new, detail)
        if spec.get("automountServiceAccountToken", account.get("automountServiceAccountToken", True)):
            mount_token(spec)
        if "imagePullSecrets" in account:
            spec.setdefault("imagePullSecrets", account["imagePullSecrets"])

    async def _wait_for(self, key: str) -> None:
        """Wait briefly until the ServiceAccount with the given storage key exists. A timeout is not an error.

        In a new namespace, the controller may not have created the ``default`` ServiceAccount yet.
        """
        if self.cluster.cache.get(key):
            return
        created = asyncio.Event()
        unsubscribe = self.cluster.cache.subscribe(
            SERVICE_ACCOUNT.prefix, lambda event: created.set() if event.key == key else None
        )
        try:
            with suppress(TimeoutError):
                await asyncio.wait_for(created.wait(), _DEFAULT_ACCOUNT_WAIT_SECONDS)
        finally:
            unsubscribe()


def mount_token(spec: JsonObject, volume_name: str = "") -> None:
    """Mount a ServiceAccount's token in the containers of a pod. The name of a new volume is random by default."""
    containers = [
        container
        for container in all_containers(spec)
        if not any(mount["mountPath"] == _MOUNT_PATH for mount in container.get("volumeMounts", ()))
    ]
    volumes = spec.get("volumes", ())
    name = next((volume["name"] for volume in volumes if volume["name"].startswith(_VOLUME_PREFIX)), None)
    if containers and name is None:
        name = volume_name or generate_name(_VOLUME_PREFIX)
        spec["volumes"] = [*volumes, _token_volume(name)]
    for container in containers:
        container.setdefault("volumeMounts", []).append({"name": name, "readOnly": True, "mountPath": _MOUNT_PATH})


def _token_volume(name: str) -> JsonObject:
    namespace = {"path": "namespace", "fieldRef": {"apiVersion": "v1", "fieldPath": "metadata.namespace"}}
    sources = [
        {"serviceAccountToken": {"expirationSeconds": 3607, "path": "token"}},
        {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}},
        {"downwardAPI": {"items": [namespace]}},
    ]
    return {"name": name, "projected": {"sources": sources, "defaultMode": 0o644}}
