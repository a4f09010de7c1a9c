"""Formats schemas and validation rules the way kube-apiserver prints them in "Invalid value" errors.

Those messages show its internal Go structs, so this module describes the names, types and order of their fields.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.gocompat.fmt import Rendered
from crdkit.apimachinery.meta.types import Json, JsonObject

_ADDRESS: Final = "0xc000000000"
"""Stands in for the memory address that Go prints for a pointer."""
_IRREGULAR_NAMES: Final = {"id": "ID", "url": "URL", "jsonPath": "JSONPath", "$ref": "Ref", "$schema": "Schema"}


class GoType(NamedTuple):
    """A Go type, with a function that prints its values as kube-apiserver's error messages do.

    ``render`` takes a JSON value, or None for an unset field. It returns both the JSON text and the Go syntax, such
    as ``["a"]`` and ``[]string{"a"}``.
    """

    name: str
    render: Callable[[Json], Rendered]


def _literal(value: Json) -> Rendered:
    return Rendered(fmt.to_json(value), fmt.go_syntax(value))


def _nillable(name: str, render: Callable[[Json], Rendered]) -> GoType:
    return GoType(name, lambda value: Rendered("null", f"{name}(nil)") if value is None else render(value))


def _field_name(json_name: str) -> str:
    words = json_name.replace("x-kubernetes-", "x-").split("-")
    return _IRREGULAR_NAMES.get(json_name) or "".join(word[0].upper() + word[1:] for word in words)


def pointer_to(target: GoType) -> GoType:
    """Return the Go type "pointer to ``target``", whose values print in errors like ``(*string)(0xc000000000)``."""
    name = f"(*{target.name})"
    return _nillable(name, lambda value: Rendered(target.render(value).json, f"{name}({_ADDRESS})"))


def slice_of(element: GoType, name: str = "") -> GoType:
    """Return the Go type "slice of ``element``", whose values print in errors like ``[]string{"a"}``.

    If ``name`` is given, it is printed in place of ``[]string``.
    """
    name = name or f"[]{element.name}"

    def render(values: Json) -> Rendered:
        items = [element.render(value) for value in values]
        as_json, as_go = ",".join(item.json for item in items), ", ".join(item.go for item in items)
        return Rendered(f"[{as_json}]", f"{name}{{{as_go}}}")

    return _nillable(name, render)


def _map_of(element: GoType, name: str = "") -> GoType:
    name = name or f"map[string]{element.name}"

    def render(values: Json) -> Rendered:
        return _composite(name, {key: element.render(values[key]) for key in sorted(values)}, fmt.quote)

    return _nillable(name, render)


def struct(name: str, fields: Mapping[str, GoType]) -> GoType:
    """Return a Go struct type whose values print in errors like ``apiextensions.<name>{Rule:"a", Message:""}``.

    ``fields`` maps the JSON name of each field to its Go type, in the order in which they are printed.
    """
    name = f"apiextensions.{name}"
    named = [(_field_name(key), key, type_) for key, type_ in fields.items()]

    def render(value: Json) -> Rendered:
        return _composite(name, {field: type_.render(value.get(key)) for field, key, type_ in named}, str)

    return GoType(name, render)


def _composite(name: str, entries: Mapping[str, Rendered], format_key: Callable[[str], str]) -> Rendered:
    as_json = ",".join(f"{fmt.json_string(key)}:{value.json}" for key, value in entries.items())
    as_go = ", ".join(f"{format_key(key)}:{value.go}" for key, value in entries.items())
    return Rendered(f"{{{as_json}}}", f"{name}{{{as_go}}}")


def _union(name: str, fields: Mapping[str, GoType], list_field: str = "") -> GoType:
    """Return the Go struct type for a schema keyword that has several forms, such as ``items`` (a schema or a list).

    The struct has one of ``fields`` for each form. When a value is printed in an error, a schema appears in the
    field ``schema``, and a list in the field named by ``list_field``.
    """
    type_ = struct(name, fields)

    def render(value: Json) -> Rendered:
        field = "schema" if isinstance(value, dict) else list_field if isinstance(value, list) else ""
        return type_.render({field: value, "allows": value is not False})

    return GoType(type_.name, render)


def schema_struct(schema: JsonObject) -> Rendered:
    """Format a schema as kube-apiserver prints it in errors: ``apiextensions.JSONSchemaProps{...}``, or as JSON."""
    return _SCHEMA_STRUCT.render(schema)


def rule_struct(rule: JsonObject) -> Rendered:
    """Format a validation rule for an error message, as kube-apiserver prints its Go struct ``ValidationRule``."""
    return _RULE.render(rule)


def items_struct(items: Json) -> Rendered:
    """Format a schema's ``items`` for an error message: ``apiextensions.JSONSchemaPropsOrArray{...}``, or as JSON."""
    return _ITEMS.render(items)


def set_fields(schema: JsonObject) -> Iterator[str]:
    """Yield the keywords that a schema node sets, by their Go field names, such as ``MaxLength``.

    The order is that of kube-apiserver's ``JSONSchemaProps`` struct. A keyword with an empty list counts as set.
    """
    for keyword, type_ in _SCHEMA_FIELDS.items():
        value = schema.get(keyword)
        if value or (value is not None and type_ not in (STRING, BOOL)):
            yield _field_name(keyword)


STRING: Final = GoType("string", lambda value: _literal(value or ""))
BOOL: Final = GoType("bool", lambda value: _literal(bool(value)))
INT: Final = GoType("int64", lambda value: _literal(value or 0))
SCHEMA: Final = GoType("apiextensions.JSONSchemaProps", schema_struct)

_FLOAT: Final = GoType("float64", lambda value: _literal(float(value)))
_JSON: Final = _nillable("apiextensions.JSON", _literal)
_ITEMS: Final = _union(
    "JSONSchemaPropsOrArray", {"schema": pointer_to(SCHEMA), "JSONSchemas": slice_of(SCHEMA)}, "JSONSchemas"
)
_DEPENDENCY: Final = _union(
    "JSONSchemaPropsOrStringArray", {"schema": pointer_to(SCHEMA), "property": slice_of(STRING)}, "property"
)
_SCHEMA_OR_BOOL: Final = _union("JSONSchemaPropsOrBool", {"allows": BOOL, "schema": pointer_to(SCHEMA)})
_RULE: Final = struct(
    "ValidationRule",
    {
        "rule": STRING,
        "message": STRING,
        "messageExpression": STRING,
        "reason": pointer_to(GoType("apiextensions.FieldValueErrorReason", _literal)),
        "fieldPath": STRING,
        "optionalOldSelf": pointer_to(BOOL),
    },
)
_SCHEMA_FIELDS: Final = {
    "id": STRING,
    "$schema": STRING,
    "$ref": pointer_to(STRING),
    "description": STRING,
    "type": STRING,
    "nullable": BOOL,
    "format": STRING,
    "title": STRING,
    "default": pointer_to(_JSON),
    "maximum": pointer_to(_FLOAT),
    "exclusiveMaximum": BOOL,
    "minimum": pointer_to(_FLOAT),
    "exclusiveMinimum": BOOL,
    "maxLength": pointer_to(INT),
    "minLength": pointer_to(INT),
    "pattern": STRING,
    "maxItems": pointer_to(INT),
    "minItems": pointer_to(INT),
    "uniqueItems": BOOL,
    "multipleOf": pointer_to(_FLOAT),
    "enum": slice_of(_JSON),
    "maxProperties": pointer_to(INT),
    "minProperties": pointer_to(INT),
    "required": slice_of(STRING),
    "items": pointer_to(_ITEMS),
    "allOf": slice_of(SCHEMA),
    "oneOf": slice_of(SCHEMA),
    "anyOf": slice_of(SCHEMA),
    "not": pointer_to(SCHEMA),
    "properties": _map_of(SCHEMA),
    "additionalProperties": pointer_to(_SCHEMA_OR_BOOL),
    "patternProperties": _map_of(SCHEMA),
    "dependencies": _map_of(_DEPENDENCY, "apiextensions.JSONSchemaDependencies"),
    "additionalItems": pointer_to(_SCHEMA_OR_BOOL),
    "definitions": _map_of(SCHEMA, "apiextensions.JSONSchemaDefinitions"),
    "externalDocs": pointer_to(struct("ExternalDocumentation", {"description": STRING, "url": STRING})),
    "example": pointer_to(_JSON),
    "x-kubernetes-preserve-unknown-fields": pointer_to(BOOL),
    "x-kubernetes-embedded-resource": BOOL,
    "x-kubernetes-int-or-string": BOOL,
    "x-kubernetes-list-map-keys": slice_of(STRING),
    "x-kubernetes-list-type": pointer_to(STRING),
    "x-kubernetes-map-type": pointer_to(STRING),
    "x-kubernetes-validations": slice_of(_RULE, "apiextensions.ValidationRules"),
}
_SCHEMA_STRUCT: Final[GoType] = struct("JSONSchemaProps", _SCHEMA_FIELDS)
