"""Finds the data that an object lost through conversion or pruning."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from crdkit.meta.paths import ROOT, FieldPath
from crdkit.meta.types import Json


class Loss(NamedTuple):
    """A field that was ``removed``, or else has another value."""

    path: str
    removed: bool


def find_losses(before: Json, after: Json, at: FieldPath = ROOT) -> Iterator[Loss]:
    """Yield the outermost fields of ``before`` that are missing or different in ``after``. Additions are ignored."""
    if isinstance(before, dict) and isinstance(after, dict):
        for name, value in before.items():
            if name in after:
                yield from find_losses(value, after[name], at / name)
            else:
                yield Loss(str(at / name), removed=True)
    elif isinstance(before, list) and isinstance(after, list) and len(before) == len(after):
        for index, item in enumerate(before):
            yield from find_losses(item, after[index], at.index(index))
    elif before != after or isinstance(before, bool) != isinstance(after, bool):
        yield Loss(str(at), removed=False)
