"""Lint rules that check the schema of each field separately, such as for a list that lacks ``maxItems``."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.schema.list_types import is_set_of_objects
from crdkit.apimachinery.meta.paths import METADATA, ROOT
from crdkit.checkers.lint.rules import Rules, Violation, effective, label, schema_path
from crdkit.checkers.report.findings import Severity, field_label
from crdkit.checkers.report.formats import abbreviate
from crdkit.checkers.samples.nodes import Node

_START_ANCHORS: Final = ("^", r"\A", "(?i)^", "(?s)^")
_END_ANCHORS: Final = ("$", r"\z")
RULES: Final = Rules[Node]()


@RULES.rule(
    "unbounded-rule",
    why="Without a limit, cost estimation assumes as many items as fit in a request, which can exceed the budget.",
    fix="Set maxItems on the list or maxProperties on the map.",
    severity=Severity.NOTE,
)
def unbounded_rule(node: Node) -> Iterator[Violation]:
    """Report lists and maps that contain CEL rules but have no size limit."""
    schema = node.source
    unbounded_list = schema.get("type") == "array" and "maxItems" not in schema
    unbounded_map = isinstance(schema.get("additionalProperties"), dict) and "maxProperties" not in schema
    if (unbounded_list or unbounded_map) and any(child.schema.validations for child in node.walk()):
        container, limit = ("list", "maxItems") if unbounded_list else ("map", "maxProperties")
        yield Violation(schema_path(node), f"the {container} {label(node)} has rules but no {limit}")


@RULES.rule(
    "rule-without-message",
    why="Without a message, users see the rule's CEL source as the error.",
    fix="Add a message or messageExpression that states the requirement.",
    severity=Severity.NOTE,
)
def rule_without_message(node: Node) -> Iterator[Violation]:
    """Report CEL rules with neither message nor messageExpression."""
    for index, cel_rule in enumerate(node.schema.validations):
        if not cel_rule.get("message") and not cel_rule.get("messageExpression"):
            yield Violation(
                (schema_path(node) / "x-kubernetes-validations").index(index),
                f"the rule {cel_rule.get('rule')!r} has no message",
            )


@RULES.rule(
    "preserve-unknown-root",
    why="Misspelled top-level fields are stored without a warning.",
    fix="Declare the fields, and set x-kubernetes-preserve-unknown-fields only on free-form values.",
    severity=Severity.NOTE,
)
def preserve_unknown_root(node: Node) -> Iterator[Violation]:
    """Report a root schema that disables pruning."""
    if node.parent is None and node.source.get("x-kubernetes-preserve-unknown-fields"):
        yield Violation(
            schema_path(node) / "x-kubernetes-preserve-unknown-fields", "unknown fields are preserved at the root"
        )


@RULES.rule(
    "default-under-nullable",
    why="An explicit null in a nullable field is kept, so neither its default nor nested defaults apply.",
    fix="Remove nullable so that null is defaulted, or remove the default.",
    severity=Severity.NOTE,
)
def default_under_nullable(node: Node) -> Iterator[Violation]:
    """Report defaults on or under a nullable field, which are not applied when the field is set to null."""
    if not node.source.get("nullable"):
        return
    if node.source.get("default") is not None:
        yield Violation(
            schema_path(node) / "default", f"null is allowed at {label(node)} and is not replaced by the default"
        )
    for name, child in (node.source.get("properties") or {}).items():
        if (child or {}).get("default") is not None:
            path = (schema_path(node) / "properties").key(name) / "default"
            yield Violation(
                path, f"{label(node)} may be null, and then {field_label(node.field / name)} does not get its default"
            )


@RULES.rule(
    "object-without-fields",
    why="If an object's schema declares no fields, all its content is pruned.",
    fix="Add properties, additionalProperties or x-kubernetes-preserve-unknown-fields.",
    severity=Severity.NOTE,
)
def object_without_fields(node: Node) -> Iterator[Violation]:
    """Report object schemas that declare no fields, so that everything a user puts in the object is pruned."""
    schema = node.source
    keywords = (
        "properties",
        "additionalProperties",
        "x-kubernetes-preserve-unknown-fields",
        "x-kubernetes-embedded-resource",
    )
    if (
        schema.get("type") == "object"
        and not any(schema.get(key) for key in keywords)
        and node.field not in (ROOT, METADATA)
    ):
        yield Violation(schema_path(node), f"all fields of {label(node)} are pruned")


@RULES.rule(
    "list-without-type",
    why="Server-side apply treats the list as atomic, so field managers cannot own separate items.",
    fix="Set x-kubernetes-list-type to map (with x-kubernetes-list-map-keys), set or atomic.",
    severity=Severity.NOTE,
)
def list_without_type(node: Node) -> Iterator[Violation]:
    """Report lists without x-kubernetes-list-type. All such lists in a CRD version are combined into one finding."""
    if node.parent:
        return
    lists = (child for child in node.walk() if child.source.get("type") == "array")
    if untyped := [child for child in lists if "x-kubernetes-list-type" not in child.source]:
        yield Violation(
            schema_path(untyped[0]), f"no x-kubernetes-list-type on {abbreviate([label(child) for child in untyped])}"
        )


@RULES.rule(
    "set-of-objects",
    why="The API server accepts the CRD, but server-side apply fails for every object that has an item in the list.",
    fix="Use the list type map with x-kubernetes-list-map-keys, or atomic.",
)
def set_of_objects(node: Node) -> Iterator[Violation]:
    """Report lists of the type ``set`` whose items are objects or lists."""
    if is_set_of_objects(node.schema):
        item_type = node.source["items"]["type"]
        yield Violation(schema_path(node) / "x-kubernetes-list-type", f"{label(node)} is a set of {item_type}s")


@RULES.rule(
    "int-or-string-without-pattern",
    why="Only the type is validated, so 'banana' is accepted as well as '25%'.",
    fix="Add a pattern; it applies only to strings.",
    severity=Severity.NOTE,
)
def int_or_string_without_pattern(node: Node) -> Iterator[Violation]:
    """Report int-or-string fields that accept any string."""
    schema = node.source
    if schema.get("x-kubernetes-int-or-string") and not schema.get("pattern") and not _branch_has(node, "pattern"):
        yield Violation(schema_path(node), f"{label(node)} accepts any string")


def _branch_has(node: Node, keyword: str) -> bool:
    branches = [branch for combinator in ("allOf", "anyOf", "oneOf") for branch in node.source.get(combinator) or ()]
    return any(keyword in (branch or {}) for branch in branches)


@RULES.rule(
    "enum-with-empty-string",
    why="Go clients can send an empty string for an unset field, and this enum accepts it.",
    fix="Remove the empty string and make the field optional, unless it is a meaningful value.",
    severity=Severity.NOTE,
)
def enum_with_empty_string(node: Node) -> Iterator[Violation]:
    """Report enums that allow the empty string."""
    if "" in (node.source.get("enum") or ()):
        yield Violation(schema_path(node) / "enum", f'{label(node)} may be ""')


@RULES.rule(
    "required-but-undefined",
    why="The field is pruned before validation, so the requirement can never be met.",
    fix="Add the field to properties, or remove it from required.",
)
def required_but_undefined(node: Node) -> Iterator[Violation]:
    """Report required fields that are missing from properties."""
    schema = node.source
    if schema.get("additionalProperties") or schema.get("x-kubernetes-preserve-unknown-fields"):
        return
    implied = (
        {"apiVersion", "kind", "metadata"}
        if node.parent is None or schema.get("x-kubernetes-embedded-resource")
        else set()
    )
    for name in effective(node, "required") or ():
        if name not in (schema.get("properties") or {}) and name not in implied:
            yield Violation(
                schema_path(node) / "required",
                f"{field_label(node.field / name)} is required but missing from properties",
            )


@RULES.rule(
    "pattern-unanchored",
    why="A pattern can match any substring: [a-z]+ accepts '!!a!!'.",
    fix="Start the pattern with ^ and end it with $; use .* to allow any prefix or suffix.",
    severity=Severity.NOTE,
)
def pattern_unanchored(node: Node) -> Iterator[Violation]:
    """Report patterns that lack ``^`` or ``$``, and so accept any string that merely contains a match."""
    pattern = effective(node, "pattern")
    if pattern and not (pattern.startswith(_START_ANCHORS) and pattern.endswith(_END_ANCHORS)):
        yield Violation(schema_path(node) / "pattern", f"the pattern {pattern!r} of {label(node)} is not anchored")
