"""The etcd driver when the network loses a request or a response, or a member goes silent."""

import asyncio
from collections.abc import AsyncIterator, Coroutine
from dataclasses import dataclass, replace
from typing import Any, Final

import pytest

from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.errors import Unavailable
from crdkit.apiserver.storage.etcd import client
from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from crdkit.apiserver.storage.etcd.settings import Endpoint
from crdkit.apiserver.storage.types import ABSENT, Conflict, Precondition, Revision
from scripts.support.etcd import Etcd
from scripts.support.waiting import TIMEOUT, eventually
from tests.support.programs import needs_etcd
from tests.support.proxy import Proxy

pytestmark = needs_etcd

KEY: Final = "/registry/contested"


@dataclass
class Network:
    """Two drivers on one etcd. The first member of ``ours`` is behind ``proxy``, and its second is not."""

    proxy: Proxy
    ours: EtcdDriver
    theirs: EtcdDriver

    async def lose(self, write: Coroutine[Any, Any, Revision], *, response: bool = False) -> asyncio.Task[Revision]:
        """Start a write, and lose its request or its response. It keeps waiting until the proxy is cut."""
        self.proxy.intercept(b"/contested", deliver=response)
        task = asyncio.create_task(write)
        await eventually(lambda: self.proxy.intercepted)
        return task


@pytest.fixture
async def network(
    etcd: Etcd, request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[Network]:
    # Leave it to the tests to make calls fail: no timeouts, and no keep-alive pings.
    monkeypatch.setattr(client, "_ATTEMPT_TIMEOUT", TIMEOUT)
    monkeypatch.setitem(client.Client.call.__kwdefaults__, "seconds", 2 * TIMEOUT)
    monkeypatch.setattr(client, "_CHANNEL_OPTIONS", ())
    settings = etcd.settings(root=f"/{request.node.name}", compacts=False)
    async with Proxy(etcd.endpoint) as proxy:
        ours = await EtcdDriver.open(replace(settings, endpoints=(Endpoint.parse(proxy.url), *settings.endpoints)))
        theirs = await EtcdDriver.open(settings)
        yield Network(proxy, ours, theirs)
        await ours.close()
        await theirs.close()


def write(driver: EtcdDriver, value: bytes | None, expected: Revision) -> Coroutine[Any, Any, Revision]:
    return driver.delete(KEY, expected=expected) if value is None else driver.put(KEY, value, expected=expected)


@pytest.mark.parametrize(
    ("before", "after"),
    [(None, b"1"), (b"0", b"1"), (b"lock", b"lock"), (b"0", None)],
    ids=["create", "update", "take a lock", "delete"],
)
async def test_equal_write_by_another_server_is_not_our_success(
    network: Network, before: bytes | None, after: bytes | None
) -> None:
    base = ABSENT if before is None else await write(network.theirs, before, ABSENT)
    ours = await network.lose(write(network.ours, after, base))
    await write(network.theirs, after, base)
    network.proxy.cut()
    with pytest.raises(Unavailable):
        await ours


async def test_committed_update_is_not_a_conflict(network: Network) -> None:
    base = await write(network.theirs, b"0", ABSENT)
    ours = await network.lose(write(network.ours, b"1", base), response=True)

    async def committed() -> bool:
        return (await network.theirs.get(KEY)).revision > base

    await eventually(committed)
    network.proxy.cut()
    with pytest.raises(Unavailable, match=f"outcome of a write to {KEY} is unknown"):
        await ours


async def test_create_is_not_repeated_after_its_object_was_deleted(network: Network) -> None:
    ours = await network.lose(write(network.ours, b"1", ABSENT), response=True)
    created = await eventually(lambda: network.theirs.get(KEY))
    await write(network.theirs, None, created.revision)
    network.proxy.cut()
    with pytest.raises(Unavailable):
        await ours
    assert await network.theirs.get(KEY) is None


async def test_lost_update_is_sent_again(network: Network) -> None:
    ours = await network.lose(write(network.ours, b"1", await write(network.theirs, b"0", ABSENT)))
    network.proxy.cut()
    assert await ours == (await network.theirs.get(KEY)).revision


async def test_failed_precondition_is_a_conflict_if_the_key_is_unchanged(network: Network) -> None:
    base = await write(network.theirs, b"0", ABSENT)
    missing = Precondition("/registry/dependency", base)
    ours = await network.lose(network.ours.put(KEY, b"1", expected=base, preconditions=[missing]))
    network.proxy.cut()
    with pytest.raises(Conflict) as raised:
        await ours
    assert raised.value.key == missing.key


async def test_write_that_could_not_be_sent_has_a_known_outcome(network: Network) -> None:
    await write(network.theirs, b"0", ABSENT)
    network.proxy.cut()
    channel = network.ours.client._channel
    await eventually(lambda: channel.get_state(try_to_connect=True).name == "TRANSIENT_FAILURE")
    with pytest.raises(Conflict):
        await write(network.ours, b"0", ABSENT)


async def test_watch_leaves_a_silent_member_with_the_calls(network: Network, monkeypatch: pytest.MonkeyPatch) -> None:
    cache = Cache(network.ours)
    await cache.start()
    revision = await cache.put(KEY, b"0", expected=ABSENT)
    network.proxy.silent = True
    revision = await write(network.theirs, b"1", revision)
    with monkeypatch.context() as patch:
        patch.setattr(client, "_ATTEMPT_TIMEOUT", 0.2)
        await network.ours.revision()
    await eventually(lambda: cache.revision >= revision)
    await cache.close()
