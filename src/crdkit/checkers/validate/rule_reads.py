"""Estimates from its text which fields a CEL rule of a CRD or an admission policy reads."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.checkers.dry_run.result import ValidationError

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
    is_computed: bool
    field_path: str = ""
    """Where a rule of a CRD reports its errors, relative to ``location``."""
    marker: str = ""
    """Text that all errors of a policy have."""

    def is_at(self, error: ValidationError, path: Sequence[str | int]) -> bool:
        """Return whether the rule runs on a value that contains ``path``, and would report that where ``error`` is."""
        start = path[: len(self.location)]
        if len(start) < len(self.location) or any(a not in ("*", b) for a, b in zip(self.location, start, strict=True)):
            return False
        reported, own = _WORD.findall(error.path.removeprefix("<nil>")), _WORD.findall(" ".join(map(str, start)))
        return self.marker in error.message and reported in (own, own + _WORD.findall(self.field_path))

    def reads(self, path: Sequence[str | int], *, is_present: bool) -> bool:
        """Return whether the rule names every field on the way to a value. ``has()`` counts only for an absent one."""
        text = _PRESENCE_TEST.sub("", self.expression) if is_present else self.expression
        words, rest = set(_WORD.findall(text)), path[len(self.location) :]
        unnamed = [name for name in rest if isinstance(name, str) and not words.issuperset(_WORD.findall(name))]
        return len(unnamed) <= len(_ANY_KEY.findall(text))


def may_depend_on(
    error: ValidationError, path: Sequence[str | int], rules: Sequence[Rule], *, is_present: bool
) -> bool:
    """Return whether an error may come from one of the ``rules`` that reads the value at ``path``."""
    nearby = [rule for rule in rules if rule.is_at(error, path)]
    named = [it for it in nearby if error.message.endswith(f": {it.message}") or f"'{it.message}'" in error.message]
    return any(it.reads(path, is_present=is_present) for it in named or [it for it in nearby if it.is_computed])


def schema_rules(schema: Json, location: tuple[str, ...] = ()) -> Iterator[Rule]:
    """Yield the validation rules in a valid CRD schema."""
    if not isinstance(schema, dict):
        return
    for rule in schema.get("x-kubernetes-validations") or ():
        is_computed = bool(rule.get("messageExpression")) or rule.get("reason") == "FieldValueDuplicate"
        message = (rule.get("message") or rule["rule"]).strip()
        yield Rule(location, rule["rule"], message, is_computed, rule.get("fieldPath", ""))
    for name, child in (schema.get("properties") or {}).items():
        yield from schema_rules(child, (*location, name))
    for keyword in ("items", "additionalProperties"):
        yield from schema_rules(schema.get(keyword), (*location, "*"))


def policy_rules(policy: JsonObject) -> Iterator[Rule]:
    """Yield the validations of a valid ValidatingAdmissionPolicy, each with the variables that it uses."""
    spec, marker = policy["spec"], f"ValidatingAdmissionPolicy '{policy['metadata']['name']}'"
    for validation in spec.get("validations") or ():
        text = validation["expression"]
        for variable in reversed(spec.get("variables") or ()):  # A variable can use only earlier ones.
            text += f" {variable['expression']}" if f"variables.{variable['name']}" in text else ""
        message = (validation.get("message") or validation["expression"]).strip()
        yield Rule((), text, message, bool(validation.get("messageExpression")), marker=marker)
