"""The rules for structural schemas ("Specifying a structural schema" in the Kubernetes documentation on CRDs)."""

import enum
from collections.abc import Iterator
from itertools import chain
from typing import Final

from crdkit.apiextensions.schema.checks import junctors, metadata
from crdkit.apiextensions.schema.checks.completeness import check_completeness
from crdkit.apiextensions.schema.error_limits import limit_errors
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.errors import FieldError, forbidden, invalid, required
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.version import KubeVersion


class Level(enum.Enum):
    """The position of a node in a schema: the root, a list item or an object field.

    Each enum value is the error message for a node in that position that has no ``type``.
    """

    ROOT = "must not be empty at the root"
    ITEM = "must not be empty for specified array items"
    FIELD = "must not be empty for specified object fields"


_WITHOUT_INT_OR_STRING: Final = "must be false if x-kubernetes-int-or-string is true"


def check_structure(root: Structural, at: FieldPath, *, kube: KubeVersion) -> list[FieldError]:
    """Return every reason why a schema is not structural, sorted by message."""
    errors = limit_errors(chain(_check_node(root, Level.ROOT, at, kube), check_completeness(root, at)), kube)
    return sorted(errors, key=lambda error: error.text(kube))


def _check_node(node: Structural, level: Level, at: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    yield from _check_children(node, level, at, kube)
    if node.int_or_string:
        yield from _check_int_or_string(node, at)
    if node.pattern or node.any_of or node.all_of or node.one_of or node.not_:
        yield from junctors.check_value_validation(node, at, kube=kube)
    is_root = level is Level.ROOT
    if is_root or node.embedded_resource or not node.type:
        yield from _check_type(node, level, at)
        yield from metadata.check_metadata(node, at, is_root=is_root, kube=kube)
    if node.embedded_resource:
        yield from _check_embedded(node, at)


def _check_children(node: Structural, level: Level, at: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    if node.items is None and node.type == "array":
        yield required(at / "items", "must be specified")
    if node.items is not None and not node.items.unconstrained:
        yield from _check_node(node.items, Level.ITEM, at / "items", kube)
    properties_at = at / "properties"
    for name, child in node.properties.items():
        if not child.unconstrained:
            yield from _check_node(child, Level.FIELD, properties_at.key(name), kube)
    if node.additional_properties is not None and level is Level.ROOT:
        yield forbidden(at / "additionalProperties", "must not be used at the root")
    if node.values is not None and not node.values.unconstrained:
        yield from _check_node(node.values, Level.FIELD, at / "additionalProperties", kube)


def _check_int_or_string(node: Structural, at: FieldPath) -> Iterator[FieldError]:
    if node.preserve_unknown_fields:
        yield invalid(at / "x-kubernetes-preserve-unknown-fields", True, _WITHOUT_INT_OR_STRING)
    if node.embedded_resource:
        yield invalid(at / "x-kubernetes-embedded-resource", True, _WITHOUT_INT_OR_STRING)


def _check_type(node: Structural, level: Level, at: FieldPath) -> Iterator[FieldError]:
    if node.embedded_resource and node.type != "object":
        detail = "must be object if x-kubernetes-embedded-resource is true"
        yield invalid(at / "type", node.type, detail) if node.type else required(at / "type", detail)
    elif not (node.type or node.int_or_string or node.preserve_unknown_fields):
        yield required(at / "type", level.value)
    if level is Level.ROOT and node.type not in ("", "object"):
        yield invalid(at / "type", node.type, "must be object at the root")


def _check_embedded(node: Structural, at: FieldPath) -> Iterator[FieldError]:
    if node.additional_properties is not None:
        yield forbidden(at / "additionalProperties", "must not be used if x-kubernetes-embedded-resource is set")
    if not node.preserve_unknown_fields and not node.properties:
        detail = (
            "must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields"
        )
        yield required(at / "properties", detail)
