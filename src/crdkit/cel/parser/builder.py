"""Creates syntax tree nodes for the CEL parser, expands macros, and reports invalid literals and reserved names."""

from collections.abc import Callable, Mapping, Sequence
from typing import Final

from crdkit.cel.ast import Call, ErrorNode, Ident, IdGenerator, Literal, Node
from crdkit.cel.macros import Macro, MacroError, NodeFactory
from crdkit.cel.parser import literals
from crdkit.cel.parser.tokens import RESERVED, Kind, Token
from crdkit.cel.source import Issue
from crdkit.cel.values import Value

Macros = Mapping[tuple[str, int, bool], Macro]

_LITERAL_PARSERS: Final[dict[Kind, Callable[[str], Value]]] = {
    Kind.INT: literals.parse_int,
    Kind.UINT: literals.parse_uint,
    Kind.FLOAT: literals.parse_double,
    Kind.STRING: literals.parse_string,
    Kind.BYTES: literals.parse_bytes,
    Kind.TRUE: lambda _: True,
    Kind.FALSE: lambda _: False,
    Kind.NULL: lambda _: None,
}


class Builder:
    """Creates the syntax tree nodes of one CEL expression, at most ``max_nodes``, and collects errors in ``issues``."""

    def __init__(self, macros: Macros, max_nodes: int) -> None:
        self.ids = IdGenerator(max_nodes)
        self.issues: list[Issue] = []
        self._macros = macros

    def error(self, offset: int, message: str) -> Node:
        """Record an error and return a placeholder for the invalid expression."""
        self.issues.append(Issue(offset, message))
        return ErrorNode(0, offset)

    def literal(self, offset: int, token: Token, sign: str) -> Node:
        """Create the syntax node for a constant such as ``'a'`` or ``-5``, or record an error if it is invalid.

        ``sign`` is ``-`` for a negative number, and otherwise empty.
        """
        try:
            return Literal(self.ids.next(), offset, _LITERAL_PARSERS[token.kind](sign + token.text))
        except ValueError as error:
            return self.error(offset, str(error))

    def ident(self, start: int, dot: str, name: Token) -> Node:
        """Create the syntax node for an identifier, or record an error if it is a reserved word.

        ``dot`` is ``"."`` if the name has a leading dot, and otherwise empty. ``start`` is its offset in the source.
        """
        if name.text in RESERVED:
            return self.error(start, f"reserved identifier: {name.text}")
        return Ident(self.ids.next(), name.offset, dot + name.text)

    def call(self, offset: int, function: str, target: Node | None, arguments: list[Node]) -> Node:
        """Create the syntax node for ``function(arguments)`` or ``target.function(arguments)``.

        A call of a macro, such as ``has`` or ``all``, is replaced by the expression that it stands for.
        """
        macro = self._macros.get((function, len(arguments), target is not None))
        if macro is None:
            return Call(self.ids.next(), offset, function, target, arguments)
        try:
            return macro.expand(NodeFactory(self.ids, offset), target or ErrorNode(0, offset), arguments)
        except MacroError as error:
            return self.error(error.node.offset, str(error))

    def balanced(self, function: str, terms: Sequence[Node], offsets: Sequence[int]) -> Node:
        """Create the syntax tree for a chain of ``&&`` or ``||``, grouping the operands to keep the tree shallow.

        For example, ``a && b && c && d`` becomes ``(a && b) && (c && d)``. ``offsets`` are the positions of the
        operators in the source.
        """
        if not offsets:
            return terms[0]
        middle = len(offsets) // 2
        left = self.balanced(function, terms[: middle + 1], offsets[:middle])
        right = self.balanced(function, terms[middle + 1 :], offsets[middle + 1 :])
        return Call(self.ids.next(), offsets[middle], function, None, [left, right])
