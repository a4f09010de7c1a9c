"""Fencing: a precondition added to every write of a task, so that a former leader cannot write."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final

from crdkit.storage.errors import StorageError
from crdkit.storage.types import Conflict, Precondition

_fence: Final[ContextVar[Precondition | None]] = ContextVar("fence", default=None)


class FenceLost(StorageError):
    """A write was rejected because this server is no longer the leader."""

    def __init__(self) -> None:
        super().__init__("another server has become the leader")


@contextmanager
def fence(precondition: Precondition) -> Iterator[None]:
    """Add ``precondition`` to every write in this context, including those of tasks created in it."""
    token = _fence.set(precondition)
    try:
        yield
    finally:
        _fence.reset(token)


def fenced(preconditions: Sequence[Precondition]) -> Sequence[Precondition]:
    """Return a write's preconditions plus the leadership precondition set by an enclosing `fence`, if any."""
    precondition = _fence.get()
    return preconditions if precondition is None else (*preconditions, precondition)


def check(conflict: Conflict) -> None:
    """Raise `FenceLost` if a write failed on the leadership precondition set by an enclosing `fence`."""
    precondition = _fence.get()
    if precondition is not None and conflict.key == precondition.key:
        raise FenceLost from conflict
