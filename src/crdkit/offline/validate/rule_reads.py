"""Estimates from its text which fields a CEL rule of a CRD or an admission policy reads."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.meta.types import Json, JsonObject
from crdkit.meta.values import string_at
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
    phrases: tuple[str, ...]
    """An error that this rule causes has one of these in its message."""

    def may_have_caused(self, error: ValidationError) -> bool:
        """Return whether an error looks like this rule's."""
        return any(phrase in str(error) for phrase in self.phrases)

    def reads(self, path: Sequence[str | int], *, is_present: bool) -> bool:
        """Return whether the rule names every field on the way to a value. ``has()`` counts only for an absent one."""
        start, rest = path[: len(self.location)], path[len(self.location) :]
        if len(start) < len(self.location) or any(a not in ("*", b) for a, b in zip(self.location, start, strict=True)):
            return False
        text = _PRESENCE_TEST.sub("", self.expression) if is_present else self.expression
        words = set(_WORD.findall(text))
        unnamed = [name for name in rest if isinstance(name, str) and not words.issuperset(_WORD.findall(name))]
        return len(unnamed) <= len(_ANY_KEY.findall(text))


def schema_rules(schema: Json, location: tuple[str, ...] = ()) -> Iterator[Rule]:
    """Yield the validation rules in a valid CRD schema."""
    if not isinstance(schema, dict):
        return
    for rule in schema.get("x-kubernetes-validations") or ():
        phrases = [(rule.get("message") or rule["rule"]).strip()]
        if rule.get("messageExpression"):  # The message is computed, so only the error's path is known.
            phrases.append(next((name for name in reversed(location) if name != "*"), ""))
        yield Rule(location, rule["rule"], tuple(phrases))
    for name, child in (schema.get("properties") or {}).items():
        yield from schema_rules(child, (*location, name))
    for keyword in ("items", "additionalProperties"):
        yield from schema_rules(schema.get(keyword), (*location, "*"))


def policy_rules(policy: JsonObject) -> Iterator[Rule]:
    """Yield the validations of a valid ValidatingAdmissionPolicy, each with the variables that it uses."""
    spec = policy["spec"]
    for validation in spec.get("validations") or ():
        text = validation["expression"]
        phrases = [text.strip(), (validation.get("message") or text).strip()]
        if validation.get("messageExpression"):
            phrases.append(f"ValidatingAdmissionPolicy '{string_at(policy, 'metadata', 'name')}'")
        for variable in reversed(spec.get("variables") or ()):  # A variable can use only earlier ones.
            text += f" {variable['expression']}" if f"variables.{variable['name']}" in text else ""
        yield Rule((), text, tuple(phrases))
