"""Lists the fields of an object that a field manager can own, and makes up other values for them."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import Final

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.managedfields.fieldpath.sets import Path
from crdkit.apiserver.managedfields.typed.list_items import item_element, item_keys
from crdkit.apiserver.managedfields.typed.schema import ListType, MapType, Scalar, Type

CONVERTIBLE_METADATA: Final = ("labels", "annotations")
"""The only metadata that a conversion webhook can change."""

_NO_SCHEMA: Final = Structural()
_MAX_ENUM_VALUES: Final = 3
_LARGE_STEP: Final = 100_003
"""A prime, so that adding it changes both the quotient and the remainder of a number that is split into units."""
_LAST_DIGITS: Final = re.compile(r"[0-9](?![0-9])")
_FIRST_LETTERS: Final = re.compile(r"(?<![A-Za-z])[A-Za-z]")


@record
class Field:
    """A value in an object, at the managedFields path ``path`` and the JSON Pointer ``pointer``."""

    path: Path
    pointer: str
    value: Json
    schema: Structural
    configuration: Callable[[Json], JsonObject]
    """Returns the smallest server-side apply configuration that sets the field to a value."""
    is_granular: bool = True
    """Whether it is an object or list whose parts are owned separately."""
    is_item: bool = False
    """Whether it is a list item or a map entry, as opposed to a property that the schema declares."""
    keys: tuple[Path, ...] = ()
    """The paths of the fields that identify it in a list of type ``map``."""
    scalar: Scalar | None = None
    """The type of a property that is declared as a string, a number or a boolean."""

    @property
    def is_container(self) -> bool:
        """Whether it is a property that only holds other fields, as ``spec`` does."""
        return self.is_granular and not self.is_item

    @property
    def identity(self) -> Json:
        """The part of a list item that distinguishes it from the other items. It is None for other fields."""
        if self.path[-1].startswith("f:"):
            return None
        return json.decode(self.path[-1][2:].encode())

    @property
    def is_replaceable(self) -> bool:
        """Whether server-side apply can give it another value. Another value in a set would be another item."""
        return not self.is_granular and self.path[-1].startswith("f:")


def list_fields(obj: JsonObject, type_: Type, schema: Structural) -> list[Field]:
    """Return the fields of an object that a conversion can affect, each after the fields inside it.

    The key fields of list items are not listed separately. Raises `InvalidListItem`.
    """
    content = {name: value for name, value in obj.items() if name not in ("apiVersion", "kind")}
    content["metadata"] = {name: value for name, value in obj["metadata"].items() if name in CONVERTIBLE_METADATA}
    root = Field((), "", content, schema, dict)
    return [field for field in _descendants(root, type_) if field.path != ("f:metadata",)]


def _descendants(parent: Field, type_: Type) -> Iterator[Field]:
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
    token = name.replace("~", "~0").replace("/", "~1")
    return Field(
        path=(*parent.path, f"f:{name}"),
        pointer=f"{parent.pointer}/{token}",
        value=value,
        schema=_property_schema(parent.schema, name),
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
        pointer=f"{parent.pointer}/{index}",
        value=value,
        schema=parent.schema.items or _NO_SCHEMA,
        configuration=lambda other: parent.configuration([keys | other if keys else other]),
        is_granular=bool(keys and list_.items.map and not list_.items.map.atomic),
        is_item=True,
        keys=tuple((*path, f"f:{name}") for name in keys),
    )


def _property_schema(schema: Structural, name: str) -> Structural:
    return schema.properties.get(name) or schema.values or _NO_SCHEMA


def is_zero(value: Json) -> bool:
    """Return whether a value is empty, or one that Go writes for a number, quantity or duration that is not set."""
    return not value or value in ("0", "0s")


def other_values(value: Json, schema: Structural) -> Iterator[Json]:
    """Yield values that differ from ``value`` but have its form, so that a conversion webhook is likely to parse one.

    For a scalar, the first differs in all its parts, because each part may come from another field.
    """
    if isinstance(value, dict):
        for name, child in value.items():
            yield from (value | {name: other} for other in other_values(child, _property_schema(schema, name)))
    elif isinstance(value, list):
        for index, item in enumerate(value):
            for other in other_values(item, schema.items or _NO_SCHEMA):
                yield [*value[:index], other, *value[index + 1 :]]
    elif isinstance(value, bool):
        yield not value
    elif len(schema.enum) > 1:
        yield from [other for other in schema.enum if other not in (value, None)][:_MAX_ENUM_VALUES]
    elif isinstance(value, int | float):
        yield from (value + _LARGE_STEP, value - 1 if value > 1 else value + 1)
    elif isinstance(value, str):
        yield from _other_strings(value)


def _other_strings(text: str) -> list[str]:
    """Return a string with all words and numbers changed, with all numbers, with the last number, and with a suffix."""
    numbers = _LAST_DIGITS.sub(_other_digit, text)
    last_number = re.sub("[0-9]", _other_digit, text[::-1], count=1)[::-1]
    candidates = (_FIRST_LETTERS.sub(_other_letter, numbers), numbers, last_number, f"{text}1")
    return [candidate for candidate in dict.fromkeys(candidates) if candidate != text]


def _other_digit(match: re.Match[str]) -> str:
    digit = int(match[0])
    return str(digit - 1 if digit > 1 else digit + 1)


def _other_letter(match: re.Match[str]) -> str:
    letter = "b" if match[0] in "aA" else "a"
    return letter.upper() if match[0].isupper() else letter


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
    """Return whether the field at ``inner`` is somewhere inside the one at ``outer``."""
    return len(inner) > len(outer) and inner[: len(outer)] == outer


def is_item_or_key(path: Path) -> bool:
    """Return whether ``path`` is that of an item in a list of type ``map``, or of one of the item's key fields."""
    item = enclosing_item(path)
    if not item or not item[-1].startswith("k:"):
        return False
    keys = json.decode(item[-1][2:].encode())
    return path == item or (len(path) == len(item) + 1 and path[-1][2:] in keys)
