"""Wakes watchers in the order in which their events were committed, and before the writers get their responses.

Kubernetes promises neither order, but both usually hold on a real cluster, and operators that read their own writes
from an informer's cache depend on them.
"""

import asyncio
from collections import deque
from collections.abc import Sequence
from dataclasses import field
from typing import Final, Protocol

from crdkit.apimachinery.meta.records import record

MAX_ROUNDS: Final = 16
"""A server with more rounds waiting is too busy to run them one by one, and runs them all together."""


class Watcher(Protocol):
    """A watcher that holds back its events until they are released."""

    def release(self, count: int) -> None:
        """Let the watcher read its next ``count`` events."""


@record(frozen=False)
class _Round:
    """Consecutive events that go to the same watchers, and the writers that wait for them to be sent."""

    watchers: Sequence[Watcher]
    count: int = 1
    writers: list[asyncio.Future[None]] = field(default_factory=list)


class WakeScheduler:
    """Releases events to watchers in rounds, one round in each iteration of the event loop.

    The event loop flushes its sockets after each iteration, in no particular order, so only separate iterations
    order the data on different connections.
    """

    def __init__(self) -> None:
        self._rounds: deque[_Round] = deque()
        self._sending: list[asyncio.Future[None]] | None = None
        """The writers of the round whose watchers are running, or None if there is nothing to do."""

    def schedule(self, watchers: Sequence[Watcher]) -> None:
        """Release one event to each of ``watchers``, after the events that were scheduled earlier."""
        if self._rounds and self._rounds[-1].watchers == watchers:
            self._rounds[-1].count += 1
        else:
            self._rounds.append(_Round(watchers))
        if self._sending is None:
            self._sending = []
            asyncio.get_running_loop().call_soon(self._run_round)

    async def flush(self) -> None:
        """Wait until the watchers have had their turn to send the events scheduled so far.

        This takes a few iterations of the event loop. It does not wait for a watcher that is still busy.
        """
        if self._sending is not None:
            future = asyncio.get_running_loop().create_future()
            (self._rounds[-1].writers if self._rounds else self._sending).append(future)
            await future

    def _run_round(self) -> None:
        for writer in self._sending or ():
            if not writer.done():
                writer.set_result(None)
        if not self._rounds:
            self._sending = None
            return
        self._sending = []
        for _ in range(len(self._rounds) if len(self._rounds) > MAX_ROUNDS else 1):
            due = self._rounds.popleft()
            self._sending += due.writers
            for watcher in due.watchers:
                watcher.release(due.count)
        asyncio.get_running_loop().call_soon(self._run_round)  # runs after the tasks just woken
