"""Suggests strings, numbers and booleans for a field: from its schema, or from a value that it has.

Callers must validate the suggestions.
"""

import functools
import math
import random
import re
import warnings
from collections.abc import Iterator
from itertools import permutations
from typing import Any, Final, override

from rstr.xeger import Xeger

from crdkit.apiextensions.schema.patterns import compile_pattern
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import Json
from crdkit.checkers.samples.hints import Hints

MAX_STRING_LENGTH: Final = 1_100_000
"""Long enough to exceed a maxLength of 1 MiB, and short enough for etcd to store."""
_MATCHES_PER_PATTERN: Final = 12
_MAX_PATTERN_STEPS: Final = 100_000
_UUID: Final = "123e4567-e89b-{}2d3-a456-426614174000"
_FORMAT_EXAMPLES: Final = {
    "bsonobjectid": "0123456789abcdef01234567",
    "byte": "ZXhhbXBsZQ==",
    "cidr": "192.0.2.0/24",
    "creditcard": "4111111111111111",
    "date": "2025-01-01",
    "datetime": "2025-01-01T00:00:00Z",
    "duration": "1h",
    "email": "user@example.com",
    "hexcolor": "#336699",
    "hostname": "example.com",
    "ipv4": "192.0.2.1",
    "ipv6": "2001:db8::1",
    "isbn": "0306406152",
    "isbn10": "0306406152",
    "isbn13": "9780306406157",
    "mac": "00:00:5e:00:53:01",
    "rgbcolor": "rgb(0,0,0)",
    "ssn": "000-00-0000",
    "uri": "https://example.com",
    "uuid": _UUID.format(4),
    **{f"uuid{version}": _UUID.format(version) for version in (3, 4, 5)},
}
_COMMON_STRINGS: Final = (
    *(
        "other",
        "Example",
        "1",
        "1s",
        "1500ms",
        "b3RoZXI=",
        "/example",
        "example.com/name",
        "1.0.0",
        "2026-01-01T00:00:00Z",
    ),
    *(_FORMAT_EXAMPLES[name] for name in ("duration", "hostname", "uri", "ipv4", "ipv6", "cidr")),
)
_IMAGES: Final = ("example.com/name:1.0.0", f"example.com/name@sha256:{'0123456789abcdef' * 4}")
_UNUSUAL_STRINGS: Final = ("", "Not valid!")
_AMOUNT: Final = re.compile(r"([0-9]{1,18})([.a-zA-Z][.0-9a-zA-Z]{0,16}|)")
"""A quantity, duration or version that a rule may compare with, such as ``1Mi``."""
_RE2_SYNTAX: Final = {
    re.compile(r"\[:(?:alnum|alpha|ascii|graph|lower|print|word|xdigit):\]|\\p\{Ll?\}|\\pL"): "a",
    re.compile(r"\[:upper:\]|\\p\{Lu\}"): "A",
    re.compile(r"\[:digit:\]|\\p\{Nd?\}|\\pN"): "1",
    re.compile(r"\[:(?:blank|space):\]|\\p\{Zs?\}"): " ",
    re.compile(r"\\z|\(\?[ims]{1,3}\)"): "",
}
"""RE2 syntax that Python lacks, and a string that it matches."""
_LAST_NUMBER: Final = re.compile(r"\d++(?=\D*+$)")
_OPPOSITES: Final = {
    "true": "false",
    "false": "true",
    "Always": "IfNotPresent",
    "IfNotPresent": "Always",
    "ClusterIP": "NodePort",
    "NodePort": "ClusterIP",
    "LoadBalancer": "ClusterIP",
}
_LAST_DIGITS: Final = re.compile(r"[0-9](?![0-9])")
_FIRST_LETTERS: Final = re.compile(r"(?<![A-Za-z])[A-Za-z]")
_LARGE_STEP: Final = 100_003
"""A prime, so that adding it changes both the quotient and the remainder of a number that is split into units."""
_MAX_ENUM_VALUES: Final = 3
_NO_SCHEMA: Final = Structural()


def candidates(schema: Structural, hints: Hints) -> Iterator[Json]:
    """Yield strings, numbers or booleans that might satisfy a schema, the most readable first."""
    if schema.enum:
        yield from sorted(schema.enum, key=lambda value: not value)
        return
    if schema.type in ("integer", "number", ""):
        yield from _numbers(schema, hints)
    if schema.type in ("string", ""):
        yield from _strings(schema, hints)
    if schema.type in ("boolean", ""):
        yield from (True, False)


def _numbers(schema: Structural, hints: Hints) -> Iterator[float]:
    numbers = [1, *hints.numbers, 2, 0, -1, 0.5, 2**31]
    if schema.minimum is not None and schema.maximum is not None:
        numbers.append(schema.minimum / 2 + schema.maximum / 2)
    if step := schema.multiple_of:
        numbers = [(number // step + offset) * step for number in numbers for offset in (0, 1)]
    for number in filter(math.isfinite, numbers):
        yield int(number) if number == int(number) and abs(number) < 2**63 else float(number)


def _strings(schema: Structural, hints: Hints) -> Iterator[str]:
    usual = _FORMAT_EXAMPLES.get(schema.format.replace("-", ""), "example")
    seeds = [usual, *(string for string in hints.strings if string and string not in hints.patterns), *_COMMON_STRINGS]
    yield from seeds
    for pattern in hints.patterns:
        seeds += _matching_strings(pattern)
        yield from _matching_strings(pattern)
    if len(hints.patterns) > 1:  # Each pattern may be about one part, such as the registry or the tag of an image.
        yield from _IMAGES
        yield from map("".join, zip(*map(_matching_strings, hints.patterns), strict=False))
    for match in filter(None, map(_AMOUNT.fullmatch, hints.strings)):
        yield from (f"{int(match[1]) + offset}{match[2]}" for offset in (1, -1))
    yield from _UNUSUAL_STRINGS
    for affix in hints.strings:
        yield from (affix + usual, usual + affix)
    yield from map(usual.join, permutations(hints.strings[:4], 2))
    matches = compile_pattern(schema.pattern).matches
    seeds = [seed for seed in seeds if seed and matches(seed)][:4]
    for length in hints.sizes(MAX_STRING_LENGTH):
        yield next((string for seed in seeds for string in resized(seed, length) if matches(string)), "")


def resized(seed: str, length: int) -> Iterator[str]:
    """Yield ways to stretch or cut ``seed`` to ``length``, such as ``abab`` and ``aaab`` for ``ab`` and 4."""
    for separator in ("", "."):
        yield ((seed + separator) * (length // len(seed) + 1))[:length]
    if length > len(seed):
        for index, character in enumerate(seed):
            yield seed[:index] + character * (length - len(seed)) + seed[index:]


def similar(value: Json, schema: Structural, step: int = 1) -> list[Json]:
    """Return the scalars that are closest to a given one. Its last number first changes by ``step``."""
    options: list[Json] = list(schema.enum)
    if isinstance(value, bool):
        options.append(not value)
    elif isinstance(value, int | float):
        options += [value + step, value - step]
    elif isinstance(value, str):
        is_constant = value[:1].isupper() and value not in _OPPOSITES and not _LAST_NUMBER.search(value)
        if not is_constant:  # A constant is probably from a set that the schema omits.
            options.append(changed_text(value, step))
    return [option for option in options if option != value]


def other_values(value: Json, schema: Structural) -> Iterator[Json]:
    """Yield values that differ from a given one in one scalar but have its form, so that a webhook can parse them.

    A scalar first changes in all its words and numbers, because a conversion may take each from another field.
    """
    if isinstance(value, dict):
        for name, child in value.items():
            for other in other_values(child, schema.properties.get(name) or schema.values or _NO_SCHEMA):
                yield value | {name: other}
    elif isinstance(value, list):
        for index, item in enumerate(value):
            for other in other_values(item, schema.items or _NO_SCHEMA):
                yield paths.replace(value, ROOT.index(index), other)
    elif len(schema.enum) > 1:
        yield from [other for other in schema.enum if other not in (value, None)][:_MAX_ENUM_VALUES]
    else:
        yield from dict.fromkeys([*_distant(value), *similar(value, schema)])


def _distant(value: Json) -> list[Json]:
    """Return a much larger number, or a string with all words and numbers changed and one with all numbers changed."""
    if type(value) in (int, float):
        return [value + _LARGE_STEP]
    if not isinstance(value, str):
        return []
    numbers = _LAST_DIGITS.sub(_other_digit, value)
    return [text for text in (_FIRST_LETTERS.sub(_other_letter, numbers), numbers) if text != value]


def _other_digit(match: re.Match[str]) -> str:
    digit = int(match[0])
    return str(digit - 1 if digit > 1 else digit + 1)


def _other_letter(match: re.Match[str]) -> str:
    letter = "b" if match[0] in "aA" else "a"
    return letter.upper() if match[0].isupper() else letter


def changed_text(text: str, step: int = 1) -> str:
    """Return a text with the same syntax as another but a different meaning, also if that is JSON or YAML."""
    if "-----BEGIN " in text:  # Any other change would break a certificate.
        return f"{text}\n"
    if text in _OPPOSITES:
        return _OPPOSITES[text]
    if _LAST_NUMBER.search(text):
        return _LAST_NUMBER.sub(lambda number: _next_number(number[0], step), text)
    end = text.rfind('"') if text.startswith(("{", "[")) and '"' in text else len(text.rstrip())
    return f"{text[:end]}-edited{text[end:]}"


def _next_number(digits: str, step: int) -> str:
    """Return the number after or before another. A request such as ``1G`` is halved, since zero is often invalid."""
    number = int(digits[:18]) + step
    return "0.5" if number == 0 else str(number)


class _ReadableRandom(random.Random):
    """A random number generator, biased so that example strings generated from a regular expression are readable.

    It picks letters and digits over other characters, and repeats a part like ``a+`` only a few times.
    """

    @override
    def choice(self, seq: Any) -> Any:
        if all(isinstance(option, str) for option in seq):
            seq = sorted(filter(str.isalnum, seq)) or sorted(seq)
        return super().choice(seq)

    @override
    def randint(self, a: int, b: int) -> int:
        return super().randint(a, max(a, min(b, a + 2)))


class _TooManySteps(Exception):
    """Generating strings from a pattern takes too long."""


class _BoundedXeger(Xeger):
    """Generates strings from regular expressions in a limited number of steps. Nested repetitions multiply them."""

    _steps = 0

    @override
    def _handle_state(self, state: Any) -> Any:
        opcode, operand = state
        self._steps += 1
        if opcode.name == "IN":  # A character class is expanded into a list each time.
            self._steps += sum(bounds[1] - bounds[0] for kind, bounds in operand if kind.name == "RANGE") // 50
        if self._steps > _MAX_PATTERN_STEPS:
            raise _TooManySteps
        return super()._handle_state(state)


@functools.lru_cache(maxsize=256)
def _matching_strings(pattern: str) -> tuple[str, ...]:
    """Generate example strings for a schema's ``pattern``, or none if Python cannot parse it.

    The pattern is only roughly translated from Go's syntax to Python's, so some of the strings may not match it.
    """
    for syntax, replacement in _RE2_SYNTAX.items():
        pattern = syntax.sub(replacement, pattern)
    generator = _BoundedXeger(_ReadableRandom(0))
    strings = []
    with warnings.catch_warnings(action="ignore", category=FutureWarning):
        try:
            for _ in range(_MATCHES_PER_PATTERN):
                strings.append(generator.xeger(pattern))  # noqa: PERF401 (the first ones are kept after an exception)
        except re.error, IndexError, RecursionError:  # IndexError: a character class has no printable member
            return ()
        except _TooManySteps:
            return tuple(strings)
    return tuple(strings)
