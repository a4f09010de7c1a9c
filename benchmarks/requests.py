"""Request throughput over TLS, relative to an empty uvicorn application, and memory use after the load."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

from benchmarks.fanout import events_per_second
from benchmarks.load import MERGE_PATCH, Load, bare_server, calibrate, run_load
from benchmarks.parcels import PARCELS, parcel, parcel_json
from benchmarks.results import Row
from benchmarks.server import CREATED, ServerProcess, install, server_process

SEEDS: Final = 1000


class Scenario(NamedTuple):
    """A load, with its goal: three times the ratio of kube-apiserver 1.36 on etcd."""

    load: Load
    goal: float


_STATUS: Final = (
    '{"status":{"pieces":3,"observedGeneration":COUNT,'
    '"conditions":[{"type":"Ready","status":"True","reason":"Bench"}]}}'
)
_APPLIED: Final = (
    '{"apiVersion":"bench.crdkit.dev/v1","kind":"Parcel","spec":'
    '{"pieces":5,"carrier":"a/b:COUNT","notes":[{"name":"FRAGILE","text":"COUNT"}]}}'
)

SCENARIOS: Final = {
    "get": Scenario(Load("GET", f"{PARCELS}/PICK"), 0.15),
    "list of 1000": Scenario(Load("GET", f"{PARCELS}?limit=1000&resourceVersion=0", connections=4), 0.0015),
    "list of 500, fresh": Scenario(Load("GET", f"{PARCELS}?limit=500", connections=4), 0.003),
    "create, one connection": Scenario(Load("POST", PARCELS, parcel_json(), connections=1), 0.027),
    "create": Scenario(Load("POST", PARCELS, parcel_json()), 0.045),
    "create, rejected": Scenario(Load("POST", PARCELS, parcel_json(pieces=30), rejected=True), 0.108),
    "create, dry run": Scenario(Load("POST", f"{PARCELS}?dryRun=All", parcel_json()), 0.063),
    "merge patch": Scenario(
        Load("PATCH", f"{PARCELS}/PICK", '{"spec":{"pieces":4},"metadata":{"annotations":{"n":"COUNT"}}}', MERGE_PATCH),
        0.033,
    ),
    "apply": Scenario(
        Load("PATCH", f"{PARCELS}/PICK?fieldManager=bench&force=true", _APPLIED, "application/apply-patch+yaml"),
        0.03,
    ),
    "status patch": Scenario(Load("PATCH", f"{PARCELS}/PICK/status", _STATUS, MERGE_PATCH), 0.03),
}
_FANOUT: Final = "watch fan-out"
_MEMORY: Final = "memory after load"


def measure(seconds: float, *, only: frozenset[str] = frozenset(), seeds: int = SEEDS) -> Iterator[Row]:
    """Measure the throughput of each scenario on a server with ``seeds`` objects.

    The baseline is measured again for each row, because the speed of a shared machine varies.
    """
    with bare_server() as bare, server_process() as server:
        seed(server, seeds)
        for name, scenario in SCENARIOS.items():
            if not only or name in only:
                rate = _rate(server, name, scenario, seconds, seeds)
                yield Row(name, rate, "/s", rate / calibrate(bare, seconds), scenario.goal)
        if not only or _FANOUT in only:
            events = events_per_second(
                server, watchers=50 if seconds >= 1 else 3, writes=400 if seconds >= 1 else 8, seeds=seeds
            )
            yield Row(_FANOUT, events, "events/s", events / calibrate(bare, seconds), 1.5)
        if not only:
            yield Row(_MEMORY, server.memory_mib(), "MiB", goal=150)


def seed(server: ServerProcess, seeds: int) -> None:
    """Install the CRD and create the objects that the loads read and patch."""
    client = server.client()
    install(client)
    for number in range(seeds):
        code, body = client.request("POST", PARCELS, parcel(f"seed-{number}"))
        assert code == CREATED, body
    client.close()


def _rate(server: ServerProcess, name: str, scenario: Scenario, seconds: float, seeds: int) -> float:
    rate = run_load(server.address, scenario.load, seconds=seconds, seeds=seeds)
    if not scenario.load.rejected and rate.rejected:
        msg = f"{name}: {rate.rejected} requests were rejected"
        raise RuntimeError(msg)
    return rate.per_second
