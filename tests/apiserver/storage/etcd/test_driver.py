"""The etcd driver with several servers, and when etcd is killed, frozen or compacted."""

import asyncio
import itertools
from collections.abc import AsyncIterator, Iterator

import pytest

from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.errors import Corrupted, StorageError, Unavailable
from crdkit.apiserver.storage.etcd import client as calls
from crdkit.apiserver.storage.etcd import driver as driver_module
from crdkit.apiserver.storage.etcd import messages
from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from crdkit.apiserver.storage.etcd.leader_election import KEY, LeaderElector
from crdkit.apiserver.storage.etcd.messages import Range
from crdkit.apiserver.storage.etcd.settings import BadEndpoint, Endpoint, EtcdSettings
from crdkit.apiserver.storage.expiry import TimeToLive
from crdkit.apiserver.storage.fencing import FenceLost, fence
from crdkit.apiserver.storage.types import ABSENT, Compacted, Conflict, Event, EventKind, Precondition, Revision
from scripts.support.etcd import Etcd, running
from tests.support.programs import needs_etcd
from tests.support.storage.contract import changes_of, take

pytestmark = needs_etcd

_numbers = itertools.count()


@pytest.fixture
def settings(etcd: Etcd) -> EtcdSettings:
    """Use a unique prefix and no compaction, since tests share the etcd."""
    return etcd.settings(root=f"/test{next(_numbers)}", compacts=False)


@pytest.fixture
async def driver(settings: EtcdSettings) -> AsyncIterator[EtcdDriver]:
    driver = await EtcdDriver.open(settings)
    yield driver
    await driver.close()


@pytest.fixture
async def caches(settings: EtcdSettings) -> AsyncIterator[list[Cache]]:
    """Two servers' caches over one store."""
    caches = [Cache(await EtcdDriver.open(settings)) for _ in range(2)]
    for cache in caches:
        await cache.start()
    yield caches
    for cache in caches:
        await cache.close()


async def raw_put(driver: EtcdDriver, key: str, value: bytes) -> Revision:
    """Write to etcd directly, as another program would."""
    body, _ = await driver.client.call(calls.TXN, messages.txn((), messages.put(key.encode(), value)))
    return Revision(messages.read_txn(body).revision)


async def raw(driver: EtcdDriver, start: str, end: str = "") -> dict[str, bytes]:
    body, _ = await driver.client.call(calls.RANGE, messages.range_(Range(start.encode(), end.encode())))
    return {entry.key.decode(): entry.value for entry in messages.read_range(body).entries}


async def events(cache: Cache, count: int, after: Revision) -> list[Event]:
    taken: list[Event] = []
    with cache.watch("", after=after) as subscription:
        while len(taken) < count:
            taken += await subscription.next() or ()
    return taken


# Layout


async def test_key_layout_matches_kube_apiserver(etcd: Etcd) -> None:
    driver = await EtcdDriver.open(etcd.settings(compacts=False))
    await raw_put(driver, "outside_the_prefix", b"7")
    key = "/registry/example.com/shirts/default/blue"
    await driver.put(key, b'{"spec":{}}', expected=ABSENT)
    assert await raw(driver, key) == {key: b'{"spec":{}}'}
    assert [entry.key for entry in (await driver.read("")).entries] == [key]
    assert await raw(driver, "outside_the_prefix") == {"outside_the_prefix": b"7"}
    await driver.close()


async def test_custom_prefix(driver: EtcdDriver, settings: EtcdSettings) -> None:
    await driver.put("/registry/namespaces/default", b"{}", expected=ABSENT)
    assert await raw(driver, f"{settings.root}/namespaces/default") == {f"{settings.root}/namespaces/default": b"{}"}
    assert [entry.key for entry in (await driver.read("/registry/namespaces/")).entries] == [
        "/registry/namespaces/default"
    ]


class OnlyA:
    """Handles one directory and cannot decode a question mark."""

    def handles(self, key: str) -> bool:
        return key.startswith("/registry/a/")

    def decode(self, key: str, value: bytes) -> bytes:
        if value == b"?":
            raise ValueError("not JSON")
        return value.upper()


async def test_unhandled_and_unreadable_keys_are_skipped(settings: EtcdSettings) -> None:
    driver = await EtcdDriver.open(settings, decoder=OnlyA())
    after = await driver.revision()
    await asyncio.gather(
        *(
            raw_put(driver, f"{settings.root}/{top}/{number:04}", b"x")
            for top in ("0/namespace", "b")
            for number in range(1_100)
        )
    )
    for name, value in (("1", b"x"), ("2", b"?"), ("3", b"y")):
        await raw_put(driver, f"{settings.root}/a/{name}", value)
    assert [(entry.key, entry.value) for entry in (await driver.read("")).entries] == [
        ("/registry/a/1", b"X"),
        ("/registry/a/3", b"Y"),
    ]
    assert [change.value for change in await take(changes_of(driver, after=after), 2)] == [b"X", b"Y"]
    with pytest.raises(Conflict) as raised:
        await driver.put("/registry/a/2", b"z", expected=ABSENT)
    assert raised.value.current is not None
    assert raised.value.current.value == b"?"
    await driver.close()


@pytest.mark.parametrize("before_start", [True, False])
async def test_unreadable_value_is_an_error_until_it_is_overwritten(settings: EtcdSettings, before_start: bool) -> None:
    driver = await EtcdDriver.open(settings, decoder=OnlyA())
    cache, etcd_key = Cache(driver), f"{settings.root}/a/1"
    await raw_put(driver, etcd_key, b"?" if before_start else b"x")
    await cache.start()
    if not before_start:
        await cache.wait_for_revision(await raw_put(driver, etcd_key, b"?"))
    message = f"cannot read the value of etcd key {etcd_key}: not JSON"
    with pytest.raises(Corrupted, match=message):
        cache.get("/registry/a/1")
    with pytest.raises(Corrupted, match=message):
        cache.require_readable("/registry/a/")
    with pytest.raises(Corrupted, match=message):
        await cache.put("/registry/a/1", b"x", expected=ABSENT)
    await cache.wait_for_revision(await raw_put(driver, etcd_key, b"y"))
    assert cache.get("/registry/a/1").value == b"Y"
    await cache.close()


async def test_keys_expire_after_their_writer_has_stopped(settings: EtcdSettings, caches: list[Cache]) -> None:
    start = caches[0].revision
    writer = await EtcdDriver.open(settings, ttl=TimeToLive("/registry/events/", 1))
    for key in ("/registry/events/a", "/registry/other"):
        await writer.put(key, b"", expected=ABSENT)
    await writer.close()
    assert (await events(caches[0], 3, start))[2].kind is EventKind.DELETE
    assert [entry.key for entry in caches[0].list("").entries] == ["/registry/other"]


# Several servers


async def test_servers_read_each_others_writes(caches: list[Cache]) -> None:
    here, there = caches
    revision = ABSENT
    for number in range(50):
        revision = await here.put("/registry/a", b"%d" % number, expected=revision)
        await there.catch_up()
        entry = there.get("/registry/a")
        assert entry is not None
        assert entry.value == b"%d" % number


async def test_unrelated_keys_advance_the_revision(caches: list[Cache], driver: EtcdDriver) -> None:
    revision = await raw_put(driver, "/elsewhere", b"")
    async with asyncio.timeout(2):
        await caches[0].catch_up()
    assert caches[0].revision >= revision


async def increment(cache: Cache, times: int, seen: list[int]) -> int:
    """Increment a counter by compare-and-swap and return the number of conflicts."""
    lost = done = 0
    while done < times:
        entry = cache.get("/registry/count")
        number = int(entry.value) if entry else 0
        try:
            await cache.put("/registry/count", b"%d" % (number + 1), expected=entry.revision if entry else ABSENT)
        except Conflict:
            lost += 1
            continue
        done += 1
        seen.append(number + 1)
    return lost


async def test_no_update_is_lost_among_servers(caches: list[Cache]) -> None:
    seen: list[int] = []
    lost = await asyncio.gather(*(increment(cache, 40, seen) for cache in caches for _ in range(2)))
    assert sum(lost) > 0
    assert sorted(seen) == list(range(1, 161))
    for cache in caches:
        await cache.catch_up()
        entry = cache.get("/registry/count")
        assert entry is not None
        assert entry.value == b"160"


async def test_reads_are_linearizable(caches: list[Cache]) -> None:
    """A read that starts after a write was acknowledged by any server sees that write or a later one."""
    acknowledged = 0
    running = True

    async def write() -> None:
        nonlocal acknowledged, running
        revision = ABSENT
        for number in range(1, 101):
            revision = await caches[number % 2].put("/registry/register", b"%d" % number, expected=revision)
            acknowledged = number
        running = False

    async def read(cache: Cache) -> int:
        reads = 0
        while running:
            least = acknowledged
            await cache.catch_up()
            entry = cache.get("/registry/register")
            assert (int(entry.value) if entry else 0) >= least
            reads += 1
        return reads

    _, *reads = await asyncio.gather(write(), *(read(cache) for cache in caches for _ in range(3)))
    assert min(reads) > 0


async def test_all_servers_see_the_same_events(caches: list[Cache]) -> None:
    after = caches[0].revision
    await asyncio.gather(
        *(caches[number % 2].put(f"/registry/{number}", b"", expected=ABSENT) for number in range(100))
    )
    here, there = [await events(cache, 100, after) for cache in caches]
    assert here == there
    assert len({event.key for event in here}) == 100


async def test_preconditions_hold_across_servers(caches: list[Cache]) -> None:
    """One server deletes a CRD while another is still creating its custom resources."""
    here, there = caches
    crd = await here.put("/registry/crd", b"", expected=ABSENT)
    await there.catch_up()
    precondition = Precondition("/registry/crd", crd)
    gone = asyncio.create_task(here.delete("/registry/crd", expected=crd))
    results = await asyncio.gather(
        *(
            there.put(f"/registry/object/{number}", b"", expected=ABSENT, preconditions=[precondition])
            for number in range(50)
        ),
        return_exceptions=True,
    )
    end = await gone
    assert all(isinstance(each, Conflict) or (isinstance(each, int) and each < end) for each in results)
    with pytest.raises(Conflict):
        await there.put("/registry/object/late", b"", expected=ABSENT, preconditions=[precondition])


# Failures


@pytest.fixture
def private_etcd() -> Iterator[Etcd]:
    """An etcd that the test may kill."""
    with running() as etcd:
        yield etcd


@pytest.fixture
async def cache(private_etcd: Etcd) -> AsyncIterator[Cache]:
    cache = Cache(await EtcdDriver.open(private_etcd.settings()))
    await cache.start()
    yield cache
    await cache.close()


async def test_acknowledged_writes_survive_an_etcd_kill(private_etcd: Etcd, cache: Cache) -> None:
    after = cache.revision
    acknowledged: list[str] = []
    unknown: set[str] = set()
    enough = asyncio.Event()

    async def write(writer: int) -> None:
        for number in range(60):
            key = f"/registry/{writer}/{number}"
            try:
                await cache.put(key, b"", expected=ABSENT)
            except Unavailable:
                unknown.add(key)
                continue
            acknowledged.append(key)
            if len(acknowledged) == 60:
                enough.set()

    writers = [asyncio.create_task(write(writer)) for writer in range(4)]
    await enough.wait()
    private_etcd.kill()
    private_etcd.start()
    await asyncio.gather(*writers)
    assert len(acknowledged) > 60
    await cache.catch_up()
    stored = {entry.key for entry in cache.list("").entries}
    assert stored - unknown == set(acknowledged)
    received = await events(cache, len(stored), after)
    assert [event.revision for event in received] == sorted({event.revision for event in received})
    assert {event.key for event in received} == stored


async def test_frozen_etcd_times_out(private_etcd: Etcd, cache: Cache, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(calls, "_ATTEMPT_TIMEOUT", 0.2)
    monkeypatch.setattr(calls.Client.call, "__kwdefaults__", {"seconds": 0.6, "repeatable": True})
    revision = await cache.put("/registry/a", b"1", expected=ABSENT)
    private_etcd.pause()
    with pytest.raises(Unavailable, match=r"^etcd at 127\.0\.0\.1:\d+ is not responding: Deadline Exceeded$"):
        await cache.catch_up()
    with pytest.raises(Unavailable):
        await cache.put("/registry/a", b"2", expected=revision)
    assert cache.get("/registry/a") is not None
    private_etcd.resume()
    monkeypatch.undo()
    await cache.catch_up()


async def test_cache_reloads_after_missing_compacted_changes(
    private_etcd: Etcd, cache: Cache, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(driver_module, "RESUME_DELAY", 1.0)
    gone = await cache.put("/registry/gone", b"1", expected=ABSENT)
    await cache.put("/registry/kept", b"1", expected=ABSENT)
    before = cache.revision
    received: list[tuple[EventKind, str, bytes]] = []
    cache.subscribe("", lambda event: received.append((event.kind, event.key, event.value)))
    watch = cache.watch("")
    private_etcd.kill()
    private_etcd.start()
    # Write, delete and compact before the cache reconnects.
    other = await EtcdDriver.open(private_etcd.settings())
    await other.delete("/registry/gone", expected=gone)
    new = await other.put("/registry/new", b"2", expected=ABSENT)
    await other.compact(new)
    await cache.catch_up()
    assert [entry.key for entry in cache.list("").entries] == ["/registry/kept", "/registry/new"]
    assert sorted(received, key=str) == [
        (EventKind.DELETE, "/registry/gone", b""),
        (EventKind.PUT, "/registry/new", b"2"),
    ]
    assert await watch.next() is None
    with pytest.raises(Compacted):
        cache.watch("", after=before)
    watch = cache.watch("")
    last = await other.put("/registry/later", b"3", expected=ABSENT)
    assert [event.revision for event in await watch.next() or ()] == [last]
    await other.close()


async def test_client_fails_over_to_a_live_member(etcd: Etcd) -> None:
    settings = etcd.settings(root="/failover", compacts=False)
    dead = Endpoint.parse("http://127.0.0.1:1")
    driver = await EtcdDriver.open(
        EtcdSettings(endpoints=(dead, *settings.endpoints), root="/failover", compacts=False)
    )
    await driver.put("/registry/a", b"", expected=ABSENT)
    assert await driver.get("/registry/a") is not None
    await driver.close()


async def test_unreachable_etcd_fails_at_start(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(driver_module, "OPEN_SECONDS", 0.3)
    with pytest.raises(Unavailable, match=r"^etcd at 127\.0\.0\.1:1, localhost:1 is not responding: "):
        await EtcdDriver.open(EtcdSettings(endpoints=(Endpoint("127.0.0.1:1", False), Endpoint("localhost:1", False))))


async def test_oversized_value_is_reported(driver: EtcdDriver) -> None:
    with pytest.raises(StorageError, match="request is too large"):
        await driver.put("/registry/a", b"x" * 2_000_000, expected=ABSENT)


# Leader election


class Candidate:
    """Records its fence while it is the leader."""

    def __init__(self, driver: EtcdDriver, name: str) -> None:
        self.precondition: Precondition | None = None
        self.elected = asyncio.Event()
        self.elector = LeaderElector(driver, name, begin=self._begin, end=self._end, seconds=2, renewal=0.3, retry=0.05)

    async def _begin(self, precondition: Precondition) -> None:
        self.precondition = precondition
        self.elected.set()

    async def _end(self) -> None:
        self.precondition = None


async def test_leadership_passes_to_another_server(settings: EtcdSettings) -> None:
    drivers = [await EtcdDriver.open(settings) for _ in range(2)]
    caches = [Cache(driver) for driver in drivers]
    for cache in caches:
        await cache.start()
    one, other = (Candidate(driver, name) for driver, name in zip(drivers, ("one", "other"), strict=True))
    one.elector.start()
    await one.elected.wait()
    other.elector.start()
    precondition = one.precondition
    assert precondition is not None
    with fence(precondition):
        revision = await caches[0].put("/registry/work", b"1", expected=ABSENT)
    await asyncio.sleep(0.5)  # outlast a lease renewal and several election retries
    assert not other.elected.is_set()
    await one.elector.stop()
    await asyncio.wait_for(other.elected.wait(), 5)
    with fence(precondition), pytest.raises(FenceLost, match="another server has become the leader"):
        await caches[0].put("/registry/work", b"2", expected=revision)
    assert other.precondition is not None
    assert (await drivers[0].get(KEY)) is not None
    await other.elector.stop()
    assert await drivers[0].get(KEY) is None
    for cache in caches:
        await cache.close()


# Endpoints


def test_endpoint_parsing() -> None:
    parsed = [Endpoint.parse(address) for address in ("https://etcd:2380", "10.0.0.1", "http://[::1]:1")]
    assert Endpoint.parse("etcd", tls=True) == Endpoint("etcd:2379", True)
    assert parsed == [Endpoint("etcd:2380", True), Endpoint("10.0.0.1:2379", False), Endpoint("[::1]:1", False)]
    for address in ("ftp://etcd", "https://", "http://etcd:x", "http://etcd/path", "http://[::1"):
        with pytest.raises(BadEndpoint, match="is not a valid etcd endpoint"):
            Endpoint.parse(address)
