"""The tokens of CEL. Their kinds are declared in the order in which cel-go's syntax errors list them."""

from enum import IntEnum, auto
from typing import Final, NamedTuple


class Kind(IntEnum):
    """The kind of a CEL token, such as ``AND`` for ``&&``.

    No token has the kind ``EPSILON``. The parser uses it to mean "the current grammar rule may end here".
    """

    EPSILON = -2
    EOF = -1
    EQUALS = auto()
    NOT_EQUALS = auto()
    IN = auto()
    LESS = auto()
    LESS_EQUALS = auto()
    GREATER_EQUALS = auto()
    GREATER = auto()
    AND = auto()
    OR = auto()
    LBRACKET = auto()
    RBRACKET = auto()
    LBRACE = auto()
    RBRACE = auto()
    LPAREN = auto()
    RPAREN = auto()
    DOT = auto()
    COMMA = auto()
    MINUS = auto()
    EXCLAM = auto()
    QUESTION = auto()
    COLON = auto()
    PLUS = auto()
    STAR = auto()
    SLASH = auto()
    PERCENT = auto()
    TRUE = auto()
    FALSE = auto()
    NULL = auto()
    FLOAT = auto()
    INT = auto()
    UINT = auto()
    STRING = auto()
    BYTES = auto()
    IDENTIFIER = auto()
    ESCAPED = auto()


SYMBOLS: Final = {
    "==": Kind.EQUALS,
    "!=": Kind.NOT_EQUALS,
    "in": Kind.IN,
    "<": Kind.LESS,
    "<=": Kind.LESS_EQUALS,
    ">=": Kind.GREATER_EQUALS,
    ">": Kind.GREATER,
    "&&": Kind.AND,
    "||": Kind.OR,
    "[": Kind.LBRACKET,
    "]": Kind.RBRACKET,
    "{": Kind.LBRACE,
    "}": Kind.RBRACE,
    "(": Kind.LPAREN,
    ")": Kind.RPAREN,
    ".": Kind.DOT,
    ",": Kind.COMMA,
    "-": Kind.MINUS,
    "!": Kind.EXCLAM,
    "?": Kind.QUESTION,
    ":": Kind.COLON,
    "+": Kind.PLUS,
    "*": Kind.STAR,
    "/": Kind.SLASH,
    "%": Kind.PERCENT,
    "true": Kind.TRUE,
    "false": Kind.FALSE,
    "null": Kind.NULL,
}

NAMES: Final = {
    **{kind: f"'{symbol}'" for symbol, kind in SYMBOLS.items()},
    Kind.EOF: "<EOF>",
    Kind.FLOAT: "NUM_FLOAT",
    Kind.INT: "NUM_INT",
    Kind.UINT: "NUM_UINT",
    Kind.STRING: "STRING",
    Kind.BYTES: "BYTES",
    Kind.IDENTIFIER: "IDENTIFIER",
    Kind.ESCAPED: "ESC_IDENTIFIER",
}

RESERVED: Final = frozenset(
    {
        "as", "break", "const", "continue", "else", "false", "for", "function", "if", "import", "in",
        "let", "loop", "package", "namespace", "null", "return", "true", "var", "void", "while",
    }
)  # fmt: skip
"""Words that cannot name a variable or a global function."""

PRIMARY: Final = frozenset(
    {
        Kind.LBRACKET, Kind.LBRACE, Kind.LPAREN, Kind.DOT, Kind.MINUS, Kind.TRUE, Kind.FALSE, Kind.NULL,
        Kind.FLOAT, Kind.INT, Kind.UINT, Kind.STRING, Kind.BYTES, Kind.IDENTIFIER,
    }
)  # fmt: skip
"""The tokens that can start a primary expression."""
EXPRESSION: Final = PRIMARY | {Kind.EXCLAM}
"""The tokens that can start an expression."""


class Token(NamedTuple):
    """A token of a CEL expression, such as a name or an operator, with its character offset in the source."""

    kind: Kind
    text: str
    offset: int

    @property
    def end(self) -> int:
        """The offset just after the token."""
        return self.offset + len(self.text)
