"""Clients see one consistent history while servers and etcd members are killed, paused and cut off.

Each fault strikes while requests are in flight, and lasts until the remaining servers have made progress. Nothing has
to happen within a certain time, and any request may time out. ``make soak`` repeats the faults, some of them
for long enough to outlast the leader's lease.
"""

import asyncio
import random
from collections.abc import Iterable
from contextlib import AbstractAsyncContextManager, ExitStack
from pathlib import Path
from typing import Final

import pytest

from scripts.support.waiting import eventually
from tests.e2e.history.faults import Cluster, running_cluster, server_killed, server_paused
from tests.support import LONG_SOAK
from tests.support.e2e.history_checker import Write, find_violations
from tests.support.e2e.history_workload import PATIENCE, Workload
from tests.support.e2e.server_pair import REPLICAS, Servers
from tests.support.programs import needs_etcd

ROUNDS: Final = 8 if LONG_SOAK else 1
WRITES: Final = 100 if LONG_SOAK else 6
"""Successful writes through each server before, during and after each fault."""
EXTRA_SECONDS: Final = (0, 0, 2, 20) if LONG_SOAK else (0,)
"""How much longer than necessary a fault may last."""

pytestmark = [pytest.mark.slow, pytest.mark.timeout(3600 if LONG_SOAK else 600)]


@pytest.fixture
def rng() -> random.Random:
    seed = random.randrange(1 << 32)
    print("seed", seed)
    return random.Random(seed)


async def endure(
    workload: Workload, fault: AbstractAsyncContextManager[None], survivors: Iterable[str], seconds: float = 0
) -> None:
    """Inject a fault under load, until ``survivors`` have made progress and then for ``seconds`` more."""
    await workload.allow(2 * WRITES)
    await workload.wait_for_writes(REPLICAS[:1], left=WRITES)
    async with fault:
        await workload.allow(WRITES)
        await workload.wait_for_writes(survivors)
        await asyncio.sleep(seconds)
    await workload.allow(WRITES)
    await workload.wait_for_writes(workload.watches)
    await workload.wait_for_watches()


async def lose_one_of_two_equal_writes(workload: Workload, cluster: Cluster, verb: str, ours: str, theirs: str) -> None:
    """Lose a write on its way to etcd, make the same write through the other server, and let the first one retry."""
    created = await workload.create(theirs)
    write = Write(verb, created.request.name, created.revision, 1 if verb == "update" else None)
    links = cluster.links[ours]
    for link in links:
        link.intercept(f"/kites/default/{write.name}".encode(), deliver=False)
    lost = asyncio.create_task(workload.send(ours, write))
    await eventually(lambda: lost.done() or any(link.intercepted for link in links), seconds=PATIENCE)
    await workload.send(theirs, write)
    for link in links:
        link.cut()
        link.heal()
    await lost


async def verify(workload: Workload) -> None:
    watches = await workload.finish()
    unknown = sum(isinstance(each.request, Write) and each.code is None for each in workload.operations)
    print(f"{len(workload.operations)} requests, {len(watches[0])} events, {unknown} writes with an unknown outcome")
    violations = find_violations(workload.operations, watches)
    assert not violations, "\n".join(violations)


@needs_etcd
async def test_two_servers_on_three_etcd_members(tmp_path: Path, rng: random.Random) -> None:
    async with running_cluster(tmp_path) as cluster, asyncio.TaskGroup() as group:
        workload = Workload(cluster.servers, rng)
        await workload.start(group)
        for _ in range(ROUNDS):
            victim, other = rng.sample(REPLICAS, 2)
            for verb in ("update", "delete"):
                await lose_one_of_two_equal_writes(workload, cluster, verb, victim, other)
            for fault in (
                server_killed(cluster.servers, victim),
                server_paused(cluster.servers, victim),
                cluster.server_cut_off(victim),
            ):
                await endure(workload, fault, [other], rng.choice(EXTRA_SECONDS))
            for strike in rng.sample((cluster.member_killed, cluster.member_paused, cluster.member_cut_off), 3):
                member = rng.choice((await cluster.leader(), cluster.member_of(victim)))
                await endure(workload, strike(member), REPLICAS, rng.choice(EXTRA_SECONDS))
        await verify(workload)


async def test_one_server_on_sqlite(tmp_path: Path, rng: random.Random) -> None:
    replica = REPLICAS[0]
    with ExitStack() as stack:
        servers = Servers({replica: ()}, tmp_path, stack)
        await servers.start(replica)
        async with asyncio.TaskGroup() as group:
            workload = Workload(servers, rng)
            await workload.start(group)
            for fault in (server_killed, server_paused, server_killed) * ROUNDS:
                await endure(workload, fault(servers, replica), [], rng.choice(EXTRA_SECONDS) / 10)
            await verify(workload)
