"""Reads and changes the one field of an object that a history is about, without touching any other."""

from __future__ import annotations

from collections.abc import Iterator

from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy

Pointer = tuple[str, ...]
"""The keys and indexes that lead to a field, as in a JSON Pointer (RFC 6901)."""


def describe(pointer: Pointer) -> str:
    """Return a pointer in the form ``spec.ports[0].port``."""
    return "".join(f"[{step}]" if step.isdecimal() else f".{step}" for step in pointer).removeprefix(".")


def parse(text: str) -> Pointer:
    """Return the pointer for a text in the form ``spec.ports[0].port``."""
    return tuple(text.replace("[", ".").replace("]", "").split("."))


def resolve(value: Json, pointer: Pointer) -> Json:
    """Return the value at a pointer, or `ABSENT`."""
    for step in pointer:
        if isinstance(value, list) and step.isdecimal() and int(step) < len(value):
            value = value[int(step)]
        elif isinstance(value, dict) and step in value:
            value = value[step]
        else:
            return ABSENT
    return value


def replaced(obj: JsonObject, pointer: Pointer, value: Json) -> JsonObject:
    """Return a copy of an object with another value in a field that it has."""
    copy: JsonObject = deep_copy(obj)
    parent = resolve(copy, pointer[:-1])
    parent[int(pointer[-1]) if isinstance(parent, list) else pointer[-1]] = value
    return copy


def scalars(value: Json, pointer: Pointer = ()) -> Iterator[tuple[Pointer, Json]]:
    """Yield each scalar within a value, after its pointer."""
    if isinstance(value, dict | list):
        children = value.items() if isinstance(value, dict) else enumerate(value)
        for step, child in children:
            yield from scalars(child, (*pointer, str(step)))
    else:
        yield pointer, value


def json_patch(stored: JsonObject, wanted: JsonObject, pointer: Pointer) -> list[JsonObject]:
    """Return the JSON Patch (RFC 6902) that makes one field of the object ``stored`` as it is in ``wanted``.

    If either lacks a parent of the field, the patch adds or removes that parent.
    """
    for length in range(1, len(pointer) + 1):
        old = resolve(stored, pointer[:length])
        new = resolve(wanted, pointer[:length])
        path = "".join("/" + step.replace("~", "~0").replace("/", "~1") for step in pointer[:length])
        if new is ABSENT:
            return [] if old is ABSENT else [{"op": "remove", "path": path}]
        if old is ABSENT:
            return [{"op": "add", "path": path, "value": new}]
        if length == len(pointer) or None in (old, new):
            return [{"op": "replace", "path": path, "value": new}]
    return []
