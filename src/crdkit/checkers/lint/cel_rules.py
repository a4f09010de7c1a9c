"""Lint rules that analyze the expressions in x-kubernetes-validations."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta.paths import STATUS
from crdkit.checkers.cel_terms import IMMUTABLE, LOOPS, Term, parse_term, substitute, subterms
from crdkit.checkers.lint.rules import Rules, Violation, label, may_be_absent, schema_path
from crdkit.checkers.samples.nodes import Node

_CONDITIONALS: Final = ("_||_", "_?_:_", "!_")
RULES: Final = Rules[Node]()


@RULES.rule(
    "rule-reads-optional-field",
    why="If the field is omitted, the rule fails with 'no such key' and the object is rejected.",
    fix="Guard the access, as in !has(self.a) || self.a > 0, or make the field required, or give it a default.",
)
def rule_reads_optional_field(node: Node) -> Iterator[Violation]:
    """Report CEL rules that read an optional field without testing for its presence."""
    terms = [_bind_loop_variables(term, node) for term in _terms(node)]
    for index, term in enumerate(terms):
        body = term
        while body[0] == "all" and len(body) == 4:
            body = body[3]
        # Another rule may require the field under the same condition, as in a discriminated union.
        guards = terms if body[0] in _CONDITIONALS else [term]
        tested = {field for guard in guards for field in _tested_fields(guard, node)}
        if body[0] in _CONDITIONALS:
            tested.update(label(child) for part in _required_values(body) if (child := _resolve(part, node)))
        selected = (_resolve(part, node) for part in subterms(term) if part[0] == "field")
        if fields := {label(child) for child in selected if child and may_be_absent(child)} - tested:
            path = (schema_path(node) / "x-kubernetes-validations").index(index)
            yield Violation(path, f"the rule reads the optional {', '.join(sorted(fields))} without has()")


@RULES.rule(
    "immutable-but-optional",
    why="A transition rule runs only if both values exist, so the field can be removed and then set to another value.",
    fix="Make the field required, or add a rule such as !has(oldSelf.a) || has(self.a) to its parent.",
)
def immutable_but_optional(node: Node) -> Iterator[Violation]:
    """Report an optional field with the rule ``self == oldSelf``, which does not stop an update from removing it.

    Fields under ``status`` are not reported, because only controllers write them.
    """
    if node.field.is_within(STATUS) or not may_be_absent(node) or not any(term in IMMUTABLE for term in _terms(node)):
        return
    if not any(_protects(term, ancestor, node) for ancestor in node.ancestors() for term in _terms(ancestor)):
        yield Violation(
            schema_path(node) / "x-kubernetes-validations", f"{label(node)} is immutable but can be removed"
        )


def _terms(node: Node) -> list[Term]:
    return [parse_term(validation["rule"]) for validation in node.schema.validations]


def _bind_loop_variables(term: Term, node: Node) -> Term:
    """Replace the variable of each macro over a list, such as ``all``, with ``("item", schema of the items)``."""
    match term:
        case (macro, target, ("var", _) as variable, *bodies) if macro in (*LOOPS, "map") and bodies:
            items = _resolve(target, node)
            if items and items.source.get("type") == "array":
                item = "item", items.items
                term = (macro, target, variable, *(substitute(body, variable, item) for body in bodies))
    return tuple(_bind_loop_variables(part, node) if isinstance(part, tuple) else part for part in term)


def _resolve(term: Term, node: Node) -> Node | None:
    """Return the schema of the field that a CEL expression such as ``self.a.b`` refers to, or None if there is none.

    ``node`` is the schema of ``self``.
    """
    match term:
        case ("var", "self" | "oldSelf"):
            return node
        case ("item", Node() as item):
            return item
        case ("filter", operand, _, _):
            return _resolve(operand, node)
        case ("field", operand, name) | ("_?._", operand, ("const", _, name)) if parent := _resolve(operand, node):
            return next((child for child in parent.declared_children if child.step == name), None)
    return None


def _tested_fields(term: Term, node: Node) -> Iterator[str]:
    """Yield the fields whose presence a rule tests with ``has()`` or ``.?``."""
    for part in subterms(term):
        if part[0] == "has" and (child := _resolve(part[1], node)):
            yield label(child)
        elif any(inner[0] == "_?._" for inner in subterms(part)) and (child := _resolve(part, node)):
            yield label(child)  # every selection after .? is optional too


def _required_values(term: Term) -> Iterator[Term]:
    """Yield the expressions that a CEL rule requires to be non-empty: ``self.b`` in ``!self.a || self.b != ''``.

    The linter does not ask for a ``has()`` test of these fields, since the rule is meant to fail without them.
    """
    match term:
        case ("_?_:_", _, *operands) | ("_&&_", *operands):
            for operand in operands:
                yield from _required_values(operand)
        case ("_||_", left, right):
            yield from _required_values(right)
            if left[0] == right[0] == "_>_":  # at least one of two collections must be non-empty
                yield from _required_values(left)
        case (
            ("_>_", ("size", value), ("const", _, _))
            | ("_!=_", value, ("const", _, ""))
            | ("_!=_", ("size", value), ("const", _, 0))
        ):
            yield value
        case ("_>=_" | "_==_", ("size", value), ("const", _, literal)) if literal:
            yield value
        case ("_==_", value, ("const", _, literal)) if literal:
            yield value


def _protects(term: Term, ancestor: Node, node: Node) -> bool:
    """Return whether a CEL rule on an enclosing object might stop an update from removing the field ``node``.

    ``term`` is the parsed rule, and ``ancestor`` is the object's schema. The result is True if the rule is ``self ==
    oldSelf`` or mentions the field at all.
    """
    if term in IMMUTABLE:
        return True
    selected = (_resolve(part, ancestor) for part in subterms(term))
    return any(child and child.field == node.field for child in selected)
