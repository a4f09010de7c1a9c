"""Finds the exceptions in an operator's output, by the stack traces of Python, Node.js, Java and .NET.

Python prints the frames first and the exception last. The other languages print the exception first, and then a line
``at FUNCTION`` for each frame. The *heading* of a stack trace is the log line that it belongs to, such as ``ERROR
Handler failed``. Its *origin* is the innermost function that is not in a library.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.shortening import cut

_TRACEBACK: Final = "Traceback (most recent call last):"
_CHAINED: Final = ("During handling of the above exception", "The above exception was the direct cause")
_PYTHON_FRAME: Final = re.compile(r'\s*+File "([^"]++)", line (\d++), in (\S++)')
_GROUP_MARGIN: Final = re.compile(r"^ ++[|+] ")
"""The margin that Python prints before each line of an exception group."""
_FRAME: Final = re.compile(r"\s++at (?=.*[():])(\S.*+)")
_EXCEPTION: Final = re.compile(r"\b[\w.$]{0,200}(?:Error|Exception)\b.*+")
_PATH: Final = re.compile(r"[^\s(]++")
_JSON_STRING: Final = re.compile(r'"((?>[^"\\]|\\.)*+)"?')
_LEVEL: Final = re.compile(
    r"\b(DEBUG|INFO|WARN|WARNING|ERROR|SEVERE|CRITICAL|FATAL)\b"
    r'|(?:(?:level|severity)"?[=:] ?"?|^(?=(?:info|warn|error|fail|crit):)|\[(?=(?:warning|error) *+\]))(\w++)'
)
_LIBRARIES: Final = (
    *("-packages/", "/lib/python", "<frozen "),
    *("node_modules/", "node:"),
    *("java.base/", "io.fabric8.", "io.javaoperatorsdk.operator.processing.", "io.vertx.", "io.netty."),
    "System.",
)
"""Parts of the frames that are in a runtime or a framework, and so say little about where the operator's bug is."""
_MAX_MESSAGE_LINES: Final = 10
"""How many lines above a stack trace are searched for its exception and its heading.

A message can span lines, but a line much further up probably belongs to something else.
"""
_MAX_LENGTH: Final = 400
"""Where the text of an exception and of its origin is cut, to keep transcripts and reports small."""


class LoggedException(NamedTuple):
    """An exception, the line that reports it, and the innermost function that is not in a library."""

    line: int
    end: int
    """The line at which the exception could first be recognized. Like ``line``, it is an index into the output."""
    text: str
    origin: str


def logged_exceptions(texts: Sequence[str]) -> Iterator[LoggedException]:
    """Yield the exceptions in some lines of output. Of a chain of exceptions, only the last counts.

    A stack trace can follow a line, or be a string in a line of JSON.
    """
    found = list(_exceptions([_GROUP_MARGIN.sub("", text) for text in texts]))
    for index, text in enumerate(texts):
        if "\\n" in text:
            found += [exception._replace(line=index, end=index) for exception in _embedded(text)]
    by_line = {exception.line: exception for exception in found}
    for exception in by_line.values():
        yield exception._replace(text=cut(exception.text, _MAX_LENGTH))


def _level_of(text: str) -> str:
    level = _LEVEL.search(text)
    return (level[1] or level[2]).lower() if level else ""


def _embedded(text: str) -> list[LoggedException]:
    """Return the exceptions whose stack traces are inside the JSON strings of one line."""
    found: list[LoggedException] = []
    for string in _JSON_STRING.findall(text):
        found += _exceptions(string.replace('\\"', '"').replace("\\t", "\t").split("\\n"))
    return found


def _exceptions(texts: Sequence[str]) -> Iterator[LoggedException]:
    """Yield the exceptions in some lines. A chained exception gets the heading of the first in its chain."""
    heading = 0
    for index, text in enumerate(texts):
        if text.endswith(_TRACEBACK):
            if not texts[max(0, index - 2)].startswith(_CHAINED):
                heading = _heading(texts, index)
            yield from _traceback(texts, index, heading)
        elif index and _FRAME.match(text) and not _FRAME.match(texts[index - 1]):
            if not texts[index - 1].lstrip().startswith(("Caused by", "Suppressed")):
                heading = _heading(texts, index - 1)
            yield from _stack(texts, index, heading)


def _heading(texts: Sequence[str], start: int) -> int:
    """Return the log line that a stack trace belongs to, or its own first line if it was printed without one."""
    for index in range(start, max(-1, start - _MAX_MESSAGE_LINES), -1):
        if texts[index].startswith("Exception in thread"):
            return index
        if level := _level_of(texts[index]):
            # A debug or info line is no heading. It is just what was logged last before an uncaught exception.
            return start if level in ("debug", "info") else index
    return start


def _traceback(texts: Sequence[str], start: int, heading: int) -> Iterator[LoggedException]:
    """Yield the exception of the Python traceback that begins at a line, unless its end is missing."""
    frames = []
    for index in range(start + 1, len(texts)):
        text = texts[index]
        if frame := _PYTHON_FRAME.match(text):
            frames.append(f"{frame[3]} ({frame[1]}:{frame[2]})")
        elif not text.startswith(" "):
            yield LoggedException(heading, index, text, _origin(frames[::-1]))
            return


def _stack(texts: Sequence[str], start: int, heading: int) -> Iterator[LoggedException]:
    """Yield the exception whose frames, each of the form ``at FUNCTION``, begin at a line."""
    frames = []
    for index in range(start, len(texts)):
        frame = _FRAME.match(texts[index])
        if frame is None:
            break
        frames.append(frame[1])
    for text in reversed(texts[max(0, start - _MAX_MESSAGE_LINES) : start]):
        if exception := _EXCEPTION.search(text):
            yield LoggedException(heading, start, exception[0], _origin(frames))
            return


def _origin(frames: Sequence[str]) -> str:
    """Return the first frame that is not in a library, or else the first frame. ``frames`` begin with the innermost."""
    in_operator = [frame for frame in frames if not any(library in frame for library in _LIBRARIES)]
    frame = next(iter(in_operator or frames), "")[:_MAX_LENGTH]
    # The directory may be a temporary one, which differs between runs.
    return _PATH.sub(lambda path: path[0].rpartition("/")[2], frame)
