"""Serves the log of a container: the lines that a test has supplied, or the output of its program."""

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import suppress
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.status import bad_request
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.streaming import LogOptions
from crdkit.simulation.kubelet.containers import Container
from crdkit.simulation.kubelet.kubelet import PodKubelet
from crdkit.simulation.kubelet.script import LogEntry
from crdkit.simulation.objects import name_of, seconds_of, timestamp_of

_POLL_SECONDS: Final = 0.2
"""How often a client that follows a log checks whether the container has stopped."""
_CHUNK_BYTES: Final = 16 * 1024
_PULL_FAILURES: Final = {
    "ErrImagePull": "image can't be pulled",
    "ImagePullBackOff": "trying and failing to pull image",
}


class Log:
    """The log of a container, as ``options`` select it. The constructor raises `StatusError`."""

    def __init__(self, kubelet: PodKubelet, pod: JsonObject, container: Container, options: LogOptions) -> None:
        self._previous = options.previous
        self._timestamps = options.timestamps
        self._tail = options.tail_lines
        self._limit = options.limit_bytes
        seconds = options.since_seconds
        self._since = seconds_of(options.since_time) if seconds is None else kubelet.clock.now() - seconds
        state, subject = container.state, f"container {fmt.quote(container.name)} in pod {fmt.quote(name_of(pod))}"
        if self._previous and not state.last:
            raise bad_request(f"previous terminated {subject} not found")
        if not state.has_run and state.name == "terminated":
            raise bad_request(f"{subject} is terminated")
        if not state.has_run:
            reason = state.details.get("reason", "ContainerCreating")
            raise bad_request(f"{subject} is waiting to start: {_PULL_FAILURES.get(reason, reason)}")
        self._additions = kubelet.follow_log(pod, container, previous=self._previous)
        self._logged, self._is_at_line_start = kubelet.script.logged, True

    async def follow(self, is_followed: Callable[[], bool]) -> AsyncIterator[bytes]:
        """Yield the log in small pieces, and then each addition to it for as long as ``is_followed`` is true."""
        while True:
            is_last = self._previous or not is_followed()
            entries = [entry for entry in next(self._additions) if entry.time >= self._since]
            if self._tail is not None:
                entries, self._tail = _last_lines(entries, self._tail), None
            for data in self._format(entries):
                yield data[: self._limit]
                if self._limit is not None:
                    self._limit -= len(data)
                    if self._limit <= 0:
                        return
                await asyncio.sleep(0)
            if is_last:
                return
            with suppress(TimeoutError):
                await asyncio.wait_for(self._logged.wait(), 0 if entries else _POLL_SECONDS)

    def _format(self, entries: list[LogEntry]) -> Iterator[bytes]:
        for text, moment, _ in entries:
            prefix = f"{timestamp_of(moment)[:-1]}.{int(moment % 1 * 1e9):09}Z ".encode() if self._timestamps else b""
            for start in range(0, len(text), _CHUNK_BYTES):
                piece = text[start : start + _CHUNK_BYTES]
                first, self._is_at_line_start = prefix * self._is_at_line_start, piece.endswith(b"\n")
                yield first + piece[:-1].replace(b"\n", b"\n" + prefix) + piece[-1:]


def _last_lines(entries: list[LogEntry], count: int) -> list[LogEntry]:
    line_ends = count + bool(entries and entries[-1].text.endswith(b"\n"))
    for index, entry in reversed(list(enumerate(entries))):
        if (found := entry.text.count(b"\n")) >= line_ends:
            start = len(entry.text.rsplit(b"\n", line_ends)[0]) + 1
            return [entry._replace(text=entry.text[start:]), *entries[index + 1 :]]
        line_ends -= found
    return entries
