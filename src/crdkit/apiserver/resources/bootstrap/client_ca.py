"""Publishes the client CA bundle, which extension API servers read to authenticate their own clients."""

from __future__ import annotations

from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.resources.bootstrap.seeding import amend, seed
from crdkit.apiserver.storage.cache import Cache

_NAMESPACE: Final = "kube-system"
_NAME: Final = "extension-apiserver-authentication"
_DATA_KEY: Final = "client-ca-file"
_BEGIN: Final = "-----BEGIN CERTIFICATE-----"
_END: Final = "-----END CERTIFICATE-----"


async def publish_client_ca(cache: Cache, config_maps: Resource, pem: str) -> None:
    """Add the certificates in ``pem`` to the extension-apiserver-authentication ConfigMap, keeping existing ones.

    Private keys in ``pem`` are not published.
    """
    metadata = {"name": _NAME, "namespace": _NAMESPACE}
    await seed(cache, [config_maps], [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}])
    certificates = [f"{_BEGIN}{section.partition('-----')[0]}{_END}\n" for section in pem.split(_BEGIN)[1:]]

    def add_certificates(obj: JsonObject) -> None:
        published = obj.get("data", {}).get(_DATA_KEY, "")
        if missing := [certificate for certificate in certificates if certificate not in published]:
            obj.setdefault("data", {})[_DATA_KEY] = "".join(missing) + published

    await amend(cache, config_maps, _NAMESPACE, _NAME, add_certificates)
