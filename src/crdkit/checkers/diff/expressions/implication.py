"""Proves that a new CEL rule is harmless, because the old schema and the old rules already guarantee it.

The old rules are the *premises*. The proof divides all possible objects into *cases*. A case is a set of assumptions,
such as "``self.a`` is set and equals 3". The rule is implied if no case makes all premises true without making the rule
true. An evaluation error counts as not true, since the server then rejects the object.

The proof starts with one case that assumes nothing. Whenever `cases.Case` needs a fact that is not assumed yet, the
case is split into one case for each possible value of the fact. For example, take the premise ``self.n > 5`` and the
rule ``self.n != 5``. The proof tries an ``n`` far below 5, and 4, 5 and 6. Only 5 fails the rule, and 5 fails the
premise too, so the rule is implied.

This is sound because every real object falls in some case. Some cases may match no real object, but a needless case can
only make the proof fail. So a rule may be harmless although no proof is found.

Expressions are *terms*, the nested tuples that `crdkit.checkers.cel_terms` describes.
"""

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
"""The number of cases after which a proof gives up. Each independent condition can double or triple the cases.

It only bounds the work. The rule then counts as not implied, so the change needs review unless it is proven breaking.
"""


def is_implied(rule: Term, premises: Sequence[Term], node: Node) -> bool:
    """Return whether a new CEL rule provably holds for every value that the schema and the old rules accept.

    ``node`` is the schema and ``premises`` are the old rules. False means only that no proof was found.
    """
    names = {term[2] for term in subterms(rule) if term[0] == "field"}
    expanded = [_expand_equalities(premise, node, names) for premise in premises]
    # Keep the unexpanded premises too. An opaque condition of the new rule only matches one that is written alike.
    return _is_implied(rule, list(dict.fromkeys((*expanded, *premises))), node, iter(range(_MAX_CASES)))


def _expand_equalities(term: Term, root: Node, names: set[str]) -> Term:
    """Rewrite each comparison of an object with its old value in a premise, so that it also compares their fields.

    The proof treats ``self == oldSelf`` as an opaque condition, from which ``self.a == oldSelf.a`` would not follow. So
    the comparison becomes ``self == oldSelf ? <the fields are equal> : false``. That has the same meaning, provided
    that equal objects have equal fields, which `_has_exact_equality` checks. Only the fields in ``names``, which the
    new rule mentions, are written out.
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
    """Return whether two values of a schema that are equal in CEL are sure to have the same fields at every depth.

    kube-apiserver counts the fields of both objects, but does not compare a null, an unknown field or a field whose
    name looks escaped, such as ``a__b``. So ``{a: null}`` equals ``{b: 1}``.
    """
    schema = node.schema
    if schema.nullable or schema.preserve_unknown_fields or schema.additional_properties is True:
        return False
    return not any("__" in name for name in node.properties) and all(map(_has_exact_equality, node.children.values()))


def _equal_fields(left: Term, right: Term, node: Node, names: set[str]) -> Term:
    """Return a CEL condition on the fields ``names`` that holds if two values of the schema ``node`` are equal.

    For a field ``a``, it says that both values lack ``a``, or both have it and ``left.a == right.a``. Each equality is
    written in both directions, since the proof does not know that ``x == y`` and ``y == x`` are the same.
    """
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

    A rule ``self.all(x, P)`` is proven by proving ``P`` for one arbitrary item. A premise ``self.all(x, Q)`` holds for
    every item, so ``Q`` may be assumed for that item. Thus ``self.all(x, x > 0)`` follows from ``self.all(x, x > 1)``,
    but not from ``self.exists(x, x > 1)``.

    ``budget`` limits the work, and is shared with nested proofs: each case takes one item from it. Returns False if the
    budget runs out.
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
    """Map loops in a new CEL rule to loops in the ``premises`` that have the same result, unless the old loop fails.

    For example, ``self.exists(x, x.a > 0)`` stands in for ``self.exists(x, has(x.a) && x.a > 0)``. Both loops must
    apply the same macro to the same list. For an arbitrary item, the new predicate must be true whenever the old
    predicate is true, and false whenever it is false. The predicates then differ only where the old one is an error, so
    an old loop that gives true or false gives the same as the new loop. ``filter`` is left out because its result is a
    list.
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
