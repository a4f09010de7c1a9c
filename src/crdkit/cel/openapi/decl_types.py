"""Derives CEL types from schemas, with the size bounds that cost estimation needs."""

import hashlib
from collections.abc import Iterator
from dataclasses import field
from typing import Any, Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.cel.costs import Interval
from crdkit.cel.openapi.adapters import with_resource_fields
from crdkit.cel.openapi.escaping import escape
from crdkit.cel.parser.tokens import RESERVED
from crdkit.cel.types import (
    BOOL,
    BYTES,
    DOUBLE,
    DURATION,
    DYN,
    INT,
    STRING,
    TIMESTAMP,
    Kind,
    Type,
    list_of,
    map_of,
    object_type,
)

MAX_REQUEST_BYTES: Final = 3 * 1024 * 1024
"""kube-apiserver's request size limit, which bounds values whose schema sets no maximum."""
_MAX_TYPE_NAME: Final = 512
_MAX_CONTENT_BYTES: Final = MAX_REQUEST_BYTES - 2
_STRING_SIZE, _BOOL_SIZE, _NUMBER_SIZE, _CONTAINER_SIZE = 2, 4, 1, 2


@record
class DeclType:
    """The CEL type of an OpenAPI schema, with the size limits needed to estimate the cost of CEL rules.

    ``max_elements`` is the maximum length of a string, list or map. ``min_size`` is the minimum size of a value's
    JSON in bytes. ``fields`` has the types of an object's fields. ``element`` is the type of list items or map
    values.
    """

    type: Type
    max_elements: int = 0
    min_size: int = 0
    fields: dict[str, DeclType] = field(default_factory=dict)
    element: DeclType | None = None

    def objects(self) -> Iterator[DeclType]:
        """Search this CEL type and the types nested in it, and yield those that are objects with named fields."""
        pending = [self]
        while pending:
            current = pending.pop()
            if current.type.kind is Kind.OBJECT:
                yield current
            pending += current.fields.values() if current.element is None else [current.element]

    def step(self, part: str) -> DeclType | None:
        """Return the type of the field named ``part``, or None if there is none.

        The special names ``@items``, ``@keys`` and ``@values`` select a list's items and a map's keys and values.
        """
        if part in ("@items", "@values"):
            return self.element
        if part == "@keys":
            return _KEY if self.type.name == "map" else None
        return self.fields.get(part)


_KEY: Final = DeclType(STRING, 0, _STRING_SIZE)


def schema_decl_type(schema: JsonObject, name: str, *, resource: bool = False) -> DeclType | None:
    """Return the CEL type of an OpenAPI schema, or None if CEL cannot access its values, as for an untyped field.

    An object type is called ``name``, and the names of nested types start with it. With ``resource``, the type also
    gets the fields apiVersion, kind and metadata.
    """
    if schema.get("x-kubernetes-int-or-string"):
        return DeclType(DYN, _max_string_size(schema), 1)
    if resource:
        schema = with_resource_fields(schema)
    match schema.get("type"):
        case "array":
            return _list_type(schema, name)
        case "object":
            return _object_type(schema, name)
        case "string":
            return _string_type(schema)
        case "boolean":
            return DeclType(BOOL, 0, _BOOL_SIZE)
        case "number":
            return DeclType(DOUBLE, 0, _NUMBER_SIZE)
        case "integer":
            return DeclType(INT, 0, _NUMBER_SIZE)
        case _:
            return None


def _child_type(schema: JsonObject, name: str) -> DeclType | None:
    if len(name) > _MAX_TYPE_NAME:  # every nested type repeats the name, which would take quadratic memory
        name = hashlib.sha256(name.encode()).hexdigest()
    return schema_decl_type(schema, name, resource=bool(schema.get("x-kubernetes-embedded-resource")))


def _list_type(schema: JsonObject, name: str) -> DeclType | None:
    items = schema.get("items")
    element = _child_type(items, f"{name}.@idx") if isinstance(items, dict) else None
    if element is None:
        return None
    limit = schema.get("maxItems")
    elements = _MAX_CONTENT_BYTES // (element.min_size + 1) if limit is None else max(int(limit), 0)
    return DeclType(list_of(element.type), elements, _CONTAINER_SIZE, element=element)


def _object_type(schema: JsonObject, name: str) -> DeclType | None:
    values = schema.get("additionalProperties")
    if isinstance(values, dict):
        return _map_type(schema, values, name)
    fields: dict[str, DeclType] = {}
    required = set(schema.get("required") or ())
    size = _CONTAINER_SIZE
    for property_, child in (schema.get("properties") or {}).items():
        identifier = escape(property_)
        decl_type = _child_type(child, f"{name}.{identifier}")
        if decl_type is None:
            continue
        if identifier is not None:
            fields[identifier] = decl_type
        if property_ in required and child.get("default") is None:
            size += len(property_.encode()) + decl_type.min_size + 4
    return DeclType(object_type(name), 0, size, fields)


def _map_type(schema: JsonObject, values: JsonObject, name: str) -> DeclType | None:
    element = _child_type(values, f"{name}.@elem")
    if element is None:
        return None
    limit = schema.get("maxProperties")
    elements = _MAX_CONTENT_BYTES // (element.min_size + 6) if limit is None else max(int(limit), 0)
    return DeclType(map_of(STRING, element.type), elements, _CONTAINER_SIZE, element=element)


def _string_type(schema: JsonObject) -> DeclType:
    limit = schema.get("maxLength")
    match schema.get("format"):
        case "byte":
            return DeclType(BYTES, _MAX_CONTENT_BYTES if limit is None else max(int(limit), 0), _STRING_SIZE)
        case "duration":
            return DeclType(DURATION, 32, 3)
        case "date":
            return DeclType(TIMESTAMP, 12, 12)
        case "date-time":
            return DeclType(TIMESTAMP, 32, 21)
        case _:
            return DeclType(STRING, _max_string_size(schema), _STRING_SIZE)


def _max_string_size(schema: JsonObject) -> int:
    if (limit := schema.get("maxLength")) is not None:
        return max(int(limit), 0) * 4
    enum: list[Any] = schema.get("enum") or []
    if enum and not schema.get("x-kubernetes-int-or-string"):
        return max(len(value.encode()) if isinstance(value, str) else 0 for value in enum)
    return _MAX_CONTENT_BYTES


_TYPE_ALIASES: Final = {"timestamp": TIMESTAMP, "duration": DURATION}


class DeclTypeProvider:
    """Answers the CEL compiler's questions about a schema: the types and maximum sizes of its fields."""

    def __init__(self, root: DeclType) -> None:
        self._root = root
        self._objects = {decl_type.type.name: decl_type for decl_type in root.objects()}

    def find_type(self, name: str) -> Type | None:
        """Resolve a type name in a CEL expression, or return None if it is unknown.

        The known names are those of the schema's object types and, as in kube-apiserver, ``timestamp`` and
        ``duration``.
        """
        found = self._objects.get(name)
        return _TYPE_ALIASES.get(name) if found is None else found.type

    def find_field(self, type_name: str, field: str) -> Type | None:
        """Return the CEL type of an object's field, or None if it has no such field.

        A field named like a CEL keyword is found both as ``namespace`` and in its escaped form, ``__namespace__``.
        """
        found = self._objects.get(type_name)
        if found is None:
            return None
        child = found.fields.get(field)
        if child is None and field in RESERVED:
            child = found.fields.get(f"__{field}__")
        return None if child is None else child.type

    def size_of(self, path: tuple[str, ...]) -> Interval | None:
        """Return the range of possible lengths of the field at a path like ``("self", "ports")``, or None if unknown.

        As in kube-apiserver, the variable name is ignored, so ``("oldSelf", "ports")`` gives the same result.
        """
        if not path:
            return None
        decl_type: DeclType | None = self._root
        for part in path[1:]:
            decl_type = None if decl_type is None else decl_type.step(part)
        return None if decl_type is None else Interval(0, decl_type.max_elements)
