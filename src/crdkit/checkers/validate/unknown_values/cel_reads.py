"""Finds the fields of an object that a CEL expression may read, from its syntax tree.

For example, ``self.min <= self.max`` reads two values, and ``has(self.host)`` only whether a field is set. If a rule
fails and reads no unknown value, its error is real.

Each node of the tree evaluates to a set of *references*: the fields of the object that its result may be. Selecting a
field extends their paths. The result errs on the side of reading: a value that is compared or passed to a function is
read with all its fields.
"""

from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, METADATA, ROOT, FieldPath, Wildcard
from crdkit.cel import ast, macros
from crdkit.cel.openapi.escaping import unescape
from crdkit.cel.parser.parser import parse


class _Reference(NamedTuple):
    """A field of the object that an expression may evaluate to, inside ``depth`` lists that the expression builds."""

    pattern: FieldPath
    depth: int = 0


type _References = frozenset[_Reference]
type _Scope = Mapping[str, _References]

_NOTHING: Final[_References] = frozenset()
_NAMESPACE: Final = frozenset({_Reference(METADATA / "namespace")})
_ROOTS: Final = {
    **dict.fromkeys(("self", "oldSelf", "object", "oldObject"), frozenset({_Reference(ROOT)})),
    "namespaceObject": _NAMESPACE,
    "request.namespace": _NAMESPACE,
    "request.name": frozenset({_Reference(METADATA / "name")}),
}
"""The fields that CEL's variables stand for. The namespace object depends on the object's namespace."""
_MACROS: Final = {macro.key: macro for macro in (*macros.STANDARD, *macros.OPTIONAL, *macros.TWO_VARIABLES)}
_PASS_THROUGH: Final = ("dyn", "of", "optional.of", "or", "orValue", "value")
"""The functions that return one of their operands without looking into it."""
_MAX_REFERENCES: Final = 64
"""Beyond this number, references count as read and are not followed. Each variable of a policy can double them.

It only bounds the work. To count more fields as read can drop a real error, but never adds a false one.
"""


class Reads:
    """The fields whose values an expression may read, and those for which it matters only whether they are set."""

    def __init__(self) -> None:
        self.values: set[FieldPath] = set()
        self.presence: set[FieldPath] = set()

    def includes(self, path: FieldPath, *, is_present: bool) -> bool:
        """Return whether the result may depend on the value at ``path``, which is set if ``is_present``.

        A test of the field's presence counts only if the field was left out. A test of a field inside it always counts.
        """
        if any(_overlaps(pattern, path) for pattern in self.values):
            return True
        for pattern in self.presence:
            is_inside_field = len(pattern) > len(path)
            is_absent_field = len(pattern) == len(path) and not is_present
            if (is_inside_field or is_absent_field) and _overlaps(pattern, path):
                return True
        return False


@lru_cache(maxsize=1024)
def find(expressions: tuple[str, ...], variables: tuple[tuple[str, str], ...] = ()) -> Reads:
    """Return what valid expressions read of ``self`` or ``object``. Raises `CompileError` for a syntax error.

    ``variables`` has the name and expression of each variable of an admission policy. Unused ones do not count.
    """
    analysis = _Analysis(dict(variables))
    for expression in expressions:
        analysis.read_values(analysis.visit(parse(expression, _MACROS).root, _ROOTS))
    return analysis.reads


def _overlaps(pattern: FieldPath, path: FieldPath) -> bool:
    """Return whether a pattern matches a path, one of its ancestors or one of its descendants.

    `ANY_KEY` also matches an index, since an expression such as ``self[x]`` does not show which of the two it selects.
    """
    for expected, step in zip(pattern, path, strict=False):
        is_index = expected is ANY_ITEM and isinstance(step, int)
        if not is_index and expected not in (step, ANY_KEY):
            return False
    return True


class _Analysis:
    """Follows the fields of an object through expressions, and records in ``reads`` how they are used."""

    def __init__(self, variables: dict[str, str]) -> None:
        self.reads = Reads()
        self._unvisited_variables = variables
        self._variables: dict[str, _References] = {}

    def visit(self, node: ast.Node, scope: _Scope) -> _References:
        """Record what a node reads, and return the fields of the object that it may evaluate to."""
        references = self._evaluate(node, scope)
        if len(references) > _MAX_REFERENCES:
            self.read_values(references)
            return _NOTHING
        return references

    def read_values(self, references: Iterable[_Reference]) -> None:
        """Record that some fields of the object are read with everything below them."""
        self.reads.values.update(reference.pattern for reference in references)

    def _evaluate(self, node: ast.Node, scope: _Scope) -> _References:
        """Do the work of `visit`, without its limit. ``scope`` has the references of each variable."""
        if isinstance(node, ast.Ident):
            return scope.get(node.name.removeprefix("."), _NOTHING)
        if isinstance(node, ast.Select):
            selected = self._select(node.operand, node.field, scope)
            return _NOTHING if node.test_only else selected
        if isinstance(node, ast.Call):
            return self._call(node, scope)
        if isinstance(node, ast.Comprehension):
            return self._loop(node, scope)
        references = self._visit_all(ast.children(node), scope)
        if isinstance(node, ast.ListLiteral):
            return frozenset(_Reference(pattern, depth + 1) for pattern, depth in references)
        self.read_values(references)
        return _NOTHING

    def _visit_all(self, nodes: Iterable[ast.Node], scope: _Scope) -> _References:
        return _NOTHING.union(*(self.visit(node, scope) for node in nodes))

    def _select(self, operand: ast.Node, field: str, scope: _Scope) -> _References:
        """Return the references of ``operand.field``, where the operand may be a policy's ``variables``."""
        if isinstance(operand, ast.Ident) and operand.name not in scope:
            if operand.name == "variables":
                return self._variable(field)
            if operand.name == "request":
                return _ROOTS.get(f"request.{field}", _NOTHING)
        parents = self.visit(operand, scope)
        # The names of properties are escaped, but the keys of maps are not.
        return self._children(parents, field) | self._children(parents, unescape(field) or field)

    def _variable(self, name: str) -> _References:
        """Return the references of a policy's variable. Its expression is visited once, when it is first used."""
        if name in self._unvisited_variables:
            expression = self._unvisited_variables.pop(name)
            self._variables[name] = self.visit(parse(expression, _MACROS).root, _ROOTS)
        return self._variables.get(name, _NOTHING)

    def _children(self, parents: _References, step: str | Wildcard) -> _References:
        """Return the fields or items that ``step`` selects, and record that their presence matters."""
        children = set()
        for pattern, depth in parents:
            if depth:
                children.add(_Reference(pattern, depth - 1))
            else:
                children.add(_Reference(pattern / step))
                self.reads.presence.add(pattern / step)
        return frozenset(children)

    def _read_size(self, references: _References) -> None:
        """Record what ``size()`` depends on: a string itself, but only the presence of the items of a list or map."""
        self._children(references, ANY_KEY)

    def _call(self, node: ast.Call, scope: _Scope) -> _References:
        """Return the references of a call. A function without a case here counts as reading all of its operands."""
        operands = node.operands()
        if node.function in ("_[_]", "_[?_]", "_?._"):
            container, key = operands
            if isinstance(key, ast.Literal) and isinstance(key.value, str):
                return self._select(container, key.value, scope)
            self.read_values(self.visit(key, scope))
            return self._children(self.visit(container, scope), ANY_KEY)
        if node.function == "_?_:_":
            self.read_values(self.visit(operands[0], scope))
            return self._visit_all(operands[1:], scope)
        if node.function == "@in":
            self.read_values(self.visit(operands[0], scope))
            self.read_values(self._loop_values(self.visit(operands[1], scope)))
            return _NOTHING
        references = self._visit_all(operands, scope)
        if node.function in _PASS_THROUGH:
            return references
        if node.function == "_+_":  # The sum of two lists has the items of both.
            self._read_size(references)
            return references
        if node.function == "size":
            self._read_size(references)
        elif node.function != "hasValue":
            self.read_values(references)
        return _NOTHING

    def _loop_values(self, containers: _References) -> _References:
        """Return what ``in`` or a macro with one variable goes through: the items of a list, but a map's keys."""
        self._read_size(containers)
        return self._children(containers, ANY_ITEM)

    def _loop(self, node: ast.Comprehension, scope: _Scope) -> _References:
        """Return the references of a macro such as ``all`` or ``map``, by visiting its body once for all items."""
        containers = self.visit(node.range, scope)
        initial = self.visit(node.init, scope)
        inner = {**scope, node.accumulator: initial}
        if node.second_variable:
            inner[node.variable] = _NOTHING
            inner[node.second_variable] = self._children(containers, ANY_KEY)
        else:
            inner[node.variable] = self._loop_values(containers)
        self.read_values(self.visit(node.condition, inner))
        accumulated = initial | self.visit(node.step, inner)
        return self.visit(node.result, {**scope, node.accumulator: accumulated})
