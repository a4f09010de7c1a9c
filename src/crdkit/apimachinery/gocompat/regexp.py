"""Regular expressions with the syntax and error messages of Go's regexp package, run by the RE2 library.

Some very large patterns that Go accepts are rejected, because compiling them would stall all Python threads.
"""

import re
import threading
from collections.abc import Callable
from functools import partial
from typing import Any, Final

import re2

from crdkit.apimachinery.gocompat.lru import LRUCache

_DEFAULT_PROGRAM_BYTES: Final = 8 << 20
_MAX_PROGRAM_BYTES: Final = 24 << 20
r"""RE2's memory limit per pattern. It allows ``\pL{1,1000}``, the largest repetition of a Unicode class."""
_MAX_LENGTH: Final = 128 << 10
_MAX_UNICODE_CLASSES: Final = 500
_MAX_DEPTH: Final = 1000
_INSTRUCTION_BYTES: Final = 16

_GO_MESSAGES: Final = {
    "missing )": "missing closing )",
    "unexpected )": "unexpected )",
    "missing ]": "missing closing ]",
    "invalid perl operator": "invalid or unsupported Perl syntax",
    "invalid escape sequence": "invalid escape sequence",
    "trailing \\": "trailing backslash at end of expression",
    "no argument for repetition operator": "missing argument to repetition operator",
    "bad repetition operator": "invalid nested repetition operator",
    "invalid repetition size": "invalid repeat count",
    "invalid character class range": "invalid character class range",
    "invalid named capture group": "invalid named capture",
}
_TOKEN: Final = re.compile(r"\\Q.*?(?:\\E|\Z)|\\.|\[\^?\]?(?>\[:\^?[a-z]{1,6}:\]|\\.|[^\]\\])*+\]?|[()|]", re.DOTALL)
"""A quoted literal, an escape, a character class, a parenthesis or a bar."""
_MAX_UNINTERRUPTED_STEPS: Final = 100_000_000
"""The product of the sizes of a string and a pattern at which a match can take about a second."""

_cache: Final[LRUCache[str, Regexp]] = LRUCache(32 << 20)


class PatternError(ValueError):
    """Raised for an invalid regular expression, with Go's message. ``fragment`` is the offending part of it."""

    def __init__(self, problem: str, fragment: str) -> None:
        super().__init__(f"error parsing regexp: {problem}: `{fragment}`")


class Regexp:
    """A compiled regular expression in Go's syntax. The constructor raises `PatternError` for an invalid pattern."""

    __slots__ = ("_search", "instructions")

    def __init__(self, pattern: str) -> None:
        _check_before_compiling(pattern)
        try:
            program = _compile(pattern)
        except re2.error as error:
            raise _go_error(error.args[0].decode(errors="replace"), pattern) from None
        self._search = program.search
        self.instructions: int = program.programsize
        """The size of the compiled pattern, which bounds the work of matching one character."""

    def matches(self, string: str) -> bool:
        """Return whether the pattern matches anywhere in a string."""
        return self.search(string.encode("utf-8", "surrogatepass")) is not None

    def search(self, encoded: bytes, start: int = 0) -> tuple[int, int] | None:
        """Return the start and end offsets of the first match in UTF-8 bytes from ``start`` on, or None."""
        if len(encoded) * self.instructions > _MAX_UNINTERRUPTED_STEPS:
            match = _call_interruptibly(partial(self._search, encoded, start))
        else:
            match = self._search(encoded, start)
        return None if match is None else match.span()


def _call_interruptibly(function: Callable[[], Any]) -> Any:
    """Call a function of RE2 in another thread. Python cannot handle Ctrl-C or a timer while the caller is in C."""
    results = []
    thread = threading.Thread(target=lambda: results.append(function()), daemon=True)
    thread.start()
    while thread.is_alive():
        thread.join(0.1)  # On Windows, only a wait that ends notices a signal.
    return results[0]


def compile_pattern(pattern: str) -> Regexp:
    """Return a compiled regular expression, from a cache if possible. Raises `PatternError` if it is invalid."""
    if (compiled := _cache.get(pattern)) is None:
        compiled = Regexp(pattern)
        _cache.put(pattern, compiled, (16 << 10) + (len(pattern) + compiled.instructions) * _INSTRUCTION_BYTES)
    return compiled


def compile_error(pattern: str) -> str:
    """Return Go's error message for an invalid pattern, or an empty string for a valid one."""
    try:
        compile_pattern(pattern)
    except PatternError as error:
        return str(error)
    return ""


def _compile(pattern: str) -> Any:
    """Compile a pattern with RE2. Raises `re2.error`."""
    encoded = pattern.encode("utf-8", "surrogatepass")
    options = re2.Options()
    options.log_errors = False
    options.never_capture = True  # no caller reads groups, and tracking them is slow
    # The limit also bounds the memory used while matching, so raise it only for patterns that need it.
    options.max_mem = _DEFAULT_PROGRAM_BYTES
    try:
        return re2.compile(encoded, options)
    except re2.error as error:
        if not error.args[0].startswith(b"pattern too large"):
            raise
        options.max_mem = _MAX_PROGRAM_BYTES
        return re2.compile(encoded, options)
    finally:
        re2.purge()  # The library's cache is not bounded in bytes.


def split_alternatives(pattern: str) -> list[str]:
    """Split a regular expression at each ``|`` outside groups and character classes."""
    alternatives, start, depth = [], 0, 0
    for match in _TOKEN.finditer(pattern):
        depth += (match[0] == "(") - (match[0] == ")")
        if match[0] == "|" and depth == 0:
            alternatives.append(pattern[start : match.start()])
            start = match.end()
    return [*alternatives, pattern[start:]]


def _check_before_compiling(pattern: str) -> None:
    """Raise `PatternError` for problems in a regular expression that the RE2 library would not catch.

    The pattern may be too large to compile quickly, be nested more deeply than Go allows, or use the escape
    backslash-C (any byte), which Go does not support.
    """
    # RE2 expands each Unicode class, and scans the rest of the pattern for the end of each unclosed "[:".
    slow_to_parse = pattern.lower().count(r"\p") + pattern[pattern.rfind(":]") + 1 :].count("[:") // 2
    if len(pattern) > _MAX_LENGTH or slow_to_parse > _MAX_UNICODE_CLASSES:
        raise PatternError("expression too large", pattern)
    depth = deepest = 0
    for symbol in _TOKEN.findall(pattern):
        if symbol == r"\C":
            raise PatternError("invalid escape sequence", symbol)
        depth += (symbol == "(") - (symbol == ")")
        deepest = max(deepest, depth)
    if deepest >= _MAX_DEPTH and depth == 0:
        raise PatternError("expression nests too deeply", pattern)


def _go_error(re2_message: str, pattern: str) -> PatternError:
    problem, _, fragment = re2_message.partition(": ")
    if fragment in ("(?<=", "(?<!"):  # Go parses a lookbehind as the name of a group
        name, bracket, _ = pattern[pattern.index(fragment) :].partition(">")
        return PatternError("invalid named capture", name + bracket)
    if problem in _GO_MESSAGES:
        return PatternError(_GO_MESSAGES[problem], fragment)
    return PatternError("expression too large", fragment or pattern)
