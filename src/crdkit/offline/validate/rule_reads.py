"""Estimates from its text which fields a CEL rule of a CRD or an admission policy reads."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.meta.types import Json, JsonObject
from crdkit.offline.dry_run.result import ValidationError

_WORD: Final = re.compile(r"[A-Za-z0-9]++")
_PRESENCE_TEST: Final = re.compile(r"\bhas\([\w. ]*+\)")
_ANY_KEY: Final = re.compile(r"\[ *+\??[A-Za-z]|\( *+\w++ *+, *+\w++ *+,")
"""An index that is not a constant, or a macro that binds the keys and values of a map."""


class Rule(NamedTuple):
    """A CEL expression, and how to recognize its errors."""

    location: tuple[str, ...]
    """The path of the value that the expression starts from, with ``*`` for any index or key."""
    expression: str
    message: str
    """The end of the message of an error that the rule causes, unless it is ``is_computed``."""
    start: str
    """A pattern for the start of such an error: its field path, or the name of its policy."""
    is_computed: bool

    def reads(self, path: Sequence[str | int], *, is_present: bool) -> bool:
        """Return whether the rule names every field on the way to a value. ``has()`` counts only for an absent one."""
        start, rest = path[: len(self.location)], path[len(self.location) :]
        if len(start) < len(self.location) or any(a not in ("*", b) for a, b in zip(self.location, start, strict=True)):
            return False
        text = _PRESENCE_TEST.sub("", self.expression) if is_present else self.expression
        words = set(_WORD.findall(text))
        unnamed = [name for name in rest if isinstance(name, str) and not words.issuperset(_WORD.findall(name))]
        return len(unnamed) <= len(_ANY_KEY.findall(text))


def suspects(rules: Sequence[Rule], error: ValidationError) -> list[Rule]:
    """Return the rules that may have caused an error."""
    text = str(error)
    nearby = [rule for rule in rules if re.match(rule.start, text)]
    named = [rule for rule in nearby if text.endswith(f": {rule.message}") or f"'{rule.message}'" in text]
    return named or [rule for rule in nearby if rule.is_computed]


def schema_rules(schema: Json, location: tuple[str, ...] = ()) -> Iterator[Rule]:
    """Yield the validation rules in a valid CRD schema."""
    if not isinstance(schema, dict):
        return
    for rule in schema.get("x-kubernetes-validations") or ():
        fields = r"\.?".join(r"\[[^\]]*+\]" if name == "*" else re.escape(name) for name in location)
        start = fields + r"[^ ]*: " if rule.get("fieldPath") else f"{fields or '(<nil>)?'}: "
        is_computed = bool(rule.get("messageExpression")) or rule.get("reason") == "FieldValueDuplicate"
        yield Rule(location, rule["rule"], (rule.get("message") or rule["rule"]).strip(), start, is_computed)
    for name, child in (schema.get("properties") or {}).items():
        yield from schema_rules(child, (*location, name))
    for keyword in ("items", "additionalProperties"):
        yield from schema_rules(schema.get(keyword), (*location, "*"))


def policy_rules(policy: JsonObject) -> Iterator[Rule]:
    """Yield the validations of a valid ValidatingAdmissionPolicy, each with the variables that it uses."""
    spec, start = policy["spec"], f".*ValidatingAdmissionPolicy '{re.escape(policy['metadata']['name'])}'"
    for validation in spec.get("validations") or ():
        text = validation["expression"]
        for variable in reversed(spec.get("variables") or ()):  # A variable can use only earlier ones.
            text += f" {variable['expression']}" if f"variables.{variable['name']}" in text else ""
        message = (validation.get("message") or validation["expression"]).strip()
        yield Rule((), text, message, start, bool(validation.get("messageExpression")))
