"""Writes log lines in a background thread, so that requests never wait for a disk or a pipe.

`logging.handlers` takes 10 ms to import, and lacks the guarantees that matter here. Its `QueueListener` cannot bound
the queue in bytes, and waits for ever when it stops behind a full pipe. Its `RotatingFileHandler` follows links, and
replaces whatever file has the rotated name.
"""

import io
import logging
import os
import re
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Final

from crdkit.system import own_files, streams

logger = logging.getLogger(__name__)

MAX_BUFFER_BYTES: Final = 16 * 1024 * 1024
MAX_FILE_BYTES: Final = 100 * 1024 * 1024
MAX_USER_AGENT_LENGTH: Final = 1024
FLUSH_TIMEOUT: Final = 5.0


class LogWriter:
    """Buffers log lines and passes them to the function ``write`` in a background thread.

    If the buffer is full or writing fails, the lines are lost and counted in the ``dropped`` attribute. The thread
    calls ``on_end`` after the last line.
    """

    def __init__(
        self,
        write: Callable[[bytes], object],
        *,
        on_end: Callable[[], object] | None = None,
        max_bytes: int = MAX_BUFFER_BYTES,
    ) -> None:
        self.dropped = 0
        self._write = write
        self._on_end = on_end
        self._max_bytes = max_bytes
        self._buffer = bytearray()
        self._closed = False
        self._changed = threading.Condition()
        self._thread = threading.Thread(target=self._run, name="crdkit log", daemon=True)
        self._thread.start()

    def put(self, line: bytes) -> None:
        """Queue a newline-terminated log line for the background thread to write, or drop it if the buffer is full."""
        with self._changed:
            if len(self._buffer) + len(line) > self._max_bytes:
                self.dropped += 1
            else:
                self._buffer += line
                self._changed.notify()

    def close(self) -> None:
        """Write the queued lines, blocking for at most five seconds."""
        with self._changed:
            self._closed = True
            self._changed.notify()
        self._thread.join(FLUSH_TIMEOUT)

    def _run(self) -> None:
        while batch := self._next_batch():
            try:
                self._write(batch)
            except OSError as error:
                logger.warning("cannot write log lines: %s", error)
                with self._changed:
                    self.dropped += batch.count(b"\n")
        if self._on_end:
            self._on_end()

    def _next_batch(self) -> bytes:
        with self._changed:
            self._changed.wait_for(lambda: self._buffer or self._closed)
            batch, self._buffer = self._buffer, bytearray()
        return bytes(batch)


class RotatingFile:
    """A log file with mode 0600 that is renamed to ``<name>.1`` when full. It has only whole lines.

    Raises `OSError` if it cannot be created, or if one of the two files exists and lacks the ``signature``.
    """

    def __init__(self, path: Path, signature: re.Pattern[bytes], *, max_bytes: int = MAX_FILE_BYTES) -> None:
        self._path, self._signature, self._max_bytes = path, signature, max_bytes
        own_files.check(path, signature)
        own_files.check(rotated_path(path), signature)
        self.write(b"")

    def write(self, data: bytes) -> None:
        """Append lines to the file. Raises `OSError`."""
        size = self._path.stat().st_size if self._path.is_file() else 0
        if size and size + len(data) > self._max_bytes:
            self._rotate()
        descriptor = os.open(self._path, os.O_RDWR | os.O_APPEND | os.O_CREAT | own_files.NO_FOLLOW, 0o600)
        with io.FileIO(descriptor, "a+") as file:
            if data and file.tell():
                file.seek(-1, os.SEEK_END)
                if file.read(1) != b"\n":  # A server was killed while it wrote a line.
                    data = b"\n" + data
            streams.write_lines(descriptor, data)

    def _rotate(self) -> None:
        own_files.check(rotated_path(self._path), self._signature)
        try:
            self._path.replace(rotated_path(self._path))
        except OSError as error:
            if not own_files.is_fixed(error):  # Such a file grows instead, since no line may be lost.
                raise


def rotated_path(path: Path) -> Path:
    """Return the path that a log file is renamed to when it is full."""
    return path.with_name(f"{path.name}.1")
