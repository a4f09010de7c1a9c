"""Compares the CEL validation rules of one field between an old and a new schema.

Removing a rule is always compatible. Adding a rule is compatible if the old schema and the old rules *guarantee* it,
which means that it passes for every value that they accept. Otherwise the rule gets a `Probe`, which guides the search
for a value that it rejects. An edited rule is treated as a removed rule and an added rule, but reported as one change.

A *transition rule* uses ``oldSelf``, and runs only on updates unless it sets ``optionalOldSelf``. A rule's ``spec`` is
its entry in ``x-kubernetes-validations``, and its ``term`` is the parsed expression.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import product
from typing import NamedTuple

from crdkit.apimachinery.meta.paths import FieldPath, Wildcard
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.cel_terms import (
    EQUALITY,
    IMMUTABLE,
    OLD_SELF,
    SELF,
    Term,
    parse_term,
    read_paths,
    selection,
    subterms,
)
from crdkit.checkers.diff.changes import Difference, Probe, Verdict, compatible_if
from crdkit.checkers.diff.expressions.implication import is_implied
from crdkit.checkers.samples.hints import Hints
from crdkit.checkers.samples.nodes import Node


class _Rule(NamedTuple):
    """A CEL rule in the form used for comparing schemas. White space and error messages do not affect equality."""

    term: Term
    optional_old_self: bool

    @property
    def is_transition(self) -> bool:
        return OLD_SELF in subterms(self.term)


class _Edit(NamedTuple):
    """The CEL rules of a field that were ``removed``, and the rules that were ``added`` in their place."""

    removed: list[_Rule]
    added: list[_Rule]


def compare_rules(
    old: Node, new: Node, path: FieldPath, altered: set[str], was_immutable: Callable[[], bool]
) -> Iterator[Difference]:
    """Yield the CEL rules of a field that the new schema adds, replaces, removes, or gives different error details.

    ``altered`` names the fields, at or below ``path``, whose value or type can differ under the new schema although a
    client sends the same object. For example, ``a`` is altered if it gets a default: a rule then sees a value where it
    saw none. A proof from the old schema says nothing about such a field.

    ``was_immutable`` returns whether a parent's old rule kept the field from changing.
    """
    if old.schema.validations == new.schema.validations:
        return
    before, after = _rules(old), _rules(new)
    for rule, spec in after.items():
        if rule in before and spec | {"rule": ""} != before[rule] | {"rule": ""}:
            yield Difference(path, Verdict.COMPATIBLE, f"error details changed for rule {rule_source(spec)}")
    # A rule with a map literal never parses to an equal term, so the specs are compared as well.
    added = [rule for rule, spec in after.items() if rule not in before and spec not in old.schema.validations]
    removed = [rule for rule, spec in before.items() if rule not in after and spec not in new.schema.validations]
    for edit in _edits(removed, added):
        message = _describe([before[rule] for rule in edit.removed], [after[rule] for rule in edit.added])
        unproven = [
            rule
            for rule in edit.added
            if not _is_guaranteed(rule, after[rule], old, new, altered, was_immutable=was_immutable)
        ]
        probe = None
        if unproven:
            probe = _probe(old, new, path, {rule: after[rule] for rule in unproven})
        elif edit.added:
            # The analysis says that every object that was valid also passes the added rules. In case the analysis is
            # wrong, a short search still looks for an object that they reject, which would make the change breaking.
            # The search gets only a tenth of the usual 500 attempts, since a search that finds nothing is the slowest.
            probe = replace(_probe(old, new, path, {rule: after[rule] for rule in edit.added}), attempts=50)
        sources = tuple(rule_source(after[rule]) for rule in unproven)
        yield Difference(path, compatible_if(not unproven), message, probe, unproven_rules=sources)


def _rules(node: Node) -> dict[_Rule, JsonObject]:
    """Return the specs of a field's CEL rules, keyed by the form in which rules are compared."""
    return {
        _Rule(parse_term(spec["rule"]), bool(spec.get("optionalOldSelf"))): spec for spec in node.schema.validations
    }


def _edits(removed: list[_Rule], added: list[_Rule]) -> list[_Edit]:
    """Group the removed and the added rules of a field by what replaces what. This does not affect their verdicts.

    An added rule replaces the removed rule that it resembles most. A removed rule that is left over joins the added
    rule that it resembles most. For example, splitting ``self.a > 0 && self.b > 0`` into two rules is one edit, and so
    is joining them again.
    """
    edits: dict[_Rule, _Edit] = {}
    edit_of = {}
    for rule in added:
        original = _most_similar(rule, removed)
        edit = edits.setdefault(original or rule, _Edit([original] if original else [], []))
        edit.added.append(rule)
        edit_of[rule] = edit
    for rule in removed:
        if rule in edits:
            continue
        if successor := _most_similar(rule, added):
            edit_of[successor].removed.append(rule)
        else:
            edits[rule] = _Edit([rule], [])
    return list(edits.values())


def _most_similar(rule: _Rule, others: list[_Rule]) -> _Rule | None:
    """Return the rule among ``others`` that has the largest share of subexpressions in common with ``rule``.

    Only rules that read a common field are considered, so ``self.b > 0`` does not count as an edit of ``self.a > 0``.
    Returns None if there is no such rule.
    """
    parts = set(subterms(rule.term))

    def similarity(other: _Rule) -> float:
        other_parts = set(subterms(other.term))
        return len(parts & other_parts) / len(parts | other_parts)

    def is_related(other: _Rule) -> bool:
        pairs = product(read_paths(rule.term), read_paths(other.term))
        return any(path.is_within(other_path) or other_path.is_within(path) for path, other_path in pairs)

    return max(filter(is_related, others), key=similarity, default=None)


def _describe(removed: Sequence[JsonObject], added: Sequence[JsonObject]) -> str:
    if not removed:
        return f"rule added: {rule_source(added[0])}"
    if not added:
        return f"rule removed: {rule_source(removed[0])}"
    before = " and ".join(map(_quoted, removed))
    after = " and ".join(map(_quoted, added))
    return f"{'rule' if len(removed) == 1 else 'rules'} changed from {before} to {after}"


def _quoted(spec: JsonObject) -> str:
    return f"`{rule_source(spec)}`" + (" with optionalOldSelf" if spec.get("optionalOldSelf") else "")


def rule_source(spec: JsonObject) -> str:
    """Return the expression of a rule on one line."""
    return " ".join(spec["rule"].split())


def _is_guaranteed(
    rule: _Rule, spec: JsonObject, old: Node, new: Node, altered: set[str], *, was_immutable: Callable[[], bool]
) -> bool:
    """Return whether a new rule provably passes for every value that the old schema and its rules accept.

    The proof of `is_implied` reasons about the old schema, so it is only valid if the rule sees the same values under
    the new schema. These rules are therefore never guaranteed:

    - A rule with ``optionalOldSelf``, whose ``oldSelf`` is an optional value that the proof does not model.
    - A rule that reads an ``altered`` field. ``!has(self.a)`` held while ``a`` was pruned, but fails if the new schema
      adds ``a`` with a default.
    - A rule that compares values while a list type changes. ``[1, 2]`` equals ``[2, 1]`` only in a set or a map list.

    ``self == oldSelf`` needs no proof if a parent's rule already made the field immutable, and nothing is altered.
    """
    if rule.optional_old_self:
        return False
    if rule.term in IMMUTABLE and not altered and was_immutable():
        return True
    if altered & (_hints(old, [spec]).fields | _compared_fields(rule, old)):
        return False
    if _equality_differs(old, new) and any(term[0] in (*EQUALITY, "@in") for term in subterms(rule.term)):
        return False
    # A transition rule does not run on create, so it cannot be a premise for a rule that runs on create.
    premises = [
        known.term
        for known in _rules(old)
        if not known.optional_old_self and (rule.is_transition or not known.is_transition)
    ]
    return is_implied(rule.term, premises, old)


def _equality_differs(old: Node, new: Node) -> bool:
    """Return whether the list type changes for a field, its items or its map values. It decides if order matters."""
    if (old.schema.list_type or "atomic") != (new.schema.list_type or "atomic"):
        return True
    elements = ((old.children.get(step), new.children.get(step)) for step in Wildcard)
    return any(before and after and _equality_differs(before, after) for before, after in elements)


def _compared_fields(rule: _Rule, node: Node) -> set[str]:
    """Return the names of all fields inside the objects and lists that a rule compares as a whole.

    For example, ``self.tls == oldSelf.tls`` depends on every field of ``tls`` without naming any.
    """
    operands = (operand for term in subterms(rule.term) if term[0] in EQUALITY for operand in term[1:])
    pending = [node.find(names) for start, names in map(selection, operands) if start in (SELF, OLD_SELF)]
    names: set[str] = set()
    while pending:
        if compared := pending.pop():
            names.update(compared.properties)
            pending += compared.children.values()
    return names


def _hints(old: Node, specs: Sequence[JsonObject]) -> Hints:
    """Return the field names and constants that the rules ``specs`` and the old schema's other keywords mention."""
    hints = Hints.of(old.replace(validations=tuple(specs)).schema)
    if not hints.fields:  # the rule compares whole values, as self == oldSelf does
        hints.fields.update((old.items or old).properties)
    return hints


def _probe(old: Node, new: Node, path: FieldPath, rules: dict[_Rule, JsonObject]) -> Probe:
    """Return a `Probe` for a value that the added ``rules`` reject: it has more errors with them than without.

    The constants of the replaced rules are hints too, since such a value often lies between an old and a new limit.
    """
    with_rules = new.replace(validations=tuple(rules.values()))
    without_rules = new.replace(validations=())
    replaced = [known for known in old.schema.validations if known not in new.schema.validations]
    return Probe(
        path,
        lambda value, previous: with_rules.count_errors(value, previous) > without_rules.count_errors(value, previous),
        _hints(old, [*rules.values(), *replaced]),
        transition=any(rule.is_transition for rule in rules),
        rules=[rule.term for rule in rules],
    )
