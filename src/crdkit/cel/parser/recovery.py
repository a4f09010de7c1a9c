"""Token matching with the error messages and error recovery of ANTLR, which generates cel-go's parser.

On an unexpected token the parser first tries to delete it, then to insert the expected token, and finally skips ahead
to a token that can follow one of the active grammar rules. A set of expected tokens is relative to its own rule, and
contains ``EPSILON`` if the rule can end there.
"""

from __future__ import annotations

from typing import Final, Self

from crdkit.cel.parser.lexer import TokenStream
from crdkit.cel.parser.tokens import NAMES, Kind, Token
from crdkit.cel.source import MAX_ERRORS, NO_LOCATION, Issue

_MAX_RECOVERIES: Final = 30
_MAX_SKIPPED_TOKENS: Final = 256

Kinds = frozenset[Kind]
END: Final[Kinds] = frozenset({Kind.EPSILON})


class RecognitionError(Exception):
    """A syntax error that ends the current grammar rule. ``state`` names the position in the grammar."""

    def __init__(self, message: str, token: Token, state: str) -> None:
        super().__init__(message)
        self.token = token
        self.state = state


class Abort(Exception):
    """Error recovery reached one of its limits."""


class RecoveringParser:
    """The position in a token stream, the active grammar rules and the syntax errors so far."""

    def __init__(self, stream: TokenStream) -> None:
        self.token = stream.tokens[0]
        self.issues: list[Issue] = []
        self._stream = stream
        self._index = 0
        self._follows: list[Kinds] = []
        self._recovering = False
        self._recoveries = 0
        self._error_index = -1
        self._error_states: set[str] = set()

    def rule(self, follow: Kinds) -> Self:
        """Enter a grammar rule, to be followed by ``follow``. The context recovers from a `RecognitionError`."""
        self._follows.append(follow)
        return self

    def __enter__(self) -> None:
        pass

    def __exit__(self, _type: object, error: object, _traceback: object) -> bool:
        if isinstance(error, RecognitionError):
            self._recover(error)
        self._follows.pop()
        return isinstance(error, RecognitionError)

    def peek(self, ahead: int = 1) -> Token:
        """Return the token that is ``ahead`` positions after the current one, or EOF."""
        tokens = self._stream.tokens
        return tokens[min(self._index + ahead, len(tokens) - 1)]

    def advance(self) -> Token:
        """Consume and return the current token, which is valid here and so ends any recovery."""
        self._recovering = False
        self._error_states.clear()
        return self._consume()

    def accept(self, kind: Kind) -> bool:
        """Consume the current token if it has the given kind, and return whether it did."""
        return self.token.kind is kind and self.advance() is not None

    def expect(self, state: str, kind: Kind, follow: Kinds = END) -> Token:
        """Consume a token of the given kind, deleting or inserting one token if that repairs the input."""
        if self.token.kind is kind:
            return self.advance()
        self._count_recovery()
        expected = frozenset({kind})
        if self._delete_token(expected):
            return self._consume()
        if self.token.kind not in self._resolve(follow):
            raise RecognitionError(self._describe("mismatched", expected), self.token, state)
        self._report(f"missing {NAMES[kind]} at {_quote(self.token.text)}", self.token)
        return Token(kind, f"<missing {NAMES[kind]}>", self.token.offset)

    def sync(self, state: str, expected: Kinds) -> None:
        """Check the current token before choosing between alternatives, deleting it if that repairs the input."""
        if not (self.token.kind in expected or self._recovering or self._delete_token(expected)):
            raise RecognitionError(self._describe("mismatched", expected), self.token, state)

    def sync_loop(self, expected: Kinds) -> None:
        """Check the current token after a loop iteration, skipping tokens until parsing can continue."""
        if self.token.kind not in expected:
            self._report(self._describe("extraneous", expected), self.token)
            self._skip_to(expected)

    def no_viable_alternative(self, state: str, ahead: int = 0) -> RecognitionError:
        """Return the error for input that matches no alternative, which became clear ``ahead`` tokens from here."""
        offending = self.peek(ahead)
        end = offending.offset if offending.kind is Kind.EOF else offending.end
        text = "<EOF>" if self.token.kind is Kind.EOF else self._stream.between(self.token.offset, end)
        if text[1:] in ("true", "false", "null"):
            return RecognitionError(f"mismatched input '{text[1:]}' expecting IDENTIFIER", offending, state)
        return RecognitionError(f"no viable alternative at input {_quote(text)}", offending, state)

    def _consume(self) -> Token:
        token = self.token
        if token.kind is not Kind.EOF:
            self._index += 1
            self.token = self._stream.tokens[self._index]
        return token

    def _resolve(self, expected: Kinds) -> Kinds:
        """Replace ``EPSILON`` with the tokens that can follow in the enclosing rules."""
        for follow in (*reversed(self._follows), {Kind.EOF}):
            if Kind.EPSILON not in expected:
                break
            expected = (expected - END) | follow
        return expected

    def _describe(self, problem: str, expected: Kinds) -> str:
        names = ", ".join(NAMES[kind] for kind in sorted(expected))
        return (
            f"{problem} input {_quote(self.token.text)} expecting {names if len(expected) == 1 else '{' + names + '}'}"
        )

    def _report(self, message: str, token: Token) -> None:
        """Record a syntax error, unless no token has matched since the previous one."""
        if self._recovering:
            return
        self._recovering = True
        if len(self.issues) >= MAX_ERRORS:
            raise self._abort(token.offset, f"Syntax error: More than {MAX_ERRORS} syntax errors")
        self.issues.append(Issue(token.offset, f"Syntax error: {message}"))

    def _abort(self, offset: int, message: str) -> Abort:
        self.issues.append(Issue(offset, message))
        return Abort()

    def _delete_token(self, expected: Kinds) -> bool:
        """Delete the current token if the next one is expected, and return whether it was."""
        if self.peek().kind not in expected:
            return False
        self._report(self._describe("extraneous", expected), self.token)
        self._consume()
        self._recovering = False
        return True

    def _skip_to(self, expected: Kinds) -> None:
        """Skip to an expected token, or one that can follow any active rule."""
        stop = expected.union({Kind.EOF}, *self._follows)
        while self.token.kind not in stop:
            self._consume()

    def _count_recovery(self) -> None:
        self._recoveries += 1
        if self._recoveries > _MAX_RECOVERIES:
            message = f"Syntax error: error recovery attempt limit exceeded: {_MAX_RECOVERIES}"
            raise self._abort(self.token.offset, message)

    def _recover(self, error: RecognitionError) -> None:
        self._report(str(error), error.token)
        self._count_recovery()
        start = self._index
        if self._error_index == start and error.state in self._error_states:
            self._consume()  # the same error again: make progress
        self._error_index = self._index
        self._error_states.add(error.state)
        self._skip_to(frozenset())
        if self._index - start > _MAX_SKIPPED_TOKENS:
            raise self._abort(NO_LOCATION, f"error recovery token lookahead limit exceeded: {_MAX_SKIPPED_TOKENS}")


def _quote(text: str) -> str:
    return "'" + text.replace("\t", "\\t").replace("\n", "\\n").replace("\r", "\\r") + "'"
