"""Removal of unknown fields and disallowed nulls.

See https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/#field-pruning.
"""

from typing import Final

from crdkit.apiextensions.schema.error_limits import limit_paths
from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS, Structural
from crdkit.apimachinery.meta.paths import FieldPath, LinkedPath, from_links
from crdkit.apimachinery.meta.types import Json, JsonObject

_SCALARS: Final = frozenset((str, int, bool, float))
_NO_SCHEMA: Final = Structural(nullable=True)
"""Applies to list items and map values without a schema: all their fields are unknown."""


def prune(schema: Structural, value: Json, *, is_resource: bool, nulls: bool = False) -> list[FieldPath]:
    """Remove the fields that a schema does not specify from a value, in place, and return their paths.

    With ``is_resource``, the value always keeps its apiVersion, kind and metadata. With ``nulls``, null fields that
    are not nullable and have no default are removed too, but not reported.
    """
    pruner = _Pruner(unknown_fields=True, nulls=nulls)
    pruner.visit(schema, value, None, is_resource=is_resource)
    return limit_paths(map(from_links, pruner.removed)) if pruner.removed else []


def drop_nulls(schema: Structural, value: Json) -> None:
    """Remove null fields that are not nullable and have no default, in place. Null list items stay."""
    _Pruner(unknown_fields=False, nulls=True).visit(schema, value, None)


class _Pruner:
    """Prunes an object according to its schema.

    ``unknown_fields`` enables removing undeclared fields, and ``nulls`` enables removing nulls that are not allowed.
    """

    def __init__(self, *, unknown_fields: bool, nulls: bool) -> None:
        self.removed: list[LinkedPath] = []
        self._preserve_all = not unknown_fields
        self._nulls = nulls

    def visit(
        self, schema: Structural, value: Json, at: LinkedPath, preserve: bool = False, is_resource: bool = False
    ) -> None:
        """Prune a JSON value and everything nested in it, in place.

        ``preserve`` keeps the value's unknown fields. It is set for the items of a list that has
        x-kubernetes-preserve-unknown-fields.
        """
        if type(value) is dict:
            self._visit_object(schema, value, at, preserve, is_resource)
        elif type(value) is list:
            preserve = preserve or schema.preserve_unknown_fields or self._preserve_all
            if schema.items is not None or not preserve:
                items = schema.items or _NO_SCHEMA
                for index, item in enumerate(value):
                    if type(item) is dict:
                        self._visit_object(items, item, (at, index), preserve)
                    elif type(item) is list:
                        self.visit(items, item, (at, index), preserve)

    def _visit_object(
        self, schema: Structural, obj: JsonObject, at: LinkedPath, preserve: bool = False, is_resource: bool = False
    ) -> None:
        properties = schema.properties
        additional = None if schema.additional_properties is None else schema.values or _NO_SCHEMA
        implicit = RESOURCE_FIELDS if is_resource or schema.embedded_resource else ()
        dropped = []
        for name, value in obj.items():
            child = properties.get(name, additional)
            if child is None:
                if not (preserve or schema.preserve_unknown_fields or self._preserve_all or name in implicit):
                    dropped.append(name)
                    self.removed.append((at, name))
            elif type(value) in _SCALARS:
                continue
            elif value is None and self._nulls and not child.nullable and not child.has_default:
                dropped.append(name)
            elif name not in implicit:
                (self._visit_object if type(value) is dict else self.visit)(child, value, (at, name))
            elif self._nulls and (child.properties or child.values):
                drop_nulls(child, value)
        for name in dropped:
            del obj[name]
