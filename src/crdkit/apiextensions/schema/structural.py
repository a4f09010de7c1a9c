"""The structural schema: an OpenAPI v3 schema as a tree of typed nodes (KEP-2335)."""

import builtins
from collections.abc import Mapping
from dataclasses import field
from functools import lru_cache
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import ABSENT, Absent, Json, JsonObject

TYPE_FIELDS: Final = ("apiVersion", "kind")
RESOURCE_FIELDS: Final = frozenset((*TYPE_FIELDS, "metadata"))
"""The fields that every resource has, whether or not its schema specifies them."""


class NotStructural(Exception):
    """A schema uses a keyword that structural schemas do not support. The message is for the client."""


@record(frozen=False)
class Structural:
    """One node of a CRD's OpenAPI schema, with an attribute for each keyword, such as ``max_length`` for maxLength.

    An unset keyword is empty, False, None or `ABSENT`. Nested schemas, as in ``items`` or ``any_of``, are nodes too.
    Treat nodes as read-only: the only later change is that unknown fields are removed from ``default`` values.
    """

    type: str = ""
    title: str = ""
    has_description: bool = False
    default: Json | Absent = ABSENT
    nullable: bool = False
    example: Json | Absent = ABSENT
    external_docs: JsonObject | None = None

    properties: Mapping[str, Structural] = field(default_factory=dict)
    additional_properties: Structural | bool | None = None
    items: Structural | None = None

    preserve_unknown_fields: bool = False
    embedded_resource: bool = False
    int_or_string: bool = False
    list_type: str | None = None
    list_map_keys: tuple[str, ...] = ()
    map_type: str | None = None
    validations: tuple[JsonObject, ...] = ()

    format: str = ""
    maximum: float | None = None
    exclusive_maximum: bool = False
    minimum: float | None = None
    exclusive_minimum: bool = False
    multiple_of: float | None = None
    max_length: int | None = None
    min_length: int | None = None
    pattern: str = ""
    max_items: int | None = None
    min_items: int | None = None
    unique_items: bool = False
    max_properties: int | None = None
    min_properties: int | None = None
    enum: tuple[Json, ...] = ()
    required: tuple[str, ...] = ()
    all_of: tuple[Structural, ...] = ()
    any_of: tuple[Structural, ...] = ()
    one_of: tuple[Structural, ...] = ()
    not_: Structural | None = None

    empty_keywords: frozenset[str] = frozenset()
    """Keywords set to an empty list or map, which kube-apiserver distinguishes from unset ones."""
    unconstrained: bool = field(default=False, init=False, compare=False)
    """Whether the node has nothing but a scalar type, a format and a description, so that most checks can skip it."""
    always_valid: builtins.type | None = field(default=None, init=False, compare=False)
    """``str``, ``bool`` or ``dict`` if the node only requires that type, so that every such value is valid."""

    values: Structural | None = field(init=False, compare=False, repr=False)
    """The schema of a map's values, or None if additionalProperties is unset or a boolean."""

    # Whether this node, or a property, item or map value below it, has the feature. Walks skip subtrees that do not.
    contains_defaults: bool = field(init=False, compare=False)
    contains_rules: bool = field(init=False, compare=False)
    contains_embedded: bool = field(init=False, compare=False)
    contains_unique_lists: bool = field(init=False, compare=False)

    def __post_init__(self) -> None:
        self.values = self.additional_properties if type(self.additional_properties) is Structural else None
        self.contains_defaults = self.default is not ABSENT
        self.contains_rules = bool(self.validations)
        self.contains_embedded = self.embedded_resource
        self.contains_unique_lists = self.list_type in ("set", "map")
        for child in (self.items, self.values, *self.properties.values()):
            if child is not None and not child.unconstrained:
                self.contains_defaults |= child.contains_defaults
                self.contains_rules |= child.contains_rules
                self.contains_embedded |= child.contains_embedded
                self.contains_unique_lists |= child.contains_unique_lists

    @property
    def has_default(self) -> bool:
        """Whether the node has a default."""
        return self.default is not ABSENT


_VERBATIM: Final = {
    "type": "type",
    "title": "title",
    "default": "default",
    "nullable": "nullable",
    "example": "example",
    "externalDocs": "external_docs",
    "x-kubernetes-preserve-unknown-fields": "preserve_unknown_fields",
    "x-kubernetes-embedded-resource": "embedded_resource",
    "x-kubernetes-int-or-string": "int_or_string",
    "x-kubernetes-list-type": "list_type",
    "x-kubernetes-map-type": "map_type",
    "format": "format",
    "maximum": "maximum",
    "exclusiveMaximum": "exclusive_maximum",
    "minimum": "minimum",
    "exclusiveMinimum": "exclusive_minimum",
    "multipleOf": "multiple_of",
    "maxLength": "max_length",
    "minLength": "min_length",
    "pattern": "pattern",
    "maxItems": "max_items",
    "minItems": "min_items",
    "uniqueItems": "unique_items",
    "maxProperties": "max_properties",
    "minProperties": "min_properties",
}
_SEQUENCES: Final = {
    "x-kubernetes-list-map-keys": "list_map_keys",
    "x-kubernetes-validations": "validations",
    "enum": "enum",
    "required": "required",
}
PLAIN_KEYWORDS: Final = frozenset((*_VERBATIM, *_SEQUENCES, "description"))
"""The keywords of a structural schema whose values are not schemas."""
_EMPTY_IS_SET: Final = ("required", "x-kubernetes-list-map-keys", "x-kubernetes-validations", "properties")
_JUNCTORS: Final = {"allOf": "all_of", "anyOf": "any_of", "oneOf": "one_of"}

_UNSUPPORTED: Final = ("id", "$schema", "$ref", "patternProperties", "dependencies", "additionalItems", "definitions")
_SCALAR_TYPES: Final = ("string", "integer", "number", "boolean")
_MAX_SHARED_FORMAT: Final = 32
"""The length of the longest ``format`` that is cached, so that clients cannot fill the cache with huge strings."""
_DESCRIPTIVE: Final = frozenset(("type", "format", "description"))
_TYPE_ONLY: Final = frozenset(("type", "description", "default", "nullable", "x-kubernetes-preserve-unknown-fields"))
_UNBOUNDED_TYPES: Final[Mapping[str, type]] = {"string": str, "boolean": bool, "object": dict}


def is_unconstrained_scalar(schema: JsonObject) -> bool:
    """Return whether a schema is as simple as ``{"type": "string"}``, so that CRD validation need not check it.

    The type must be scalar, and the only other keywords allowed are ``format`` and ``description``.
    """
    return schema.get("type") in _SCALAR_TYPES and _DESCRIPTIVE.issuperset(schema)


def build(schema: JsonObject) -> Structural:
    """Convert an openAPIV3Schema to a tree of `Structural` nodes. Raises `NotStructural` for an unsupported keyword.

    Free-form values such as ``default`` and ``enum`` are shared with ``schema``, not copied. Nodes as simple as
    ``{"type": "string"}``, which are about half of all nodes, are shared between schemas.
    """
    if is_unconstrained_scalar(schema) and len(format_ := schema.get("format") or "") <= _MAX_SHARED_FORMAT:
        return _shared_scalar(schema["type"], format_, bool(schema.get("description")))
    _reject_unsupported(schema)
    node = Structural(**_convert_keywords(schema))
    if _TYPE_ONLY.issuperset(schema):
        node.always_valid = _UNBOUNDED_TYPES.get(node.type)
    return node


@lru_cache(maxsize=256)
def _shared_scalar(type_: str, format_: str, has_description: bool) -> Structural:
    node = Structural(type_, format=format_, has_description=has_description)
    node.unconstrained = True
    node.always_valid = None if format_ else _UNBOUNDED_TYPES.get(type_)
    return node


def _convert_keywords(schema: JsonObject) -> dict[str, Json]:
    """Convert a JSON schema node to arguments for `Structural`: ``{"maxLength": 3}`` gives ``{"max_length": 3}``."""
    fields: dict[str, Json] = {}
    for keyword, value in schema.items():
        if value is None:
            continue
        if name := _VERBATIM.get(keyword):
            fields[name] = value
        elif keyword == "description":
            fields["has_description"] = bool(value)
        elif name := _SEQUENCES.get(keyword):
            fields[name] = tuple(value)
        elif name := _JUNCTORS.get(keyword):
            fields[name] = tuple(build(branch or {}) for branch in value)
        elif keyword == "properties":
            fields["properties"] = {name: build(child or {}) for name, child in value.items()}
        elif keyword == "additionalProperties":
            fields["additional_properties"] = value if isinstance(value, bool) else build(value)
        elif keyword == "items" and isinstance(value, dict):
            fields["items"] = build(value)
        elif keyword == "not":
            fields["not_"] = build(value)
        if not value and keyword in _EMPTY_IS_SET:
            fields["empty_keywords"] = fields.get("empty_keywords", frozenset()) | {keyword}
    return fields


def _reject_unsupported(schema: JsonObject) -> None:
    for keyword in _UNSUPPORTED:
        # An empty value counts as unset, except for additionalItems.
        if keyword in schema and (schema[keyword] or (keyword == "additionalItems" and schema[keyword] is not None)):
            raise NotStructural(f"OpenAPIV3Schema '{keyword.replace('$schema', 'schema')}' is not supported")
    if isinstance(schema.get("items"), list) and schema["items"]:
        raise NotStructural("OpenAPIV3Schema 'items' must be a schema, but is an array")
    if schema.get("x-kubernetes-preserve-unknown-fields") is False:
        raise NotStructural("internal error: 'x-kubernetes-preserve-unknown-fields' must be true or undefined")


INT_OR_STRING: Final = (build({"type": "integer"}), build({"type": "string"}))
"""The anyOf branches that are equivalent to ``x-kubernetes-int-or-string``."""
