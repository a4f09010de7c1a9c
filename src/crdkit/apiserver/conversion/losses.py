"""Finds the fields that objects lose if they are pruned by the schema of another version."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS, Structural
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, FieldPath, PathStep

_ANY: Final = Structural(preserve_unknown_fields=True)


def find_pruned_fields(source: Structural, target: Structural, at: FieldPath = ROOT) -> Iterator[FieldPath]:
    """Yield the paths of the fields that pruning would remove if an object moved from schema ``source`` to ``target``.

    The children of a removed field are not listed. `ANY_KEY` also stands for the preserved unknown fields.
    """
    if target is _ANY:
        return
    if source.items is not None:
        yield from find_pruned_fields(_item_schema(source), _item_schema(target), at / ANY_ITEM)
        return
    implicit = sorted(RESOURCE_FIELDS) if source.embedded_resource else []
    steps: list[PathStep] = [*implicit, *source.properties, *target.properties, ANY_KEY]
    for name in dict.fromkeys(steps):
        if (not at and name in RESOURCE_FIELDS) or (before := _field_schema(source, name)) is None:
            continue
        if (after := _field_schema(target, name)) is None:
            yield at / name
        else:
            yield from find_pruned_fields(before, after, at / name)


def _field_schema(schema: Structural, name: PathStep) -> Structural | None:
    """Return the schema of the field ``name`` in an object's ``schema``, or None if pruning would remove that field."""
    if schema.embedded_resource and name in RESOURCE_FIELDS:
        return _ANY
    if isinstance(name, str) and name in schema.properties:
        return schema.properties[name]
    if schema.additional_properties is not None:
        return schema.values or Structural()
    return _ANY if schema.preserve_unknown_fields else None


def _item_schema(schema: Structural) -> Structural:
    """Return the schema of a list's items, adding x-kubernetes-preserve-unknown-fields if the list's schema sets it."""
    items = schema.items or Structural()
    return replace(items, preserve_unknown_fields=True) if schema.preserve_unknown_fields else items
