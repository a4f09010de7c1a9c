"""The garbage collectors of crdkit and of kube-controller-manager treat an extension API server's objects alike."""

import json
import secrets
from collections.abc import Iterator
from contextlib import closing
from typing import Any
from urllib.parse import urlsplit

import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from crdkit.apimachinery.meta.version import DEFAULT
from scripts.control_plane.processes import ADMIN_TOKEN, control_plane
from scripts.differential.servers import IS_AVAILABLE, RELEASE, crdkit_server
from scripts.support.client import Client
from scripts.support.crds import CRDS, MERGE
from scripts.support.server_process import server_process
from scripts.support.waiting import wait_until
from tests.support import certificates
from tests.support.apiserver.extension_server import API_SERVICES, SERVICE
from tests.support.requirements import Requirement

pytestmark = pytest.mark.slow

GROUP = "owners.example.com"
KINDS = {
    "Kite": (f"{GROUP}/v1", f"/apis/{GROUP}/v1/namespaces/default/kites"),
    "ConfigMap": ("v1", "/api/v1/namespaces/default/configmaps"),
}
PAIRS = pytest.mark.parametrize(
    ("owner_kind", "kind"), [("Kite", "ConfigMap"), ("ConfigMap", "Kite"), ("Kite", "Kite")]
)
REAL = pytest.param("real", marks=Requirement.CONTROL_PLANE.skip_unless(IS_AVAILABLE))
Reference = dict[str, Any]


class Cluster:
    """Creates and inspects objects, each of which is named by an ownerReference."""

    def __init__(self, client: Client) -> None:
        self._client = client

    def send(self, method: str, path: str, body: Any) -> Any:
        headers = {"Content-Type": MERGE if method == "PATCH" else "application/json"}
        response = self._client.request(method, path, json.dumps(body).encode(), headers)
        assert response.status < 300, response.body
        return response.body

    def register(self, extension_url: str) -> None:
        service = {"namespace": "default", "name": "kites", "port": urlsplit(extension_url).port}
        spec = {"group": GROUP, "version": "v1", "service": service, "insecureSkipTLSVerify": True}
        priorities = {"groupPriorityMinimum": 1, "versionPriority": 1}
        self.send("POST", "/api/v1/namespaces/default/services", SERVICE)
        self.send("POST", API_SERVICES, {"metadata": {"name": f"v1.{GROUP}"}, "spec": spec | priorities})
        wait_until(lambda: self._client.request("GET", KINDS["Kite"][1]).status == 200)

    def create(self, kind: str, *owners: Reference, **metadata: Any) -> Reference:
        api_version, path = KINDS[kind]
        metadata |= {"name": secrets.token_hex(4), "ownerReferences": owners}
        created = self.send("POST", path, {"apiVersion": api_version, "kind": kind, "metadata": metadata})["metadata"]
        return {"apiVersion": api_version, "kind": kind, "name": created["name"], "uid": created["uid"]}

    def metadata(self, obj: Reference) -> Any:
        response = self._client.request("GET", path_of(obj))
        return None if response.status == 404 else response.body["metadata"]

    def delete(self, obj: Reference, policy: str = "Background") -> None:
        self.send("DELETE", path_of(obj), {"propagationPolicy": policy})

    def wait_until_gone(self, obj: Reference) -> None:
        wait_until(lambda: self.metadata(obj) is None, seconds=120)

    def catch_up(self) -> None:
        """Wait until the garbage collector has seen all objects, since it has deleted later ones of a missing owner."""
        for kind in KINDS:
            missing = {"apiVersion": f"{GROUP}/v1", "kind": "Kite", "name": "missing", "uid": secrets.token_hex()}
            self.wait_until_gone(self.create(kind, missing))


def path_of(obj: Reference) -> str:
    return f"{KINDS[obj['kind']][1]}/{obj['name']}"


@pytest.fixture(scope="module", params=["crdkit", REAL])
def cluster(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Provide a cluster whose Kites are the custom resources of a second server, which has no controllers."""
    key = ec.generate_private_key(ec.SECP256R1())
    issuer = certificates.name("ca")
    ca = certificates.issue(tmp_path_factory.mktemp("ca"), issuer, key, issuer, ca=True)
    proxy = certificates.issue(tmp_path_factory.mktemp("proxy"), issuer, key, certificates.name("a", "system:masters"))
    flags = (f"--proxy-client-cert-file={proxy}", f"--proxy-client-key-file={proxy}")
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    spec = {"group": GROUP, "scope": "Namespaced", "names": {"plural": "kites", "kind": "Kite"}, "versions": [version]}
    is_real = request.param == "real"
    directory = tmp_path_factory.mktemp("data")
    with (
        crdkit_server(DEFAULT, f"--client-ca-file={ca}") as extension,
        control_plane(RELEASE, *flags) if is_real else server_process(directory, "--memory", *flags) as server,
        closing(extension.connect()) as extension_client,
        closing(Client(server.url, ADMIN_TOKEN if is_real else server.token)) as client,
    ):
        Cluster(extension_client).send("POST", CRDS, {"metadata": {"name": f"kites.{GROUP}"}, "spec": spec})
        cluster = Cluster(client)
        cluster.register(extension.url)
        if is_real:
            server.start_controller_manager("--controllers=garbagecollector")
        cluster.catch_up()
        yield cluster


@PAIRS
def test_background_deletion(cluster: Cluster, owner_kind: str, kind: str) -> None:
    first = cluster.create(owner_kind)
    second = cluster.create(owner_kind)
    dependent = cluster.create(kind, first, second)
    mistyped = cluster.create(kind, first | {"kind": f"{owner_kind}s"})
    cluster.catch_up()
    cluster.delete(first)
    wait_until(lambda: cluster.metadata(dependent)["ownerReferences"] == [second])
    cluster.delete(second)
    cluster.wait_until_gone(dependent)
    assert cluster.metadata(mistyped)


@PAIRS
def test_foreground_deletion(cluster: Cluster, owner_kind: str, kind: str) -> None:
    owner = cluster.create(owner_kind)
    dependent = cluster.create(kind, owner | {"blockOwnerDeletion": True}, finalizers=["example.com/hold"])
    cluster.catch_up()
    cluster.delete(owner, "Foreground")
    wait_until(lambda: "deletionTimestamp" in cluster.metadata(dependent))
    assert cluster.metadata(owner)["finalizers"] == ["foregroundDeletion"]
    cluster.send("PATCH", path_of(dependent), {"metadata": {"finalizers": None}})
    cluster.wait_until_gone(owner)


@PAIRS
def test_orphaning(cluster: Cluster, owner_kind: str, kind: str) -> None:
    owner = cluster.create(owner_kind)
    dependent = cluster.create(kind, owner)
    cluster.catch_up()
    cluster.delete(owner, "Orphan")
    cluster.wait_until_gone(owner)
    assert not cluster.metadata(dependent).get("ownerReferences")


def test_a_reference_with_another_uid_is_dangling(cluster: Cluster) -> None:
    owner = cluster.create("Kite")
    cluster.wait_until_gone(cluster.create("ConfigMap", owner | {"uid": "other"}))
    assert cluster.metadata(owner)
