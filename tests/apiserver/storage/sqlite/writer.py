"""A process for the crash tests, which writes concurrently and prints each acknowledged write.

Each line has the key, its revision and the current size of the write-ahead log. Given a non-zero number of
acknowledgements, the process kills itself after that many.
"""

import asyncio
import itertools
import os
import signal
import sys
from pathlib import Path

from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.sqlite import SqliteDriver
from crdkit.apiserver.storage.types import ABSENT


def value_of(key: str) -> bytes:
    """Return a value derived from the key, so that a torn write is detectable."""
    return (key * 2_000)[:2_000].encode()


async def write(directory: Path, writers: int, acks: int) -> None:
    cache = Cache(await SqliteDriver.open(directory))
    await cache.start()
    numbers = itertools.count(len(cache))
    left = itertools.count(acks - 1, -1)

    async def writer() -> None:
        for number in numbers:
            key = f"/{number:06}"
            revision = await cache.put(key, value_of(key), expected=ABSENT)
            size = os.stat(directory / "state.db-wal").st_size  # noqa: PTH116  # must be fast
            os.write(1, f"{key} {revision} {size}\n".encode())
            if next(left) == 0:
                os.kill(os.getpid(), signal.SIGKILL)

    await asyncio.gather(*(writer() for _ in range(writers)))


if __name__ == "__main__":
    asyncio.run(write(Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])))
