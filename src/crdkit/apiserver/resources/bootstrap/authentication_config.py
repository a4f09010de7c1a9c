"""Publishes the ConfigMap from which extension API servers learn how to authenticate their clients."""

from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.json_scanner import JsonError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.front_proxy import RequestHeaderConfig
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.resources.bootstrap.seeding import amend, seed
from crdkit.apiserver.storage.cache import Cache

_NAMESPACE: Final = "kube-system"
_NAME: Final = "extension-apiserver-authentication"
_BEGIN: Final = "-----BEGIN CERTIFICATE-----"
_END: Final = "-----END CERTIFICATE-----"


async def publish_authentication_config(
    cache: Cache, config_maps: Resource, client_ca_file: Path | None, front_proxy: RequestHeaderConfig
) -> None:
    """Add the client CA and the front proxy's settings to extension-apiserver-authentication. Raises `OSError`.

    What other servers have published stays. Private keys in the CA files are not published.
    """
    bundles = {"client-ca-file": client_ca_file, "requestheader-client-ca-file": front_proxy.client_ca_file}
    certificates = {key: _read_certificates(path) for key, path in bundles.items() if path is not None}
    lists = _lists(front_proxy) if front_proxy.client_ca_file else {}

    def merge(obj: JsonObject) -> None:
        data = obj.setdefault("data", {})
        for key, own in certificates.items():
            published = data.get(key, "")
            data[key] = "".join(certificate for certificate in own if certificate not in published) + published
        for key, names in lists.items():
            data[key] = json.encode(list(dict.fromkeys([*_published_list(data.get(key, "")), *names]))).decode()

    if certificates:
        config_map = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": _NAME, "namespace": _NAMESPACE}}
        merge(config_map)
        await seed(cache, [config_maps], [config_map])
        await amend(cache, config_maps, _NAMESPACE, _NAME, merge)


def _read_certificates(path: Path) -> list[str]:
    sections = path.read_text(encoding="utf-8", errors="replace").split(_BEGIN)[1:]
    return [f"{_BEGIN}{section.partition('-----')[0]}{_END}\n" for section in sections]


def _lists(front_proxy: RequestHeaderConfig) -> dict[str, tuple[str, ...]]:
    lists = {
        "requestheader-allowed-names": front_proxy.allowed_names,
        "requestheader-extra-headers-prefix": front_proxy.extra_headers_prefix,
        "requestheader-group-headers": front_proxy.group_headers,
        "requestheader-username-headers": front_proxy.username_headers,
    }
    if front_proxy.uid_headers:
        lists["requestheader-uid-headers"] = front_proxy.uid_headers
    return lists


def _published_list(text: str) -> list[str]:
    """Return the names in a value of the ConfigMap. One that is missing or malformed is replaced."""
    try:
        names = json.decode(text.encode())
    except JsonError:
        return []
    return [name for name in names if isinstance(name, str)] if isinstance(names, list) else []
