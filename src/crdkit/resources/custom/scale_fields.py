"""The fields of custom objects that the scale subresource reads and writes: counts of replicas and a label selector."""

from __future__ import annotations

import functools
from collections.abc import Sequence
from typing import Final

from crdkit.crd.model import Scale
from crdkit.gocompat import fmt
from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.types import Json, JsonObject

INT32_MAX: Final = (1 << 31) - 1


class AccessError(ValueError):
    """A field is not of the type it is read as; ``str()`` is the real server's text."""


@functools.lru_cache(maxsize=1024)
def parts(path: str) -> tuple[str, ...]:
    """The names on a path such as ``.spec.replicas``."""
    return tuple(path.removeprefix(".").split("."))


def find(obj: JsonObject, path: str) -> tuple[bool, Json]:
    """Whether there is a value at a path, and the value. Raises `AccessError` where the path leads through no object."""
    value: Json = obj
    names = parts(path)
    for position, name in enumerate(names):
        if value is None and position:
            return False, None
        if type(value) is not dict:
            raise _wrong(names[: position + 1], value, "map[string]interface{}")
        if name not in value:
            return False, None
        value = value[name]
    return True, value


def integer(obj: JsonObject, path: str) -> tuple[bool, int]:
    """Whether there is a number at a path, and the number; 0 if there is none."""
    found, value = find(obj, path)
    if not found:
        return False, 0
    if not isinstance(value, int) or isinstance(value, bool):
        raise _wrong(parts(path), value, "int64")
    return True, value


def text(obj: JsonObject, path: str) -> str:
    found, value = find(obj, path)
    if not found:
        return ""
    if not isinstance(value, str):
        raise _wrong(parts(path), value, "string")
    return value


def put(obj: JsonObject, path: str, value: Json) -> JsonObject:
    """The object with the value at a path, objects on the way made as needed; what is changed is copied, all else shared."""
    result = dict(obj)
    names, place = parts(path), result
    for position, name in enumerate(names[:-1]):
        below = place.get(name)
        if name in place and type(below) is not dict:
            msg = f"value cannot be set because .{'.'.join(names[: position + 1])} is not a map[string]interface{{}}"
            raise AccessError(msg)
        place[name] = dict(below) if type(below) is dict else {}
        place = place[name]
    place[names[-1]] = value
    return result


def _wrong(names: Sequence[str], value: Json, wanted: str) -> AccessError:
    return AccessError(
        f".{'.'.join(names)} accessor error: {fmt.format_value(value)} is of the type {_go_type(value)}, expected {wanted}"
    )


def _go_type(value: Json) -> str:
    if isinstance(value, bool):
        return "bool"
    names = {str: "string", int: "int64", float: "float64", dict: "map[string]interface {}", list: "[]interface {}"}
    return names.get(type(value), "<nil>")


def check_all(obj: JsonObject, scale: Scale) -> list[FieldError]:
    """What is wrong with the fields of an object that its scale reads."""
    return [*_check_count(obj, scale.spec_path), *check_status(obj, scale)]


def check_status(obj: JsonObject, scale: Scale) -> list[FieldError]:
    found = _check_count(obj, scale.status_path)
    if scale.label_selector_path is not None:
        try:
            text(obj, scale.label_selector_path)
        except AccessError as error:
            found.append(errors.invalid(scale.label_selector_path, "", str(error)))
    return found


def _check_count(obj: JsonObject, path: str) -> list[FieldError]:
    try:
        count = integer(obj, path)[1]
    except AccessError as error:
        return [errors.invalid(path, 0, str(error))]
    if count < 0:
        return [errors.invalid(path, count, "should be a non-negative integer")]
    if count > INT32_MAX:
        return [errors.invalid(path, count, f"should be less than or equal to {INT32_MAX}")]
    return []
