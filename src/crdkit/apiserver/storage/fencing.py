"""Prevents the controllers of a server that has lost leader election from writing to storage.

Inside a `fence` block, every write carries the precondition that this server still holds the leader key in etcd.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final

from crdkit.apiserver.storage.errors import StorageError
from crdkit.apiserver.storage.types import Conflict, Precondition

_fence: Final[ContextVar[Precondition | None]] = ContextVar("fence", default=None)


class FenceLost(StorageError):
    """A write was rejected because this server is no longer the leader."""

    def __init__(self) -> None:
        super().__init__("another server has become the leader")


@contextmanager
def fence(precondition: Precondition) -> Iterator[None]:
    """Make every storage write in this block, or in tasks started from it, conditional on ``precondition``.

    Controllers run under the precondition that this server is still the elected leader.
    """
    token = _fence.set(precondition)
    try:
        yield
    finally:
        _fence.reset(token)


def fenced(preconditions: Sequence[Precondition]) -> Sequence[Precondition]:
    """Return a write's preconditions, adding "this server is still the leader" if called inside a `fence` block."""
    precondition = _fence.get()
    return preconditions if precondition is None else (*preconditions, precondition)


def check(conflict: Conflict) -> None:
    """Raise `FenceLost` if a write's ``conflict`` means that this server is no longer the elected leader."""
    precondition = _fence.get()
    if precondition is not None and conflict.key == precondition.key:
        raise FenceLost from conflict
