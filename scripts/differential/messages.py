"""Compares the messages with which two servers reject a request, and groups the differences."""

import operator
import re
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import takewhile
from typing import Any, NamedTuple

VALUES = re.compile(r'"(?:[^"\\]|\\.)*"|\d+')
QUOTED_RESOURCE_VERSION = re.compile(r'(?<=\\"resourceVersion\\":\\")\d+')
EXCERPT_LENGTH = 200


class MessageDifference(NamedTuple):
    """The parts of a rejection that only one of the servers has."""

    real: list[str]
    ours: list[str]

    def pattern(self) -> str:
        """Return the start of the first differing part without its values, which similar differences share."""
        return VALUES.sub("", (self.real or self.ours)[0])[:60]

    def __str__(self) -> str:
        real = " | ".join(self.real)
        ours = " | ".join(self.ours)
        shared = sum(takewhile(bool, map(operator.eq, real, ours)))
        start = max(0, shared - EXCERPT_LENGTH // 2)
        excerpt = slice(start, start + EXCERPT_LENGTH)
        return f"  kube-apiserver: {real[excerpt]!r}\n  crdkit:         {ours[excerpt]!r}"


def parts_of(status: dict[str, Any]) -> list[str]:
    """Split a Status into its causes and the remaining lines of its message, whose order can be random."""
    message = status["message"]
    causes = status.get("details", {}).get("causes", [])
    texts = [f"{cause.get('field')}: {cause.get('message')}" for cause in causes]
    for text in sorted(texts, key=len, reverse=True):  # One cause can be the start of another.
        message = message.replace(text, "<cause>")
    parts = [f"{text} ({cause.get('reason')})" for text, cause in zip(texts, causes, strict=True)]
    parts += f"{status.get('reason')}: {message}".splitlines()
    return [QUOTED_RESOURCE_VERSION.sub("<rv>", part) for part in parts]


def compare(real: list[str], ours: list[str]) -> MessageDifference | None:
    """Return how the parts of two rejections differ, or None if at most their order does."""
    only_real = list((Counter(real) - Counter(ours)).elements())
    only_ours = list((Counter(ours) - Counter(real)).elements())
    return MessageDifference(only_real, only_ours) if only_real or only_ours else None


def examples(differences: Iterable[tuple[int, MessageDifference]]) -> Iterator[str]:
    """Describe one difference of each pattern, the most frequent first. Each comes with the seed of its history."""
    groups: dict[str, list[tuple[int, MessageDifference]]] = {}
    for seed, difference in differences:
        groups.setdefault(difference.pattern(), []).append((seed, difference))
    for group in sorted(groups.values(), key=len, reverse=True):
        seed, difference = group[0]
        yield f"--- Different message, {len(group)} like this one of seed {seed}\n{difference}"
