"""Publishes the client CA bundle, which extension API servers read to authenticate their own clients."""

from __future__ import annotations

from contextlib import suppress
from typing import Final

from crdkit.gocompat import json
from crdkit.registry.resource import Resource
from crdkit.resources.bootstrap.seeding import seed
from crdkit.storage.cache import Cache
from crdkit.storage.types import Conflict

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
    while entry := cache.get(config_maps.info.key(_NAMESPACE, _NAME)):
        obj = json.decode(entry.value)
        published = obj.setdefault("data", {}).get(_DATA_KEY, "")
        missing = [certificate for certificate in certificates if certificate not in published]
        if not missing:
            return
        obj["data"][_DATA_KEY] = "".join(missing) + published
        with suppress(Conflict):
            await cache.put(entry.key, config_maps.serializations.encode(obj).data, expected=entry.revision)
