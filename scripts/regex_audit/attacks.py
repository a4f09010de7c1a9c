"""Derive long, repetitive inputs from a pattern's syntax tree, and see how the CPU time grows with their length."""

import math
import re
import signal
import time
from collections.abc import Callable, Iterator
from functools import partial
from re import _compiler, _parser
from typing import Any

SHORT_LENGTH = 10_000
"""A repetition looks quadratic up to its bound, so this is twice the largest bound in crdkit's patterns."""
LONG_LENGTH = 80_000
MAX_GROWTH = 24
"""About the geometric mean of 8 and 64, by which linear and quadratic time grow from the short input to the long."""
MIN_SECONDS = 0.0005
"""A short input that takes less is accepted, because the timer that limits the long one counts in milliseconds."""
MAX_SECONDS = 1.0
"""A short input that takes more fails without a try of the long one, because an exponential match never ends."""
ATTEMPTS = 3
"""On a busy machine, about one measurement in a thousand exceeds `MAX_GROWTH` by chance."""
ALPHABET = "0a1A -." + "".join(map(chr, range(256)))


def find_slow_input(pattern: re.Pattern[Any], method: str) -> str | None:
    """Return a description of an input on which the pattern's method takes more than linear time, or None."""
    signal.signal(signal.SIGVTALRM, _interrupt)
    for prefix, unit in sorted(set(_attacks(_parser.parse(pattern.pattern, pattern.flags), ""))):
        for suffix in ("", "!\n\0"):
            cpu_seconds = partial(_cpu_seconds, pattern, method, prefix, unit, suffix)
            if not any(_is_linear(cpu_seconds) for _ in range(ATTEMPTS)):
                return f"{prefix!r} + {unit!r} * n + {suffix!r}"
    return None


def _is_linear(cpu_seconds: Callable[..., float]) -> bool:
    """Return whether the long input takes at most `MAX_GROWTH` times as long as the short one.

    A limit in seconds would fail a linear pattern with a long lookahead on a slow machine.
    """
    short = cpu_seconds(length=SHORT_LENGTH, limit=MAX_SECONDS)
    if short == math.inf:
        return False
    return short < MIN_SECONDS or cpu_seconds(length=LONG_LENGTH, limit=MAX_GROWTH * short) < math.inf


def _cpu_seconds(
    pattern: re.Pattern[Any], method: str, prefix: str, unit: str, suffix: str, length: int, limit: float
) -> float:
    """Return the CPU time of a match on an input of about that length, or infinity if it exceeds the limit."""
    string = prefix + unit * (length // len(unit)) + suffix
    subject = string if isinstance(pattern.pattern, str) else string.encode("latin-1")
    start = time.process_time()
    try:
        signal.setitimer(signal.ITIMER_VIRTUAL, limit)
        getattr(pattern, method)(subject)
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
    except TimeoutError:
        return math.inf
    return time.process_time() - start


def _interrupt(*_: object) -> None:
    raise TimeoutError


def _attacks(sequence: Any, prefix: str) -> Iterator[tuple[str, str]]:
    """Yield, for every loop, a prefix that reaches it and the units to repeat there."""
    for index, (operator, argument) in enumerate(sequence):
        if "REPEAT" in operator.name and argument[1] > 1:
            for unit in filter(None, _samples(argument[2])):
                yield from ((prefix, unit), ("", unit), ("", prefix + unit), (prefix, unit[0] + prefix))
        for child in children(operator.name, argument):
            yield from _attacks(child, prefix)
        prefix += _samples(sequence[index : index + 1])[0]


def children(operator: str, argument: Any) -> list[Any]:
    if operator == "BRANCH":
        return argument[1]
    if operator == "ATOMIC_GROUP":
        return [argument]
    return [argument[-1]] if "REPEAT" in operator or operator.startswith(("SUBPATTERN", "ASSERT")) else []


def _samples(sequence: Any) -> list[str]:
    """Return a few strings that a sequence matches: a short one first, then ones that vary a single item."""
    choices = [_item_samples(sequence[index : index + 1]) or [""] for index in range(len(sequence))]
    base = [options[0] for options in choices]
    varied = ([*base[:i], option, *base[i + 1 :]] for i, options in enumerate(choices) for option in options)
    return list(dict.fromkeys(map("".join, (base, *varied))))[:12]


def _item_samples(item: Any) -> list[str]:
    operator, argument = item[0]
    if operator.name == "LITERAL":
        return [chr(argument)]
    if operator.name in ("IN", "ANY", "NOT_LITERAL"):
        return list(filter(_compiler.compile(item).match, ALPHABET))[:3]
    if operator.name.startswith("ASSERT"):
        return []
    samples = [sample for child in children(operator.name, argument) for sample in _samples(child)]
    if "REPEAT" in operator.name:
        return [sample * count for sample in samples for count in (argument[0], min(argument[0] + 1, argument[1]))]
    return samples
