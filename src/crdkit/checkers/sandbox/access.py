"""The files that a confined program may use, and whether this machine can confine it."""

import sys
from collections.abc import Callable, Collection
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path
from typing import NamedTuple


class Access(NamedTuple):
    """Files and directory trees, all of which are readable. A confined program gets nothing else, and no network."""

    readable: Collection[Path] = ()
    executable: Collection[Path] = ()
    writable: Collection[Path] = ()


def call_confined[Result](access: Access, function: Callable[[], Result]) -> Result:
    """Call a function in a new thread that the kernel confines, along with the processes that it starts.

    A thread is far cheaper than a copy of this process, and unlike ``preexec_fn`` is safe beside other threads.
    Raises `OSError` if the kernel cannot do that.
    """

    def call() -> Result:
        if sys.platform != "linux":
            raise OSError("the sandbox needs Linux")
        from crdkit.checkers.sandbox import linux  # noqa: PLC0415 (only for Linux)

        linux.confine_thread(access.readable, access.executable, access.writable)
        return function()

    with ThreadPoolExecutor(1) as thread:
        return thread.submit(call).result()


@cache
def why_not_enforced() -> str:
    """Return the reason why the kernel cannot confine programs, or an empty string if it can."""
    try:
        call_confined(Access(), lambda: None)
    except OSError as error:
        return str(error)
    return ""
