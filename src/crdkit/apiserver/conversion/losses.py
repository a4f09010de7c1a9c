"""Finds the data that objects lose through conversion or pruning."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Final, NamedTuple

from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS, Structural
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json

_ANY: Final = Structural(preserve_unknown_fields=True)


class Loss(NamedTuple):
    """A field that version conversion or pruning removed or changed. ``removed`` is False if it was only changed."""

    path: str
    removed: bool
    before: Json
    after: Json = None


def find_losses(before: Json, after: Json, at: FieldPath = ROOT) -> Iterator[Loss]:
    """Yield the outermost fields of ``before`` that are missing or different in ``after``. Additions are ignored."""
    if isinstance(before, dict) and isinstance(after, dict):
        for name, value in before.items():
            if name in after:
                yield from find_losses(value, after[name], at / name)
            else:
                yield Loss(str(at / name), removed=True, before=value)
    elif isinstance(before, list) and isinstance(after, list) and len(before) == len(after):
        for index, item in enumerate(before):
            yield from find_losses(item, after[index], at.index(index))
    elif before != after or isinstance(before, bool) != isinstance(after, bool):
        yield Loss(str(at), removed=False, before=before, after=after)


def find_pruned_fields(source: Structural, target: Structural, at: FieldPath = ROOT) -> Iterator[str]:
    """Yield the paths of the fields that pruning would remove if an object moved from schema ``source`` to ``target``.

    The children of a removed field are not listed. In a path, ``[*]`` stands for any list item, and ``*`` for any
    map key or preserved unknown field.
    """
    if target is _ANY:
        return
    if source.items is not None:
        yield from find_pruned_fields(_item_schema(source), _item_schema(target), at.key("*"))
        return
    implicit = sorted(RESOURCE_FIELDS) if source.embedded_resource else []
    for name in dict.fromkeys((*implicit, *source.properties, *target.properties, "*")):
        if (at is ROOT and name in RESOURCE_FIELDS) or (before := _field_schema(source, name)) is None:
            continue
        if (after := _field_schema(target, name)) is None:
            yield str(at / name)
        else:
            yield from find_pruned_fields(before, after, at / name)


def _field_schema(schema: Structural, name: str) -> Structural | None:
    """Return the schema of the field ``name`` in an object's ``schema``, or None if pruning would remove that field."""
    if schema.embedded_resource and name in RESOURCE_FIELDS:
        return _ANY
    if name in schema.properties:
        return schema.properties[name]
    if schema.additional_properties is not None:
        return schema.values or Structural()
    return _ANY if schema.preserve_unknown_fields else None


def _item_schema(schema: Structural) -> Structural:
    """Return the schema of a list's items, adding x-kubernetes-preserve-unknown-fields if the list's schema sets it."""
    items = schema.items or Structural()
    return replace(items, preserve_unknown_fields=True) if schema.preserve_unknown_fields else items
