"""Path elements: the keys in the ``fieldsV1`` tree of a managedFields entry, each one step of a field path.

An element names a field (``f:spec``), a list item by its keys (``k:{"port":80}``), an item of a set (``v:"a"``) or
an index (``i:0``). Elements are kept as strings in one canonical spelling, with no whitespace, sorted keys and Go's
number format, so they can be compared without parsing.
"""

import re
from collections.abc import Iterable
from typing import Final

from crdkit.apimachinery.gocompat import fmt, json, numeric
from crdkit.apimachinery.gocompat.json import JsonError
from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.apimachinery.meta.types import Json
from crdkit.apiserver.managedfields.value import NonJsonValue

type Element = str

_FIELD, _KEY, _VALUE, _INDEX = _PREFIXES = "f:", "k:", "v:", "i:"
_LONG_ESCAPES: Final = {r"\b": r"\u0008", r"\f": r"\u000c"}
_needs_no_escapes: Final = re.compile(r"[-\w./]*", re.ASCII).fullmatch
_ESCAPE: Final = re.compile(r"\\.")
_OPTIONAL_ESCAPE: Final = re.compile(r"\\u[0-9a-f]{4}|\\.")
_UNESCAPED: Final = {
    **{f"\\u{ord(char):04x}": char for char in "<>&\u2028\u2029"},
    **{long: short for short, long in _LONG_ESCAPES.items()},
}


class InvalidElement(ValueError):
    """A key in the ``fieldsV1`` of a managedFields entry is malformed. Valid ones look like ``f:spec``."""


def value(item: Json) -> Element:
    """Return the FieldsV1 key, such as ``v:"a"``, for an item of a list with ``x-kubernetes-list-type: set``."""
    return _VALUE + _encode(item)


def keyed(keys: Iterable[tuple[str, Json]]) -> Element:
    """Return the FieldsV1 key, such as ``k:{"port":80}``, for an item of a list with ``x-kubernetes-list-type: map``.

    ``keys`` has the item's key fields as ``(name, value)`` pairs, sorted by name.
    """
    members = ""
    for name, key in keys:
        members += f",{_encode_string(name)}:{_encode(key)}"
    return f"k:{{{members[1:]}}}"


def _encode(item: Json) -> str:
    if type(item) is str:
        return f'"{item}"' if _needs_no_escapes(item) else _encode_string(item)
    if type(item) is float:
        # Negative zero is the same item as zero. Unlike in encoding/json, an exponent has two digits: 1e-07.
        return fmt.format_float(item, low=-6, high=21) if item else "0"
    return str(item) if type(item) is int else fmt.to_json(item)


@cache_short_strings
def _encode_string(string: str) -> str:
    """Quote a string for use in a FieldsV1 key, such as the ``"a"`` in ``v:"a"``.

    The result is Go's JSON, except that backspace and form feed get four-digit Unicode escapes, as in
    kube-apiserver.
    """
    return _ESCAPE.sub(lambda match: _LONG_ESCAPES.get(match[0], match[0]), fmt.json_string(string))


def unescaped(element: Element) -> str:
    """Return a FieldsV1 key as newer releases spell it, with only the escapes that JSON requires."""
    if element[:2] not in (_KEY, _VALUE):
        return element
    return _OPTIONAL_ESCAPE.sub(lambda match: _UNESCAPED.get(match[0], match[0]), element)


def canonical(element: str) -> Element | None:
    """Normalize a FieldsV1 key from a client: for example, ``k:{"b": 1, "a": 2}`` becomes ``k:{"a":2,"b":1}``.

    Returns None if the prefix is not ``f:``, ``k:``, ``v:`` or ``i:``. Raises `InvalidElement` if it is malformed.
    """
    prefix, content = element[:2], element[2:]
    if not prefix.isascii() or prefix[1:] != ":":
        raise InvalidElement(f"missing colon: {element}")
    if prefix == _INDEX:
        try:
            return f"{_INDEX}{numeric.atoi(content)}"
        except ValueError as error:
            raise InvalidElement(str(error)) from error
    if prefix == _VALUE:
        return value(_as_float(_decode(content)))
    if prefix == _KEY:
        return keyed(_decode_keys(content))
    return element if prefix == _FIELD else None


def _decode(content: str) -> Json:
    try:
        return json.decode(content.encode("utf-8", "surrogatepass"))
    except JsonError as error:
        raise InvalidElement(str(error)) from error


def _decode_keys(content: str) -> list[tuple[str, Json]]:
    keys = _decode(content)
    if keys is not None and not isinstance(keys, dict):
        raise InvalidElement(f"expect {{ or n, but found {content[:1]}")
    return [(name, _as_float(key)) for name, key in sorted((keys or {}).items())]


def _as_float(item: Json) -> Json:
    """Turn an integer into a float, because kube-apiserver reads the 80 in a key like ``k:{"port":80}`` as a float.

    Other values are returned unchanged.
    """
    return float(item) if type(item) is int else item


def sort_key(element: Element) -> tuple[int, object]:
    """Return a sort key that orders FieldsV1 keys by prefix (``f:``, ``k:``, ``v:``, ``i:``), then by content."""
    prefix, content = element[:2], element[2:]
    return _PREFIXES.index(prefix), content if prefix == _FIELD else _value_sort_key(_decode(content))


def _value_sort_key(item: Json) -> tuple[int, object]:
    if isinstance(item, bool):
        return 2, item
    if isinstance(item, int | float):
        return 0, item
    if isinstance(item, str):
        return 1, item
    if isinstance(item, list):
        return 3, [_value_sort_key(child) for child in item]
    if isinstance(item, dict):
        return 4, [(name, _value_sort_key(item[name])) for name in sorted(item)]
    return 5, 0


def format_element(element: Element) -> str:
    """Format a FieldsV1 key for an error message: ``f:spec`` as ``.spec``, ``k:{"port":80}`` as ``[port=80]``."""
    prefix, content = element[:2], element[2:]
    if prefix == _KEY:
        return format_keys(_decode_keys(content))
    if prefix == _VALUE:
        return f"[={format_value(_as_float(_decode(content)))}]"
    return f".{content}" if prefix == _FIELD else f"[{content}]"


def format_keys(keys: Iterable[tuple[str, Json]]) -> str:
    """Format the key fields that identify a list item for an error message, such as ``[name="a",port=80]``."""
    return "[" + ",".join(f"{name}={format_value(item)}" for name, item in keys) + "]"


def format_value(item: Json) -> str:
    """Format a value as server-side apply errors show it inside a field path, such as the ``"a"`` in ``[name="a"]``."""
    if item is None:
        return "null"
    if isinstance(item, NonJsonValue):
        return "{{undefined}}"
    if isinstance(item, str):
        return fmt.quote(item)
    if isinstance(item, list):
        return "[" + ",".join(map(format_value, item)) + "]"
    if isinstance(item, dict):
        return "".join(f"{name}={format_value(item[name])}" for name in sorted(item))
    return fmt.format_value(item)
