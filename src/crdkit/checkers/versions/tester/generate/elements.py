"""Relates the values in a custom resource to the fields of its schema.

A *path* is a place in one object, such as ``spec.ports[0].name``. A *field* is the place in the schema, with wildcards
for indexes and map keys, such as ``spec.ports[*].name``. A `Node` is the schema of a field.
"""

from collections.abc import Iterator
from typing import NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, FieldPath, PathStep
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.checkers.samples.nodes import Node


class Element(NamedTuple):
    """A ``value`` at a ``path`` in a custom resource, with the ``field`` of the schema and that field's ``node``."""

    path: FieldPath
    field: FieldPath
    node: Node
    value: Json
    is_optional: bool = False
    """Whether the parent does not require this element. List items and map values count as optional too."""

    def child(self, key: PathStep) -> Element | None:
        """Return the element under a key or index, whose value may be `ABSENT`, or None if the schema prunes it."""
        step: PathStep = ANY_ITEM
        if not isinstance(key, int):
            step = key if key in self.node.properties else ANY_KEY
        node = self.node.child(step)
        if node is None:
            return None
        value = paths.get(self.value, ROOT / key)
        # The keys of free-form content act as field names, so a finding names them instead of a wildcard.
        if step is ANY_KEY and self.node.is_free_form:
            step = key
        return Element(self.path / key, self.field / step, node, value, key not in self.node.required)

    def children(self) -> list[Element]:
        """Return the elements directly inside this element that belong to the `Node.subfields`."""
        steps = self.node.subfields
        if not steps or not isinstance(self.value, dict | list):
            return []
        keys = self.value if isinstance(self.value, dict) else range(len(self.value))
        return [child for key in keys if (child := self.child(key)) and child.field[-1] in steps]

    def find(self, path: FieldPath) -> Element:
        """Return the element at a path below this element. Its value may be `ABSENT`.

        If the schema does not declare the path, the result has the node of the innermost declared field around it.
        """
        element = self
        for length, step in enumerate(path):
            child = element.child(step)
            if child is None:
                field = element.field.join(paths.any_items(path[length:]))
                return Element(self.path.join(path), field, element.node, paths.get(self.value, path))
            element = child
        return element

    def only(self, path: FieldPath) -> Json:
        """Return the value of this element, reduced to its required fields and the value at ``path``.

        A list that ``path`` does not lead through keeps as many items as its ``minItems`` demands.
        """
        children = self.children()
        if self.path == path or not children:
            return self.value
        kept = [child for child in children if path.is_within(child.path) or not child.is_optional]
        if isinstance(self.value, list):
            return [child.only(path) for child in kept or children[: self.node.schema.min_items or 0]]
        fields = {child.path[-1] for child in children}
        others = {key: value for key, value in self.value.items() if key not in fields}
        return others | {child.path[-1]: child.only(path) for child in kept}

    def walk(self) -> Iterator[Element]:
        """Yield every element inside this element, each before the elements inside it.

        Unlike `paths.walk`, this follows the schema, and so leaves out the metadata and content that it does not
        declare.
        """
        for child in self.children():
            yield child
            yield from child.walk()


def root_element(root: Node, obj: JsonObject) -> Element:
    """Return the element that is the whole custom resource ``obj``, whose schema is ``root``."""
    return Element(ROOT, ROOT, root, obj)


def all_elements(root: Node, obj: JsonObject) -> list[Element]:
    """Return the `root_element` of a custom resource, followed by every element inside it."""
    top = root_element(root, obj)
    return [top, *top.walk()]
