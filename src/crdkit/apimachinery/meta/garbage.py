"""Keeps Python's garbage collector from scanning data that is being built and has no cycles."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def paused_garbage_collection() -> Iterator[None]:
    """Turn off the collection of cycles in a block. It can take a third of the time of reading a large input."""
    was_enabled = gc.isenabled()
    if was_enabled:  # Otherwise another thread may end its pause now, and nothing would turn the collection on again.
        gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()
