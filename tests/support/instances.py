"""Follows the instances of one class, which a search of the heap would confuse with those of earlier tests."""

import pytest


def track(monkeypatch: pytest.MonkeyPatch, cls: type) -> set[int]:
    """Return a set that has the IDs of the instances which are created from now on, until they are freed."""
    alive: set[int] = set()
    constructor, finalizer = cls.__init__, getattr(cls, "__del__", lambda _: None)

    def construct(instance, *args, **kwargs) -> None:
        alive.add(id(instance))
        constructor(instance, *args, **kwargs)

    def finalize(instance) -> None:
        alive.discard(id(instance))
        finalizer(instance)

    monkeypatch.setattr(cls, "__init__", construct)
    monkeypatch.setattr(cls, "__del__", finalize, raising=False)
    return alive
