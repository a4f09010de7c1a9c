r"""Makes libyaml read as go-yaml v2 does, which was translated from an early libyaml and lacks its later changes.

================================  ==========================  ======================
Text                              Go                          libyaml
================================  ==========================  ======================
``[a?b]``                         An error                    ``["a?b"]``
``[a:]``, ``{a:, b}``             The scalar ``a:``           An error
``"a\/b"``                        An error                    ``a/b``
``"it\'s"``                       ``it's``                    An error
``[!a, b]``                       ``b`` with the tag ``!a,``  Two items
U+FEFF at the start of a line     Text                        Ignored
``%YAML 1.2``                     An error                    Accepted
================================  ==========================  ======================

What only Go rejects is found in the parser's events. For the rest, `Masks` hides the characters in question from
libyaml, and puts them back once the events have shown in which kind of scalar they are.
"""

import hashlib
import re
from collections.abc import Callable
from typing import Any, Final

import yaml as pyyaml

from crdkit.apimachinery.gocompat.yaml.scalars import YamlError

TOO_DEEP: Final = "yaml: exceeded max depth"
NUL_ADVICE: Final = "the file has NUL bytes: save it as UTF-8"
COLON_ADVICE: Final = "quote a value that ends with ':' or has ': '"
_UNKNOWN_ESCAPE: Final = "found unknown escape character"
_ONLY_IN_LIBYAML: Final = (_UNKNOWN_ESCAPE, "found unexpected ':'")
_NOT_ENDED: Final = (
    "could not find expected ':'",
    "found unexpected end of stream",
    "found unexpected document indicator",
)
"""The problems whose cause is where a key or a string starts, and not where the parser has noticed them."""

_ESCAPED_SLASH: Final = re.compile(r"(?<!\\)(?>\\\\)*+\\/")
_TAG: Final = r"![\w;/?:@&=+$.!~*()%-]*+[,\[\]][\w;/?:@&=+$.!~*()%,\[\]-]*+"
_QUOTED_KEY: Final = r"""(?:"[^"\\\ufeff\n]*+"|'[^'\\\ufeff\n]*+')[ \t]*+:"""
_TAG_WITH_INDICATOR: Final = re.compile(r"!(?<![^\s\[{,:]!)[\w;/?:@&=+$.!~*()%-]{0,64}+[,\[\]]")
_TO_MASK: Final = re.compile(
    rf"""(?=[\[{{,:?\\\ufeff-]|(?<!\s)[ \t])  # No branch can start anywhere else, and saying so halves the time.
    (?:(?P<before>(?:[\[{{,](?:\s*+{_QUOTED_KEY})?|:\s|(?<!\S)[?-]\s)\s*+(?:&[\w-]++[ \t]++)?)(?P<tag>{_TAG})
    | \\\\                                # An escaped backslash escapes nothing.
    | \\(?=')
    | \ufeff
    # A colon that does not continue an unquoted scalar separates a key from its value.
    | (?<![\s\x85\u2028\u2029"'\[\]{{}},])(?P<space>(?<![?:])[ \t]++)?:(?=[,?\[\]{{}}]))
    """,
    re.VERBOSE | re.ASCII,
)


def may_pass_wrongly(source: str) -> bool:
    """Return whether libyaml may accept a document with another result than Go's, unless it has `Masks`."""
    return "\ufeff" in source or bool(_TAG_WITH_INDICATOR.search(source))


def may_fail_wrongly(error: pyyaml.YAMLError) -> bool:
    """Return whether Go may accept what libyaml has rejected, so that the document must be read with `Masks`."""
    return getattr(error, "problem", None) in _ONLY_IN_LIBYAML


class Masks:
    """A ``source`` in which words stand for the characters that libyaml treats differently. No line is moved."""

    def __init__(self, source: str) -> None:
        # A document cannot contain its own hash, and the letter makes no escape after a backslash.
        self._prefix = "z" + hashlib.sha256(source.encode()).hexdigest()[:10]
        self._masks = {":": f"{self._prefix}0"}
        # Without the dot, a later ! in the same tag would turn its beginning into a handle.
        self._masks |= {character: f".{self._prefix}{number}" for number, character in enumerate(",[]", 1)}
        # Like the characters that they stand for, these cannot be part of a tag or an anchor.
        self._masks |= {"\\": f"^{self._prefix}4", "\ufeff": f"^{self._prefix}5"}
        self._in_tags = str.maketrans({character: self._masks[character] for character in ",[]"})
        self.source = _TO_MASK.sub(self._mask, source)

    def _mask(self, match: re.Match[str]) -> str:
        if match["tag"]:
            return match["before"] + match["tag"].translate(self._in_tags)
        if match["space"]:
            return match["space"] + self._masks[":"]
        return self._masks.get(match[0], match[0])

    def unmasking(self, next_event: Callable[[], Any]) -> Callable[[], Any]:
        """Return a function that gives the events of ``source`` with the values that Go reads."""

        def unmasked() -> Any:
            event = next_event()
            if type(event) is pyyaml.ScalarEvent and self._prefix in event.value:
                event.value = self._value(event)
            return event

        return unmasked

    def _value(self, event: Any) -> str:
        value: str = event.value
        if event.style == '"':
            value = value.replace(self._masks["\\"], "")
        for character, mask in self._masks.items():
            value = value.replace(mask, character)
        return value


def in_flow(next_event: Callable[[], Any], start: Any) -> Callable[[], Any]:
    """Return a function that gives the events inside ``[]`` or ``{}``, where Go ends an unquoted scalar at a ``?``."""
    bracket = "]" if type(start) is pyyaml.SequenceStartEvent else "}"

    def checked() -> Any:
        event = next_event()
        if getattr(event, "style", None) or "?" not in getattr(event, "value", ""):
            return event
        error = _error(f"did not find expected ',' or '{bracket}'", event.start_mark.line, is_in_token=False)
        error.advice = "quote a value that has a '?'"
        raise error

    return checked


def check_escapes(scalar: Any, source: str) -> None:
    """Raise `YamlError` if the event of a scalar is for one in double quotes that has an escaped slash."""
    start = scalar.start_mark
    if scalar.style == '"' and (match := _ESCAPED_SLASH.search(source, start.index, scalar.end_mark.index)):
        raise _error(_UNKNOWN_ESCAPE, start.line + source.count("\n", start.index, match.start()), is_in_token=True)


def check_version(start: Any) -> None:
    """Raise `YamlError` if the event that starts a document has a ``%YAML`` directive that Go rejects."""
    if start.version not in (None, (1, 1)):
        raise _error("found incompatible YAML document", start.start_mark.line, is_in_token=False)


def syntax_error(error: pyyaml.YAMLError, source: str) -> YamlError:
    """Reword a PyYAML error as Go reports it: ``yaml: line 3: ...``."""
    if isinstance(error, pyyaml.reader.ReaderError):
        line = source.count("\n", 0, max(source.find(chr(error.character)), 0)) + 1
        result = YamlError(f"yaml: {error.reason}", line)
        result.advice = NUL_ADVICE if "\0" in source else ""
        return result
    assert isinstance(error, pyyaml.MarkedYAMLError)
    assert error.problem is not None
    assert error.problem_mark is not None
    if error.problem == "exceeded maximum nesting depth":
        return YamlError(TOO_DEEP)
    is_in_token = isinstance(error, pyyaml.scanner.ScannerError)
    result = _error(error.problem, error.problem_mark.line, is_in_token=is_in_token)
    last_line = source.rstrip().count("\n") + 1
    if error.context_mark and (error.problem in _NOT_ENDED or result.line > last_line):
        result.line = min(error.context_mark.line + 1, last_line)
    result.advice = _advice(source, error.problem, error.problem_mark)
    return result


def _advice(source: str, problem: str, mark: Any) -> str:
    """Name the character that has probably caused a problem, which is often invisible, or else return ""."""
    *before, line = source.split("\n", mark.line + 1)[: mark.line + 1]
    character = line[mark.column : mark.column + 1]
    if problem.endswith("cannot start any token") and character in ("\t", "@", "`", "%"):
        return (
            "indent with spaces, not tabs" if character == "\t" else f"an unquoted value cannot start with {character}"
        )
    if ":\u00a0" in "".join([*before[-1:], line]):
        return "a colon is followed by a no-break space"
    if problem.startswith("mapping values are not allowed") and ": " in line[: mark.column]:
        return COLON_ADVICE
    return "a byte order mark inside a file is read as text" if "\ufeff" in source else ""


def _error(problem: str, index: int, *, is_in_token: bool) -> YamlError:
    """Return the error for a problem on the line with a 0-based ``index``.

    Go's off-by-one is kept in the message: on the third line, a bad token is reported as ``line 3`` but a grammar error
    as ``line 2``. An error on the first line has no line number.
    """
    return YamlError(f"yaml: {problem}", index + 1, line_in_message=index and index + is_in_token)
