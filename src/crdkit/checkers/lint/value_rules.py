"""Lint rules for patterns, enums and defaults that probably do not do what their author intended."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat.regexp import split_alternatives
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.checkers.lint.rules import Rules, Violation, effective, is_property, label, may_be_absent, schema_path
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.report.formats import abbreviate
from crdkit.checkers.samples.nodes import Node

_START_ANCHOR: Final = re.compile(r"(?:\(\?[a-zA-Z-]*[:)]|\()*(?:\^|\\A|\.[*+])")
_END_ANCHOR: Final = re.compile(r"(?<!\\)(?:\$|\\z|\.[*+])\)*\Z")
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
        yield Violation(schema_path(node) / "pattern", f"an alternative in {pattern!r} is not anchored")


def _is_anchored(pattern: str) -> bool:
    return bool(_START_ANCHOR.match(pattern) and _END_ANCHOR.search(pattern))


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
