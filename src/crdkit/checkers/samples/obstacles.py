"""Finds the constraints that keep the generator from making a valid value, so that a message can name them.

The errors of the generator's own result would mislead. If a rule of ``spec`` requires ``spec.image``, and no valid
image is found, the generator leaves the image out, and the error is that rule of ``spec``. So this module drops the
constraints that the generator cannot meet, from the innermost field outwards. A value for the remaining schema meets
every other constraint, and its errors under the real schema are the *obstacles*.
"""

from dataclasses import replace
from typing import Final

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, PathStep
from crdkit.checkers.samples.generator import Choices, Generator
from crdkit.checkers.samples.nodes import Node

_NO_CONSTRAINTS: Final = {
    **dict.fromkeys(("all_of", "any_of", "one_of", "enum"), ()),
    **dict.fromkeys(("pattern", "format"), ""),
    **dict.fromkeys(("not_", "multiple_of", "maximum", "max_length", "max_items", "max_properties", "min_properties")),
}
"""The keywords other than CEL rules that a value can fail to meet, each with the value that turns it off."""


def without_obstacles(node: Node, api_version: str, kind: str) -> Node:
    """Return the schema of a custom resource without the constraints for which no valid value is found."""
    return _Relaxation(node, api_version, kind).relaxed(node)


class _Relaxation:
    """Drops constraints from the schema ``root`` and the fields in it."""

    def __init__(self, root: Node, api_version: str, kind: str) -> None:
        self._type = api_version, kind
        self._generator = Generator(root, api_version, kind, Choices())

    def relaxed(self, node: Node) -> Node:
        """Return ``node`` itself if there is a valid value for it and for each field in it, or else a looser copy."""
        if node.is_oversized:
            return node
        children = {step: self.relaxed(child) for step, child in node.children.items()}
        looser = {step: child.schema for step, child in children.items() if child is not node.children[step]}
        if looser:
            node = Node(_with_children(node.schema, looser), node.kube, node.parent, node.step)
        if self._is_met(node):
            return node
        rules = node.schema.validations
        node = node.replace(validations=())
        if not self._is_met(node):
            node = node.replace(**_NO_CONSTRAINTS)
        for rule in rules:  # A rule that can be met beside the earlier ones is no obstacle.
            stricter = node.replace(validations=(*node.schema.validations, rule))
            if self._is_met(stricter):
                node = stricter
        return node

    def _is_met(self, node: Node) -> bool:
        # Only the generator of a root knows the apiVersion and the kind that a rule may ask for.
        generator = self._generator if node.parent else Generator(node, *self._type, Choices())
        return node.accepts(generator.minimal(node))


def _with_children(schema: Structural, children: dict[PathStep, Structural]) -> Structural:
    """Return a schema in which ``children`` replace the schemas of some properties, the items or the map values."""
    return replace(
        schema,
        properties={name: children.get(name, child) for name, child in schema.properties.items()},
        items=children.get(ANY_ITEM, schema.items),
        additional_properties=children.get(ANY_KEY, schema.additional_properties),
    )
