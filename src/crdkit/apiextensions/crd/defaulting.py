"""Fills in the fields that a CRD may omit, such as ``spec.names.listKind`` and ``spec.conversion.strategy``."""

from typing import Final

from crdkit.apimachinery.meta.types import JsonObject

_HTTPS_PORT: Final = 443


def set_defaults(crd: JsonObject) -> None:
    """Fill in a CRD's default values, in place.

    This runs whenever a CRD is decoded, so a field that an update clears gets its default again.
    """
    spec = crd["spec"]
    _default_names(spec["names"])
    if spec.get("conversion") is None:
        spec["conversion"] = {"strategy": "None"}
    _default_port(spec["conversion"])
    status = crd["status"]
    if not status["storedVersions"]:
        status["storedVersions"] = storage_versions(spec)[:1] or None


def _default_names(names: JsonObject) -> None:
    kind = names["kind"]
    if kind and not names.get("singular"):
        names["singular"] = kind.lower()
    if kind and not names.get("listKind"):
        names["listKind"] = f"{kind}List"


def _default_port(conversion: JsonObject) -> None:
    client = (conversion.get("webhook") or {}).get("clientConfig") or {}
    service = client.get("service")
    if service is not None and service.get("port") is None:
        service["port"] = _HTTPS_PORT


def storage_versions(spec: JsonObject) -> list[str]:
    """Return the names of the versions marked for storage. A valid CRD has exactly one."""
    return [version["name"] for version in spec["versions"] or () if version["storage"]]
