"""Compares the CEL validation rules of one field between an old and a new schema."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.diff.changes import Difference, Probe, Verdict, compatible_if
from crdkit.checkers.diff.implication import is_implied
from crdkit.checkers.diff.terms import IMMUTABLE, OLD_SELF, Term, parse_term, subterms
from crdkit.checkers.samples.hints import Hints
from crdkit.checkers.samples.nodes import Node, SchemaPath


class _Rule(NamedTuple):
    """A CEL rule in the form used for comparing schemas. White space and error messages do not affect equality."""

    term: Term
    optional_old_self: bool

    @property
    def is_transition(self) -> bool:
        return OLD_SELF in subterms(self.term)


def compare_rules(
    old: Node, new: Node, path: SchemaPath, altered: set[str], was_immutable: Callable[[], bool]
) -> Iterator[Difference]:
    """Yield the CEL rules of a field that the new schema adds, removes, or gives different error details.

    An added rule is compatible if the old schema already guarantees that it passes. That guarantee does not hold for
    a rule that reads a field in ``altered``. Those are the nested fields whose values the new schema may change, for
    example through a new default. ``was_immutable`` returns whether a parent's old rule kept the field from changing.
    """
    if old.schema.validations == new.schema.validations:
        return
    before, after = _rules(old), _rules(new)
    for rule, spec in after.items():
        if rule in before:
            if spec | {"rule": ""} != before[rule] | {"rule": ""}:
                yield Difference(path, Verdict.COMPATIBLE, f"error details changed for rule {_source(spec)}")
        elif spec not in old.schema.validations:
            probe = _probe(old, new, path, rule, spec)
            # A transition rule does not run on create, so it cannot justify a rule that does.
            premises = [
                known.term
                for known in before
                if not known.optional_old_self and (rule.is_transition or not known.is_transition)
            ]
            safe = not (rule.optional_old_self or altered & probe.hints.fields) and is_implied(rule.term, premises, old)
            safe = safe or (rule.term in IMMUTABLE and not (rule.optional_old_self or altered) and was_immutable())
            if safe:
                probe = replace(probe, attempts=50)  # only a cross-check
            yield Difference(path, compatible_if(safe), f"rule added: {_source(spec)}", probe)
    for rule, spec in before.items():
        if rule not in after and spec not in new.schema.validations:
            yield Difference(path, Verdict.COMPATIBLE, f"rule removed: {_source(spec)}")


def _rules(node: Node) -> dict[_Rule, JsonObject]:
    return {
        _Rule(parse_term(spec["rule"]), bool(spec.get("optionalOldSelf"))): spec for spec in node.schema.validations
    }


def _source(spec: JsonObject) -> str:
    return " ".join(spec["rule"].split())


def _probe(old: Node, new: Node, path: SchemaPath, rule: _Rule, spec: JsonObject) -> Probe:
    with_rule, without_rule = new.replace(validations=(spec,)), new.replace(validations=())
    replaced = tuple(known for known in old.schema.validations if known not in new.schema.validations)
    hints = Hints.of(old.replace(validations=(spec, *replaced)).schema)
    if not hints.fields:  # the rule compares whole values, as self == oldSelf does
        hints.fields.update((old.items or old).properties)
    return Probe(
        path,
        lambda value, previous: with_rule.count_errors(value, previous) > without_rule.count_errors(value, previous),
        hints,
        transition=rule.is_transition,
    )
