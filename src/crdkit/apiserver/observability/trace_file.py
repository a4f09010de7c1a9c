"""Writes the trace of a server to a file while it runs, so that the file is usable even if the server is killed."""

import asyncio
import errno
import logging
import os
import shutil
import time
from collections.abc import Iterable
from contextlib import closing, suppress
from itertools import chain, takewhile
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apiserver.observability.trace_export import Exporter
from crdkit.apiserver.trace.entries import AnyEntry, ChangeEntry, Delivery
from crdkit.apiserver.trace.lines import HEADER, SIGNATURE, End, Start
from crdkit.apiserver.trace.trace import DELIVERY_SECONDS, Excerpt, Trace
from crdkit.system import own_files, streams

logger = logging.getLogger(__name__)

FLUSH_SECONDS: Final = 0.25
MAX_GROWTH_BYTES: Final = 64 * 1024 * 1024
"""When this much has been appended, the file is written again with only the entries that the trace still has."""
RESERVED_BYTES: Final = 16 * 1024 * 1024
"""The free space that the file leaves to the database and the tests, which may be on the same disk."""
_MAX_PENDING: Final = 5000
_STOP_SECONDS: Final = 10.0


def end_line() -> bytes:
    """Return the last line of a section."""
    return End(time=round(time.time(), 3)).encode()


class TraceFile:
    """Keeps a file with mode 0600 up to date with a trace. ``start`` is the first line of its section.

    `Exporter` explains ``is_part``. A stream gets the trace only at the end, since its lines cannot be finished again.

    If the file cannot be written, that is logged once, and it is discarded. The server goes on without it.
    """

    def __init__(self, trace: Trace, path: Path, start: Start, *, is_part: bool = False) -> None:
        self._trace = trace
        self._is_part = is_part
        self._path = path
        self._is_stream = streams.is_stream(path)
        self._start = start
        self._exporter = Exporter(trace, is_part=is_part)
        self._pending: list[AnyEntry] = []
        self._needs_rewrite = True
        self._growth = 0
        self._has_begun = False
        self._wake = asyncio.Event()
        self._closing = asyncio.Event()
        trace.listeners.append(self._on_entry)
        self._task = asyncio.create_task(self._run(), name="trace file")

    async def close(self) -> None:
        """Write the remaining entries and end the section."""
        self._closing.set()
        self._wake.set()
        await asyncio.wait([self._task], timeout=_STOP_SECONDS + (streams.READER_SECONDS if self._is_stream else 0))

    def _on_entry(self, entry: AnyEntry) -> None:
        if len(self._pending) >= _MAX_PENDING:  # The disk is slow, and only the trace itself has bounded memory.
            self._pending.clear()
            self._needs_rewrite = True
        self._pending.append(entry)
        self._wake.set()

    async def _run(self) -> None:
        try:
            await (self._write_stream() if self._is_stream else self._update_file())
        except OSError as error:
            logger.warning("cannot write the trace to %s: %s", self._path, error.strerror)
            self._trace.has_lost_file = True
            await asyncio.to_thread(self._discard)
        finally:
            self._trace.has_tried_file.set()
            self._trace.listeners.remove(self._on_entry)
            self._pending.clear()

    async def _write_stream(self) -> None:
        self._trace.has_tried_file.set()
        await self._closing.wait()
        exporter = Exporter(self._trace)
        section = exporter.section(self._start, self._trace.excerpt())
        lines = chain([HEADER], section, exporter.finish(self._trace.closing_lines), [end_line()])

        def write() -> None:
            with closing(streams.Stream(self._path)) as stream:
                stream.write(b"".join(lines))

        await asyncio.to_thread(write)

    async def _update_file(self) -> None:
        await self._flush()
        self._trace.has_tried_file.set()
        while not self._closing.is_set():
            await self._wake.wait()
            with suppress(TimeoutError):
                await asyncio.wait_for(self._closing.wait(), FLUSH_SECONDS)
            await self._flush()
        await self._flush()
        self._exporter.refresh()
        await asyncio.to_thread(self._finish)

    async def _flush(self) -> None:
        self._wake.clear()
        if self._needs_rewrite or self._growth > MAX_GROWTH_BYTES:
            self._needs_rewrite = False
            self._pending = []
            self._exporter = Exporter(self._trace, is_part=self._is_part)
            await asyncio.to_thread(self._rewrite, self._trace.excerpt())
            return
        self._exporter.refresh()
        ready = list(takewhile(self._is_complete, self._pending))
        del self._pending[: len(ready)]
        if self._pending:
            self._wake.set()
        # A thread that runs Python code would contend with the event loop for the GIL. Searching and writing do not.
        lines = [self._exporter.draft(entry) async for entry in time_sliced(ready)]
        await asyncio.to_thread(self._append_entries, self._exporter.finish(lines))

    def _is_complete(self, entry: AnyEntry) -> bool:
        """Return whether an entry can be written. A change gets its writer a moment after the commit, if at all."""
        if isinstance(entry, Delivery) and not entry.has_ended:
            return self._closing.is_set() or abs(time.time() - entry.time) > DELIVERY_SECONDS
        if not isinstance(entry, ChangeEntry) or entry.subject is not None:
            return True
        return self._closing.is_set() or abs(time.time() - entry.time) > FLUSH_SECONDS

    def _rewrite(self, excerpt: Excerpt) -> None:
        self._growth = 0
        own_files.write(self._path, chain([HEADER], self._exporter.section(self._start, excerpt)), SIGNATURE)
        self._has_begun = True

    def _append_entries(self, lines: Iterable[bytes]) -> None:
        data = b"".join(lines)
        usage = shutil.disk_usage(self._path)
        if data and usage.total and usage.free < len(data) + RESERVED_BYTES:  # ramfs reports no size.
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        self._append(data)

    def _append(self, data: bytes) -> None:
        own_files.check(self._path, SIGNATURE)
        with open(os.open(self._path, os.O_WRONLY | os.O_APPEND | own_files.NO_FOLLOW), "ab") as file:  # noqa: PTH123
            self._growth += file.write(data)

    def _discard(self) -> None:
        """Remove the file, since its lines may be outdated. An empty part marks the loss."""
        if self._has_begun:  # Otherwise the file is that of an earlier run.
            own_files.remove(self._path, SIGNATURE)
        if self._is_part:
            with suppress(OSError):  # The first error has been logged.
                self._path.touch(0o600)

    def _finish(self) -> None:
        """End the section, and finish its lines again if they are outdated."""
        self._append(b"".join([*self._exporter.finish(self._trace.closing_lines, is_last=True), end_line()]))
        if not self._exporter.has_outdated_lines:
            return
        with self._path.open("rb") as file:
            next(file)
            lines = list(self._exporter.finish(file))
        own_files.write(self._path, [HEADER, *lines], SIGNATURE)
