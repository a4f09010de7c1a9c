"""Servers that share an etcd never give two Services the same cluster IP or node port, and a crash leaks none."""

import asyncio
from collections import Counter
from contextlib import ExitStack, suppress
from itertools import count
from pathlib import Path
from typing import Any

from scripts.support.etcd import Etcd
from scripts.support.server_process import ServerProcess, server_process
from scripts.support.waiting import eventually
from tests.support.connection import connected
from tests.support.e2e.server_pair import CONNECTION_ERRORS
from tests.support.programs import needs_etcd

pytestmark = needs_etcd

SERVICES = "/api/v1/namespaces/default/services"
NODE_PORTS = range(30000, 30125)
RANGES = ("--service-cluster-ip-range", "10.0.0.0/25", "--service-node-port-range", "30000-30124")
"""Ranges for 125 Services: small enough that the servers compete for the same values."""
NAMES = (f"service-{number}" for number in count())


async def create(server: ServerProcess, **port: int) -> tuple[int, Any]:
    body = {"metadata": {"name": next(NAMES)}, "spec": {"type": "NodePort", "ports": [{"port": 80, **port}]}}
    async with connected(server) as connection:
        return await connection.request("POST", SERVICES, body)


async def fill(server: ServerProcess, created: list[Any]) -> None:
    """Create Services until the ranges are full or the server is killed."""
    with suppress(*CONNECTION_ERRORS):
        while (response := await create(server))[0] == 201:
            created.append(response[1])
        assert response[1]["message"].endswith("range is full")


async def test_competing_servers_and_a_crash(etcd: Etcd, tmp_path: Path) -> None:
    options = ("--http", "--no-controllers", "--etcd-endpoints", etcd.endpoint, *RANGES)
    with ExitStack() as stack:
        servers = [stack.enter_context(server_process(tmp_path / name, *options)) for name in "ab"]
        for port in NODE_PORTS[:10]:
            responses = await asyncio.gather(*(create(server, nodePort=port) for server in servers * 2))
            assert Counter(code for code, _ in responses) == {201: 1, 422: 3}

        created: list[Any] = []
        writers = asyncio.gather(*(fill(server, created) for server in servers * 6))
        await eventually(lambda: len(created) >= 80)
        for server in servers:
            server.process.kill()
        await writers

        restarted = stack.enter_context(server_process(tmp_path / "c", *options))
        await fill(restarted, created)
        async with connected(restarted) as connection:
            stored = (await connection.request_ok("GET", f"{SERVICES}?fieldSelector=spec.type=NodePort"))["items"]

    specs = [service["spec"] for service in stored]
    assert all(service["spec"] in specs for service in created)
    assert sorted(spec["ports"][0]["nodePort"] for spec in specs) == list(NODE_PORTS)
    assert {spec["clusterIP"] for spec in specs} == {f"10.0.0.{host}" for host in range(2, 127)}


async def test_competing_servers_charge_each_service_once(etcd: Etcd, tmp_path: Path) -> None:
    options = ("--http", "--no-controllers", "--etcd-endpoints", etcd.endpoint, "--etcd-prefix", "/quota")
    options += ("--service-cluster-ip-range", "10.0.0.0/26")
    quotas = "/api/v1/namespaces/default/resourcequotas"
    quota = {"metadata": {"name": "all"}, "spec": {"hard": {"services": "20"}}}
    with ExitStack() as stack:
        servers = [stack.enter_context(server_process(tmp_path / name, *options)) for name in "ab"]
        async with connected(servers[0]) as connection:
            quota = await connection.request_ok("POST", quotas, quota)
            quota["status"] = {"hard": {"services": "20"}, "used": {"services": "0"}}
            await connection.request_ok("PUT", f"{quotas}/all/status", quota)
            responses = await asyncio.gather(*(create(server) for server in servers * 10))
            assert Counter(code for code, _ in responses) == {201: 20}
            assert (await connection.request_ok("GET", f"{quotas}/all"))["status"]["used"] == {"services": "20"}
