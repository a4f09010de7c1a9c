"""Reads the kind and apiVersion from parsed JSON or YAML, with kube-apiserver's errors if they are malformed."""

from typing import Final

from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.scheme.decode_errors import cannot_unmarshal

NO_TYPE_META: Final = "couldn't get version/kind; json parse error: "
"""The start of the error message for a document whose kind cannot be read."""
_GO_STRUCT: Final = (
    'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }'
)


def read_type_meta(value: Json, error_type: type[Exception]) -> tuple[str, str]:
    """Return the kind and apiVersion of parsed JSON or YAML, with "" for a missing field.

    Raises ``error_type`` if either is malformed, or if ``value`` is not an object or null.
    """
    if value is None:
        return "", ""
    if type(value) is not dict:
        raise error_type(not_an_object(value))
    for field in ("apiVersion", "kind"):
        if (member := value.get(field)) is not None and not isinstance(member, str):
            raise error_type(NO_TYPE_META + cannot_unmarshal(member, f"struct field .{field}", "string"))
    api_version = value.get("apiVersion") or ""
    if api_version.count("/") > 1:
        raise error_type(f"unexpected GroupVersion string: {api_version}")
    return value.get("kind") or "", "" if api_version == "/" else api_version


def not_an_object(value: Json) -> str:
    """Return kube-apiserver's error message for a JSON array or scalar that was sent in place of an object."""
    return NO_TYPE_META + cannot_unmarshal(value, "value", _GO_STRUCT)
