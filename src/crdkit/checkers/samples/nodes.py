"""Navigates a CRD's schema and validates values for single fields, without building a whole custom resource."""

from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from typing import Final

from crdkit.apiextensions.schema import pruning
from crdkit.apiextensions.schema.defaulting import Defaulter
from crdkit.apiextensions.schema.embedded import with_resource_fields
from crdkit.apiextensions.schema.list_types import UniqueLists
from crdkit.apiextensions.schema.rules.rule_set import SchemaRules
from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS, Structural
from crdkit.apiextensions.schema.validation.validator import Validator
from crdkit.apimachinery.meta.errors import ErrorKind
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, FieldPath, PathStep
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.samples.hints import Hints, junctor_branches

ANY: Final = Structural(preserve_unknown_fields=True, nullable=True)
"""The schema of a preserved unknown field."""
MAX_SIZE: Final = 100_000
"""The `size_of` the largest value to generate. It is about as much as a request can hold."""
_CHARACTERS_PER_VALUE: Final = 32


def size_of(value: Json) -> int:
    """Count the values in a value, and long strings and keys as several. A value that is shared counts each time."""
    if isinstance(value, dict):
        return 1 + sum(len(key) // _CHARACTERS_PER_VALUE + size_of(child) for key, child in value.items())
    if isinstance(value, list):
        return 1 + sum(map(size_of, value))
    return 1 + len(value) // _CHARACTERS_PER_VALUE if isinstance(value, str) else 1


class Node:
    """The schema of one field or of a whole resource, with methods to navigate it and validate values against it.

    A resource's apiVersion, kind and metadata appear as properties even if the CRD does not declare them. ``source``
    is the node's JSON in the CRD, which also has the descriptions. It is needed only for `declared_children`.
    """

    def __init__(
        self,
        schema: Structural,
        kube: KubeVersion,
        parent: Node | None = None,
        step: PathStep = "",
        source: JsonObject | None = None,
    ) -> None:
        self.schema: Final = with_resource_fields(schema) if schema.embedded_resource else schema
        self.kube: Final = kube
        self.parent: Final = parent
        self.step: Final = step
        """The property name, `ANY_ITEM` or `ANY_KEY` that leads here from the parent."""
        self.source: Final = source or {}

    def replace(self, **keywords: Json) -> Node:
        """Return a copy of this schema node with some keywords changed, as in ``node.replace(max_length=3)``."""
        return Node(replace(self.schema, **keywords), self.kube, self.parent, self.step, self.source)

    @cached_property
    def field(self) -> FieldPath:
        """The path of the node's values in a custom resource, such as ``spec.ports[*]``."""
        return self.parent.field / self.step if self.parent else ROOT

    @cached_property
    def properties(self) -> dict[str, Node]:
        """The schemas of an object's declared properties, by name."""
        sources = self.source.get("properties") or {}
        children = self.schema.properties.items()
        return {name: Node(child, self.kube, self, name, sources.get(name)) for name, child in children}

    @cached_property
    def items(self) -> Node | None:
        """The schema of this list's items, or None if it has none.

        If the list preserves unknown fields, so does the returned schema.
        """
        if self.schema.items is None:
            return None
        items = Node(self.schema.items, self.kube, self, ANY_ITEM, self.source.get("items"))
        return items.replace(preserve_unknown_fields=True) if self.schema.preserve_unknown_fields else items

    @cached_property
    def values(self) -> Node | None:
        """The schema of a map's values or an object's undeclared fields, or None if those are pruned or forbidden."""
        schema = self.schema
        if schema.values:
            return Node(schema.values, self.kube, self, ANY_KEY, self.source.get("additionalProperties"))
        if schema.additional_properties:
            return Node(Structural(nullable=True), self.kube, self, ANY_KEY)
        preserves = schema.preserve_unknown_fields and schema.additional_properties is None
        return Node(ANY, self.kube, self, ANY_KEY) if preserves and schema.type in ("object", "") else None

    def child(self, step: PathStep) -> Node | None:
        """Return the schema one level down, or None if the server would prune a value there.

        ``step`` is a field name, an index or `ANY_ITEM` for a list's items, or `ANY_KEY` for a map's values.
        """
        if isinstance(step, str):
            return self.properties.get(step, self.values)
        return self.values if step is ANY_KEY else self.items

    def find(self, path: FieldPath) -> Node | None:
        """Return the schema of the nested field at ``path``, or None if the server would prune that field."""
        node: Node | None = self
        for step in path:
            node = node and node.child(step)
        return node

    @cached_property
    def children(self) -> dict[PathStep, Node]:
        """The schemas directly below this one.

        The keys are property names, `ANY_ITEM` for a list's items, and `ANY_KEY` for a map's values.
        """
        steps: list[PathStep] = [*self.properties, ANY_KEY if self.schema.values else ANY_ITEM]
        return {step: child for step in steps if (child := self.child(step))}

    @cached_property
    def subfields(self) -> dict[PathStep, Node]:
        """The `children`, apart from the apiVersion, kind and metadata of a resource."""
        if not self.schema.embedded_resource:
            return self.children
        return {step: child for step, child in self.children.items() if step not in RESOURCE_FIELDS}

    def descendants(self, path: FieldPath = ROOT) -> Iterator[tuple[FieldPath, Node]]:
        """Yield the path and the schema of all `subfields` at any depth, each before the fields inside it."""
        for step, child in self.subfields.items():
            yield path / step, child
            yield from child.descendants(path / step)

    @cached_property
    def declared_children(self) -> list[Node]:
        """The `children` that are written in the ``source``, in its order."""
        named = [self.properties[name] for name in self.source.get("properties") or ()]
        values = self.values if self.schema.values else None
        return [*named, *filter(None, (self.items, values))]

    def walk(self) -> Iterator[Node]:
        """Yield this node and its `declared_children` at any depth, each before the nodes inside it."""
        yield self
        for child in self.declared_children:
            yield from child.walk()

    def ancestors(self) -> Iterator[Node]:
        """Yield the enclosing nodes, innermost first."""
        if self.parent:
            yield self.parent
            yield from self.parent.ancestors()

    @property
    def is_free_form(self) -> bool:
        """Whether the field can hold any keys with any values."""
        return self.values is not None and self.schema.values is None

    @property
    def is_opaque(self) -> bool:
        """Whether the field is free-form and declares no subfields, so that its content is unknown."""
        return self.is_free_form and not self.subfields

    @cached_property
    def required(self) -> list[str]:
        """The fields that a client must send: those that are required and have no default."""
        return [name for name in self.schema.required if not self.schema.properties.get(name, ANY).has_default]

    @property
    def is_oversized(self) -> bool:
        """Whether even the smallest valid value is too large to generate, as with ``minItems: 1000000000``."""
        return self.least_size > MAX_SIZE

    @cached_property
    def least_size(self) -> int:
        """A lower bound for the `size_of` a valid value."""
        schema = self.schema
        if schema.enum:
            return min(map(size_of, schema.enum))
        if schema.type == "string":
            return 1 + (schema.min_length or 0) // _CHARACTERS_PER_VALUE
        if self.items:
            return 1 + (schema.min_items or 0) * self.items.least_size
        required = sum(child.least_size for name in set(self.required) if (child := self.child(name)))
        value_size = self.values.least_size if self.values and schema.values and not self.properties else 1
        count = (schema.min_properties or 0) if schema.type == "object" else 0
        return 1 + max(required, count * value_size)

    @cached_property
    def finite_values(self) -> list[Json]:
        """Every value that a boolean, or an enum of strings or integers, can have. Empty for other nodes."""
        schema = self.schema
        if schema.type == "boolean":
            return [True, False, None] if schema.nullable else [True, False]
        return list(schema.enum) if schema.type in ("string", "integer") else []

    @cached_property
    def hints(self) -> Hints:
        """Clues for generating sample values: the field names, constants and patterns that this schema node mentions.

        The schemas of nested fields are not searched.
        """
        return Hints.of(self.schema)

    @cached_property
    def relates_children(self) -> bool:
        """Whether this schema has a constraint that can span several fields or items, like a CEL rule or oneOf."""
        schema = self.schema
        counts_fields = schema.min_properties or schema.max_properties is not None
        return bool(schema.validations or schema.enum or counts_fields or any(junctor_branches(schema)))

    def count_errors(self, value: Json, old: Json = None) -> int:
        """Count the validation errors that ``value`` would have after defaulting. ``old`` is ``oldSelf`` in CEL."""
        try:
            value = self._defaulted(value)
            old = self._defaulted(old)
        except StatusError:  # The defaults make the value too large.
            return 1
        errors = [*self._validator.validate(value, ROOT), *self._unique_lists.validate(value)]
        if self._rules and not any(error.kind is ErrorKind.TYPE_INVALID for error in errors):
            errors += self._rules.validate_value(value, old, ROOT).errors
        return len(errors)

    def accepts(self, value: Json) -> bool:
        """Return whether a value is valid."""
        return not self.count_errors(value)

    def _defaulted(self, value: Json) -> Json:
        if isinstance(value, dict | list):
            value = deep_copy(value)
            pruning.drop_nulls(self.schema, value)
            self._defaulter.apply(value)
        return value

    @cached_property
    def _defaulter(self) -> Defaulter:
        return Defaulter(self.schema)

    @cached_property
    def _validator(self) -> Validator:
        return Validator(self.schema, self.kube)

    @cached_property
    def _unique_lists(self) -> UniqueLists:
        return UniqueLists(self.schema)

    @cached_property
    def _rules(self) -> SchemaRules | None:
        return SchemaRules.of(self.schema, self.kube, is_root=self.schema.embedded_resource)
