"""The types that lint rules are built from, and the facts about a schema node that several rules need."""

from collections.abc import Callable, Iterator
from functools import lru_cache
from typing import Final, NamedTuple

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apiextensions.schema import structural
from crdkit.apimachinery.meta.paths import ANY_ITEM, METADATA, ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.checkers.report.findings import Severity, field_label
from crdkit.checkers.samples.nodes import Node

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
class LintRule[Checked]:
    """A lint rule with its rationale and suggested fix. ``check`` takes a schema node, a version or a CRD."""

    id: str
    why: str
    fix: str
    check: Callable[[Checked], Iterator[Violation]]
    severity: Severity
    """Warning for a likely bug; note for a style rule, which runs only on request."""


class Rules[Checked](list[LintRule[Checked]]):
    """The lint rules for one kind of target, in the order in which they are defined."""

    def rule(
        self, name: str, *, why: str, fix: str, severity: Severity = Severity.WARNING
    ) -> Callable[[Callable[[Checked], Iterator[Violation]]], LintRule[Checked]]:
        """Return a decorator that turns a check function into a `LintRule` and adds it to this list."""

        def add(check: Callable[[Checked], Iterator[Violation]]) -> LintRule[Checked]:
            self.append(LintRule(name, why, fix, check, severity))
            return self[-1]

        return add


@lru_cache(maxsize=1)  # Several rules walk the same version in turn.
def root(version: CRDVersion) -> Node:
    """Return the root node of a version's schema."""
    return Node(structural.build(version.schema), version.crd.kube, source=version.schema)


def schema_path(node: Node) -> FieldPath:
    """Return where a node is written in its CRD version, such as ``schema.openAPIV3Schema.properties[spec]``."""
    if node.parent is None:
        return ROOT / "schema" / "openAPIV3Schema"
    if isinstance(node.step, str):
        return (schema_path(node.parent) / "properties").key(node.step)
    return schema_path(node.parent) / ("items" if node.step is ANY_ITEM else "additionalProperties")


def label(node: Node) -> str:
    """Return a node's field as messages name it."""
    return field_label(node.field)


def is_property(node: Node) -> bool:
    """Return whether a node is a named field of an object, unlike the root, list items and map values."""
    return isinstance(node.step, str) and bool(node.step)


def may_be_absent(node: Node) -> bool:
    """Return whether an object can lack a field: it is optional, has no default and is not set by the server."""
    if node.parent is None or not is_property(node) or node.field in _SET_BY_SERVER:
        return False
    return not node.schema.has_default and node.step not in (node.parent.source.get("required") or ())


def effective(node: Node, keyword: str) -> Json:
    """Return a keyword's value, or None if it is not set or the API server ignores it for the node's type."""
    declared = "int-or-string" if node.schema.int_or_string else node.schema.type
    is_applied = not declared or declared in _KEYWORD_TYPES.get(keyword, (declared,))
    return node.source.get(keyword) if is_applied else None
