"""JSON as kube-apiserver decodes and encodes it.

Integer literals that fit an int64 become ``int`` and all other numbers ``float``. Invalid UTF-8 and lone surrogates
become U+FFFD, and the last of duplicate fields wins. orjson does the work; `json_scanner` takes over for malformed
input and duplicate fields, which need Go's messages.
"""

import codecs
import re
from typing import Any, Final

import orjson

from crdkit.apimachinery.gocompat import fmt, json_scanner, nesting
from crdkit.apimachinery.gocompat.json_scanner import JsonError, NumberError
from crdkit.apimachinery.gocompat.nesting import MAX_DEPTH, TooDeep

__all__ = [
    "JsonError", "NumberError", "compact", "decode", "decode_own", "decode_strict", "decode_utf8", "encode",
    "encode_checked", "encode_without_floats", "escape_html", "unsigned_zeros",
]  # fmt: skip

_DIGITS_TO_ZERO: Final = bytes.maketrans(b"123456789", b"000000000")
_STRING_OR_NEGATIVE_ZERO: Final = re.compile(rb'"(?>[^"\\]++|\\.)*+"?|-0(?=[,}\]]|\Z)')
_ESCAPED_COLON: Final = re.compile(rb"\\u003[aA]")
_HTML_ESCAPES: Final = [(character.encode(), b"\\u%04x" % ord(character)) for character in "<>&\u2028\u2029"]
_WHOLE_OR_EXPONENT: Final = re.compile(rb"0(?:\.0|e[-+]?0{1,3})[,\]}]")
"""Matches after `_DIGITS_TO_ZERO`. A search for one first character is fast, and this one is rare in text."""
_NON_GO_FLOAT: Final = re.compile(rb"[:\[,]-?\d++(?:\.0[,\]}]|(?:\.\d++)?e)")


def _replace_byte(error: UnicodeError) -> tuple[str, int]:
    assert isinstance(error, UnicodeDecodeError)
    return "\ufffd", error.start + 1


codecs.register_error("crdkit.go", _replace_byte)
nesting.raise_recursion_limit()


def decode_utf8(data: bytes) -> str:
    """Decode UTF-8 as Go does, with one U+FFFD for each invalid byte."""
    return data.decode("utf-8", "crdkit.go")


def decode(data: bytes) -> Any:
    """Decode a JSON document. Raises `JsonError` with Go's message."""
    try:
        return _loads(data)
    except orjson.JSONDecodeError:
        return json_scanner.scan(decode_utf8(data))[0]


def decode_own(data: bytes) -> Any:
    """Decode a result of `encode` in order to encode it again. Faster than `decode`, but 2**63 stays an ``int``."""
    try:
        return orjson.loads(data)
    except orjson.JSONDecodeError:  # more than 1,024 levels
        return decode(data)


def decode_strict(data: bytes) -> tuple[Any, list[str]]:
    """Decode JSON and detect keys that occur twice in one object. Raises `JsonError`.

    Returns the value and a message for each repeated key, such as ``duplicate field "spec.a"``.
    """
    try:
        value = _loads(data)
        encoded = orjson.dumps(value)
        # If a duplicate field was dropped, the re-encoded JSON has fewer colons, unless the input has escaped ones.
        unique = data.startswith(encoded) or (
            encoded.count(b":") == data.count(b":") and not (ord("\\") in data and _ESCAPED_COLON.search(data))
        )
    except orjson.JSONDecodeError, orjson.JSONEncodeError:
        value, unique = None, False
    return (value, []) if unique else json_scanner.scan(decode_utf8(data))


def _loads(data: bytes) -> Any:
    value = orjson.loads(data)
    # Integers from 2**63 up must become floats, but orjson keeps them. They have at least 19 digits, so checking every
    # fourth byte is enough to rule them out in most documents.
    if data[::4].translate(_DIGITS_TO_ZERO).find(b"0000") >= 0 and b"0" * 19 in data.translate(_DIGITS_TO_ZERO):
        return _limit_to_int64(value)
    return value


def _limit_to_int64(value: Any) -> Any:
    if type(value) is dict:
        return {key: _limit_to_int64(item) for key, item in value.items()}
    if type(value) is list:
        return [_limit_to_int64(item) for item in value]
    return float(value) if type(value) is int and value >= 2**63 else value


def encode(value: Any, *, sort: bool = False) -> bytes:
    """Encode a value as compact JSON, with numbers formatted as in Go (``1.0`` becomes ``1``).

    ``sort`` sorts object keys. Raises `TooDeep` if the value is nested more than `MAX_DEPTH` levels deep.
    """
    return encode_checked(value, sort=sort)[0]


def encode_checked(value: Any, *, sort: bool = False) -> tuple[bytes, bool]:
    """Encode a value as `encode` does, and also return whether decoding the JSON is certain to give it back.

    If so, the caller can keep using ``value`` instead of decoding. The flag is False if, for example, the float
    ``1.0`` was written as ``1``.
    """
    option = orjson.OPT_SORT_KEYS if sort else None
    try:
        data = orjson.dumps(value, option=option)
    except orjson.JSONEncodeError:  # more than 254 levels, or a surrogate
        parts: list[str] = []
        _encode_in_python(value, parts, 0, sort=sort)
        return "".join(parts).encode(), False
    if isinstance(value, float) or (_may_have_floats(data) and _NON_GO_FLOAT.search(data)):
        return orjson.dumps(_with_go_floats(value), option=option), False
    return data, True


def encode_without_floats(value: Any, *, sort: bool = False) -> bytes:
    """Encode a value that has no floats, such as ObjectMeta, as JSON. Faster than `encode`, which looks for floats."""
    try:
        return orjson.dumps(value, option=orjson.OPT_SORT_KEYS if sort else None)
    except orjson.JSONEncodeError:
        return encode(value, sort=sort)


def compact(encoded: bytes) -> bytes:
    """Return a copy of encoded JSON that is fit for keeping. However short it is, orjson's result occupies 4 KiB."""
    return bytes(memoryview(encoded))


def escape_html(data: bytes) -> bytes:
    """Escape ``<``, ``>``, ``&`` and the separators of lines and paragraphs in JSON, as Go's encoder does."""
    for character, escape in _HTML_ESCAPES:
        data = data.replace(character, escape)
    return data


def unsigned_zeros(data: bytes) -> bytes:
    """Replace the number ``-0`` with ``0`` in compact JSON, as decoding and encoding it again would."""
    if b"-0" not in data:
        return data
    return _STRING_OR_NEGATIVE_ZERO.sub(lambda match: b"0" if match[0] == b"-0" else match[0], data)


def _may_have_floats(data: bytes) -> bool:
    """Return whether encoded JSON may contain a float that Go writes differently, such as ``1.0`` for Go's ``1``.

    False lets the caller skip the much slower step of rewriting such numbers. True may be a false alarm.
    """
    return bool(_WHOLE_OR_EXPONENT.search(data.translate(_DIGITS_TO_ZERO)))


def _with_go_floats(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _with_go_floats(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_with_go_floats(item) for item in value]
    return orjson.Fragment(fmt.json_float(value)) if isinstance(value, float) else value


def _encode_in_python(value: Any, parts: list[str], depth: int, *, sort: bool) -> None:
    if not isinstance(value, dict | list):
        parts.append(fmt.to_json(value))
        return
    if depth >= MAX_DEPTH:
        raise TooDeep(f"a value nests deeper than {MAX_DEPTH} levels")
    if isinstance(value, dict):
        brackets, items = "{}", [(fmt.json_string(key) + ":", value[key]) for key in (sorted(value) if sort else value)]
    else:
        brackets, items = "[]", [("", item) for item in value]
    parts.append(brackets[0])
    for index, (prefix, item) in enumerate(items):
        parts.append("," + prefix if index else prefix)
        _encode_in_python(item, parts, depth + 1, sort=sort)
    parts.append(brackets[1])
