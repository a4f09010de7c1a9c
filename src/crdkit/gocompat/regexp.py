"""Regular expressions with the syntax and error messages of Go's regexp package, run by RE2.

RE2 holds the GIL while it compiles, so patterns have lower size limits than in Go.
"""

from __future__ import annotations

import re
from typing import Any, Final

import re2

from crdkit.gocompat.lru import LRUCache

PROGRAM_BYTES: Final = 24 << 20
r"""RE2's memory limit per pattern. It allows ``\pL{1,1000}``, the largest repetition of a Unicode class."""
_MAX_LENGTH: Final = 128 << 10
_MAX_UNICODE_CLASSES: Final = 500
_MAX_DEPTH: Final = 1000
_INSTRUCTION_BYTES: Final = 16

_OPTIONS: Final = re2.Options()
_OPTIONS.log_errors = False
_OPTIONS.never_capture = True  # no caller reads groups, and tracking them is slow
_OPTIONS.max_mem = PROGRAM_BYTES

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
_TOKEN: Final = re.compile(r"\\Q.*?(?:\\E|\Z)|\\.|\[\^?\]?(?:\[:\^?[a-z]{1,6}:\]|\\.|[^\]\\])*+\]?|[()]", re.DOTALL)
"""A quoted literal, an escape, a character class or a parenthesis."""

_cache: Final[LRUCache[str, Any]] = LRUCache(32 << 20)


class PatternError(ValueError):
    """Raised for an invalid regular expression, with Go's message. ``fragment`` is the offending part of it."""

    def __init__(self, problem: str, fragment: str) -> None:
        super().__init__(f"error parsing regexp: {problem}: `{fragment}`")


def compile_pattern(pattern: str) -> Any:
    """Return the compiled RE2 pattern, from a cache if possible. Raises `PatternError`."""
    if (compiled := _cache.get(pattern)) is None:
        _check_before_compiling(pattern)
        try:
            compiled = re2.compile(pattern, _OPTIONS)
        except re2.error as error:
            message = error.args[0]
            raise _go_error(
                message.decode(errors="replace") if isinstance(message, bytes) else message, pattern
            ) from error
        re2.purge()  # its own cache is not bounded in bytes
        _cache.put(pattern, compiled, (16 << 10) + (len(pattern) + compiled.programsize) * _INSTRUCTION_BYTES)
    return compiled


def compile_error(pattern: str) -> str:
    """Return Go's error message for an invalid pattern, or an empty string for a valid one."""
    try:
        compile_pattern(pattern)
    except PatternError as error:
        return str(error)
    return ""


def _check_before_compiling(pattern: str) -> None:
    r"""Reject oversized patterns, and the syntax that RE2 accepts but Go does not: ``\C`` and very deep nesting."""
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
