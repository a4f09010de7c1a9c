"""The thread that commits SQLite transactions, so that the event loop does not wait for the disk.

The thread does only the database work. Preparing writes and delivering their results is faster on the event loop,
where the Python objects involved are already in the CPU cache.
"""

import asyncio
import sqlite3
import threading
from collections.abc import Callable
from pathlib import Path
from queue import SimpleQueue
from typing import override

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.storage.sqlite import queries
from crdkit.apiserver.storage.sqlite.batches import Batch
from crdkit.apiserver.storage.sqlite.connections import storage_error
from crdkit.apiserver.storage.types import Revision


@record(frozen=False, eq=False)
class Job:
    """A maintenance task, such as compaction, to run on the SQLite write connection between two transactions."""

    work: Callable[[sqlite3.Connection], object]
    future: asyncio.Future[object]
    last: bool = False
    """Whether the commit thread exits after this job."""


DoneCallback = Callable[[Batch | Job, object], None]
"""Called in the commit thread with a job's result, a batch's conflicting values, or an exception."""


class Committer(threading.Thread):
    """A thread that runs write transactions and maintenance jobs on a SQLite connection, one at a time.

    Each result is passed to the callback ``done``, which runs in this thread and not on the event loop. No other
    class may use the connection while the thread runs.
    """

    def __init__(self, connection: sqlite3.Connection, path: Path, done: DoneCallback) -> None:
        # A daemon thread is safe, since every acknowledged write is already on disk.
        super().__init__(name="crdkit-commit", daemon=True)
        self._connection = connection
        self._path = path
        self._done = done
        self._queue: SimpleQueue[Batch | Job] = SimpleQueue()

    def submit(self, item: Batch | Job) -> None:
        """Queue a batch of writes or a maintenance job for the commit thread."""
        self._queue.put(item)

    @override
    def run(self) -> None:
        last = False
        while not last:
            item = self._queue.get()
            self._done(item, self.perform(item))
            last = isinstance(item, Job) and item.last

    def perform(self, item: Batch | Job) -> object:
        """Commit a batch or run a job in the calling thread, and return what ``done`` would receive.

        Another thread may call this only while nothing that it has submitted is unfinished.
        """
        try:
            return self._commit(item) if isinstance(item, Batch) else item.work(self._connection)
        except sqlite3.Error as error:
            return storage_error(error, self._path)
        except Exception as error:  # noqa: BLE001  # raised in the waiting tasks
            return error

    def _commit(self, batch: Batch) -> dict[Revision, bytes]:
        # Read first: nothing may fail once the rows are committed.
        values = {
            revision: queries.entry_at(self._connection, revision).value for revision in batch.conflicting_revisions()
        }
        if batch.rows:
            queries.insert(self._connection, batch.rows)
        return values
