"""Checks the field types in a custom resource's metadata, and drops unknown and empty fields such as ``labels: {}``."""

from collections.abc import Callable, Mapping
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import fmt, rfc3339
from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.decoding import decode
from crdkit.apimachinery.scheme.types import OBJECT_META

type _Predicate = Callable[[Json], bool]
_STRING_FIELDS: Final = frozenset(("name", "namespace", "generateName", "uid", "resourceVersion"))
_STRING_TYPE: Final = frozenset((str,))
_UNSET_CREATION_TIME: Final = {"creationTimestamp": None}
"""Go clients send this with every new object."""


class Metadata(NamedTuple):
    """Normalized metadata, and the paths of the unknown fields that were removed from it."""

    value: JsonObject
    unknown: list[FieldPath]


def decode_metadata(metadata: Json, kube: KubeVersion, *, drop_invalid: bool = False) -> Metadata:
    """Return an object's metadata without unknown or empty fields, and with normalized timestamps.

    Unchanged parts are not copied. Raises `DecodeError` if the metadata is not an object or a field has the wrong
    type. With ``drop_invalid``, such a field is dropped instead.
    """
    if type(metadata) is not dict:
        return _decode(metadata, kube)
    canonical, pending = metadata.copy(), {}
    for name, value in metadata.items():
        if name in _STRING_FIELDS and type(value) is str and value:
            continue
        if name not in _CANONICAL or not _CANONICAL[name](value):
            pending[name] = canonical.pop(name)
    if not pending or pending == _UNSET_CREATION_TIME:
        return Metadata(canonical if pending else metadata, [])
    if drop_invalid:
        pending = {name: value for name, value in pending.items() if _is_decodable({name: value}, kube)}
    decoded, unknown = _decode(pending, kube)
    return Metadata(decoded | canonical, unknown)


def _decode(metadata: Json, kube: KubeVersion) -> Metadata:
    try:
        decoded = decode(OBJECT_META, _reencode(metadata), kube=kube)
    except DecodeError as error:
        error.path = METADATA.join(error.path)
        raise
    return Metadata(decoded.value, decoded.strict_paths)


def _reencode(value: Json) -> Json:
    """Return a value as it would be after Go wrote it as JSON: ``{"b": 1.0, "a": 2}`` becomes ``{"a": 2, "b": 1}``.

    kube-apiserver does this to metadata before decoding it, so ``1.0`` is valid in an integer field.
    """
    if isinstance(value, dict):
        return {name: _reencode(value[name]) for name in sorted(value)}
    if isinstance(value, list):
        return [_reencode(item) for item in value]
    if isinstance(value, float):
        encoded = fmt.json_float(value)
        return int(encoded) if encoded.lstrip("-").isdigit() else value
    return value


def _is_decodable(metadata: JsonObject, kube: KubeVersion) -> bool:
    try:
        _decode(metadata, kube)
    except DecodeError:
        return False
    return True


def _is_string(value: Json) -> bool:
    return type(value) is str and value != ""


def _is_string_map(value: Json) -> bool:
    return type(value) is dict and bool(value) and _STRING_TYPE.issuperset(map(type, value.values()))


def _is_time(value: Json) -> bool:
    return type(value) is str and _is_canonical_time(value)


@cache_short_strings
def _is_canonical_time(timestamp: str) -> bool:
    try:
        return rfc3339.canonical(timestamp) == timestamp
    except rfc3339.TimeError:
        return False


def _list_of(is_item: _Predicate) -> _Predicate:
    return lambda value: type(value) is list and bool(value) and all(map(is_item, value))


def _is_owner_reference(value: Json) -> bool:
    return _has_field_types(value, _OWNER_REFERENCE) and value.keys() >= _OWNER_IDENTITY


def _is_managed_fields_entry(value: Json) -> bool:
    return _has_field_types(value, _MANAGED_FIELDS_ENTRY) and ("time" not in value or _is_canonical_time(value["time"]))


def _has_field_types(value: Json, types: Mapping[str, type]) -> bool:
    """Return whether ``value`` is a dict in which every field has the type listed in ``types``, and none is ``""``."""
    if type(value) is not dict:
        return False
    for name, member in value.items():  # noqa: SIM110 (a generator takes twice as long)
        if type(member) is not types.get(name) or member == "":
            return False
    return True


_OWNER_IDENTITY: Final = frozenset(("apiVersion", "kind", "name", "uid"))
_OWNER_REFERENCE: Final[dict[str, type]] = {
    **dict.fromkeys(_OWNER_IDENTITY, str),
    **dict.fromkeys(("controller", "blockOwnerDeletion"), bool),
}
_MANAGED_FIELDS_ENTRY: Final[dict[str, type]] = {
    **dict.fromkeys(("manager", "operation", "apiVersion", "time", "fieldsType", "subresource"), str),
    "fieldsV1": dict,
}
_CANONICAL: Final[dict[str, _Predicate]] = {
    "generation": lambda value: type(value) is int and 0 < value < 1 << 63,
    "creationTimestamp": _is_time,
    "deletionTimestamp": _is_time,
    "deletionGracePeriodSeconds": lambda value: type(value) is int and 0 <= value < 1 << 63,
    "labels": _is_string_map,
    "annotations": _is_string_map,
    "finalizers": _list_of(_is_string),
    "ownerReferences": _list_of(_is_owner_reference),
    "managedFields": _list_of(_is_managed_fields_entry),
}
"""For each metadata field, a quick test of whether its value is already normalized, so that decoding can be skipped."""
