"""Two servers on a three-member etcd, joined by proxies, and the faults that can be injected into them."""

import asyncio
import signal
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

from crdkit.apimachinery.gocompat.protobuf_wire import iter_fields
from crdkit.apiserver.storage.errors import Unavailable
from crdkit.apiserver.storage.etcd import client as calls
from scripts.support.etcd import Etcd
from scripts.support.waiting import eventually
from tests.support.e2e.history_workload import PATIENCE
from tests.support.e2e.server_pair import REPLICAS, Servers
from tests.support.proxy import Proxy


@asynccontextmanager
async def server_killed(servers: Servers, replica: str) -> AsyncIterator[None]:
    servers.kill(replica)
    yield
    await servers.start(replica)


@asynccontextmanager
async def server_paused(servers: Servers, replica: str) -> AsyncIterator[None]:
    process = servers.replicas[replica].process
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


@asynccontextmanager
async def cut_off(proxies: Iterable[tuple[Proxy, bytes]]) -> AsyncIterator[None]:
    markers = dict(proxies)
    for proxy, marker in markers.items():
        proxy.cut(marker)
    yield
    for proxy in markers:
        proxy.heal()


@dataclass(frozen=True)
class Cluster:
    """``links`` carry each server's traffic to the members, and ``peers`` each member's traffic from the others."""

    servers: Servers
    members: Sequence[Etcd]
    links: Mapping[str, Sequence[Proxy]]
    peers: Mapping[Etcd, Proxy]

    @asynccontextmanager
    async def server_cut_off(self, replica: str) -> AsyncIterator[None]:
        async with cut_off((link, b"") for link in self.links[replica]):
            yield

    @asynccontextmanager
    async def member_killed(self, member: Etcd) -> AsyncIterator[None]:
        member.kill()
        yield
        await asyncio.to_thread(member.start)

    @asynccontextmanager
    async def member_paused(self, member: Etcd) -> AsyncIterator[None]:
        member.pause()
        yield
        member.resume()

    @asynccontextmanager
    async def member_cut_off(self, member: Etcd) -> AsyncIterator[None]:
        """Separate a member from its peers, while servers can still reach it."""
        sender = f"X-Peerurls: {member.advertised_peer}\r\n".encode()
        async with cut_off((proxy, b"" if peer is member else sender) for peer, proxy in self.peers.items()):
            yield

    def member_of(self, replica: str) -> Etcd:
        """Return the member to which a server has most recently sent something."""
        return max(zip(self.links[replica], self.members, strict=True), key=lambda pair: pair[0].last_used)[1]

    async def leader(self) -> Etcd:
        """Wait until all members agree on their leader, and return it."""

        async def agreed() -> Etcd | None:
            try:
                views = [await _member_and_leader(member) for member in self.members]
            except Unavailable:
                return None
            members = {own: member for (own, _), member in zip(views, self.members, strict=True)}
            leaders = {leader for _, leader in views}
            return members.get(leaders.pop()) if len(leaders) == 1 else None

        return await eventually(agreed, seconds=PATIENCE, interval=0.1)


async def _member_and_leader(member: Etcd) -> tuple[object, object]:
    """Return the IDs in a member's StatusResponse."""
    client = calls.Client(member.settings())
    try:
        status = _fields(memoryview((await client.call(calls.STATUS, b"")).body))
    finally:
        await client.close()
    return _fields(status[1])[2], status.get(4)


def _fields(message: memoryview) -> dict[int, object]:
    return {number: content for number, _, content in iter_fields(message, "StatusResponse")}


@asynccontextmanager
async def running_cluster(directory: Path) -> AsyncIterator[Cluster]:
    async with AsyncExitStack() as stack:
        # Use etcd's default timing, which costs less CPU and survives a busy machine.
        members = [Etcd("--heartbeat-interval=100", "--election-timeout=1000") for _ in range(3)]
        peers = {member: await stack.enter_async_context(Proxy(member.peer)) for member in members}
        links = {
            replica: [await stack.enter_async_context(Proxy(member.endpoint)) for member in members]
            for replica in REPLICAS
        }
        for number, member in enumerate(members):
            stack.callback(member.remove)
            member.name, member.advertised_peer = f"member{number}", peers[member].url
        for member in members:
            member.cluster = ",".join(f"{each.name}={each.advertised_peer}" for each in members)
        await asyncio.gather(*(asyncio.to_thread(member.start) for member in members))
        processes = ExitStack()
        stack.push_async_callback(asyncio.to_thread, processes.close)  # the proxies must run until the servers stop
        options = {
            replica: ("--etcd-endpoints", ",".join(link.url for link in links[replica][turn:] + links[replica][:turn]))
            for turn, replica in enumerate(REPLICAS)
        }
        cluster = Cluster(Servers(options, directory, processes), members, links, peers)
        await cluster.leader()
        for replica in REPLICAS:
            await cluster.servers.start(replica)
        yield cluster
