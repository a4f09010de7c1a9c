"""Recognizes the built-in Kubernetes types that a CRD's schema embeds, such as a PodSpec.

A CRD does not name its types, so parts of its schema are compared with the table of built-in types.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import cache, lru_cache
from typing import Final, NamedTuple

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.version import SUPPORTED, KubeVersion
from crdkit.apimachinery.scheme import types
from crdkit.checkers.samples.nodes import Node

_JSON_TYPES: Final = {"bool": "boolean", "int32": "integer", "int64": "integer", "float64": "number"}
_MIN_EXACT_FEATURES: Final = 3
"""The number of fields, defaults and markers from which an exact match is unlikely to be a coincidence."""
_MIN_PARTIAL_FIELDS: Final = 8
"""The number of matching fields that identifies an older release of a type, or one inlined among other fields."""


class Struct(NamedTuple):
    """A built-in struct, such as ``core.v1.Container``, in one Kubernetes version."""

    name: str
    kube: KubeVersion

    @property
    def fields(self) -> Mapping[str, types.Field]:
        """Return the struct's fields by their JSON names, including those of inlined structs."""
        return types.json_fields(self.name, self.kube)

    @property
    def map_type(self) -> str | None:
        """Return the struct's ``x-kubernetes-map-type``, or None if it declares none."""
        return types.get_type(self.name, self.kube).options.get("mapType")

    def child(self, name: str) -> Struct | None:
        """Return the struct that a field holds, directly or in a list or map, or None if there is none."""
        if name not in self.fields:
            return None
        child = Struct(self.fields[name].element_type, self.kube)
        return child if child.fields else None

    def declaring_type(self, name: str) -> str:
        """Return the name of this struct, or of the inlined struct that declares a field."""
        for field in types.get_type(self.name, self.kube).fields:
            if field.inline and name in types.json_fields(field.type, self.kube):
                return Struct(field.type, self.kube).declaring_type(name)
        return self.name


def has_built_in_default(root: Node, path: FieldPath) -> bool:
    """Return whether the field at ``path`` belongs to an embedded built-in type, and has the same default as there."""
    node = root.find(path)
    name = path[-1]
    if node is None or not isinstance(name, str):
        return False
    fields = (struct.fields.get(name) for struct in structs_at(root, path[:-1]))
    return any(field and has_default_of(node.schema, field) for field in fields)


def structs_at(root: Node, path: FieldPath) -> Iterator[Struct]:
    """Yield the built-in structs that the object at ``path`` may be, starting with those that its parents imply."""
    for depth in range(1, len(path) + 1):
        node = root.find(path[:depth])
        if node is None or not node.properties:
            continue
        for outer in recognize(node):
            struct: Struct | None = outer
            for step in path[depth:]:
                if struct and isinstance(step, str):
                    struct = struct.child(step)
            if struct:
                yield struct


def recognize(node: Node) -> list[Struct]:
    """Return the built-in structs that an object's schema matches, starting with those that explain most of it."""
    schema = node.schema
    matches = {}
    for struct in _candidates(frozenset(schema.properties)):
        fields = struct.fields
        matching = sum(conforms(schema.properties.get(name), fields[name].type, struct.kube) for name in fields)
        is_large = matching >= _MIN_PARTIAL_FIELDS and 2 * matching > len(fields)
        if is_large or (matching == len(fields) == len(schema.properties) and _is_exact_match(schema, struct)):
            matches[struct] = matching
    return sorted(matches, key=lambda struct: -matches[struct])


@lru_cache(maxsize=1024)
def _candidates(names: frozenset[str]) -> list[Struct]:
    """Return the built-in structs of which most fields are among ``names``."""
    return [struct for struct, fields in _structs().items() if 2 * len(fields & names) > len(fields)]


def _is_exact_match(schema: Structural, struct: Struct) -> bool:
    """Return whether an object with the fields of a struct also has its markers, and enough of both to be sure."""
    fields = struct.fields
    required = {name for name, field in fields.items() if field.required}
    defaults = [name for name, field in fields.items() if has_default_of(schema.properties[name], field)]
    features = [*fields, *defaults, *filter(None, [schema.map_type])]
    has_markers = set(schema.required) == required and schema.map_type == struct.map_type
    return has_markers and len(features) >= _MIN_EXACT_FEATURES


def has_default_of(schema: Structural, field: types.Field) -> bool:
    """Return whether a schema has the default of a field of a built-in struct."""
    return "default" in field.options and json.decode(field.options["default"].encode()) == schema.default


def conforms(schema: Structural | None, expression: str, kube: KubeVersion) -> bool:
    """Return whether a schema has the structure of a Go type. It may lack fields of structs, as older releases do."""
    if schema is None:
        return False
    if expression in types.PRIMITIVES:
        return schema.type == _JSON_TYPES.get(expression, "string")
    container, element = types.split_container(expression)
    if container:
        return conforms(schema.items if container == "[]" else schema.values, element, kube)
    underlying = types.get_type(expression, kube).underlying
    if underlying != types.STRUCT:
        return underlying == types.CUSTOM or conforms(schema, underlying, kube)
    fields = types.json_fields(expression, kube)
    return schema.type == "object" and all(
        name in fields and conforms(child, fields[name].type, kube) for name, child in schema.properties.items()
    )


@cache
def _structs() -> dict[Struct, frozenset[str]]:
    """Return the field names of the built-in structs of all versions, the newest and the most often embedded first."""
    names = sorted(types.type_names(), key=lambda name: not name.startswith(("core.", "meta.")))
    structs = {}
    for kube in reversed(SUPPORTED):
        for name in names:
            with suppress(KeyError):  # The version lacks the type.
                structs[Struct(name, kube)] = frozenset(types.json_fields(name, kube))
    return structs
