"""Keeps the output of programs, within limits."""

import re
import time
from collections import deque
from collections.abc import Iterator
from itertools import islice
from typing import Final

from crdkit.simulation.kubelet.script import LogEntry

MAX_LOG_BYTES: Final = 10 * 1024 * 1024
"""How much of a running program's output is kept, as with the kubelet's containerLogMaxSize."""
MAX_FINISHED_BYTES: Final = 20 * 1024 * 1024
"""How much is kept for all programs that have exited. Beyond that, the oldest keep only `TAIL_BYTES`."""
TAIL_BYTES: Final = 4096
_MAX_LOGGED_RUNS: Final = 200
_ENTRY_BYTES: Final = 200
"""The memory that an entry takes apart from its text."""
_COLOR: Final = re.compile(rb"\x1b\[[0-9;:]*+[mK]")
"""A terminal's color code, or the code that erases the rest of the line, which grep and GCC send after one."""


def plain_text(output: bytes) -> str:
    """Decode a program's output, without its color codes. Rust's tracing writes those even to a pipe."""
    return _COLOR.sub(b"", output).decode(errors="replace")


class Output:
    """The end of what one run of a program has written."""

    def __init__(self) -> None:
        self._entries: deque[LogEntry] = deque()
        self._real_times: deque[float] = deque()
        """When each entry was written. Its own time is that of the simulated clock, which a test can advance."""
        self._count = 0
        self.size = 0

    def append(self, text: bytes, now: float) -> None:
        """Add text that the program has written at a time in Unix seconds."""
        self._entries.append(LogEntry(text, now, previous=False))
        self._real_times.append(time.time())
        self._count += 1
        self.size += len(text) + _ENTRY_BYTES
        while self.size > MAX_LOG_BYTES:
            self.size -= len(self._entries.popleft().text) + _ENTRY_BYTES
            self._real_times.popleft()

    def pieces(self) -> Iterator[tuple[float, bytes]]:
        """Yield each piece of text that is kept, after the real time at which it was written."""
        return zip(self._real_times, (entry.text for entry in self._entries), strict=True)

    def follow(self) -> Iterator[list[LogEntry]]:
        """Yield the entries that are kept, and from then on whichever have been added."""
        seen = 0
        while True:
            added = self._count - seen
            seen = self._count
            yield list(islice(reversed(self._entries), added))[::-1]

    def tail(self, size: int = TAIL_BYTES) -> bytes:
        """Return the last ``size`` bytes."""
        pieces: list[bytes] = []
        missing = size
        for entry in reversed(self._entries):
            if missing <= 0:
                break
            pieces.append(entry.text[-missing:])
            missing -= len(entry.text)
        return b"".join(reversed(pieces))

    def last_lines(self, count: int = 15) -> list[str]:
        """Return the last lines, for a report."""
        return plain_text(self._marked_tail()).splitlines()[-count:]

    def _marked_tail(self) -> bytes:
        """Return the last `TAIL_BYTES`, with an ellipsis if they begin within a line."""
        tail = self.tail(TAIL_BYTES + 1)
        return tail if len(tail) <= TAIL_BYTES else tail[1:] if tail.startswith(b"\n") else b"..." + tail[4:]

    def keep_only_tail(self) -> None:
        """Discard all but the last `TAIL_BYTES`."""
        if self._entries:
            tail = self._marked_tail()
            self._entries = deque([self._entries[-1]._replace(text=tail)])
            self._real_times = deque([self._real_times[-1]])
            self.size = len(self._entries[0].text) + _ENTRY_BYTES


class Logs:
    """The output of the latest programs, also of those whose pods are gone."""

    def __init__(self) -> None:
        self._runs: deque[tuple[str, Output]] = deque(maxlen=_MAX_LOGGED_RUNS)

    def add(self, name: str, output: Output) -> None:
        """Add the output of a run of a program, under the name of a file that all its runs share."""
        self._runs.append((name, output))

    def pieces(self) -> dict[str, list[tuple[float, bytes]]]:
        """Return the output so far, by the name of its file. Each piece follows its time in Unix seconds."""
        pieces: dict[str, list[tuple[float, bytes]]] = {}
        for name, output in self._runs:
            pieces.setdefault(name, []).extend(output.pieces())
        return pieces


class FinishedOutputs:
    """Limits the total output of the programs that have exited."""

    def __init__(self) -> None:
        self._outputs: deque[Output] = deque()
        self._size = 0

    def add(self, output: Output) -> None:
        """Add the output of a program that has exited, and shorten older ones as needed."""
        if output.size <= TAIL_BYTES:
            return
        self._outputs.append(output)
        self._size += output.size
        while self._size > MAX_FINISHED_BYTES:
            oldest = self._outputs.popleft()
            self._size -= oldest.size
            oldest.keep_only_tail()
