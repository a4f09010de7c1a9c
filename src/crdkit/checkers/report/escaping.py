"""Escapes untrusted text and limits its length, with one function for each output format.

Any format can end up in the log of a CI job, so none may contain a command for a terminal or a CI runner.
"""

import json as stdlib_json
import re
from collections.abc import Collection, Mapping
from typing import Final
from xml.etree import ElementTree as ET

from crdkit.apimachinery.gocompat import json as go_json
from crdkit.apimachinery.meta.types import Json

MAX_LENGTH: Final = 10_000
"""The number of characters that a text can have before it is escaped."""
_NOT_PLAIN_ASCII: Final = re.compile(r"[^\t\n -~]")
_RUNNER_COMMAND: Final = re.compile(r"(##[A-Za-z]*)\[")
"""The start of a command anywhere in a line: ``##[`` for GitHub Actions, and ``##vso[`` for Azure Pipelines."""
_BACKTICKS: Final = re.compile(r"`+")
_TOO_MANY_BACKTICKS: Final = re.compile(r"`{20,}")
"""GitHub's parser does not recognize delimiters of any length."""
_ILLEGAL_IN_XML: Final = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
_CREDENTIALS: Final = re.compile(r'://(?!git@)(?:[^/\s"]+|[^/\s":@\[]++:(?![0-9]++/)[^\s"@]{1,256})@')
"""The user information of a URL. A user name can be a token, and a password can have a slash that is not escaped."""


def without_credentials(text: str) -> str:
    """Return text with ``***`` in place of the user name and the password of each URL. All formats do this."""
    return _CREDENTIALS.sub("://***@", text)


def terminal(text: str, *, multiline: bool = False, whole: bool = False) -> str:
    """Return text as one line for a terminal or a log. It is shortened unless ``whole`` is set.

    With ``multiline``, line breaks are kept, and the further lines are indented so that none looks like a new message.
    """
    if not whole:
        text = _shorten(text)
    if not multiline:
        return _escape_line(text)
    first, *rest = _escape_lines(text).split("\n")
    return "\n".join([first, *(f"    {line}" if line[:1].strip() else line for line in rest)])


def annotation(command: str, properties: Mapping[str, str], message: str) -> str:
    """Return a GitHub Actions workflow command, such as ``::error file=a.yaml::message``."""

    def escape(text: str) -> str:
        return _escape_lines(_shorten(text)).replace("%", "%25").replace("\n", "%0A")

    pairs = (f"{name}={escape(value).replace(':', '%3A').replace(',', '%2C')}" for name, value in properties.items())
    return f"::{command} {','.join(pairs)}::{escape(message)}"


def markdown(text: str, *, language: str = "") -> str:
    """Return text as a Markdown code span or, if it has a ``language``, as a code block.

    Backslashes would not be enough: GitHub finds mentions, issue numbers and URLs everywhere except in code.
    """
    text = _escape_lines(_shorten(text)) if language else terminal(text.replace("\n", " "))
    text = _TOO_MANY_BACKTICKS.sub(lambda match: r"\x60" * len(match[0]), text)
    delimiter = "`" + max(_BACKTICKS.findall(text), default="")
    if language:
        fence = delimiter.ljust(3, "`")
        return f"{fence}{language}\n{text}\n{fence}"
    if not text or text.strip("` ") != text:
        text = f" {text} "  # A parser removes these spaces again.
    return f"{delimiter}{text}{delimiter}"


def junit(root: ET.Element) -> str:
    """Return a JUnit XML document, after escaping the text and the attributes of all its elements in place."""

    def escape(text: str) -> str:
        text = _escape_lines(_ILLEGAL_IN_XML.sub("\ufffd", _shorten(text)))
        return text.replace("[[ATTACHMENT", r"[\[ATTACHMENT")  # Jenkins and GitLab would attach the file that follows.

    for element in root.iter():
        element.attrib = {name: escape(value) for name, value in element.attrib.items()}
        if element.text:
            element.text = escape(element.text)
    ET.indent(root)
    return '<?xml version="1.0" encoding="UTF-8"?>\n' + ET.tostring(root, "unicode")


def sarif(text: str) -> str:
    """Return text as a SARIF message, in which ``[text](target)`` would be a link. Encode the document with `json`."""
    text = _escape_lines(_shorten(text))
    return re.sub(r"[\\\[\]]", r"\\\g<0>", text) if "](" in text else text


def json(value: Json, *, whole: Collection[str] = (), indented: bool = False) -> str:
    """Return a value as JSON. Its strings are shortened, except at or below the keys in ``whole``.

    Only JSON's own escapes are used, so they do not change the decoded value.
    """
    value = _shorten_strings(value, whole)
    document = stdlib_json.dumps(value, indent=2) if indented else go_json.encode(value).decode()
    document = _NOT_PLAIN_ASCII.sub(
        lambda match: match[0] if match[0].isprintable() else stdlib_json.dumps(match[0])[1:-1], document
    )
    return _RUNNER_COMMAND.sub(r"\1\\u005b", document)


def _shorten(text: str) -> str:
    """Remove credentials from a text, and replace its middle with a note if it is longer than `MAX_LENGTH`."""
    text = without_credentials(text)
    if len(text) <= MAX_LENGTH:
        return text
    kept = MAX_LENGTH * 2 // 5  # This leaves room for a prefix, so that the text is not shortened a second time.
    return f"{text[:kept]} ... ({len(text) - 2 * kept:,} characters omitted) ... {text[-kept:]}"


def _shorten_strings(value: Json, whole: Collection[str]) -> Json:
    """Shorten the strings outside the fields named in ``whole``, which `values.mapped` could not skip."""
    if isinstance(value, dict):
        return {key: item if key in whole else _shorten_strings(item, whole) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return [_shorten_strings(item, whole) for item in value]
    return _shorten(value) if isinstance(value, str) else value


def _escape_lines(text: str) -> str:
    return "\n".join(map(_escape_line, text.split("\n")))


def _escape_line(text: str) -> str:
    """Escape line breaks, control characters, invisible characters and the commands of CI runners."""
    text = _NOT_PLAIN_ASCII.sub(
        lambda match: match[0] if match[0].isprintable() else match[0].encode("unicode_escape").decode(), text
    )
    text = _RUNNER_COMMAND.sub(r"\1\\[", text.replace("\n", r"\n"))
    return text.replace("::", r"\::", 1) if text.lstrip().startswith("::") else text
