"""Removes unknown fields from the default values in a schema, so that defaulting never adds one to an object.

This is needed because CRD validation lets such fields through under additionalProperties and in embedded metadata.
"""

from collections.abc import Iterator

from crdkit.apiextensions.schema.embedded import EmbeddedResources
from crdkit.apiextensions.schema.pruning import prune
from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS, Structural
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, FieldPath
from crdkit.apimachinery.meta.types import ABSENT
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import KubeVersion


def prune_defaults(root: Structural, kube: KubeVersion) -> None:
    """Remove unknown fields and malformed metadata from every default value in a schema, in place."""
    candidates = list(_prunable_defaults(root, ROOT))
    if not candidates:
        return
    embedded = EmbeddedResources(root, kube)
    for node, path in candidates:
        value = paths.replace(ABSENT, path, deep_copy(node.default))
        embedded.coerce(value, drop_invalid=True)
        prune(root, value, is_resource=True)
        pruned = paths.get(value, path)
        node.default = ABSENT if pruned is None else pruned


def _prunable_defaults(node: Structural, path: FieldPath) -> Iterator[tuple[Structural, FieldPath]]:
    if isinstance(node.default, dict | list) or (node.has_default and not RESOURCE_FIELDS.isdisjoint(path)):
        yield node, path
    for name, child in node.properties.items():
        if child.contains_defaults:
            yield from _prunable_defaults(child, path / name)
    if node.items is not None:
        yield from _prunable_defaults(node.items, path / ANY_ITEM)
    if node.values is not None:
        yield from _prunable_defaults(node.values, path / ANY_KEY)
