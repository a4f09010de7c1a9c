"""Lists the fields of an object that a field manager can own.

A `Path` names a field as managedFields do, such as ``("f:spec", "f:ports", 'k:{"name":"http"}')``. An element with
``f:`` is a property or a map key, ``k:`` is a list item with those keys, and ``v:`` is an item of a set with that
value.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Final

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import mapping_at
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import FieldSet, Path
from crdkit.apiserver.managedfields.typed.list_items import item_element, item_keys
from crdkit.apiserver.managedfields.typed.schema import ListType, MapType, Scalar, Type
from crdkit.checkers.comparison import CONVERTIBLE_METADATA

_NO_SCHEMA: Final = Structural()


@record
class Field:
    """A value in an object. ``path`` is its path in managedFields, and ``location`` its path with list indexes."""

    path: Path
    location: FieldPath
    value: Json
    schema: Structural
    configuration: Callable[[Json], JsonObject]
    """Returns the smallest server-side apply configuration that sets the field to a value."""
    is_granular: bool = True
    """Whether the field is an object or list whose parts are owned separately, as opposed to a scalar or atomic value.
    """
    is_item: bool = False
    """Whether the field is a list item or a map entry, as opposed to a property that the schema declares."""
    keys: tuple[Path, ...] = ()
    """For an item in a list of type ``map``, the paths of its key fields."""
    scalar: Scalar | None = None
    """The type of a property that is declared as a string, a number or a boolean."""

    @property
    def is_container(self) -> bool:
        """Whether the field is a property that only holds other fields, as ``spec`` does."""
        return self.is_granular and not self.is_item

    @property
    def identity(self) -> Json:
        """The keys or the value that distinguish a list item from the other items, or None for other fields."""
        if self.path[-1].startswith("f:"):
            return None
        return json.decode(self.path[-1][2:].encode())

    @property
    def is_replaceable(self) -> bool:
        """Whether server-side apply can replace the field's value as a whole.

        That is so for a scalar or an atomic value, but not for a list item: with another value it may be another item.
        """
        return not self.is_granular and self.path[-1].startswith("f:")


def list_fields(obj: JsonObject, type_: Type, schema: Structural) -> list[Field]:
    """Return the fields of an object that a conversion can affect, each after the fields inside it.

    The key fields of list items are not listed separately. Raises `InvalidListItem`.
    """
    content = {name: value for name, value in obj.items() if name not in ("apiVersion", "kind")}
    content["metadata"] = {
        name: value for name, value in mapping_at(obj, "metadata").items() if name in CONVERTIBLE_METADATA
    }
    root = Field((), ROOT, content, schema, dict)
    return [field for field in _descendants(root, type_) if field.path != ("f:metadata",)]


def _descendants(parent: Field, type_: Type) -> Iterator[Field]:
    """Yield the fields inside ``parent`` that can be owned separately, each after the fields inside it."""
    if not parent.is_granular:
        return
    atom = type_.atom(parent.value)
    if isinstance(atom, MapType):
        for name in parent.value:
            child_type = atom.fields.get(name, atom.values)
            if child_type and (*parent.path, f"f:{name}") not in parent.keys:
                child = _property(parent, name, child_type, is_item=name not in atom.fields)
                yield from _descendants(child, child_type)
                yield child
    elif isinstance(atom, ListType):
        for index in range(len(parent.value)):
            child = _list_item(parent, index, atom)
            yield from _descendants(child, atom.items)
            yield child


def _property(parent: Field, name: str, type_: Type, *, is_item: bool) -> Field:
    value = parent.value[name]
    atom = type_.atom(value)
    return Field(
        path=(*parent.path, f"f:{name}"),
        location=parent.location / name,
        value=value,
        schema=parent.schema.properties.get(name) or parent.schema.values or _NO_SCHEMA,
        configuration=lambda other: parent.configuration({name: other}),
        is_granular=isinstance(value, dict | list) and not isinstance(atom, Scalar) and not atom.atomic,
        is_item=is_item,
        scalar=type_.scalar,
    )


def _list_item(parent: Field, index: int, list_: ListType) -> Field:
    value = parent.value[index]
    path = (*parent.path, item_element(list_, value))
    keys = dict(item_keys(list_, value)) if list_.keys else {}
    return Field(
        path=path,
        location=parent.location.index(index),
        value=value,
        schema=parent.schema.items or _NO_SCHEMA,
        configuration=lambda other: parent.configuration([keys | other if keys else other]),
        is_granular=bool(keys and list_.items.map and not list_.items.map.atomic),
        is_item=True,
        keys=tuple((*path, f"f:{name}") for name in keys),
    )


def unmanaged_values(fields: Sequence[Field], owned: FieldSet) -> list[Field]:
    """Return the fields that are not in ``owned``, and have a value that is neither empty nor their default.

    A client's write gives each value a manager. So such a value is a sign that a conversion has moved it there.
    """
    values = [field for field in fields if not field.is_granular and field.value]
    return [field for field in values if field.value != field.schema.default and not sets.has(owned, field.path)]


def declared_type(root: Type, path: Path) -> Type | None:
    """Return the type of the property at ``path``, or None if that is a list item, a map entry or not in the schema."""
    type_: Type | None = root
    declared = None
    for element in path:
        if type_ is None:
            return None
        if element.startswith("f:") and type_.map:
            declared = type_.map.fields.get(element[2:])
            type_ = declared or type_.map.values
        else:
            declared = None
            type_ = type_.list.items if type_.list else None
    return declared


def enclosing_item(path: Path) -> Path:
    """Return the path of the innermost list item that contains ``path`` or is at it. It is empty if there is none."""
    while path and path[-1].startswith("f:"):
        path = path[:-1]
    return path


def contains(outer: Path, inner: Path) -> bool:
    """Return whether the field at ``inner`` is strictly inside the field at ``outer``."""
    return len(inner) > len(outer) and inner[: len(outer)] == outer


def is_item_or_key(path: Path) -> bool:
    """Return whether ``path`` leads to an item in a list of type ``map``, or to one of the item's key fields.

    Such a path only says that the item exists, so it needs no counterpart once the item's content has one.
    """
    item = enclosing_item(path)
    if not item or not item[-1].startswith("k:"):
        return False
    keys = json.decode(item[-1][2:].encode())
    return path == item or (len(path) == len(item) + 1 and path[-1][2:] in keys)
