"""The syntax tree of a CEL expression. Each node has a unique ``id`` and a character ``offset`` in the source."""

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.cel.errors import TooComplex
from crdkit.cel.values import Value

ACCUMULATOR: Final = "@result"
"""The name of the hidden variable in which a macro such as ``all`` or ``map`` builds its result."""


@record(frozen=False, eq=False)
class Literal:
    """A literal constant."""

    id: int
    offset: int
    value: Value


@record(frozen=False, eq=False)
class Ident:
    """A variable or type name in a CEL expression. ``name`` keeps the leading dot of an absolute name like ``.x``."""

    id: int
    offset: int
    name: str


@record(frozen=False, eq=False)
class Select:
    """A field selection ``operand.field``, or with ``test_only`` the presence test ``has(operand.field)``."""

    id: int
    offset: int
    operand: Node
    field: str
    test_only: bool = False


@record(frozen=False, eq=False)
class Call:
    """A call of a CEL function or operator, such as ``size(x)`` or ``a + b``. In ``x.size()``, ``x`` is the target."""

    id: int
    offset: int
    function: str
    target: Node | None
    arguments: list[Node]

    def operands(self) -> list[Node]:
        """Return all inputs of the call: ``[x, a, b]`` for both ``x.f(a, b)`` and ``f(x, a, b)``."""
        return self.arguments if self.target is None else [self.target, *self.arguments]


@record(frozen=False, eq=False)
class ListLiteral:
    """A list literal such as ``[a, ?b]``; ``optional`` holds the indexes of the elements marked ``?``."""

    id: int
    offset: int
    elements: list[Node]
    optional: frozenset[int] = frozenset()


@record(frozen=False, eq=False)
class MapEntry:
    """One ``key: value`` entry of a map literal."""

    key: Node
    value: Node
    optional: bool


@record(frozen=False, eq=False)
class MapLiteral:
    """A CEL map literal, such as ``{'a': 1, 'b': 2}``."""

    id: int
    offset: int
    entries: list[MapEntry]


@record(frozen=False, eq=False)
class FieldValue:
    """One ``field: value`` initializer of an object literal."""

    offset: int
    field: str
    value: Node
    optional: bool


@record(frozen=False, eq=False)
class ObjectLiteral:
    """An object literal such as ``Name{field: value}``."""

    id: int
    offset: int
    type_name: str
    fields: list[FieldValue]


@record(frozen=False, eq=False)
class Comprehension:
    """The loop that a CEL macro such as ``list.all(x, x > 0)`` expands to.

    A variable named by ``accumulator`` starts as ``init``. For each element of ``range``, while ``condition`` holds,
    it is set to ``step``. The loop's value is then given by the expression ``result``.
    """

    id: int
    offset: int
    range: Node
    variable: str
    second_variable: str
    """The second iteration variable; empty in a one-variable comprehension."""
    accumulator: str
    init: Node
    condition: Node
    step: Node
    result: Node

    def is_binding(self) -> bool:
        """Return whether this loop exists only to define a local variable, and never iterates.

        CEL has no ``let``, so a macro such as ``o.optMap(x, x + 1)`` defines ``x`` with a loop over an empty list.
        """
        return (
            isinstance(self.range, ListLiteral)
            and not self.range.elements
            and isinstance(self.condition, Literal)
            and self.condition.value is False
        )


@record(frozen=False, eq=False)
class ErrorNode:
    """A placeholder for input that could not be parsed."""

    id: int
    offset: int


type Node = Literal | Ident | Select | Call | ListLiteral | MapLiteral | ObjectLiteral | Comprehension | ErrorNode


class IdGenerator:
    """Hands out unique IDs for syntax tree nodes, at most ``max_nodes``.

    The limit is needed because each ``optMap`` macro in a chain doubles the size of the tree.
    """

    def __init__(self, max_nodes: int) -> None:
        self._max_nodes = max_nodes
        self._last = 0

    def next(self) -> int:
        """Return a new ID. Raises `TooComplex` if there are too many nodes."""
        self._last += 1
        if self._last > self._max_nodes:
            raise TooComplex("the expression is too large after macro expansion")
        return self._last


def children(node: Node) -> Sequence[Node]:
    """Return the direct children of a node."""
    if type(node) is Select:  # several times faster than a match statement
        return (node.operand,)
    if type(node) is Call:
        return node.operands()
    if type(node) is ListLiteral:
        return node.elements
    if type(node) is MapLiteral:
        return [part for entry in node.entries for part in (entry.key, entry.value)]
    if type(node) is ObjectLiteral:
        return [initializer.value for initializer in node.fields]
    if type(node) is Comprehension:
        return node.range, node.init, node.condition, node.step, node.result
    return ()


def walk(node: Node) -> Iterator[Node]:
    """Yield a node and all its descendants in pre-order."""
    pending = [node]
    while pending:
        current = pending.pop()
        yield current
        pending += children(current)[::-1]


def free_identifiers(node: Node, bound: frozenset[str] = frozenset()) -> Iterator[Ident]:
    """Yield the identifiers in an expression that are not its own loop variables and are not in ``bound``.

    In ``self.all(x, x > 0)``, that is ``self`` but not ``x``.
    """
    if isinstance(node, Ident):
        if node.name not in bound:
            yield node
    elif isinstance(node, Comprehension):
        yield from free_identifiers(node.range, bound)
        yield from free_identifiers(node.init, bound)
        in_loop = bound | {node.variable, node.second_variable, node.accumulator}
        for part in (node.condition, node.step):
            yield from free_identifiers(part, in_loop)
        yield from free_identifiers(node.result, bound | {node.accumulator})
    else:
        for child in children(node):
            yield from free_identifiers(child, bound)
