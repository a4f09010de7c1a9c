"""Proves that a newly added CEL rule is harmless, because the old schema and rules already guarantee it.

The proof divides all possible objects into cases, such as "``self.a`` is set and equals 3". A condition that cannot
be analyzed gets three cases: true, false and error. The new rule is harmless if it holds in every case in which the
old rules hold. A rule may be harmless even if no proof is found.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import product
from typing import Any, Final

from crdkit.checkers.cel_terms import (
    LOOPS,
    OLD_SELF,
    SELF,
    Term,
    constant,
    selection,
    subterms,
)
from crdkit.checkers.diff.expressions.cases import Case, Undecided, for_any_item
from crdkit.checkers.samples.nodes import Node

_MAX_CASES: Final = 4000


def is_implied(rule: Term, premises: Sequence[Term], node: Node) -> bool:
    """Return whether a new CEL rule provably holds for every value that the schema and the old rules accept.

    ``node`` is the schema and ``premises`` are the old rules. False means only that no proof was found.
    """
    names = {term[2] for term in subterms(rule) if term[0] == "field"}
    expanded = [_expand_equalities(premise, node, names) for premise in premises]
    # Keep the unexpanded premises too. An opaque condition of the new rule only matches one that is written alike.
    return _is_implied(rule, list(dict.fromkeys((*expanded, *premises))), node, iter(range(_MAX_CASES)))


def _expand_equalities(term: Term, root: Node, names: set[str]) -> Term:
    """Rewrite each comparison of two objects in a CEL condition, so that it also compares their fields in ``names``.

    The meaning stays the same, but ``self.a == oldSelf.a`` then follows from ``self == oldSelf``.
    """
    match term:
        case ("_&&_" | "_||_" | "!_" | "_?_:_" as function, *operands):
            return function, *(_expand_equalities(operand, root, names) for operand in operands)
        case ("_==_", left, right) if {selection(left)[0], selection(right)[0]} == {SELF, OLD_SELF}:
            path = selection(left)[1]
            node = root.find(path)
            if node and path == selection(right)[1] and _has_exact_equality(node):
                return "_?_:_", term, _equal_fields(left, right, node, names), constant(False)
    return term


def _has_exact_equality(node: Node) -> bool:
    """Return whether two values of a schema that are equal in CEL have the same fields throughout.

    kube-apiserver counts the fields of both objects, but does not compare a null, an unknown field or one whose name
    looks escaped. So ``{a: null}`` equals ``{b: 1}``.
    """
    schema = node.schema
    if schema.nullable or schema.preserve_unknown_fields or schema.additional_properties is True:
        return False
    return not any("__" in name for name in node.properties) and all(map(_has_exact_equality, node.children.values()))


def _equal_fields(left: Term, right: Term, node: Node, names: set[str]) -> Term:
    """Return a CEL condition on the fields ``names`` that holds if two values of the schema ``node`` are equal."""
    conditions: list[Term] = [("_==_", left, right), ("_==_", right, left)]
    for name, child in node.properties.items():
        if name in names:
            one = "field", left, name
            other = "field", right, name
            both_equal = "_&&_", ("has", other), _equal_fields(one, other, child, names)
            conditions.append(("_?_:_", ("has", one), both_equal, ("!_", ("has", other))))
    return "_&&_", *conditions


def _is_implied(rule: Term, premises: Sequence[Term], node: Node, budget: Iterator[int]) -> bool:
    """Try to prove that a CEL rule holds whenever the ``premises`` do, as ``self > 0`` follows from ``self > 5``.

    ``budget`` limits the work: each combination of assumed values that is tried takes one item from it. Returns
    False if no proof is found before it runs out.
    """
    if rule[:2] == ("all", SELF) and len(rule) == 4:
        loops = [premise for premise in premises if premise[:3] == rule[:3]]
        return _is_implied(for_any_item(rule), [*premises, *map(for_any_item, loops)], node, budget)
    # Evaluating the premises that resemble the rule first rules a case out after fewer splits.
    terms = set(subterms(rule))
    related_first = sorted(premises, key=lambda premise: -len(terms.intersection(subterms(premise))))
    literals = [term[2] for term in subterms(("list", rule, *premises)) if term[0] == "const" and term[1] in (int, str)]
    stand_ins = _stand_ins(rule, premises, node, budget)
    pending: list[dict[Term, Any]] = [{}]
    for _ in budget:
        if not pending:
            return True
        assumptions = pending.pop()
        case = Case(node, literals, stand_ins, assumptions, lambda term: _is_implied(term, (), node, budget))
        if not case.is_possible():
            continue
        try:
            if case.truth(rule) is not True and all(case.truth(premise) is True for premise in related_first):
                return False
        except Undecided as undecided:
            pending += (assumptions | {undecided.term: option} for option in undecided.options)
    return False


def _stand_ins(rule: Term, premises: Sequence[Term], node: Node, budget: Iterator[int]) -> dict[Term, Term]:
    """Map loops in a new CEL rule to loops in the ``premises`` that have the same result, unless they fail.

    For example, ``self.exists(x, x.a > 0)`` stands in for ``self.exists(x, has(x.a) && x.a > 0)``.
    """
    known = dict.fromkeys(loop for premise in premises for loop in _outer_loops(premise))
    stand_ins = {}
    for loop, other in product(_outer_loops(rule), known):
        if loop in known or loop[0] == "filter" or loop[:3] != other[:3]:
            continue
        new = for_any_item(loop)
        old = for_any_item(other)
        if _is_implied(new, [old], node, budget) and _is_implied(("!_", new), [("!_", old)], node, budget):
            stand_ins[loop] = other
    return stand_ins


def _outer_loops(term: Term) -> Iterator[Term]:
    """Yield the loops in a CEL expression that are not inside another loop."""
    match term:
        case (function, _, ("var", int()), _) if function in LOOPS:
            yield term
        case _:
            for part in term:
                if isinstance(part, tuple):
                    yield from _outer_loops(part)
