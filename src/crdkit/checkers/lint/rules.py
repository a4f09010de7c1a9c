"""The types that lint rules are built from."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import Final, Generic, NamedTuple, TypeVar

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, METADATA, ROOT, STATUS, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.checkers.report.findings import Severity, field_label

Target = TypeVar("Target")
_SET_BY_SERVER: Final = (ROOT / "apiVersion", ROOT / "kind", METADATA, METADATA / "name")
_KEYWORD_TYPES: Final = {
    **dict.fromkeys(("required", "properties", "additionalProperties", "minProperties", "maxProperties"), ("object",)),
    **dict.fromkeys(("items", "minItems", "maxItems"), ("array",)),
    **dict.fromkeys(("pattern", "minLength", "maxLength"), ("string", "int-or-string")),
    **dict.fromkeys(("minimum", "maximum", "multipleOf"), ("integer", "number", "int-or-string")),
    "format": ("string", "integer", "number", "int-or-string"),
}


class Violation(NamedTuple):
    """A problem that a lint rule found in a CRD.

    ``path`` locates it within an item of ``spec.versions``, or within the whole CRD if the rule checks whole CRDs.
    """

    path: FieldPath
    message: str
    details: JsonObject | None = None
    """The proof of the problem, such as an example."""


@record
class Rule(Generic[Target]):
    """A lint rule with its rationale and suggested fix. ``check`` takes a schema node, a version or a CRD."""

    id: str
    why: str
    fix: str
    check: Callable[[Target], Iterator[Violation]]
    severity: Severity
    """Warning for a likely bug; note for a style rule, which runs only on request."""


class Rules(list[Rule[Target]]):
    """The lint rules for one kind of target, in the order in which they are defined."""

    def rule(
        self, name: str, *, why: str, fix: str, severity: Severity = Severity.WARNING
    ) -> Callable[[Callable[[Target], Iterator[Violation]]], Rule[Target]]:
        """Return a decorator that turns a check function into a `Rule` and adds it to this list."""

        def add(check: Callable[[Target], Iterator[Violation]]) -> Rule[Target]:
            self.append(Rule(name, why, fix, check, severity))
            return self[-1]

        return add


@record
class Node:
    """The schema of one field, as lint rules see it.

    ``field`` is its path in a custom resource, such as ``spec.ports[*]``. ``path`` is where the schema is written in
    the CRD version, such as ``schema.openAPIV3Schema.properties[spec]``.
    """

    schema: JsonObject
    path: FieldPath
    field: FieldPath
    parent: Node | None = None
    name: str = ""
    """The property name; empty for the root, list items and map values."""

    @property
    def label(self) -> str:
        """The field as messages name it."""
        return field_label(self.field)

    @property
    def may_be_absent(self) -> bool:
        """Whether an object can lack this field: it is optional, has no default and is not set by the server."""
        if self.parent is None or not self.name or self.field in _SET_BY_SERVER:
            return False
        return self.schema.get("default") is None and self.name not in (self.parent.schema.get("required") or ())

    @property
    def is_status(self) -> bool:
        """Whether this node is the object's status or part of it."""
        return self.field.is_within(STATUS)

    @property
    def is_root(self) -> bool:
        """Whether this node is the top-level schema of the custom resource."""
        return self.parent is None

    @property
    def rules(self) -> Sequence[JsonObject]:
        """The node's x-kubernetes-validations."""
        rules: Sequence[JsonObject] = self.schema.get("x-kubernetes-validations") or ()
        return rules

    def effective(self, keyword: str) -> Json:
        """Return a keyword's value, or None if it is not set or the API server ignores it for the node's type."""
        declared = "int-or-string" if self.schema.get("x-kubernetes-int-or-string") else self.schema.get("type")
        return (
            self.schema.get(keyword) if not declared or declared in _KEYWORD_TYPES.get(keyword, (declared,)) else None
        )

    def ancestors(self) -> Iterator[Node]:
        """Yield the enclosing nodes, innermost first."""
        if self.parent is not None:
            yield self.parent
            yield from self.parent.ancestors()

    def children(self) -> Iterator[Node]:
        """Yield the schemas of the properties, list items and map values."""
        for name, schema in (self.schema.get("properties") or {}).items():
            yield Node(schema or {}, (self.path / "properties").key(name), self.field / name, self, name)
        items, values = self.schema.get("items"), self.schema.get("additionalProperties")
        if isinstance(items, dict):
            yield Node(items, self.path / "items", self.field / ANY_ITEM, self)
        if isinstance(values, dict):
            yield Node(values, self.path / "additionalProperties", self.field / ANY_KEY, self)

    def walk(self) -> Iterator[Node]:
        """Yield this node and all its descendants.

        The nodes of the sample generator lack the descriptions and the locations in the CRD, which lint needs.
        """
        yield self
        for node in self.children():
            yield from node.walk()


def root(version: CRDVersion) -> Node:
    """Return the root node of a version's schema."""
    return Node(version.schema, ROOT / "schema" / "openAPIV3Schema", ROOT)
