"""Upgrades CRDs that kube-apiserver holds but would not create, and checks what ``crdkit diff`` says about them."""

import asyncio
import json
import uuid
from contextlib import closing

import pytest

from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from crdkit.apiserver.storage.types import ABSENT
from scripts.differential.servers import IS_AVAILABLE, kube_apiserver
from scripts.support import etcd
from scripts.support.waiting import wait_until
from tests.support.checkers.repository import write
from tests.support.checkers.widgets import array, integer, keyed, struct, v1beta1_manifest, version
from tests.support.cli.diff import run
from tests.support.differential import CRDS, Cluster, kubeconfig
from tests.support.requirements import Requirement

pytestmark = Requirement.CONTROL_PLANE.skip_unless(IS_AVAILABLE)
A = struct({"a": integer()})
DEFAULTED = struct({"a": integer(default=1)})


@pytest.fixture(scope="module")
def store():
    with etcd.running() as running:
        yield running


@pytest.fixture(scope="module")
def server(store):
    with kube_apiserver(store=store) as running:
        yield running


@pytest.fixture
def cluster(server, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write({"config": kubeconfig(server)})
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
    with closing(server.connect()) as client:
        yield Cluster(client)


def install(store, cluster, spec):
    """Write a v1beta1 CRD to etcd, as an old server has, and create an object with an unknown field."""
    crd = v1beta1_manifest(struct({"spec": spec}), cluster.plural)
    crd["metadata"] |= {"uid": str(uuid.uuid4()), "generation": 1, "creationTimestamp": "2020-01-01T00:00:00Z"}

    async def put():
        driver = await EtcdDriver.open(store.settings(is_shared=True))
        key = f"/registry/apiextensions.k8s.io/customresourcedefinitions/{crd['metadata']['name']}"
        await driver.put(key, json.dumps(crd).encode(), expected=ABSENT)
        await driver.close()

    asyncio.run(put())
    wait_until(lambda: cluster.send("GET", cluster.path("v1", "")).status == 200)
    cluster.create("v1", {"unknown": 1})


def upgrade(cluster, crd):
    """Apply a CRD, and return the entry of ``crdkit diff`` about ``preserveUnknownFields`` and the response."""
    write({"new.json": crd})
    entries = json.loads(run("diff cluster: new.json -o json").stdout)["changes"]
    (entry,) = [entry for entry in entries if entry["path"] == "spec.preserveUnknownFields"]
    path = f"{CRDS}/{crd['metadata']['name']}?fieldManager=a&force=true"
    return entry, cluster.send("PATCH", path, crd, "application/apply-patch+yaml")


def test_default_is_rejected_until_pruning_is_turned_on(store, cluster):
    install(store, cluster, A)
    entry, response = upgrade(cluster, cluster.crd(version(DEFAULTED)))
    assert (entry["verdict"], response.status) == ("breaking", 422)
    assert response.body["details"]["causes"][0]["message"] in entry["message"]
    crd = cluster.crd(version(DEFAULTED), preserveUnknownFields=False)
    entry, response = upgrade(cluster, crd)
    assert (entry["outcome"], response.status) == ("pruned: spec.unknownField", 200)
    cluster.wait_for(crd)
    assert cluster.get("v1")["spec"] == {"a": 1}


@pytest.mark.parametrize("spec", [A, {"properties": {"a": {}}}, struct({"list": array(A, **keyed("a"))})])
def test_unknown_fields_stay_if_the_new_crd_does_not_turn_pruning_on(store, cluster, spec):
    install(store, cluster, spec)
    crd = cluster.crd(version(A))
    entry, response = upgrade(cluster, crd)
    assert (entry["verdict"], response.status) == ("review", 200)
    cluster.wait_for(crd)
    assert cluster.get("v1")["spec"] == {"unknown": 1}
