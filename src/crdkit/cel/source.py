"""The source of an expression, and error reports that point into it."""

from bisect import bisect_right
from typing import Final

from crdkit.apimachinery.meta.records import record

NO_LOCATION: Final = -1
"""The offset of an issue that has no source location."""
BEFORE_START: Final = -2
"""The offset of a node that could not be parsed; cel-go reports it as line 1, column 0."""
MAX_ERRORS: Final = 100
_MAX_SNIPPET: Final = 16384
_DOT, _WIDE_DOT = ".", "\uff0e"
_CARET, _WIDE_CARET = "^", "\uff3e"


@record
class Issue:
    """An error found while compiling a CEL expression. ``offset`` is the index of the character it points at."""

    offset: int
    message: str


class ExpressionText:
    """The text of a CEL expression, with methods to show compile errors at their line and column."""

    __slots__ = ("_starts", "text")

    def __init__(self, text: str) -> None:
        self.text = text
        self._starts = [0]
        position = text.find("\n")
        while position >= 0:
            self._starts.append(position + 1)
            position = text.find("\n", position + 1)

    def position(self, offset: int) -> tuple[int, int]:
        """Convert a character offset in the CEL expression to a 1-based line and a 0-based column."""
        if offset == NO_LOCATION:
            return -1, -1
        if offset == BEFORE_START:
            return 1, -1
        line = bisect_right(self._starts, offset)
        return line, offset - self._starts[line - 1]

    def line(self, number: int) -> str | None:
        """Return a line by its 1-based number, without the line break; None if it does not exist."""
        if not 1 <= number <= len(self._starts):
            return None
        start = self._starts[number - 1]
        end = self.text.find("\n", start)
        return self.text[start:] if end < 0 else self.text[start:end]

    def report(self, issues: list[Issue]) -> str:
        """Format compile errors as one message, each with its source line and a caret. Only the first 100 are shown."""
        kept = sorted(issues[:MAX_ERRORS], key=lambda issue: self.position(issue.offset))
        messages = [self._format(issue) for issue in kept]
        if len(issues) > MAX_ERRORS:
            messages.append(f"{len(issues) - MAX_ERRORS} more errors were truncated")
        return "\n".join(messages)

    def _format(self, issue: Issue) -> str:
        line, column = self.position(issue.offset)
        text = f"ERROR: <input>:{line}:{column + 1}: {issue.message}"
        snippet = self.line(line)
        if snippet is None or len(snippet.encode("utf-8", "surrogatepass")) > _MAX_SNIPPET:
            return text
        snippet = snippet.replace("\t", " ")
        marks = "".join(_DOT if char < "\x80" else _WIDE_DOT for char in snippet[: max(column, 0)])
        caret = _WIDE_CARET if snippet[column : column + 1] >= "\x80" else _CARET
        return f"{text}\n | {snippet}\n | {marks}{caret}"
