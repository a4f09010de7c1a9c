"""Relates the values in a custom resource to the fields of its schema."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple, TypeAlias

from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.samples.nodes import Element, Node, SchemaPath, Step
from crdkit.checkers.samples.variations import Variation

Path: TypeAlias = tuple[str | int, ...]
"""The keys and indexes that lead to one value in an object."""


class Part(NamedTuple):
    """A ``value`` at a ``path`` in a custom resource, with the ``field`` of the schema and that field's ``node``."""

    path: Path
    field: SchemaPath
    node: Node
    value: Json
    is_optional: bool = False

    def child(self, key: str | int) -> Part | None:
        """Return the part under a key or index, whose value may be `ABSENT`, or None if the schema prunes it."""
        step: Step
        if isinstance(key, int):
            step = Element.ITEM
            value = self.value[key]
        else:
            step = key if key in self.node.properties else Element.VALUE
            value = self.value.get(key, ABSENT) if isinstance(self.value, dict) else ABSENT
        node = self.node.child(step)
        if node is None:
            return None
        return Part((*self.path, key), (*self.field, step), node, value, key not in self.node.required)

    def children(self) -> list[Part]:
        """Return the parts directly inside this one that belong to the fields of `subfields`."""
        steps = subfields(self.node)
        if not steps or not isinstance(self.value, dict | list):
            return []
        keys = self.value if isinstance(self.value, dict) else range(len(self.value))
        return [child for key in keys if (child := self.child(key)) and child.field[-1] in steps]

    def walk(self) -> Iterator[Part]:
        """Yield every part inside this one, each before the parts inside it."""
        for child in self.children():
            yield child
            yield from child.walk()


def whole(root: Node, obj: JsonObject) -> Part:
    """Return the part that is the whole custom resource ``obj``, whose schema is ``root``."""
    return Part((), (), root, obj)


def subfields(node: Node) -> dict[Step, Node]:
    """Return the fields directly below a schema node, apart from a resource's apiVersion, kind and metadata."""
    if not node.schema.embedded_resource:
        return node.children
    return {step: child for step, child in node.children.items() if step not in RESOURCE_FIELDS}


def all_fields(node: Node, field: SchemaPath = ()) -> Iterator[tuple[SchemaPath, Node]]:
    """Yield the path and schema of every field below ``node``, each before the fields inside it."""
    for step, child in subfields(node).items():
        yield (*field, step), child
        yield from all_fields(child, (*field, step))


def is_within(field: SchemaPath, parent: SchemaPath) -> bool:
    """Return whether ``field`` is ``parent`` or a field inside it."""
    return field[: len(parent)] == parent


def replaced(obj: JsonObject, path: Path, value: Json) -> JsonObject:
    """Return a copy of ``obj`` with ``value`` at ``path``. `ABSENT` removes what is there."""
    return Variation(path, value).apply(obj)


def locate(part: Part, path: str) -> Part:
    """Return the part that one of the server's field paths names, such as ``spec.ports[0].name``.

    The value is `ABSENT` if the object lacks it. A field that the schema lacks too has the node of its parent.
    """
    path = path.removeprefix(".")
    if path in ("", "<nil>"):
        return part
    keys: list[str | int] = list(part.node.properties)
    if isinstance(part.value, dict):
        keys += part.value
    elif isinstance(part.value, list):
        keys = list(range(len(part.value)))
    # The longest key comes first, because the keys of a map may contain dots.
    for key in sorted(keys, key=lambda key: len(str(key)), reverse=True):
        for spelling in (f"[{key}]", str(key)):
            rest = path.removeprefix(spelling)
            if rest != path and rest[:1] in ("", ".", "[") and (child := part.child(key)):
                return locate(child, rest)
    return Part((*part.path, path), (*part.field, path), part.node, ABSENT)
