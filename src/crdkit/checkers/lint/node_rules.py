"""Lint rules that check the schema of each field separately, such as its pattern, enum, default or limits."""

import json
import re
from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.schema.list_types import is_set_of_objects
from crdkit.apimachinery.gocompat.regexp import split_alternatives
from crdkit.apimachinery.meta.paths import METADATA, ROOT, SPEC
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.checkers.lint.rules import Rules, Violation, effective, is_property, label, may_be_absent, schema_path
from crdkit.checkers.report.findings import Severity, field_label
from crdkit.checkers.samples.nodes import Node

_START_ANCHORS: Final = ("^", r"\A", "(?i)^", "(?s)^")
_END_ANCHORS: Final = ("$", r"\z")
_GROUP: Final = re.compile(r"\((?:\?[a-zA-Z-]*:)?(.*)\)", re.DOTALL)
_ANCHORED_START: Final = re.compile(r"(?:\(\?[a-zA-Z-]*[:)]|\()*(?:\^|\\A|\.[*+])")
_ANCHORED_END: Final = re.compile(r"(?<!\\)(?:\$|\\z|\.[*+])\)*\Z")
"""Unlike the plain anchors, these two also match inside groups, and take ``.*`` for an anchor."""
_DOCUMENTED_ABSENCE: Final = re.compile(
    r"\b(?:defaults?|omitted|unset|not\s+(?:set|specified)|mutually\s+exclusive)\b", re.IGNORECASE
)
_JSON_TYPES: Final[dict[str, tuple[type, ...]]] = {
    "string": (str,),
    "boolean": (bool,),
    "integer": (int, float),
    "number": (int, float),
    "array": (list,),
    "object": (dict,),
}


RULES: Final = Rules[Node]()


@RULES.rule(
    "pattern-alternation",
    why="An anchor applies only to its own alternative: ^on|off$ accepts 'onion'.",
    fix="Group the alternatives: ^(on|off)$.",
)
def pattern_alternation(node: Node) -> Iterator[Violation]:
    """Report patterns like ``^on|off$``, which look anchored but have an alternative that lacks ``^`` or ``$``."""
    pattern = effective(node, "pattern")
    if pattern and _is_anchored(pattern) and not all(map(_is_anchored, split_alternatives(pattern))):
        yield Violation(schema_path(node) / "pattern", f"an alternative in {_shown(pattern)} is not anchored")


def _shown(source: str) -> str:
    """Quote a pattern or a rule on one line, with its backslashes as they were written."""
    return repr(source).replace("\\\\", "\\")


def _branches(pattern: str) -> Iterator[str]:
    """Yield the alternatives of a pattern. One that is a group gives the alternatives inside it."""
    for alternative in split_alternatives(pattern):
        group = _GROUP.fullmatch(alternative)
        yield from split_alternatives(group[1]) if group else [alternative]


def _is_anchored(pattern: str) -> bool:
    return bool(_ANCHORED_START.match(pattern) and _ANCHORED_END.search(pattern))


@RULES.rule(
    "enum-type",
    why="A value of another type never matches. YAML reads unquoted yes, no, on and off as booleans.",
    fix="Quote the values or correct the type. For a list, move the enum to its items.",
)
def enum_type(node: Node) -> Iterator[Violation]:
    """Report enum values that do not have the field's type."""
    declared = node.source.get("type", "")
    values = [value for value in node.source.get("enum") or () if value is not None]
    expected = _JSON_TYPES.get(declared)
    if expected and (wrong := [json.dumps(value) for value in values if type(value) not in expected]):
        yield Violation(
            schema_path(node) / "enum", f"{label(node)} has type {declared}, but its enum has {abbreviate(wrong)}"
        )


@RULES.rule(
    "nullable-enum",
    why="The API server checks a null against the enum and rejects it, even if the enum lists null.",
    fix="Remove nullable, and have clients omit the value. With kube-rs, use skip_serializing_if.",
)
def nullable_enum(node: Node) -> Iterator[Violation]:
    """Report nullable fields with an enum, as kube-derive writes them for an ``Option``. They reject null."""
    if node.source.get("nullable") and node.source.get("enum"):
        yield Violation(schema_path(node) / "nullable", f"{label(node)} is nullable, but its enum rejects null")


@RULES.rule(
    "ignored-keyword",
    why="A keyword applies only to values of its own type, so the API server ignores it here.",
    fix="Use the keyword for this type, or correct the type. For a list, move the keyword to its items.",
)
def ignored_keyword(node: Node) -> Iterator[Violation]:
    """Report keywords that do not apply to the field's type, such as ``required`` on a list."""
    for keyword, value in node.source.items():
        if value is not None and effective(node, keyword) is None:
            yield Violation(schema_path(node) / keyword, f"{keyword} is ignored for the type of {label(node)}")


@RULES.rule(
    "default-under-optional",
    why="Defaults inside an object are not applied if the object itself is omitted.",
    fix="Add default: {} to the object, or describe what happens when it is omitted.",
)
def default_under_optional(node: Node) -> Iterator[Violation]:
    """Report a switch that is on by default, such as ``spec.tls.enabled``, but off if its parent is omitted."""
    if switches := [str(child.step) for child in _skipped_defaults(node) if _is_on(child)]:
        yield Violation(schema_path(node), f"omitting {label(node)} skips the default of {abbreviate(switches)}")


@RULES.rule("skipped-default", why=default_under_optional.why, fix=default_under_optional.fix, severity=Severity.NOTE)
def skipped_default(node: Node) -> Iterator[Violation]:
    """Report other defaults, such as for ``spec.log.level``, that are skipped if their parent is omitted."""
    if names := [str(child.step) for child in _skipped_defaults(node) if not _is_on(child)]:
        yield Violation(schema_path(node), f"omitting {label(node)} skips the default of {abbreviate(names)}")


def _is_on(node: Node) -> bool:
    return str(node.source["default"]).lower() in ("true", "enabled", "on")


def _skipped_defaults(node: Node) -> list[Node]:
    """Return the fields of an optional object that have a default.

    Many optional objects are meant to stay absent. A parent is therefore reported only if it is directly under
    ``spec``, has no required fields, and has a non-empty default for at least half of its fields.
    """
    if node.field != SPEC / node.step or not may_be_absent(node) or node.source.get("required"):
        return []
    if _DOCUMENTED_ABSENCE.search(node.source.get("description") or ""):
        return []
    children = node.declared_children
    defaulted = [child for child in children if is_property(child) and child.source.get("default")]
    return defaulted if 2 * len(defaulted) >= len(children) else []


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
                f"the rule {_shown(cel_rule.get('rule', ''))} has no message",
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
    if not pattern or (pattern.startswith(_START_ANCHORS) and pattern.endswith(_END_ANCHORS)):
        return
    if not all(map(_is_anchored, _branches(pattern))):
        yield Violation(
            schema_path(node) / "pattern", f"the pattern {_shown(pattern)} of {label(node)} is not anchored"
        )
