"""Derive long, repetitive inputs from a pattern's syntax tree and match them under a limit on CPU time."""

import re
import signal
from collections.abc import Iterator
from re import _compiler, _parser
from typing import Any

LENGTH = 40_000
CPU_SECONDS = 0.3
"""Linear matching takes a few milliseconds and quadratic matching takes seconds. Other processes do not count."""
ALPHABET = "0a1A -." + "".join(map(chr, range(256)))


def find_slow_input(pattern: re.Pattern[Any], method: str) -> str | None:
    """Return a description of an input on which the pattern's method exceeds the limit, or None."""
    signal.signal(signal.SIGVTALRM, _interrupt)
    for prefix, unit in sorted(set(_attacks(_parser.parse(pattern.pattern, pattern.flags), ""))):
        for suffix in ("", "!\n\0"):
            string = prefix + unit * (LENGTH // len(unit)) + suffix
            subject = string if isinstance(pattern.pattern, str) else string.encode("latin-1")
            try:
                signal.setitimer(signal.ITIMER_VIRTUAL, CPU_SECONDS)
                getattr(pattern, method)(subject)
                signal.setitimer(signal.ITIMER_VIRTUAL, 0)
            except TimeoutError:
                return f"{prefix!r} + {unit!r} * n + {suffix!r}"
    return None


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
