"""Walks the fields of a manifest, and finds the line that a field path in a validation error refers to."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import Any, Final, NamedTuple, TypeAlias

from crdkit.apimachinery.gocompat.yaml.scalars import resolve
from crdkit.apimachinery.meta.types import Json

Steps: TypeAlias = tuple[str | int, ...]
"""The keys and indexes that lead to a field."""

_INDEX: Final = re.compile(r"\[(\d+)\]")
_LIST_KEYS: Final = re.compile(r"\[(\w+=[^\]]*)\]")


class _Position(NamedTuple):
    """A YAML node, the line of its key or list item, and the part of a field path that is left to follow from it."""

    line: int
    node: Any
    rest: str


def line_of(root: Any, path: str) -> int:
    """Return the 0-based line of a path such as ``spec.ports[1].name`` or ``properties[spec]`` under a YAML node.

    If the field does not exist, return the line of its nearest existing ancestor.
    """
    if root is None:
        return 0
    position = _Position(int(root.start_mark.line), root, path)
    while position.rest:
        if position.node.id == "sequence":
            child = _item(position.node, position.rest)
        else:
            child = _field(position.node, position.rest)
        if child is None:
            break
        position = child
    return position.line


def _item(node: Any, rest: str) -> _Position | None:
    """Find the item of a YAML list that the field path ``rest`` starts with, such as ``[1]`` or ``[name="a"]``.

    Returns None unless exactly one item matches.
    """
    items = node.value
    if match := _INDEX.match(rest):
        index = int(match[1])
        items = items[index : index + 1]
    elif match := _LIST_KEYS.match(rest):
        name, _, value = match[1].partition(",")[0].partition("=")
        items = [item for item in items if _has_field(item, name, value.strip('"'))]
    if len(items) != 1:
        return None
    if match:
        rest = rest[match.end() :]
    return _Position(int(items[0].start_mark.line), items[0], rest)


def _has_field(node: Any, name: str, value: str) -> bool:
    field = _field(node, name)
    return field is not None and field.node.value == value


def _field(node: Any, rest: str) -> _Position | None:
    """Follow the first field name of the path ``rest`` into a YAML mapping.

    Returns None if no key matches. Since keys may contain dots, the longest matching key wins.
    """
    if node.id != "mapping":
        return None
    rest = rest.removeprefix(".")
    best: _Position | None = None
    for key, value in node.value:
        after = _after(_key_name(key), rest)
        if after is not None and (best is None or len(after) <= len(best.rest)):
            best = _Position(int(key.start_mark.line), value, after)
    return best


def _key_name(key: Any) -> str:
    """Return the JSON field name for a YAML key.

    Under YAML 1.1, an unquoted ``y`` gives "true" and ``010`` gives "8".
    """
    name = str(key.value)
    if key.id != "scalar" or key.style:
        return name
    value = resolve(name)
    if isinstance(value, int):
        return str(value).lower()
    return name


def _after(name: str, rest: str) -> str | None:
    """Remove the field ``name`` from the start of the path ``rest``, or return None if the path starts differently.

    For the name ``spec``, both ``spec.a`` and ``[spec].a`` give ``.a``.
    """
    if rest.startswith(f"[{name}]"):
        return rest[len(name) + 2 :]
    if rest.startswith(name) and (len(rest) == len(name) or rest[len(name)] in ".["):
        return rest[len(name) :]
    return None


def scalars(value: Json, path: Steps = ()) -> Iterator[tuple[Steps, Json]]:
    """Yield each string, number and Boolean in a value, with its path."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield from scalars(item, (*path, key))
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from scalars(item, (*path, index))
    elif value is not None:
        yield path, value


def mapped(value: Json, change: Callable[[Json], Json]) -> Json:
    """Return a copy of a value in which a function has replaced each key, scalar and null."""
    if isinstance(value, dict):
        return {str(change(name)): mapped(item, change) for name, item in value.items()}
    if isinstance(value, list):
        return [mapped(item, change) for item in value]
    return change(value)


def without(value: Json, is_removed: Callable[[str, Json], bool]) -> Json:
    """Return a copy of a value without some fields and items. The function gets the name, or "", and the value."""
    if isinstance(value, dict):
        return {name: without(item, is_removed) for name, item in value.items() if not is_removed(name, item)}
    if isinstance(value, list):
        return [without(item, is_removed) for item in value if not is_removed("", item)]
    return value


def field_path(path: Steps) -> str:
    """Return a path in the form ``ports[0].name``."""
    return "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in path).lstrip(".")


def dotted(path: str) -> str:
    """Return a field path with a dot after each part, so that ``data[a]`` and ``data.a`` are equal."""
    return f"{path.replace('[', '.').replace(']', '')}.".lstrip(".")
