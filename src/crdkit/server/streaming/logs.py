"""Serves the log of a simulated container, which holds the lines that a test has supplied."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import suppress
from typing import Final

from crdkit.gocompat import fmt
from crdkit.meta.status import bad_request
from crdkit.meta.types import JsonObject
from crdkit.registry.options import flag
from crdkit.registry.request import Query
from crdkit.simulation.kubelet.script import LogEntry, Script
from crdkit.simulation.objects import integer, name_of, seconds_of, timestamp_of

_POLL_SECONDS: Final = 0.2
"""How often a client that follows a log checks whether the container has stopped."""


def container_status(pod: JsonObject, name: str) -> JsonObject:
    """Return the status of a pod's container, init container or ephemeral container, or an empty dict."""
    fields = ("containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses")
    return next((each for field in fields for each in pod["status"].get(field, ()) if each["name"] == name), {})


class Log:
    """The log of a container, as the options in ``query`` select it. The constructor raises `StatusError`."""

    def __init__(self, script: Script, pod: JsonObject, container: JsonObject, query: Query, now: float) -> None:
        self._script, self._pod, self._container = script, pod, container
        self._previous, self._timestamps = flag(query, "previous"), flag(query, "timestamps")
        self._tail, self._limit = _number(query, "tailLines", 0), _number(query, "limitBytes", 1)
        seconds = _number(query, "sinceSeconds", 1)
        try:
            self._since = seconds_of(query.first("sinceTime")) if seconds is None else now - seconds
        except ValueError as error:
            raise bad_request(f"invalid sinceTime: {error}") from error
        self._seen = 0
        status = container_status(pod, container["name"])
        subject = f"container {fmt.quote(container['name'])} in pod {fmt.quote(name_of(pod))}"
        has_run_before = "terminated" in status.get("lastState", {})
        if self._previous and not has_run_before:
            raise bad_request(f"previous terminated {subject} not found")
        if (waiting := status.get("state", {"waiting": {}}).get("waiting")) is not None and not has_run_before:
            raise bad_request(f"{subject} is waiting to start: {waiting.get('reason', 'ContainerCreating')}")

    def read(self) -> bytes:
        """Return the lines that have been added since the last call."""
        rules = self._script.logs.items
        added, self._seen = rules[self._seen :], len(rules)
        data = self._format([entry for matcher, entry in added if matcher.matches(self._pod, self._container)])
        if self._tail is not None:
            data = b"\n".join(data.rsplit(b"\n", self._tail + 1)[-self._tail - 1 :])
            self._tail = None
        if self._limit is not None:
            data = data[: self._limit]
            self._limit -= len(data)
        return data

    def _format(self, entries: Sequence[LogEntry]) -> bytes:
        parts = []
        for text, moment, previous in entries:
            if previous == self._previous and moment >= self._since:
                prefix = (
                    f"{timestamp_of(moment)[:-1]}.{int(moment % 1 * 1e9):09}Z ".encode() if self._timestamps else b""
                )
                parts.append(prefix + text[:-1].replace(b"\n", b"\n" + prefix) + b"\n")
        return b"".join(parts)

    async def follow(self, is_running: Callable[[], bool]) -> AsyncIterator[bytes]:
        """Yield the log and then each addition to it, for as long as the container runs."""
        while True:
            is_last = self._previous or not is_running()
            while data := self.read():
                yield data
            if is_last or self._limit == 0:
                return
            with suppress(TimeoutError):
                await asyncio.wait_for(self._script.logged.wait(), _POLL_SECONDS)


def _number(query: Query, name: str, minimum: int) -> int | None:
    if not (value := query.first(name)):
        return None
    if (number := integer(value, -1)) < minimum:
        raise bad_request(f"{name} must be an integer of at least {minimum}")
    return number
