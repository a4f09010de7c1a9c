"""Groups items by a key, without the sorting that `itertools.groupby` needs, and interleaves groups."""

from collections import deque
from collections.abc import Callable, Hashable, Iterable, Iterator
from itertools import islice


def grouped[Item, Key: Hashable](items: Iterable[Item], key: Callable[[Item], Key]) -> dict[Key, list[Item]]:
    """Return the items by their keys, both in their original order."""
    groups: dict[Key, list[Item]] = {}
    for item in items:
        groups.setdefault(key(item), []).append(item)
    return groups


def interleaved[Item](groups: Iterable[Iterable[Item]]) -> Iterator[Item]:
    """Yield one item from each group in rotation, so that a long group does not delay the others."""
    pending = deque(iter(group) for group in groups)
    while pending:
        iterator = pending.popleft()
        for item in islice(iterator, 1):
            yield item
            pending.append(iterator)
