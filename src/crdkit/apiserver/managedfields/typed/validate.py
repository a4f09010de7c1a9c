"""Checks that server-side apply can process an object: its types, field names and list keys must fit the schema.

Other constraints, such as formats and bounds, are left to ordinary validation.
"""

from typing import NamedTuple

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json
from crdkit.apiserver.managedfields.fieldpath import elements
from crdkit.apiserver.managedfields.typed.list_items import InvalidListItem, item_element, item_keys
from crdkit.apiserver.managedfields.typed.schema import Atom, ListType, MapType, Scalar, Type
from crdkit.apiserver.managedfields.value import NonJsonValue


class Mismatch(NamedTuple):
    """A place where an object does not fit the schema that server-side apply uses, with the error message.

    ``field`` is the place as the message has it, such as ``.spec.ports[name="a"]``, and ``path`` has its steps.
    """

    field: str
    message: str
    path: FieldPath = ROOT

    def __str__(self) -> str:
        return f"{self.field}: {self.message}" if self.field else self.message


class ValidationErrors(ValueError):
    """An object has wrong types, unknown fields or invalid list keys, so server-side apply cannot process it."""

    def __init__(self, errors: list[Mismatch]) -> None:
        super().__init__(str(errors[0]) if len(errors) == 1 else "\n  ".join(["errors:", *map(str, errors)]))
        self.errors = errors


def validate(type_: Type, value: Json, *, duplicates: bool) -> None:
    """Raise `ValidationErrors` if a value's types, field names or list keys do not fit the schema ``type_``.

    ``duplicates`` allows several items of a list to have the same key.
    """
    if errors := find_errors(type_, value, duplicates):
        raise ValidationErrors(errors)


def find_errors(type_: Type, value: Json, duplicates: bool) -> list[Mismatch]:
    """Return the places where a value's types, field names or list keys do not fit the schema ``type_``.

    ``duplicates`` allows several items of a list to have the same key.
    """
    errors: list[Mismatch] = []
    if type(value) is dict and (map_ := type_.map):
        for name, child in value.items():
            child_type = map_.fields.get(name, map_.values)
            if child_type is None:
                return [*errors, Mismatch(f".{name}", "field not declared in schema", ROOT / name)]
            if type(child) not in child_type.scalar_classes and (nested := find_errors(child_type, child, duplicates)):
                errors += _below(f".{name}", name, nested)
    elif type(value) is list and type_.list:
        return _list_errors(type_.list, value, duplicates)
    elif value is not None and type(value) not in type_.scalar_classes:
        return [Mismatch("", _type_error(type_.atom(None), value))]
    return errors


def _list_errors(list_: ListType, value: list[Json], duplicates: bool) -> list[Mismatch]:
    errors: list[Mismatch] = []
    seen = set()
    for index, item in enumerate(value):
        try:
            if list_.keys and duplicates:
                item_keys(list_, item)  # the keys must exist, but need not be encoded
            elif not list_.atomic:
                element = item_element(list_, item)
                if element in seen and not duplicates:
                    errors.append(Mismatch("", f"duplicate entries for key {_item_path(list_, index, item)}"))
                seen.add(element)
        except InvalidListItem as error:
            return [*errors, Mismatch("", f"element {index}: {error}")]
        if type(item) not in list_.items.scalar_classes and (nested := find_errors(list_.items, item, duplicates)):
            errors += _below(_item_path(list_, index, item), index, nested)
    return errors


def _below(prefix: str, step: str | int, errors: list[Mismatch]) -> list[Mismatch]:
    """Return the errors of a child value as its parent reports them. ``prefix`` is the text for ``step``."""
    return [Mismatch(prefix + field, message, (ROOT / step).join(path)) for field, message, path in errors]


def _item_path(list_: ListType, index: int, item: Json) -> str:
    if list_.atomic:
        return f"[{index}]"
    return elements.format_keys(item_keys(list_, item)) if list_.keys else f"[={elements.format_value(item)}]"


def _type_error(expected: Atom, value: Json) -> str:
    if expected is Scalar.NUMERIC:
        go_type = value.go_type if isinstance(value, NonJsonValue) else fmt.type_of(value)
        return f"expected numeric (int or float), got {go_type}"
    if expected is Scalar.STRING:
        syntax = value.syntax if isinstance(value, NonJsonValue) else fmt.go_syntax(value)
        return f"expected string, got &value.valueUnstructured{{Value:{syntax}}}"
    if isinstance(expected, Scalar):
        name = "boolean" if expected is Scalar.BOOLEAN else "any scalar"
    else:
        name = "map" if isinstance(expected, MapType) else "list"
    return f"expected {name}, got &{{{fmt.format_value(value)}}}"
