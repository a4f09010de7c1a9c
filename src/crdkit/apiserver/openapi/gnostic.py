"""Encodes OpenAPI documents as protobuf, in the messages of Google's gnostic library, which client-go reads.

The field numbers are those of gnostic's OpenAPIv2.proto and OpenAPIv3.proto, for the keywords that crdkit publishes.
"""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.scheme.decode_errors import json_type_name
from crdkit.apimachinery.scheme.protobuf.codec import (
    BOOL,
    BYTES,
    DOUBLE,
    INT64,
    STRING,
    Adapter,
    Codec,
    Encoder,
    Field,
    InlineField,
    MapField,
    Message,
    RepeatedField,
    one_of,
    wrapper,
)


def encode(document: JsonObject) -> bytes:
    """Encode an OpenAPI v2 or v3 document in the protobuf format that kubectl and client-go request."""
    return (_V2_DOCUMENT if "swagger" in document else _V3_DOCUMENT).encode(document)


def _message(*fields: Field) -> Codec:
    return Message("gnostic", lambda: fields)


def _wrap(number: int, codec: Codec) -> Codec:
    return wrapper(Field("value", number, codec))


def _named(number: int, codec: Codec) -> Codec:
    """Return the protobuf codec for an OpenAPI map, such as ``properties`` or ``paths``.

    ``{"a": x, "b": y}`` becomes a message whose repeated field ``number`` holds the pairs ``("a", x)`` and ``("b",
    y)``. ``codec`` encodes ``x`` and ``y``.
    """
    return wrapper(MapField("value", number, codec))


def _consecutive(first: int, codec: Codec, *names: str) -> Iterator[Field]:
    return (Field(name, number, codec) for number, name in enumerate(names, first))


def _or_reference(codec: Codec) -> Codec:
    reference = Field("reference", 2, _message(Field("$ref", 1, STRING)))
    return one_of(lambda value: "reference" if "$ref" in value else "value", Field("value", 1, codec), reference)


def _or_bool(schema: Codec) -> Codec:
    return one_of(json_type_name, Field("object", 1, schema), Field("bool", 2, BOOL))


@cache_short_strings
def _json_to_yaml(serialized: str) -> bytes:
    return yaml.encode(json.decode(serialized.encode()))


# gnostic holds an arbitrary value as a YAML document.
_ANY: Final = Adapter(
    _message(Field("yaml", 2, BYTES)), lambda value: {"yaml": _json_to_yaml(json.encode(value).decode())}, dict
)
_EXTERNAL_DOCS: Final = _message(*_consecutive(1, STRING, "description", "url"))


class _Extensions(InlineField):
    """A protobuf field that encodes an OpenAPI object's vendor extensions (its ``x-`` keys) as name-value pairs."""

    def __init__(self, number: int) -> None:
        super().__init__("extensions", number, _ANY)
        self._encode_pairs = MapField("extensions", number, _ANY).encoder()

    @override
    def encoder(self) -> Encoder:
        return self._encode

    def _encode(self, value: Json) -> bytes:
        extensions = {key: item for key, item in value.items() if key.startswith("x-")}
        return self._encode_pairs(extensions) if extensions else b""


def _validation_fields(first: int) -> Iterator[Field]:
    """Yield the protobuf fields for a schema's validation keywords, such as ``maximum`` and ``pattern``.

    They are numbered consecutively from ``first``, which differs between OpenAPI v2 and v3.
    """
    yield from _consecutive(first, DOUBLE, "multipleOf", "maximum")
    yield Field("exclusiveMaximum", first + 2, BOOL)
    yield Field("minimum", first + 3, DOUBLE)
    yield Field("exclusiveMinimum", first + 4, BOOL)
    yield from _consecutive(first + 5, INT64, "maxLength", "minLength")
    yield Field("pattern", first + 7, STRING)
    yield from _consecutive(first + 8, INT64, "maxItems", "minItems")
    yield Field("uniqueItems", first + 10, BOOL)
    yield from _consecutive(first + 11, INT64, "maxProperties", "minProperties")
    yield RepeatedField("required", first + 13, STRING)
    yield RepeatedField("enum", first + 14, _ANY)


def _items(schema: Codec) -> Codec:
    """Return the protobuf codec for the ``items`` keyword, given the codec for a schema.

    Protobuf always holds a list of schemas there, so a single schema is wrapped in one.
    """
    message = _message(RepeatedField("schemas", 1, schema))
    return Adapter(message, lambda value: {"schemas": value if isinstance(value, list) else [value]}, dict)


def _v2_schema_fields() -> Iterator[Field]:
    yield from _consecutive(1, STRING, "$ref", "format", "title", "description")
    yield from _validation_fields(6)
    yield Field("additionalProperties", 21, _or_bool(_V2_SCHEMA))
    yield Field("type", 22, _wrap(1, STRING))
    yield Field("items", 23, _items(_V2_SCHEMA))
    yield Field("properties", 25, _named(1, _V2_SCHEMA))
    yield Field("externalDocs", 29, _EXTERNAL_DOCS)
    yield Field("example", 30, _ANY)
    yield _Extensions(31)


def _v2_parameter() -> Codec:
    common = Field("required", 1, BOOL), *_consecutive(2, STRING, "in", "description", "name")
    query = _message(*common, Field("type", 6, STRING), Field("uniqueItems", 20, BOOL))
    path = _message(*common, Field("type", 5, STRING), Field("uniqueItems", 19, BOOL))
    other = one_of(lambda value: value["in"], Field("query", 3, query), Field("path", 4, path))
    body = _message(*_consecutive(2, STRING, "name", "in"), Field("required", 4, BOOL), Field("schema", 5, _V2_SCHEMA))
    return one_of(
        lambda value: "body" if "schema" in value else "other", Field("body", 1, body), Field("other", 2, other)
    )


def _operation(*fields: Field) -> Codec:
    common = RepeatedField("tags", 1, STRING), Field("description", 3, STRING), Field("operationId", 5, STRING)
    return _message(*common, *fields, _Extensions(13))


def _path_item(first: int, operation: Codec, parameters: Field) -> Codec:
    methods = "get", "put", "post", "delete", "options", "head", "patch"
    return _message(*_consecutive(first, operation, *methods), parameters)


def _v2_document_fields() -> Iterator[Field]:
    parameter = _v2_parameter()
    response = _message(Field("description", 1, STRING), Field("schema", 2, _wrap(1, _V2_SCHEMA)))
    operation = _operation(
        RepeatedField("produces", 6, STRING),
        RepeatedField("consumes", 7, STRING),
        RepeatedField("parameters", 8, _or_reference(parameter)),
        Field("responses", 9, _named(1, _wrap(1, response))),
        RepeatedField("schemes", 10, STRING),
    )
    path_item = _path_item(2, operation, RepeatedField("parameters", 9, _or_reference(parameter)))
    api_key = _message(*_consecutive(1, STRING, "type", "name", "in", "description"))
    yield Field("swagger", 1, STRING)
    yield Field("info", 2, _message(*_consecutive(1, STRING, "title", "version")))
    yield Field("paths", 8, _named(2, path_item))
    yield Field("definitions", 9, _named(1, _V2_SCHEMA))
    yield Field("parameters", 10, _named(1, parameter))
    yield RepeatedField("security", 12, _named(1, wrapper(RepeatedField("scopes", 1, STRING))))
    yield Field("securityDefinitions", 13, _named(1, _wrap(2, api_key)))


def _v3_schema_fields() -> Iterator[Field]:
    schema = _or_reference(_V3_SCHEMA)
    # gnostic's message for a default holds only scalars, so it stays empty for objects and arrays.
    default = one_of(json_type_name, Field("number", 1, DOUBLE), Field("bool", 2, BOOL), Field("string", 3, STRING))
    yield Field("nullable", 1, BOOL)
    yield Field("externalDocs", 6, _EXTERNAL_DOCS)
    yield Field("example", 7, _ANY)
    yield Field("title", 9, STRING)
    yield from _validation_fields(10)
    yield Field("type", 25, STRING)
    yield RepeatedField("allOf", 26, schema)
    yield RepeatedField("oneOf", 27, schema)
    yield RepeatedField("anyOf", 28, schema)
    yield Field("not", 29, _V3_SCHEMA)
    yield Field("items", 30, _items(schema))
    yield Field("properties", 31, _named(1, schema))
    yield Field("additionalProperties", 32, _or_bool(schema))
    yield Field("default", 33, default)
    yield from _consecutive(34, STRING, "description", "format")
    yield _Extensions(36)


def _v3_document_fields() -> Iterator[Field]:
    schema = _or_reference(_V3_SCHEMA)
    content = _named(1, _message(Field("schema", 1, schema)))
    labels = _consecutive(1, STRING, "name", "in", "description")
    parameter = _wrap(1, _message(*labels, Field("required", 4, BOOL), Field("schema", 10, schema)))
    response = _message(Field("description", 1, STRING), Field("content", 3, content))
    operation = _operation(
        RepeatedField("parameters", 6, parameter),
        Field("requestBody", 7, _wrap(1, _message(Field("content", 2, content), Field("required", 3, BOOL)))),
        Field("responses", 8, _named(2, _wrap(1, response))),
    )
    yield Field("openapi", 1, STRING)
    yield Field("info", 2, _message(Field("title", 1, STRING), Field("version", 6, STRING)))
    yield Field("paths", 4, _named(1, _path_item(4, operation, RepeatedField("parameters", 13, parameter))))
    yield Field("components", 5, _message(Field("schemas", 1, _named(1, schema))))


_V2_SCHEMA: Final = Message("Schema", _v2_schema_fields)
_V2_DOCUMENT: Final = Message("Document", _v2_document_fields)
_V3_SCHEMA: Final = Message("Schema", _v3_schema_fields)
_V3_DOCUMENT: Final = Message("Document", _v3_document_fields)
