"""The kube-apiserver options of ``crdkit serve``."""

import time
from pathlib import Path

import pytest

from crdkit.apiserver.controllers.garbage_collection.collector import REACTION_SECONDS
from scripts.support.server_process import server_process
from scripts.support.waiting import eventually
from tests.support.cli.commands import crdkit
from tests.support.connection import connected


@pytest.mark.parametrize(
    ("option", "message"),
    [
        ("--service-cluster-ip-range=nowhere", "--service-cluster-ip-range"),
        ("--service-cluster-ip-range=10.0.0.0/24,10.1.0.0/24", "at most one range of each IP family"),
        ("--service-node-port-range=9-1", "expected a port range"),
        ("--disable-admission-plugins=Typo", "admission plugins are unknown"),
        ("--enable-admission-plugins=AlwaysDeny", "are not implemented"),
        ("--enable-admission-plugins=EventRateLimit", "are not implemented: EventRateLimit"),
    ],
)
def test_invalid_values_are_reported(option: str, message: str, tmp_path: Path) -> None:
    result = crdkit("serve", "--http", "--port=0", f"--data-dir={tmp_path}", option)
    assert result.exit_code != 0
    assert message in result.stderr


@pytest.mark.slow
async def test_options_reach_the_server(tmp_path: Path) -> None:
    options = ("--service-cluster-ip-range=10.96.0.0/12", "--disable-admission-plugins=NamespaceLifecycle")
    with server_process(tmp_path, "--http", "--memory", *options) as server:
        async with connected(server) as connection:
            await connection.request_ok("POST", "/api/v1/namespaces/missing/secrets", {"metadata": {"name": "a"}})
            service_cidr = await connection.request_ok("GET", "/apis/networking.k8s.io/v1/servicecidrs/kubernetes")
    assert service_cidr["spec"]["cidrs"] == ["10.96.0.0/12"]


@pytest.mark.slow
async def test_dependents_outlive_their_owner_as_on_a_cluster(tmp_path: Path) -> None:
    path = "/api/v1/namespaces/default/secrets"
    with server_process(tmp_path, "--http", "--memory") as server:
        async with connected(server) as connection:
            owner = await connection.request_ok("POST", path, {"metadata": {"name": "a"}})
            reference = {"apiVersion": "v1", "kind": "Secret", "name": "a", "uid": owner["metadata"]["uid"]}
            await connection.request_ok("POST", path, {"metadata": {"name": "b", "ownerReferences": [reference]}})
            start = time.monotonic()
            await connection.request_ok("DELETE", f"{path}/a")

            async def is_collected() -> bool:
                return not (await connection.request_ok("GET", path))["items"]

            await eventually(is_collected)
            assert time.monotonic() - start >= REACTION_SECONDS
