"""Finds the CEL rule of a CRD or an admission policy that has caused an error, and the fields that it depends on."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at
from crdkit.checkers.dry_run.result import ValidationError

_PATH_WORD: Final = re.compile(r"[A-Za-z0-9]++")


class Rule(NamedTuple):
    """A CEL expression, and how to recognize its errors."""

    location: tuple[str, ...]
    """The path of the value that the expression starts from, with ``*`` for any index or key."""
    expression: str
    message: str
    """The end of the message of an error that the rule causes, unless it is ``is_computed``."""
    is_computed: bool
    field_path: str = ""
    """Where the rule's errors are reported, relative to ``location``."""
    marker: str = ""
    """Text that all errors of a policy have."""
    variables: tuple[tuple[str, str], ...] = ()
    """The name and expression of each variable of a policy."""
    conditions: tuple[str, ...] = ()
    """The expressions that decide whether a policy applies."""

    def is_at(self, error: ValidationError, path: Sequence[str | int]) -> bool:
        """Return whether the rule runs on a value that contains ``path``, and would report that where ``error`` is."""
        start = path[: len(self.location)]
        if len(start) < len(self.location) or self.marker not in error.message:
            return False
        if any(expected not in ("*", part) for expected, part in zip(self.location, start, strict=True)):
            return False
        reported = _PATH_WORD.findall(error.path.removeprefix("<nil>"))
        own = _PATH_WORD.findall(" ".join(map(str, start)))
        return reported in (own, own + _PATH_WORD.findall(self.field_path))

    def is_named_in(self, error: ValidationError) -> bool:
        """Return whether an error has the rule's message, or quotes the rule because it could not be evaluated."""
        if error.message.endswith(f": {self.message}"):
            return True
        return f"'{self.message}'" in error.message or f"'{self.expression}'" in error.message

    def reads(self, path: Sequence[str | int], *, is_present: bool) -> bool:
        """Return whether the rule may read the value at a path. ``has()`` counts only for an absent one."""
        from crdkit.checkers.validate.unknown_values import cel_reads  # noqa: PLC0415 (start-up time)

        reads = cel_reads.find((self.expression, *self.conditions), self.variables)
        return reads.includes(path[len(self.location) :], is_present=is_present)


def possible_causes(error: ValidationError, rules: Sequence[Rule]) -> list[Rule]:
    """Return the rules that an error names, or else those whose messages are computed."""
    named = [rule for rule in rules if rule.is_named_in(error)]
    return named or [rule for rule in rules if rule.is_computed]


def may_depend_on(
    error: ValidationError, path: Sequence[str | int], rules: Sequence[Rule], *, is_present: bool
) -> bool:
    """Return whether an error may come from one of the ``rules`` that reads the value at ``path``."""
    nearby = [rule for rule in rules if rule.is_at(error, path)]
    return any(rule.reads(path, is_present=is_present) for rule in possible_causes(error, nearby))


def schema_rules(schema: Json, location: tuple[str, ...] = ()) -> Iterator[Rule]:
    """Yield the validation rules in a valid CRD schema."""
    if not isinstance(schema, dict):
        return
    for rule in items_at(schema, "x-kubernetes-validations"):
        is_computed = bool(rule.get("messageExpression")) or rule.get("reason") == "FieldValueDuplicate"
        message = (rule.get("message") or rule["rule"]).strip()
        yield Rule(location, rule["rule"], message, is_computed, rule.get("fieldPath", ""))
    for name, child in (schema.get("properties") or {}).items():
        yield from schema_rules(child, (*location, name))
    for keyword in ("items", "additionalProperties"):
        yield from schema_rules(schema.get(keyword), (*location, "*"))


def policy_rules(policy: JsonObject) -> Iterator[Rule]:
    """Yield the validations of a valid ValidatingAdmissionPolicy."""
    marker = f"ValidatingAdmissionPolicy '{policy['metadata']['name']}'"
    variables = tuple((variable["name"], variable["expression"]) for variable in items_at(policy, "spec", "variables"))
    conditions = tuple(condition["expression"] for condition in items_at(policy, "spec", "matchConditions"))
    for validation in items_at(policy, "spec", "validations"):
        expression = validation["expression"]
        message = (validation.get("message") or expression).strip()
        is_computed = bool(validation.get("messageExpression"))
        yield Rule((), expression, message, is_computed, marker=marker, variables=variables, conditions=conditions)
