"""A recursive descent parser for CEL expressions.

Parsing continues after a syntax error, so that later errors are reported too. For the grammar, see
https://github.com/google/cel-spec/blob/master/doc/langdef.md#syntax.
"""

from collections.abc import Callable
from typing import Final

from crdkit.apimachinery.gocompat import nesting
from crdkit.apimachinery.meta.records import record
from crdkit.cel.ast import (
    ErrorNode,
    FieldValue,
    ListLiteral,
    Literal,
    MapEntry,
    MapLiteral,
    Node,
    ObjectLiteral,
    Select,
)
from crdkit.cel.errors import CompileError, TooComplex
from crdkit.cel.parser.builder import Builder, Macros
from crdkit.cel.parser.lexer import TokenStream, tokenize
from crdkit.cel.parser.recovery import END, Abort, Kinds, RecoveringParser
from crdkit.cel.parser.tokens import EXPRESSION, PRIMARY, SYMBOLS, Kind
from crdkit.cel.source import BEFORE_START, NO_LOCATION, ExpressionText, Issue

MAX_SIZE: Final = 100_000
"""The maximum length of an expression in code points."""
MAX_DEPTH: Final = 250

_OPERATORS: Final = ("||", "&&", "== != < <= > >= in", "+ -", "* / %")
_PRECEDENCE: Final = {SYMBOLS[symbol]: level for level, group in enumerate(_OPERATORS) for symbol in group.split()}
_RELATION: Final = _PRECEDENCE[Kind.EQUALS]

_NUMBER: Final = frozenset({Kind.INT, Kind.FLOAT})
_NAME: Final = frozenset({Kind.IDENTIFIER, Kind.ESCAPED})
_OPTIONAL_NAME: Final = _NAME | {Kind.QUESTION}
_OPTIONAL_EXPRESSION: Final = EXPRESSION | {Kind.QUESTION}
_ARGUMENTS: Final = EXPRESSION | {Kind.RPAREN}
_COLON: Final = frozenset({Kind.COLON})
_AFTER_CONDITION: Final = END | {Kind.QUESTION, *_PRECEDENCE}
_AFTER_BRANCH: Final = _COLON.union(_PRECEDENCE)
_AFTER_PRIMARY: Final = END | {Kind.DOT, Kind.LBRACKET}
_AFTER_ARGUMENT: Final = frozenset({Kind.COMMA, Kind.RPAREN})
_UNPARSED: Final = ErrorNode(0, BEFORE_START)


@record
class Parsed:
    """The source of an expression and its syntax tree."""

    source: ExpressionText
    root: Node


def parse(expression: str, macros: Macros, *, quoted_field_names: bool = True) -> Parsed:
    """Parse an expression and expand its macros. Raises `CompileError`.

    ``quoted_field_names`` allows a field name in backticks, which may contain dots, dashes, slashes and spaces.
    """
    nesting.raise_recursion_limit()  # each level of nesting takes several frames in every stage
    if len(expression) > MAX_SIZE:
        message = f"expression code point size exceeds limit: size: {len(expression)}, limit {MAX_SIZE}"
        raise CompileError(ExpressionText("").report([Issue(NO_LOCATION, message)]))
    stream, builder = tokenize(expression), Builder(macros, max_nodes=2 * len(expression) + 5000)
    parser = _Parser(stream, builder, quoted_field_names=quoted_field_names)
    try:
        root, issues = parser.parse(), builder.issues
    except Abort:
        root, issues = _UNPARSED, []
    except TooComplex as error:
        root, issues = _UNPARSED, [Issue(NO_LOCATION, str(error))]
    if issues := [*stream.issues(), *parser.issues, *issues]:
        raise CompileError(ExpressionText(expression).report(issues))
    return Parsed(ExpressionText(expression), root)


class _Parser(RecoveringParser):
    """A recursive descent parser for CEL, with a method for each grammar rule.

    Like cel-go, it limits both the nesting of the source and the height of the syntax tree to 250 levels.
    """

    def __init__(self, stream: TokenStream, builder: Builder, *, quoted_field_names: bool) -> None:
        super().__init__(stream)
        self._quoted_field_names = quoted_field_names
        self._builder = builder
        self._relation_depth = 0
        self._arithmetic_depth = 0
        self._height = 0  # the greatest height among the operands parsed so far for the current operator

    def parse(self) -> Node:
        root = self._expression(frozenset({Kind.EOF}))
        with self.rule(END):
            self.expect("end", Kind.EOF)
        if self._height > MAX_DEPTH:
            raise TooComplex("max recursion depth exceeded")
        return root

    def _nest(self, relations: int, arithmetic: int) -> None:
        self._relation_depth += relations
        self._arithmetic_depth += arithmetic
        if self._relation_depth > MAX_DEPTH or self._arithmetic_depth > MAX_DEPTH:
            raise TooComplex(f"expression recursion limit exceeded: {MAX_DEPTH}")

    def _expression(self, follow: Kinds) -> Node:
        self._nest(1, 1)
        sibling_height, self._height = self._height, 0
        with self.rule(follow):
            node = self._binary(0, _AFTER_CONDITION)
            if self.token.kind is Kind.QUESTION:
                operands = [node]
                node = self._builder.call(self.advance().offset, "_?_:_", None, operands)
                operands.append(self._binary(0, _AFTER_BRANCH))
                self.expect("conditional", Kind.COLON, EXPRESSION)
                operands.append(self._expression(END))
                self._height += 1
        self._height = max(self._height, sibling_height)
        self._nest(-1, -1)
        return node

    def _binary(self, min_precedence: int, follow: Kinds) -> Node:
        sibling_height, self._height = self._height, 0
        node = self._unary(follow)
        while (precedence := _PRECEDENCE.get(kind := self.token.kind, -1)) >= min_precedence:
            function = "@in" if kind is Kind.IN else f"_{self.token.text}_"
            if precedence < _RELATION:
                terms, offsets = [node], []
                while self.token.kind is kind:
                    offsets.append(self.advance().offset)
                    terms.append(self._binary(precedence + 1, follow))
                node = self._builder.balanced(function, terms, offsets)
                continue
            offset = self.advance().offset
            relations, arithmetic = (1, 0) if precedence == _RELATION else (0, 1)
            self._nest(relations, arithmetic)
            node = self._builder.call(offset, function, None, [node, self._binary(precedence + 1, follow)])
            self._nest(-relations, -arithmetic)
            self._height += 1
        self._height = max(self._height, sibling_height)
        return node

    def _unary(self, follow: Kinds) -> Node:
        node: Node = ErrorNode(0, self.token.offset)
        with self.rule(follow):
            self.sync("unary", EXPRESSION)
            first = self.token
            if first.kind not in EXPRESSION:
                raise self.no_viable_alternative("unary")
            count = self._prefix_operators()
            node = self._member()
            if count % 2:
                node = self._builder.call(first.offset, f"{first.text}_", None, [node])
        return node

    def _prefix_operators(self) -> int:
        """Consume the ``!`` or ``-`` operators before an operand and return how many there were: 2 for ``!!x``.

        The ``-`` in ``-5`` is not consumed, because it is part of the number.
        """
        count = 0
        while self.accept(Kind.EXCLAM):
            self.sync_loop(EXPRESSION)
            count += 1
        if count or self.token.kind is not Kind.MINUS or self.peek().kind in _NUMBER:
            return count
        while self.token.kind is Kind.MINUS:
            if self.peek().kind not in PRIMARY:
                raise self.no_viable_alternative("negation" if count else "unary", 1)
            self.advance()
            count += 1
        return count

    def _member(self) -> Node:
        node = self._primary()
        with self.rule(END):
            while self.token.kind in (Kind.DOT, Kind.LBRACKET):
                operand = node
                if self.token.kind is Kind.LBRACKET:
                    node = ErrorNode(0, self.token.offset)
                    node = self._index_access(operand)
                elif (following := self.peek().kind) not in _OPTIONAL_NAME:
                    raise self.no_viable_alternative("member", 1)
                elif following is Kind.IDENTIFIER and self.peek(2).kind is Kind.LPAREN:
                    self.advance()
                    function, node = self.advance().text, ErrorNode(0, self.token.offset)
                    node = self._call(function, operand)
                    self.expect("call", Kind.RPAREN, _AFTER_PRIMARY)
                else:
                    node = self._select(operand)
                self._height += 1
        return node

    def _index_access(self, operand: Node) -> Node:
        offset = self.advance().offset
        self.sync("index", _OPTIONAL_EXPRESSION)
        function = "_[?_]" if self.accept(Kind.QUESTION) else "_[_]"
        index = self._expression(frozenset({Kind.RBRACKET}))
        self.expect("index end", Kind.RBRACKET, _AFTER_PRIMARY)
        return self._builder.call(offset, function, None, [operand, index])

    def _select(self, operand: Node) -> Node:
        builder, offset = self._builder, self.advance().offset
        if not self.accept(Kind.QUESTION):
            return Select(builder.ids.next(), offset, operand, self._field_name(_AFTER_PRIMARY))
        name = Literal(builder.ids.next(), self.token.offset, self._field_name(_AFTER_PRIMARY))
        return builder.call(offset, "_?._", None, [operand, name])

    def _field_name(self, follow: Kinds) -> str:
        offset = self.token.offset
        with self.rule(follow):
            self.sync("name", _NAME)
            if self.token.kind is Kind.ESCAPED and not self._quoted_field_names:
                self._builder.error(offset, "unsupported syntax: '`'")
            return self.advance().text.strip("`")
        self._builder.error(offset, "unsupported ident kind")
        return ""

    def _call(self, function: str, target: Node | None) -> Node:
        """Parse the opening parenthesis and the arguments of a call."""
        offset = self.advance().offset
        self.sync("arguments", _ARGUMENTS)
        arguments = [self._expression(_AFTER_ARGUMENT)] if self.token.kind in EXPRESSION else []
        while self.accept(Kind.COMMA):
            arguments.append(self._expression(_AFTER_ARGUMENT))
        if self._height > MAX_DEPTH:  # already invalid, and too deep for a macro to copy
            return ErrorNode(0, offset)
        return self._builder.call(offset, function, target, arguments)

    def _primary(self) -> Node:
        node: Node = _UNPARSED
        with self.rule(_AFTER_PRIMARY):
            kind, _, start = self.token
            if kind not in PRIMARY:
                raise self.no_viable_alternative("primary")
            if kind is Kind.DOT and self.peek().kind is not Kind.IDENTIFIER:
                raise self.no_viable_alternative("primary", 1)
            dot = "." if self.accept(Kind.DOT) else ""
            if self.accept(Kind.LPAREN):
                node = self._expression(frozenset({Kind.RPAREN}))
                self.expect("parentheses", Kind.RPAREN)
            elif kind in (Kind.LBRACKET, Kind.LBRACE):
                node = ErrorNode(0, start)
                node = self._list() if kind is Kind.LBRACKET else self._map()
            elif self.token.kind is not Kind.IDENTIFIER:
                node = self._literal()
            elif type_name := self._type_name():
                node = ErrorNode(0, self.token.offset)
                fields = self._items("object", _OPTIONAL_NAME, self._field, Kind.RBRACE)
                node = ObjectLiteral(self._builder.ids.next(), node.offset, dot + type_name, fields)
            else:
                name = self.advance()
                node = self._builder.ident(start, dot, name)
                if self.peek(0).kind is Kind.LPAREN:
                    node = ErrorNode(0, self.token.offset)
                    node = self._call(dot + name.text, None)
                    self.expect("call", Kind.RPAREN)
        return node

    def _literal(self) -> Node:
        offset = self.token.offset
        if self.token.kind is Kind.MINUS and self.peek().kind not in _NUMBER:
            raise self.no_viable_alternative("literal", 1)
        sign = "-" if self.accept(Kind.MINUS) else ""
        return self._builder.literal(offset, self.advance(), sign)

    def _type_name(self) -> str:
        """Consume and return the type name of an object literal such as ``Object.spec{...}``, if one starts here."""
        length = 1
        while self.peek(length).kind is Kind.DOT and self.peek(length + 1).kind is Kind.IDENTIFIER:
            length += 2
        return "".join(self.advance().text for _ in range(length)) if self.peek(length).kind is Kind.LBRACE else ""

    def _items[T](self, state: str, first: Kinds, parse_item: Callable[[], T], closing: Kind) -> list[T]:
        """Parse a bracketed, comma-separated sequence such as ``[1, 2]``, calling ``parse_item`` for each item.

        ``first`` has the kinds of token that can start an item, and ``closing`` is the closing bracket. ``state``
        labels this place in the grammar for syntax error recovery.
        """
        self.advance()
        items, end = [], frozenset({Kind.COMMA, closing})
        self.sync(state, first | end)
        if self.token.kind in first:
            with self.rule(end):
                items.append(parse_item())
                while self.peek().kind in first and self.accept(Kind.COMMA):
                    items.append(parse_item())
        self.sync(f"{state} comma", end)
        self.accept(Kind.COMMA)
        self.expect(f"{state} end", closing)
        return items

    def _list(self) -> Node:
        def parse_element() -> tuple[bool, Node]:
            return self.accept(Kind.QUESTION), self._expression(END)

        offset, items = self.token.offset, self._items("list", _OPTIONAL_EXPRESSION, parse_element, Kind.RBRACKET)
        optional = frozenset(index for index, (is_optional, _) in enumerate(items) if is_optional)
        return ListLiteral(self._builder.ids.next(), offset, [element for _, element in items], optional)

    def _map(self) -> Node:
        offset, entries = self.token.offset, self._items("map", _OPTIONAL_EXPRESSION, self._entry, Kind.RBRACE)
        return MapLiteral(self._builder.ids.next(), offset, entries)

    def _entry(self) -> MapEntry:
        optional, key = self.accept(Kind.QUESTION), self._expression(_COLON)
        self.expect("entry", Kind.COLON, EXPRESSION)
        return MapEntry(key, self._expression(END), optional)

    def _field(self) -> FieldValue:
        optional, name = self.accept(Kind.QUESTION), self._field_name(_COLON)
        return FieldValue(self.expect("field", Kind.COLON, EXPRESSION).offset, name, self._expression(END), optional)
