"""Splits a CEL expression into tokens. Characters that form no token are reported and skipped."""

import re
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.cel.parser.tokens import SYMBOLS, Kind, Token
from crdkit.cel.source import MAX_ERRORS, Issue

_ESCAPE: Final = r"""\\(?:[abfnrtv"'\\?`]|[0-3][0-7][0-7]|[xX][0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8})"""
_STRING: Final = rf"""
    [rR](?:\"\"\"(?s:.*?)\"\"\"|'''(?s:.*?)'''|"[^"\n\r]*"|'[^'\n\r]*')
  | \"\"\"(?>[^\\"]++|{_ESCAPE}|"(?!""))*+\"\"\"
  | '''(?>[^\\']++|{_ESCAPE}|'(?!''))*+'''
  | "(?>{_ESCAPE}|[^\\"\n\r]++)*+"
  | '(?>{_ESCAPE}|[^\\'\n\r]++)*+'
"""
_TOKEN: Final = re.compile(
    rf"""
    (?P<hidden>[\t\x20\r\n\f]+|//[^\n]*)
  | (?P<bytes>[bB](?:{_STRING}))
  | (?P<string>{_STRING})
  | (?P<name>[A-Za-z_][A-Za-z0-9_]*)
  | (?P<escaped>`[A-Za-z0-9_./\x20-]+`)
  | (?P<uint>(?:0x[0-9a-fA-F]+|[0-9]++)[uU])
  | (?P<float>[0-9]++\.[0-9]++(?:[eE][+-]?[0-9]++)?|[0-9]++[eE][+-]?[0-9]++|\.[0-9]++(?:[eE][+-]?[0-9]++)?)
  | (?P<int>0x[0-9a-fA-F]+|[0-9]++)
  | (?P<symbol>[=!<>]=|&&|\|\||[<>\[\]{{}}().,\-!?:+*/%])
    """,
    re.VERBOSE,
)
_KINDS: Final = {
    "bytes": Kind.BYTES,
    "string": Kind.STRING,
    "escaped": Kind.ESCAPED,
    "uint": Kind.UINT,
    "float": Kind.FLOAT,
    "int": Kind.INT,
}
_PREFIX: Final = {
    "'": re.compile(rf"'(?>{_ESCAPE}|[^\\'\n\r]++)*+"),
    '"': re.compile(rf'"(?>{_ESCAPE}|[^\\"\n\r]++)*+'),
    "`": re.compile(r"`[A-Za-z0-9_./ -]*"),
}
_ESCAPE_PREFIX: Final = re.compile(r"\\(?:[xX][0-9a-fA-F]?|u[0-9a-fA-F]{0,3}|U[0-9a-fA-F]{0,7}|[0-3][0-7]?)?")


@record
class TokenStream:
    """A tokenized CEL expression. ``unrecognized`` holds the start and end offsets of text that forms no token."""

    text: str
    tokens: list[Token]
    unrecognized: list[tuple[int, int]]

    def issues(self) -> list[Issue]:
        """Return a syntax error for each piece of the expression that is not a valid token."""
        pieces = ((start, self.text[start:end]) for start, end in self.unrecognized)
        return [Issue(start, f"Syntax error: token recognition error at: '{piece}'") for start, piece in pieces]

    def between(self, start: int, end: int) -> str:
        """Return the part of the CEL expression from offset ``start`` to ``end``, to quote in a syntax error.

        Characters that the lexer rejected are left out, so ``a$b`` gives ``ab``.
        """
        parts = []
        for skipped, following in self.unrecognized:
            if start <= skipped < end:
                parts.append(self.text[start:skipped])
                start = following
        return "".join(parts) + self.text[start:end]


def tokenize(text: str) -> TokenStream:
    """Split a CEL expression into tokens, skipping white space and comments."""
    tokens: list[Token] = []
    unrecognized: list[tuple[int, int]] = []
    position, end = 0, len(text)
    match = _TOKEN.match
    # An unterminated string is scanned to the end of the source, so the number of errors must be bounded.
    while position < end and len(unrecognized) <= MAX_ERRORS:
        found = match(text, position)
        if found is None:
            error_end = _error_end(text, position)
            unrecognized.append((position, error_end))
            position = error_end
            continue
        group = found.lastgroup
        if group != "hidden":
            piece = found.group()
            tokens.append(Token(_kind(group or "", piece), piece, position))
        position = found.end()
    tokens.append(Token(Kind.EOF, "<EOF>", end))
    return TokenStream(text, tokens, unrecognized)


def _kind(group: str, text: str) -> Kind:
    if group == "name":
        return SYMBOLS.get(text, Kind.IDENTIFIER)
    return _KINDS.get(group) or SYMBOLS[text]


def _error_end(text: str, start: int) -> int:
    """Return the end offset of the invalid CEL token that begins at ``start``.

    The token includes the first character that makes it invalid. In ``a &bc``, the invalid token is ``&b``.
    """
    char = text[start]
    if prefix := _PREFIX.get(char):
        found = prefix.match(text, start)
        position = found.end() if found else start + 1
        if char != "`" and (partial := _ESCAPE_PREFIX.match(text, position)):
            position = partial.end()
        return min(position + 1, len(text))
    if char in "=&|":
        return min(start + 2, len(text))
    return start + 1
