"""Writes the trace of a server to a file while it runs, so that the file is usable even if the server is killed."""

from __future__ import annotations

import asyncio
import errno
import logging
import os
import shutil
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, suppress
from itertools import chain, islice, takewhile
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.observability.trace_format import HEADER, SIGNATURE, LineEncoder, encode_line, redact_lines
from crdkit.apiserver.trace.entries import AnyEntry, ChangeEntry, Delivery
from crdkit.apiserver.trace.secrets import Redactor
from crdkit.apiserver.trace.trace import DELIVERY_SECONDS, Excerpt, Trace
from crdkit.system import own_files, streams

logger = logging.getLogger(__name__)

FLUSH_SECONDS: Final = 0.25
MAX_GROWTH_BYTES: Final = 64 * 1024 * 1024
"""When this much has been appended, the file is written again with only the entries that the trace still has."""
RESERVED_BYTES: Final = 16 * 1024 * 1024
"""The free space that the file leaves to the database and the tests, which may be on the same disk."""
_SECRETS: Final = b'{"type":"secrets"'
_MAX_PENDING: Final = 5000
_STOP_SECONDS: Final = 10.0


def section_lines(description: JsonObject, excerpt: Excerpt, redactor: Redactor) -> Iterator[bytes]:
    """Yield the first line of a section, with the fields in ``description``, and a line for each entry."""
    return redact_lines(_encode_section(description, excerpt, redactor, LineEncoder()), redactor)


def _encode_section(
    description: JsonObject, excerpt: Excerpt, redactor: Redactor, encoder: LineEncoder
) -> Iterator[bytes]:
    yield encode_line({"type": "section", **description, "omitted": excerpt.omitted})
    for kept in excerpt.entries:
        yield encoder.encode(kept.entry, redactor, kept.repeats)


def listed_secrets(path: Path) -> set[str]:
    """Return the secret values that an unredacted trace lists. Raises `OSError` or `ValueError`."""
    lists = (json.decode(line) for line in _unredacted_lines(path) if line.startswith(_SECRETS))
    return {value for fields in lists for value in fields.get("values", ())}


def read_unredacted(path: Path, redactor: Redactor, is_needed: Callable[[bytes], bool] | None = None) -> list[bytes]:
    """Return the needed lines of an unredacted trace, without secrets. Raises `OSError` or `ValueError`."""
    lines = _unredacted_lines(path)
    first = next(lines, None)
    if first is None:
        raise ValueError("it could not be written, as happens if the temporary directory is almost full")
    key = bytes.fromhex(json.decode(first)["key"])
    section = (line for line in lines if not line.startswith(_SECRETS))
    return list(redact_lines(filter(is_needed, section), redactor.with_key(key)))


def _unredacted_lines(path: Path) -> Iterator[bytes]:
    """Yield the lines after the header of an unredacted trace. A killed server can leave half a line."""
    with path.open("rb") as file:
        yield from (line for line in islice(file, 1, None) if line.endswith(b"\n"))


def end_line() -> bytes:
    """Return the last line of a section."""
    return b'{"type":"end","time":%.3f}\n' % time.time()


class TraceFile:
    """Keeps a file with mode 0600 up to date with a trace. ``description`` has the fields of its section.

    Hiding the copies of secret values is half of the work. A file that ``is_unredacted`` lists those values instead,
    for `read_unredacted`, since nobody reads most of it after a pass. It must be as private and short-lived as the
    database.

    A stream gets the trace only at the end, since a value that later becomes a secret could not be hidden in it.

    If the file cannot be written, that is logged once, and it is discarded. The server goes on without it.
    """

    def __init__(self, trace: Trace, path: Path, description: JsonObject, *, is_unredacted: bool = False) -> None:
        self._trace = trace
        self._is_unredacted = is_unredacted
        self._listed_values: set[str] = set()
        self._path = path
        self._is_stream = streams.is_stream(path)
        self._description = description
        self._encoder = LineEncoder()
        self._pending: list[AnyEntry] = []
        self._needs_rewrite = True
        self._growth = 0
        self._first_redactor: Redactor | None = None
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
        redactor = self._trace.secrets.redactor()
        section = section_lines(self._description, self._trace.excerpt(), redactor)
        lines = chain([HEADER], section, redact_lines(self._trace.closing_lines, redactor), [end_line()])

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
        await asyncio.to_thread(self._finish, self._trace.secrets.redactor())

    async def _flush(self) -> None:
        redactor = self._trace.secrets.redactor()
        self._wake.clear()
        if self._needs_rewrite or self._growth > MAX_GROWTH_BYTES:
            self._needs_rewrite = False
            self._pending = []
            await asyncio.to_thread(self._rewrite, self._trace.excerpt(), redactor)
            return
        ready = list(takewhile(self._is_complete, self._pending))
        del self._pending[: len(ready)]
        if self._pending:
            self._wake.set()
        # A thread that runs Python code would contend with the event loop for the GIL. Searching and writing do not.
        lines = [self._encoder.encode(entry, redactor) async for entry in time_sliced(ready)]
        await asyncio.to_thread(self._append_entries, self._protected(lines, redactor))

    def _is_complete(self, entry: AnyEntry) -> bool:
        """Return whether an entry can be written. A change gets its writer a moment after the commit, if at all."""
        if isinstance(entry, Delivery) and not entry.has_ended:
            return self._closing.is_set() or abs(time.time() - entry.time) > DELIVERY_SECONDS
        if not isinstance(entry, ChangeEntry) or entry.subject is not None:
            return True
        return self._closing.is_set() or abs(time.time() - entry.time) > FLUSH_SECONDS

    def _rewrite(self, excerpt: Excerpt, redactor: Redactor) -> None:
        self._encoder = LineEncoder()
        self._growth = 0
        self._listed_values = set()
        lines = _encode_section(self._description, excerpt, redactor, self._encoder)
        start = [HEADER]
        if self._is_unredacted:
            start.append(encode_line({"type": "secrets", "key": redactor.key.hex()}))
        own_files.write(self._path, chain(start, self._protected(lines, redactor)), SIGNATURE)
        self._first_redactor = redactor

    def _protected(self, lines: Iterable[bytes], redactor: Redactor) -> Iterator[bytes]:
        """Yield some lines without secrets, or in an unredacted trace after the values that it has yet to list."""
        if not self._is_unredacted:
            yield from redact_lines(lines, redactor)
            return
        if values := redactor.values() - self._listed_values:
            self._listed_values |= values
            yield encode_line({"type": "secrets", "values": list(values)})
        yield from lines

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
        """Remove the file, in which `_finish` has not hidden everything. An empty unredacted file marks the loss."""
        if self._first_redactor:  # Otherwise the file is that of an earlier run.
            own_files.remove(self._path, SIGNATURE)
        if self._is_unredacted:
            with suppress(OSError):  # The first error has been logged.
                self._path.touch(0o600)

    def _finish(self, redactor: Redactor) -> None:
        """End the section, and hide the values that became secrets after they had been written elsewhere."""
        self._append(b"".join([*self._trace.closing_lines, end_line()]))
        if self._is_unredacted or redactor is self._first_redactor:
            return
        with self._path.open("rb") as file:
            next(file)
            lines = list(redact_lines(file, redactor))
        own_files.write(self._path, [HEADER, *lines], SIGNATURE)
