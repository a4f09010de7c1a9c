"""An interruptible integrity check of the database file."""

import contextlib
import sqlite3
import threading
from pathlib import Path

from crdkit.apiserver.storage.errors import Corrupted, StorageClosed
from crdkit.apiserver.storage.sqlite import queries
from crdkit.apiserver.storage.sqlite.connections import connect, translated


class IntegrityCheck:
    """Runs SQLite's ``quick_check`` on a database file in a way that another thread can interrupt."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._connection: sqlite3.Connection | None = None
        self._lock = threading.Lock()
        self._stopped = False

    def run(self) -> None:
        """Scan the SQLite file and raise `Corrupted` if it is damaged.

        Raises `StorageClosed` if `stop` interrupts the scan, or another `StorageError` if the file cannot be read.
        """
        with translated(self._path), contextlib.closing(connect(self._path)) as connection:
            with self._lock:
                self._connection = connection
            try:
                problem = None if self._stopped else queries.quick_check(connection)
            finally:
                with self._lock:
                    self._connection = None
                if self._stopped:
                    raise StorageClosed
        if problem is not None:
            raise Corrupted(f"{self._path} is corrupt: {problem}")

    def stop(self) -> None:
        """Interrupt the check from another thread."""
        with self._lock:
            self._stopped = True
            if self._connection is not None:
                self._connection.interrupt()
