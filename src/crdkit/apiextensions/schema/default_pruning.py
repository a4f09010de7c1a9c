"""Removes unknown fields from the default values in a schema, so that defaulting never adds one to an object.

This is needed because CRD validation lets such fields through under additionalProperties and in embedded metadata.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TypeAlias

from crdkit.apiextensions.schema.embedded import EmbeddedResources
from crdkit.apiextensions.schema.pruning import prune
from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS, Structural
from crdkit.apimachinery.meta.types import ABSENT, Json
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import KubeVersion

Steps: TypeAlias = tuple[str | int, ...]
"""The path from a resource to one of its values: field names, and 0 for a list item."""


def wrap(value: Json, steps: Steps) -> Json:
    """Nest a copy of ``value`` under a path. The steps ``("ports", 0)`` give ``{"ports": [value]}``."""
    value = deep_copy(value)
    for step in reversed(steps):
        value = {step: value} if isinstance(step, str) else [value]
    return value


def prune_defaults(root: Structural, kube: KubeVersion) -> None:
    """Remove unknown fields and malformed metadata from every default value in a schema, in place."""
    candidates = list(_prunable_defaults(root, ()))
    if not candidates:
        return
    embedded = EmbeddedResources(root, kube)
    for node, steps in candidates:
        value = wrap(node.default, steps)
        embedded.coerce(value, drop_invalid=True)
        prune(root, value, is_resource=True)
        node.default = _unwrap(value, steps)


def _prunable_defaults(node: Structural, steps: Steps) -> Iterator[tuple[Structural, Steps]]:
    if isinstance(node.default, dict | list) or (node.has_default and not RESOURCE_FIELDS.isdisjoint(steps)):
        yield node, steps
    for name, child in node.properties.items():
        if child.contains_defaults:
            yield from _prunable_defaults(child, (*steps, name))
    if node.items is not None:
        yield from _prunable_defaults(node.items, (*steps, 0))
    if node.values is not None:
        yield from _prunable_defaults(node.values, (*steps, "*"))


def _unwrap(value: Json, steps: Steps) -> Json:
    """Follow a path of field names and list indexes into ``value``. Return `ABSENT` if nothing, or null, is there."""
    for step in steps:
        try:
            value = value[step]
        except (LookupError, TypeError):
            return ABSENT
    return ABSENT if value is None else value
