"""Reads, writes and validates the fields of a custom resource that its CRD maps to /scale."""

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apiextensions.crd.model import Scale
from crdkit.apiextensions.schema.field_paths import scale_field
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject

_INT32_MAX: Final = (1 << 31) - 1
_GO_TYPES: Final = {
    bool: "bool",
    str: "string",
    int: "int64",
    float: "float64",
    dict: "map[string]interface {}",
    list: "[]interface {}",
}


class AccessError(ValueError):
    """A field that a CRD maps to /scale, or one of its parents, has the wrong type in a custom resource."""


def get_int(obj: JsonObject, path: str) -> int | None:
    """Return the integer at a path such as ``.spec.replicas``, or None if it is absent. Raises `AccessError`."""
    return _get(obj, path, int)


def get_selector(obj: JsonObject, paths: Scale) -> str:
    """Return the string at the CRD's labelSelectorPath, or "" if there is none.

    Raises `AccessError` for other types.
    """
    return (paths.label_selector_path and _get(obj, paths.label_selector_path, str)) or ""


def with_value(obj: JsonObject, path: str, value: Json) -> JsonObject:
    """Return a copy of ``obj`` with ``value`` set at a path such as ``.spec.replicas``.

    Only the dicts along the path are copied, and missing ones are created. Raises `AccessError` if the path leads
    through something other than a dict.
    """
    *parents, leaf = list(map(str, scale_field(path)))
    result = current = dict(obj)
    for depth, name in enumerate(parents, 1):
        child = current.get(name, {})
        if type(child) is not dict:
            raise AccessError(
                f"value cannot be set because .{'.'.join(parents[:depth])} is not a map[string]interface{{}}"
            )
        current[name] = dict(child)
        current = current[name]
    current[leaf] = value
    return result


def validate_replicas(obj: JsonObject, path: str) -> Iterator[FieldError]:
    """Validate that the value at a path, if any, is a non-negative int32."""
    try:
        replicas = get_int(obj, path) or 0
    except AccessError as error:
        yield errors.invalid(_error_path(path), 0, str(error))
        return
    if replicas < 0:
        yield errors.invalid(_error_path(path), replicas, "should be a non-negative integer")
    elif replicas > _INT32_MAX:
        yield errors.invalid(_error_path(path), replicas, f"should be less than or equal to {_INT32_MAX}")


def validate_status(obj: JsonObject, paths: Scale) -> Iterator[FieldError]:
    """Validate the fields of a custom resource that its CRD names as statusReplicasPath and labelSelectorPath."""
    yield from validate_replicas(obj, paths.status_path)
    try:
        get_selector(obj, paths)
    except AccessError as error:
        yield errors.invalid(_error_path(paths.label_selector_path or ""), "", str(error))


def _error_path(path: str) -> FieldPath:
    """Return the path for an error, in which kube-apiserver keeps the leading dot."""
    return FieldPath(path.split("."))


def _get[T: (int, str)](obj: JsonObject, path: str, expected: type[T]) -> T | None:
    value: Json = obj
    names = list(map(str, scale_field(path)))
    for depth, name in enumerate(names, 1):
        if value is not None and type(value) is not dict:
            raise _type_error(names[:depth], value, "map[string]interface{}")
        if value is None or name not in value:
            return None
        value = value[name]
    if type(value) is not expected:
        raise _type_error(names, value, _GO_TYPES[expected])
    result: T = value
    return result


def _type_error(names: Sequence[str], value: Json, expected: str) -> AccessError:
    actual = _GO_TYPES.get(type(value), "<nil>")
    return AccessError(
        f".{'.'.join(names)} accessor error: {fmt.format_value(value)} is of the type {actual}, expected {expected}"
    )
