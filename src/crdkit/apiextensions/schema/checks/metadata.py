"""Restrictions on the schemas of apiVersion, kind and metadata."""

import dataclasses
from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.schema.checks.documentation import without_ignored_documentation
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.errors import FieldError, forbidden, invalid
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import ABSENT
from crdkit.apimachinery.meta.version import KubeVersion

_RESTRICTABLE: Final = frozenset(("name", "generateName"))
_EMPTY_SCHEMA: Final = Structural()


def check_metadata(node: Structural, at: FieldPath, *, is_root: bool, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate how a CRD's schema declares apiVersion, kind and metadata; for example, kind must be a string.

    This applies only to the top-level schema and to nodes marked ``x-kubernetes-embedded-resource``.
    """
    if not (is_root or node.embedded_resource):
        return
    for name, expected in (("kind", "string"), ("apiVersion", "string"), ("metadata", "object")):
        child = node.properties.get(name)
        if child is not None and child.type != expected:
            yield invalid((at / "properties").key(name) / "type", child.type, f"must be {expected}")
    metadata = node.properties.get("metadata")
    if is_root and metadata is not None and not _only_restricts_names(metadata, kube):
        detail = "must not specify anything other than name and generateName, but metadata is implicitly specified"
        yield forbidden((at / "properties").key("metadata"), detail)


def _only_restricts_names(metadata: Structural, kube: KubeVersion) -> bool:
    if not metadata.properties.keys() <= _RESTRICTABLE:
        return False
    empty = metadata.empty_keywords - {"properties"}
    rest = dataclasses.replace(
        without_ignored_documentation(metadata, kube), properties={}, type="", default=ABSENT, empty_keywords=empty
    )
    return rest == _EMPTY_SCHEMA
