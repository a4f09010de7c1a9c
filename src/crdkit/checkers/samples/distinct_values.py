"""Suggests values for single fields, such that no two fields have the same one and a mix-up of fields shows.

The values of `scalars` are the same for every field, which makes a sample easy to read.
"""

import base64
import re
from collections.abc import Callable, Iterable, Iterator
from datetime import UTC, datetime, timedelta
from itertools import islice
from random import Random
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import ABSENT, Json
from crdkit.checkers.samples import scalars
from crdkit.checkers.samples.nodes import Node

_VALUES_PER_FIELD: Final = 3
"""Enough for the items of the longest generated list to differ."""
_MAX_CANDIDATES: Final = 200
_UNUSUAL_TEXT: Final = ' Two words, a=b; c:d/e/f.g_h-i "é" '
_LONG_TEXT: Final = "long" * 70
_LARGE: Final = 1000
"""The ordinary numbers grow with the size of the schema. This one finds a low limit in a small schema too."""
_BEYOND_32_BITS: Final = 2**32
_MANY_DIGITS: Final = 0.123456789012
_IN_TIME_ZONE: Final = "2025-06-01T01:30:00+05:30"


def _time(number: int) -> str:
    return (datetime(2025, 1, 1, tzinfo=UTC) + timedelta(seconds=number * 61)).strftime("%Y-%m-%dT%H:%M:%S")


class Syntax(NamedTuple):
    """A syntax that a conversion may expect of a string although the schema does not say so.

    ``example`` turns a number into a string, ``constraint`` says how a schema can require the syntax, and ``format``
    is the OpenAPI format that does. ``unusual`` is a value that a conversion might parse and yet not keep.
    ``units`` has ordinary values in other units.
    """

    name: str
    example: Callable[[int], str]
    constraint: str = "a pattern"
    format: str = ""
    unusual: str = ""
    units: tuple[str, ...] = ()


SYNTAXES: Final = (
    Syntax(
        "a duration",
        lambda n: f"{n * 60 + 1}s",
        "the rule duration(self) >= duration('0s')",
        "duration",
        "1500ms",
        ("30m", "2h"),
    ),
    Syntax("a quantity", lambda n: f"{n}Mi", "the rule isQuantity(self)", unusual="1500m", units=("2Gi",)),
    Syntax("a number", str),
    # Code that splits at a colon accepts a timestamp too, so this comes first.
    Syntax("a host and port", lambda n: f"host{n}.example.com:{1024 + n}"),
    Syntax("a timestamp", lambda n: f"{_time(n)}Z", "format: date-time", "date-time", _IN_TIME_ZONE),
    Syntax("a timestamp with microseconds", lambda n: f"{_time(n)}.000001Z"),
    Syntax("an API group and version", lambda n: f"group{n}.example.com/v1"),
    Syntax("a URL", lambda n: f"https://host{n}.example.com/path", "the rule isURL(self)", "uri"),
    Syntax("an IP address", lambda n: f"10.0.{n // 256 % 256}.{n % 256}", "the rule isIP(self)", "ipv4"),
    Syntax("a CIDR", lambda n: f"10.{n // 256 % 256}.{n % 256}.0/24", "format: cidr", "cidr"),
    Syntax("a percentage", lambda n: f"{n % 100}%"),
    Syntax("a semantic version", lambda n: f"1.{n}.0"),
    Syntax("a semantic version with a v", lambda n: f"v1.{n}.0"),
    Syntax("a cron schedule", lambda n: f"{n % 60} {n % 24} * * *"),
    Syntax("a key and a value", lambda n: f"key{n}=value{n}"),
    Syntax("a range", lambda n: f"[{n}-{n + 1}]"),
    Syntax("base64", lambda n: base64.b64encode(f"data{n}".encode()).decode(), "format: byte", "byte"),
    Syntax("JSON", lambda n: f'{{"key":{n}}}'),
    Syntax("a Boolean", lambda n: ("false", "true")[n % 2], "an enum"),
)


class Values(NamedTuple):
    """The valid values to try in one field.

    ``ordinary`` values are like those that users write, and ``boundary`` values are zero, empty, large or named by
    the schema or the user. A conversion must keep both. ``unusual`` values are often allowed by oversight.
    """

    ordinary: list[Json]
    boundary: list[Json]
    unusual: list[Json]


def is_arbitrary(node: Node, value: Json) -> bool:
    """Return whether a value is just one of many that a field allows: not zero, and not named by the schema."""
    schema = node.schema
    if schema.enum or value is None or value in (schema.default, schema.example, schema.minimum, schema.maximum):
        return False
    if node.is_free_form:
        return schema.type != "object" or bool(value)
    return isinstance(value, str) or (type(value) in (int, float) and value != 0)


class ValueSource:
    """Makes up values from a counter, which starts at a random number."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._counter = random.randrange(2, 20)

    def values(self, node: Node, name: str) -> Values:
        """Return the values for a field without subfields. Its ``name`` only makes the strings readable."""
        schema = node.schema
        boundary = [schema.default, schema.example]
        if schema.nullable:
            boundary.append(None)
        if node.finite_values or schema.enum:
            return Values(_accepted(node, node.finite_values or schema.enum), _accepted(node, boundary), [])
        if node.is_free_form:
            others = [[self._content(node)], f"text{self._next()}", [self._next()], {"key": f"text{self._next()}"}]
            return Values(
                _accepted(node, [self._content(node)]), _accepted(node, [{}, *boundary]), _accepted(node, others)
            )
        ordinary = []
        unusual: list[Json] = []
        if schema.type in ("integer", "number") or schema.int_or_string:
            ordinary += self._numbers(node)
            unusual.append(-self._next())
        if schema.type == "number":
            unusual.append(int(schema.minimum or 0) + _MANY_DIGITS)
        if schema.type == "string" or schema.int_or_string:
            strings = self._strings(node, name)
            ordinary += strings.ordinary
            boundary += strings.boundary
            unusual += strings.unusual
        if schema.type == "integer":
            boundary.append(_LARGE + self._next())
        if schema.format == "int64":
            boundary.append(_BEYOND_32_BITS + self._next())
        elif schema.type == "integer":
            unusual.append(_BEYOND_32_BITS + self._next())
        boundary += ["", 0, {}, schema.minimum, schema.maximum]
        return Values(ordinary or self._from_constraints(node), _accepted(node, boundary), _accepted(node, unusual))

    def in_syntax(self, node: Node, syntax: Syntax) -> Values:
        """Return the values of a string field in one syntax. There are none if the schema forbids that syntax."""
        ordinary = [syntax.example(self._next()) for _ in range(_VALUES_PER_FIELD)]
        unusual = [syntax.unusual] if syntax.unusual else []
        return Values(_accepted(node, ordinary), _accepted(node, syntax.units), _accepted(node, unusual))

    def _next(self) -> int:
        self._counter += 1
        return self._counter

    def _content(self, node: Node) -> Json:
        content: dict[str, Json] = {
            f"key{self._next()}": {"text": f"text{self._next()}", "list": [self._next(), False]}
        }
        if node.schema.embedded_resource:
            content |= {"apiVersion": "example.com/v1", "kind": "Example", "metadata": {"name": f"name{self._next()}"}}
        return content

    def _numbers(self, node: Node) -> list[Json]:
        schema = node.schema
        numbers: list[Json] = []
        for _ in range(_VALUES_PER_FIELD):
            number = int(schema.minimum or 0) + self._next()
            if schema.maximum is not None and number > schema.maximum:
                lowest = int(schema.minimum or min(0, schema.maximum - 100))
                number = self._random.randint(lowest, max(lowest, int(schema.maximum)))
            numbers.append(number * (schema.multiple_of or 1))
        if schema.type == "number":
            numbers.append(numbers[0] + 0.5)
        return _accepted(node, numbers)

    def _strings(self, node: Node, name: str) -> Values:
        """Return words, or else strings in the first syntax that the schema allows."""
        for syntax in SYNTAXES:
            if syntax.format and syntax.format == node.schema.format:
                return self.in_syntax(node, syntax)
        word = re.sub(r"[^a-z]", "", name.lower())[:12] or "text"
        for prefix in (word, word[0]):
            lower = [f"{prefix}{self._next()}" for _ in range(_VALUES_PER_FIELD)]
            if words := _accepted(node, [*lower, f"{prefix.title()}{self._next()}"]):
                return Values(words, [], [_UNUSUAL_TEXT, _LONG_TEXT])
        for syntax in SYNTAXES:
            if node.accepts(syntax.example(self._counter)):
                return self.in_syntax(node, syntax)
        return Values([], [], [])

    def _from_constraints(self, node: Node) -> list[Json]:
        """Return values that fit a field whose pattern, format or rules the usual values do not satisfy."""
        candidates = islice(scalars.candidates(node.schema, node.hints), _MAX_CANDIDATES)
        values = _accepted(node, filter(None, candidates))
        return self._random.sample(values, min(len(values), _VALUES_PER_FIELD))


def _accepted(node: Node, values: Iterable[Json]) -> list[Json]:
    """Return the distinct values that a field's schema accepts."""
    distinct = {repr(value): value for value in _whole_numbers(values) if value is not ABSENT}
    return [value for value in distinct.values() if (value is not None or node.schema.nullable) and node.accepts(value)]


def _whole_numbers(values: Iterable[Json]) -> Iterator[Json]:
    """Yield values with ``1`` for ``1.0``, as a client would send them. A schema's limits are floats."""
    for value in values:
        is_whole = isinstance(value, float) and value.is_integer() and abs(value) <= 2**53
        yield int(value) if is_whole else value
