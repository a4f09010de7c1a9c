"""CEL's extended string functions, such as ``split``, ``replace`` and ``trim`` (version 2 of cel-go's extension).

Indexes count Unicode code points, not bytes.
"""

import math
from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.gocompat.fmt import SPACE
from crdkit.cel.costs import MAX_COST, CallSite, Cost, Interval, same_size, traversal
from crdkit.cel.declarations import Library
from crdkit.cel.errors import EvaluationError
from crdkit.cel.extensions.search_cost import SEARCH_COST
from crdkit.cel.indexing import describe_value
from crdkit.cel.limits import reserve
from crdkit.cel.types import INT, STRING, list_of
from crdkit.cel.values import StringList, Value, elements_or_errors, size_of

LIBRARY: Final = Library("cel.lib.ext.strings")
LEGACY_LAST_INDEX_OF: Final = Library("cel.lib.ext.strings.legacy")
"""Overrides for Kubernetes versions in which ``lastIndexOf`` fails on an empty string."""
LEGACY_SEARCH_OFFSET: Final = Library("cel.lib.ext.strings.offset")
"""Overrides for Kubernetes versions in which an empty substring is found at any offset, even outside the string."""

_STRINGS: Final = list_of(STRING)
_QUOTED: Final = {ord(char): f"\\{escape}" for char, escape in zip('\a\b\f\n\r\t\v\\"', 'abfnrtv\\"', strict=True)}
_QUOTED.update(dict.fromkeys(range(0xD800, 0xE000), "\ufffd"))
_LOWER: Final = {point: point + 32 for point in range(ord("A"), ord("Z") + 1)}
_UPPER: Final = {point: point - 32 for point in range(ord("a"), ord("z") + 1)}


def _out_of_range(index: int) -> EvaluationError:
    return EvaluationError(f"index out of range: {index}")


@LIBRARY.member("charAt", (STRING, INT), STRING)
def char_at(string: str, index: int) -> str:
    """Return the character at an index, or an empty string at the end: ``'hello'.charAt(4) == 'o'``."""
    if not 0 <= index <= len(string):
        raise _out_of_range(index)
    return string[index : index + 1]


@LIBRARY.member("indexOf", (STRING, STRING), INT, cost=SEARCH_COST)
@LIBRARY.member("indexOf", (STRING, STRING, INT), INT, cost=SEARCH_COST)
def index_of(string: str, part: str, start: int = 0) -> int:
    """Return the first index of a substring at or after ``start``, or -1: ``'hello'.indexOf('l') == 2``."""
    if start < 0:
        raise _out_of_range(start)
    if not part:
        return min(start, len(string))
    return string.find(part, start)


@LIBRARY.member("lastIndexOf", (STRING, STRING), INT, cost=SEARCH_COST)
def last_index_of(string: str, part: str) -> int:
    """Return the last index of a substring, or -1: ``'hello'.lastIndexOf('l') == 3``."""
    index = string[::-1].find(part[::-1])  # unlike find, rfind can take quadratic time
    return index if index < 0 else len(string) - len(part) - index


@LEGACY_LAST_INDEX_OF.member("lastIndexOf", (STRING, STRING), INT, cost=SEARCH_COST)
def legacy_last_index_of(string: str, part: str) -> int:
    """Implement ``lastIndexOf`` for older Kubernetes versions, where searching in an empty string is an error."""
    if part and not string:
        raise _out_of_range(-1)
    return last_index_of(string, part)


@LIBRARY.member("lastIndexOf", (STRING, STRING, INT), INT, cost=SEARCH_COST)
def last_index_of_from(string: str, part: str, start: int) -> int:
    """Return the last index of a substring at or before ``start``; -1 if ``start`` is past the end."""
    if start < 0:
        raise _out_of_range(start)
    if not part:
        return min(start, len(string))
    return -1 if start >= len(string) else last_index_of(string[: start + len(part)], part)


@LEGACY_SEARCH_OFFSET.member("indexOf", (STRING, STRING, INT), INT, cost=SEARCH_COST)
def _legacy_index_of_from(string: str, part: str, start: int) -> int:
    return index_of(string, part, start) if part else start


@LEGACY_SEARCH_OFFSET.member("lastIndexOf", (STRING, STRING, INT), INT, cost=SEARCH_COST)
def _legacy_last_index_of_from(string: str, part: str, start: int) -> int:
    return last_index_of_from(string, part, start) if part else start


@LIBRARY.member("lowerAscii", (STRING,), STRING, cost=traversal(0), size=same_size(0))
def lower_ascii(string: str) -> str:
    """Convert only ASCII letters to lower case: ``'ÆR'.lowerAscii() == 'Ær'``."""
    return string.translate(_LOWER)


@LIBRARY.member("upperAscii", (STRING,), STRING, cost=traversal(0), size=same_size(0))
def upper_ascii(string: str) -> str:
    """Convert only ASCII letters to upper case: ``'ær'.upperAscii() == 'æR'``."""
    return string.translate(_UPPER)


@LIBRARY.member("trim", (STRING,), STRING, cost=traversal(0), size=same_size(0))
def trim(string: str) -> str:
    """Remove leading and trailing Unicode white space."""
    return string.strip(SPACE)


@LIBRARY.member("substring", (STRING, INT), STRING, cost=traversal(0), size=same_size(0))
def substring_from(string: str, start: int) -> str:
    """Return the substring from an index to the end: ``'tacocat'.substring(4) == 'cat'``."""
    if not 0 <= start <= len(string):
        raise _out_of_range(start)
    return string[start:]


@LIBRARY.member("substring", (STRING, INT, INT), STRING, cost=traversal(0), size=same_size(0))
def substring(string: str, start: int, end: int) -> str:
    """Return the substring between two indexes: ``'tacocat'.substring(0, 4) == 'taco'``."""
    if start > end:
        raise EvaluationError(f"invalid substring range. start: {start}, end: {end}")
    for index in (start, end):
        if not 0 <= index <= len(string):
            raise _out_of_range(index)
    return string[start:end]


def _replaced_size(site: CallSite) -> Interval:
    string, old, new = site[0].size, site[1].size, site[2].size
    return Interval(
        min(_min_replaced_size(string, old, new), MAX_COST), min(_max_replaced_size(string, old, new), MAX_COST)
    )


def _max_replaced_size(string: Interval, old: Interval, new: Interval) -> int:
    """Estimate the maximum length of ``string.replace(old, new)`` from the length ranges of the three strings."""
    if not old.low:
        return min(string.high + 1, MAX_COST) * new.high + string.high
    return string.high if new.high <= old.low else _occurrences(string.high, old.low) * new.high


def _min_replaced_size(string: Interval, old: Interval, new: Interval) -> int:
    if not old.high:
        return min(string.low + 1, MAX_COST) * new.low + string.low
    return string.low if old.high <= new.low else _occurrences(string.low, old.high) * new.low


def _occurrences(size: int, part: int) -> int:
    return math.ceil(float(size) / float(part))


_COPY_COST: Final[Cost] = traversal(0, 0.2)


@LIBRARY.member("replace", (STRING, STRING, STRING), STRING, cost=_COPY_COST, size=_replaced_size)
@LIBRARY.member("replace", (STRING, STRING, STRING, INT), STRING, cost=_COPY_COST, size=_replaced_size)
def replace(string: str, old: str, new: str, limit: int = -1) -> str:
    """Replace up to ``limit`` occurrences, or all if it is negative: ``'hello'.replace('l', 'w') == 'hewwo'``."""
    count = string.count(old)
    reserve(len(new) * (count if limit < 0 else min(count, limit)))
    return string.replace(old, new, limit)


def _split_size(site: CallSite) -> Interval:
    limit = site[2].literal if len(site) > 2 else None
    return Interval(0, limit & MAX_COST if limit.__class__ is int else site[0].size.high)


@LIBRARY.member("split", (STRING, STRING), _STRINGS, cost=_COPY_COST, size=_split_size)
@LIBRARY.member("split", (STRING, STRING, INT), _STRINGS, cost=_COPY_COST, size=_split_size)
def split(string: str, separator: str, limit: int = -1) -> list[str]:
    """Split into at most ``limit`` parts, or all if it is negative. An empty separator splits into characters."""
    if not limit:
        return StringList()
    if separator:
        return StringList(string.split(separator, limit - 1 if limit > 0 else -1))
    return StringList(string if limit < 0 or limit >= len(string) else [*string[: limit - 1], string[limit - 1 :]])


def _joined_size(site: CallSite) -> Interval:
    items = site[0]
    size = Interval(0, 0) if items.element is None else items.size.times(items.element)
    if len(site) > 1:
        size = size.plus(site[1].size.times(Interval(max(items.size.low - 1, 0), max(items.size.high - 1, 0))))
    return size


def _joined_cost(_arguments: Sequence[Value], result: Value) -> int:
    return math.ceil(size_of(result) * 0.2)


_JOIN_COST: Final = Cost(lambda site: _joined_size(site).scaled(0.1), _joined_cost, uses_result=True)


@LIBRARY.member("join", (_STRINGS,), STRING, cost=_JOIN_COST, size=_joined_size)
@LIBRARY.member("join", (_STRINGS, STRING), STRING, cost=_JOIN_COST, size=_joined_size)
def join(items: Value, separator: str = "") -> str:
    """Concatenate a list of strings with a separator: ``['a', 'b'].join(', ') == 'a, b'``."""
    strings = list(elements_or_errors(items))
    for string in strings:
        if string.__class__ is not str:
            raise EvaluationError(f"join: invalid input: {describe_value(string)}")
    reserve(sum(map(len, strings)) + len(separator) * len(strings))
    return separator.join(strings)


def _quoted_size(site: CallSite) -> Interval:
    size = site[0].size
    return Interval(min(size.low + 2, MAX_COST), min(2 * size.high + 2, MAX_COST))


@LIBRARY.function("strings.quote", (STRING,), STRING, cost=traversal(0), size=_quoted_size)
def quote(string: str) -> str:
    """Return a string as a double-quoted CEL literal."""
    return f'"{string.translate(_QUOTED)}"'
