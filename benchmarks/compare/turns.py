"""Runs a workload on several servers in alternating batches, so that changes in machine load affect them equally."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from benchmarks.compare.target import Call, Samples, Target

TURN: Final = 200
"""Requests per turn."""


@dataclass
class Runner:
    """Sends the requests of one server."""

    target: Target
    barrier: asyncio.Barrier
    turn: asyncio.Lock
    empty: Target | None = None
    """The empty server, if this runner is the one that measures it."""

    async def measure(self, row: str, calls: Iterable[Call], *, with_empty: bool = False) -> list[bytes]:
        """Send requests, record them under ``row`` and return the response bodies.

        ``with_empty`` gives the empty server a turn with the same requests.
        """
        samples, pending = self.target.results.setdefault(row, Samples()), list(calls)
        bodies: list[bytes] = []
        for start in range(0, len(pending), TURN):
            await self.barrier.wait()
            async with self.turn:
                batch = pending[start : start + TURN]
                bodies += await self.target.send(batch, samples)
                if with_empty and self.empty:
                    await self.empty.send(batch, self.empty.results.setdefault(row, Samples()))
        await self.barrier.wait()
        return bodies

    async def prepare(self, calls: Iterable[Call]) -> list[bytes]:
        """Send requests without recording them, and return the response bodies."""
        return await self.target.send(list(calls), Samples())


async def run_in_turns(
    targets: Sequence[Target], workload: Callable[[Runner], Awaitable[None]], empty: Target | None = None
) -> None:
    """Run a workload on every target, filling its ``results``. The ``empty`` server gets some requests of the first."""
    barrier, turn = asyncio.Barrier(len(targets)), asyncio.Lock()
    runners = [Runner(target, barrier, turn) for target in targets]
    runners[0].empty = empty
    await asyncio.gather(*map(workload, runners))
