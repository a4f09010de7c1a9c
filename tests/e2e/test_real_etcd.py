"""Without ``--etcd-shared``, nothing is written to an etcd that a kube-apiserver uses or has used."""

import asyncio
import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from crdkit.apiserver.storage.errors import StorageError
from crdkit.apiserver.storage.etcd import real_cluster
from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from crdkit.apiserver.storage.types import ABSENT
from scripts.control_plane.processes import ADMIN_TOKEN
from scripts.differential.servers import IS_AVAILABLE, kube_apiserver
from scripts.support.client import Client
from scripts.support.crds import MERGE
from scripts.support.etcd import Etcd, running
from scripts.support.server_process import server_process
from scripts.support.waiting import TIMEOUT
from tests.support.programs import needs_etcd
from tests.support.requirements import Requirement

pytestmark = needs_etcd
needs_real_server = Requirement.CONTROL_PLANE.skip_unless(IS_AVAILABLE)

REJECTED = "crdkit writes to it only with --etcd-shared"
JSON = {"Content-Type": "application/json"}


@pytest.fixture
def store() -> Iterator[Etcd]:
    with running() as etcd:
        yield etcd


def crdkit(store: Etcd, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "crdkit", *arguments, f"--etcd-endpoints={store.endpoint}"]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=TIMEOUT)


async def history_of(store: Etcd) -> tuple[int, int]:
    """Return the oldest and the newest revision, one of which every write or compaction changes."""
    driver = await EtcdDriver.open(store.settings(compacts=False))
    revisions = (await driver.recent(count=10**6, size=10**9))[0], await driver.revision()
    await driver.close()
    return revisions


@needs_real_server
@pytest.mark.parametrize("flags", [(), ("--storage-media-type=application/json", "--etcd-prefix=/other")])
def test_commands_do_not_write_while_the_real_server_runs_or_afterwards(
    store: Etcd, tmp_path: Path, flags: tuple[str, ...]
) -> None:
    serve = ("serve", "--http", "--port=0", "--data-dir", tmp_path)
    prefix = [flag for flag in flags if flag.startswith("--etcd-prefix")]
    restore = ("storage", "restore", tmp_path / "backup", "--replace", *prefix)
    with kube_apiserver(*flags, store=store):
        assert REJECTED in crdkit(store, *serve).stderr
        assert crdkit(store, "storage", "backup", tmp_path / "backup", *prefix).returncode == 0
    before = asyncio.run(history_of(store))
    for command in (serve, (*serve, "--etcd-prefix=/mine"), (*serve, "--no-controllers"), restore):
        result = crdkit(store, *command)
        assert (result.returncode, REJECTED in result.stderr) == (1, True)
    assert asyncio.run(history_of(store)) == before
    assert crdkit(store, *restore, "--etcd-shared").returncode == 0


@needs_real_server
def test_older_release_keeps_the_fields_that_the_real_server_has_stored(store: Etcd, tmp_path: Path) -> None:
    pods = "/api/v1/namespaces/default/pods"
    options = ("--http", "--etcd-shared", "--kube-version=1.33", f"--etcd-endpoints={store.endpoint}")
    gate = "--feature-gates=HostnameOverride=true"
    with kube_apiserver(gate, release=None, store=store) as real, closing(Client(real.url, ADMIN_TOKEN)) as direct:
        for name, more in (("new", {"hostnameOverride": "abc"}), ("plain", {})):
            pod = {"metadata": {"name": name}, "spec": {"containers": [{"name": "c", "image": "i"}], **more}}
            assert direct.request("POST", pods, json.dumps(pod).encode(), JSON).status == 201
        with server_process(tmp_path, *options) as server, closing(Client(server.url, server.token)) as client:
            label = b'{"metadata":{"labels":{"a":"b"}}}', {"Content-Type": MERGE}
            assert (
                "has the field spec.hostnameOverride" in client.request("PATCH", f"{pods}/new", *label).body["message"]
            )
            assert client.request("PATCH", f"{pods}/plain", *label).status == 200
        assert direct.request("GET", f"{pods}/new").body["spec"]["hostnameOverride"] == "abc"


async def test_writes_stop_when_a_real_server_starts_later(store: Etcd) -> None:
    ours, real = await EtcdDriver.open(store.settings()), await EtcdDriver.open(store.settings(compacts=False))
    changes = ours.follow(after=await ours.put("/registry/a", b"{}", expected=ABSENT))
    newest = await real.put("/registry/ranges/servicenodeports", b"k8s\x00", expected=ABSENT)
    await anext(changes)
    for write in (ours.put("/registry/b", b"{}", expected=ABSENT), ours.compact(newest), ours.client.grant_lease(5)):
        with pytest.raises(StorageError, match=REJECTED):
            await write
    assert await ours.revision() == newest
    await changes.aclose()
    await asyncio.gather(ours.close(), real.close())


async def test_only_the_values_of_a_real_server_are_markers(store: Etcd, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(real_cluster, "_KEYS_PER_PAGE", 1)
    driver = await EtcdDriver.open(store.settings(compacts=False))
    for key in ("configmaps/ranges/servicenodeports", "configmaps/default/compact_rev_key", "namespaces/kube-system"):
        await driver.put(f"/registry/{key}", b'{"kind":"ConfigMap"}', expected=ABSENT)
    assert await real_cluster.find_marker(driver.client) is None
    await driver.put("/registry/z/namespaces/kube-system", b"k8s:enc:aescbc:", expected=ABSENT)
    assert (await real_cluster.find_marker(driver.client)).key == b"/registry/z/namespaces/kube-system"
    await driver.close()
