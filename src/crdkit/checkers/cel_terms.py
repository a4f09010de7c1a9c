"""Represents CEL expressions as nested tuples, called terms, which are easy to compare and pattern-match.

A term is ``("const", type, value)``, ``("var", name)``, ``("field", operand, name)``, ``("list", *elements)``, or a
call ``(function, *operands)``. Operators have CEL's internal names, such as ``_==_``, ``!_``, ``_?_:_`` and ``@in``,
and the receiver of a method is its first operand. So ``self.a > 0`` is
``("_>_", ("field", SELF, "a"), ("const", int, 0))``.

Macros remain calls. A *loop*, one of the macros in `LOOPS`, is ``(function, collection, variable, predicate)``. Its
variable is named by its depth of nesting, such as ``("var", 0)``. Expressions that differ only in spacing, quoting or
the names of loop variables therefore give equal terms. Any other syntax, such as a map literal, gives a term that is
equal to no other, not even to a second parse of the same text.
"""

import operator
from collections.abc import Iterator
from typing import Any, Final

from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.cel import ast
from crdkit.cel.openapi.escaping import unescape
from crdkit.cel.parser.parser import parse

type Term = tuple[Any, ...]

SELF: Final = ("var", "self")
OLD_SELF: Final = ("var", "oldSelf")
IMMUTABLE: Final = (("_==_", SELF, OLD_SELF), ("_==_", OLD_SELF, SELF))
LOOPS: Final = ("all", "exists", "exists_one", "filter")
EQUALITY: Final = {"_==_": operator.eq, "_!=_": operator.ne}
COMPARISONS: Final = EQUALITY | {"_<_": operator.lt, "_<=_": operator.le, "_>_": operator.gt, "_>=_": operator.ge}


def parse_term(rule: str) -> Term:
    """Parse a valid CEL expression into nested tuples: ``self.a`` gives ``("field", ("var", "self"), "a")``."""
    return _convert(parse(rule, {}).root, 0)


def constant(value: object) -> Term:
    """Return the tuple that represents a literal in a parsed CEL expression, such as ``("const", int, 3)``."""
    return "const", type(value), value


def subterms(term: Term) -> Iterator[Term]:
    """Yield a parsed CEL expression and all of its subexpressions."""
    yield term
    for part in term:
        if isinstance(part, tuple):
            yield from subterms(part)


def selection(term: Term) -> tuple[Term, FieldPath]:
    """Split a CEL expression such as ``self.a.b`` into its start and the path of its field: ``self`` and ``a.b``."""
    if term[0] != "field":
        return term, ROOT
    start, names = selection(term[1])
    return start, names / term[2]


def read_paths(term: Term) -> set[FieldPath]:
    """Return the paths of the fields of ``self`` or ``oldSelf`` that a CEL expression reads.

    For example, ``self.a.b > size(oldSelf)`` reads ``a.b`` and the empty path, which stands for the whole value.
    """
    start, names = selection(term)
    if start in (SELF, OLD_SELF):
        return {names}
    return {path for part in start if isinstance(part, tuple) for path in read_paths(part)}


def substitute(term: Term, variable: Term, replacement: Term) -> Term:
    """Return a copy of a parsed CEL expression with every occurrence of ``variable`` replaced."""
    if term == variable:
        return replacement
    return tuple(substitute(part, variable, replacement) if isinstance(part, tuple) else part for part in term)


def _convert(node: ast.Node, depth: int) -> Term:
    """Return the term for a node of CEL's syntax tree. ``depth`` is the number of loops around the node."""
    match node:
        case ast.Literal():
            return constant(node.value)
        case ast.Ident():
            return "var", node.name.removeprefix(".")
        case ast.Select():
            return "field", _convert(node.operand, depth), unescape(node.field) or node.field
        case ast.Call(arguments=[ast.Ident(name=name), body]) if node.target and node.function in LOOPS:
            variable = "var", depth
            predicate = substitute(_convert(body, depth + 1), ("var", name), variable)
            return node.function, _convert(node.target, depth), variable, predicate
    operands = [_convert(child, depth) for child in ast.children(node)]
    if isinstance(node, ast.Call):
        return node.function, *operands
    if isinstance(node, ast.ListLiteral) and not node.optional:
        return "list", *operands
    return node, *operands  # nodes compare by identity, so this equals no other term
