"""Reads the expressions of CEL's conformance suite, which ``make tools`` downloads."""

import codecs
import re
from collections.abc import Iterator
from typing import Any, Final

from scripts.support.shared_data import CEL_CONFORMANCE

_FILES: Final = (
    "basic", "comparisons", "conversions", "fields", "fp_math", "integer_math", "lists", "logic", "macros", "macros2",
    "network_ext", "optionals", "parse", "plumbing", "string", "string_ext", "timestamps", "type_deduction",
)  # fmt: skip
"""The other files are about protobuf messages, or about libraries that Kubernetes does not have."""
_TOKEN: Final = re.compile(r"""\#.*|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[{}]|[\w.+-]+""")
_MESSAGE_LITERAL: Final = re.compile(r"TestAllTypes|[A-Z]\w*\{")


def expressions() -> dict[str, str]:
    """Return the expressions by vector ID, except those that need declarations or protobuf messages."""
    found = {}
    for name in _FILES:
        text = (CEL_CONFORMANCE / f"{name}.textproto").read_text(encoding="utf-8")
        for section in _parse_message(iter(_TOKEN.findall(text)))["section"]:
            for number, test in enumerate(section.get("test", ()), 1):
                expression = b"".join(test["expr"]).decode()
                if not test.keys() & {"container", "type_env"} and not _MESSAGE_LITERAL.search(expression):
                    found[f"conformance/{name}/{section['name'][0].decode()}/{number:03}"] = expression
    return found


def _parse_message(tokens: Iterator[str]) -> dict[str, list[Any]]:
    """Return the strings and nested messages of a message in protobuf's text format, by field name."""
    fields: dict[str, list[Any]] = {}
    name = ""
    for word in tokens:
        if word == "}":
            break
        if word == "{":
            fields.setdefault(name, []).append(_parse_message(tokens))
        elif word.startswith(("'", '"')):
            fields.setdefault(name, []).append(_unescape(word[1:-1]))
        elif not word.startswith("#"):
            name = word
    return fields


def _unescape(text: str) -> bytes:
    def replace(escape: re.Match[bytes]) -> bytes:
        if escape[0] == rb"\?":  # Python has all the other escapes.
            return b"?"
        is_code_point = escape[0].startswith((rb"\u", rb"\U"))
        return codecs.decode(escape[0], "unicode_escape").encode("utf-8" if is_code_point else "latin-1")

    return re.sub(rb"\\(?:U.{8}|u.{4}|x..|[0-7]{1,3}|.)", replace, text.encode())
