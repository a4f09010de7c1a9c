"""Groups items by a key, without the sorting that `itertools.groupby` needs, and interleaves groups."""

from collections import deque
from collections.abc import Callable, Hashable, Iterable, Iterator
from itertools import islice
from typing import TypeVar

_Item = TypeVar("_Item")
_Key = TypeVar("_Key", bound=Hashable)


def grouped(items: Iterable[_Item], key: Callable[[_Item], _Key]) -> dict[_Key, list[_Item]]:
    """Return the items by their keys, both in their original order."""
    groups: dict[_Key, list[_Item]] = {}
    for item in items:
        groups.setdefault(key(item), []).append(item)
    return groups


def interleaved(groups: Iterable[Iterable[_Item]]) -> Iterator[_Item]:
    """Yield one item from each group in rotation, so that a long group does not delay the others."""
    pending = deque(iter(group) for group in groups)
    while pending:
        iterator = pending.popleft()
        for item in islice(iterator, 1):
            yield item
            pending.append(iterator)
