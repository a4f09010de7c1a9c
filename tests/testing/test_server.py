"""The life cycle of the test server."""

import json
import ssl
import threading
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import httpx2
import pytest

from crdkit.options.syntax import parse_switches
from crdkit.testing import Rejected, Server, WaitTimeout
from scripts.support.waiting import wait_until
from tests.support.testing import kites
from tests.support.testing.kites import CRD, KITES, kite

pytestmark = pytest.mark.slow


def test_kube_version_is_configurable() -> None:
    with Server(tls=False, kube_version="1.33") as server:
        assert server.request("GET", "/version").body["minor"] == "33"
    with pytest.raises(RuntimeError, match="the server has stopped"):
        server.list("pods")
    with pytest.raises(ValueError, match="'new' is not a Kubernetes version"):
        Server(kube_version="new")


@pytest.mark.parametrize(
    ("version", "gates"), [("1.33", "DynamicResourceAllocation=true,VolumeAttributesClass=true"), ("1.37", "")]
)
def test_controllers_work_with_the_beta_apis(version: str, gates: str) -> None:
    claim = {
        "apiVersion": "resource.k8s.io/v1beta1",
        "kind": "ResourceClaim",
        "metadata": {"name": "a", "namespace": "shop"},
        "spec": {"devices": {"requests": [{"name": "a", "deviceClassName": "gpu"}]}},
    }
    with Server(
        tls=False, kube_version=version, feature_gates=parse_switches([gates]), runtime_config={"api/beta": True}
    ) as server:
        server.apply([{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}, claim])
        path = "/apis/resource.k8s.io/v1beta2/resourceclaims"
        assert server.request("GET", path).body["items"][0]["spec"]["devices"]["requests"][0]["exactly"]["count"] == 1
        server.delete("namespace", "shop")
        wait_until(lambda: not server.request("GET", path).body["items"])


def test_gate_that_is_not_implemented_causes_a_warning() -> None:
    with pytest.warns(UserWarning, match="PodLogsQuerySplitStreams"):
        Server(feature_gates={"PodLogsQuerySplitStreams": True})


@pytest.mark.parametrize(
    "options",
    [
        {"feature_gates": "EnvFiles=true"},
        {"feature_gates": {"EnvFiles": "false"}},
        {"runtime_config": "api/beta=true"},
        {"exec": ["shell:*=sh"]},
        {"exec": {1: "sh"}},
        {"exec": {"shell:*": "sh"}, "exec_allow": ["localhost:80"]},
    ],
)
def test_command_line_strings_are_rejected(options: dict[str, object]) -> None:
    with pytest.raises(TypeError, match="must be a mapping"):
        Server(**options)


def test_exec_allow_needs_exec() -> None:
    with pytest.raises(ValueError, match="exec_allow needs exec"):
        Server(exec_allow={"db:5432": "localhost:5432"})


def test_reset_returns_to_the_checkpoint_and_keeps_crds_compiled() -> None:
    with Server() as server:
        server.apply([CRD, kite("a", lines=1), kite("b", lines=2)])
        server.checkpoint()
        registry = server._backend.server.registry
        resource = registry.find("example.com", "v1", "kites")
        server.apply([kite("a", color="red"), {**kite(), "metadata": {"name": "c", "finalizers": ["example.com/x"]}}])
        server.delete("Kite", "b")
        server.webhooks.validate("Kite", lambda request: pytest.fail("the webhook outlived the reset"))
        server.reset()
        assert [obj["spec"] for obj in server.list("Kite")] == [{"lines": 1}, {"lines": 2}]
        assert server.apply(kite("a"))[0]["spec"] == {}
        assert registry.find("example.com", "v1", "kites") is resource

        server.delete("crd", "kites.example.com")
        server.reset()
        assert len(server.list("Kite")) == 2


@pytest.mark.parametrize("controllers", [True, False])
def test_reset_restores_the_api_services_of_crds(controllers: bool) -> None:
    def registered() -> dict[str, str]:
        metadata = [obj["metadata"] for obj in server.list("APIService")]
        return {entry["name"]: entry["uid"] for entry in metadata if entry["name"].endswith(".example.com")}

    with Server(tls=False, controllers=controllers) as server:
        server.apply(CRD)
        server.checkpoint()
        at_checkpoint = registered()
        assert "v1.example.com" in at_checkpoint

        server.delete("crd", "kites.example.com")
        wait_until(lambda: not registered())
        server.reset()
        assert registered() == at_checkpoint

        server.delete("APIService", "v1.example.com")
        wait_until(lambda: "v1.example.com" in registered())


def test_a_checkpoint_does_not_keep_a_deleted_crd(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.apiserver.controllers.crd_finalizer.MIN_CLEANUP_SECONDS", 600)
    with Server(tls=False) as server:
        server.apply(CRD)
        server.delete("crd", "kites.example.com")
        server.checkpoint()
        server.reset()
        assert server.list("crd") == []


def test_reset_releases_cluster_ips(apiserver: Server) -> None:
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "a"}, "spec": {"ports": [{"port": 80}]}}
    spec = apiserver.apply(service)[0]["spec"]
    apiserver.reset()
    assert apiserver.apply({**service, "metadata": {"name": "b"}, "spec": spec})[0]["spec"] == spec


def test_reset_hides_the_history_of_the_previous_test(server: Server, http: httpx2.Client) -> None:
    version = server.apply(kite())[0]["metadata"]["resourceVersion"]
    server.reset()
    assert http.get(f"/api/v1/pods?watch=1&resourceVersion={version}").json()["object"]["code"] == 410


def test_reset_cancels_unfinished_requests(server: Server, http: httpx2.Client) -> None:
    fault = server.faults.delay(50, times=None)
    with ThreadPoolExecutor() as pool:
        response = pool.submit(http.post, KITES, json=kite())
        wait_until(lambda: fault.hits)
        server.reset()
        assert response.result().status_code == 503
    assert server.requests() == []
    assert http.get("/api/v1/pods").status_code == 200


def test_service_account_kubeconfig_is_subject_to_rbac(server: Server, http: httpx2.Client) -> None:
    with pytest.raises(Rejected, match='"pilot" not found'):
        server.kubeconfig_for("pilot")
    server.apply({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "pilot"}}, namespace="kube-public")
    config = json.loads(Path(server.kubeconfig_for("pilot", namespace="kube-public")).read_text())
    assert config["contexts"][0]["context"]["namespace"] == "kube-public"
    response = http.get(KITES, headers={"Authorization": f"Bearer {config['users'][0]['user']['token']}"})
    assert 'User "system:serviceaccount:kube-public:pilot" cannot list' in response.json()["message"]


def test_token_survives_a_reset_only_if_its_account_does() -> None:
    with Server(tls=False) as server:
        server.apply({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "kept"}})
        server.checkpoint()
        server.apply({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "removed"}})
        tokens = [
            server.request("POST", f"/api/v1/namespaces/default/serviceaccounts/{name}/token", {}).body["status"][
                "token"
            ]
            for name in ("kept", "removed")
        ]
        server.reset()
        with httpx2.Client(base_url=server.url, trust_env=False) as client:
            codes = [client.get("/api", headers={"Authorization": f"Bearer {token}"}).status_code for token in tokens]
        assert codes == [200, 401]


def test_client_that_accepts_only_certificates_is_the_service_account(server: Server, tmp_path: Path) -> None:
    def client_of(name: str) -> httpx2.Client:
        server.apply({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}})
        user = json.loads(Path(server.kubeconfig_for(name)).read_text())["users"][0]["user"]
        (tmp_path / name).write_bytes(
            b"".join(b64decode(user[f"client-{part}-data"]) for part in ("certificate", "key"))
        )
        context = ssl.create_default_context(cafile=server.certificate_authority)
        context.load_cert_chain(tmp_path / name)
        return httpx2.Client(base_url=server.url, verify=context)

    for name in ("first", "second"):
        with client_of(name) as client:
            review = client.post("/apis/authentication.k8s.io/v1/selfsubjectreviews", json={}).json()
            assert review["status"]["userInfo"]["username"] == f"system:serviceaccount:default:{name}"
            assert client.get("/api/v1/secrets").status_code == 403
            assert client.get("/api/v1/secrets", headers={"Authorization": "Bearer wrong"}).status_code == 401
            server.delete("ServiceAccount", name)
            assert client.get("/api/v1/secrets").status_code == 401


@pytest.mark.parametrize("method", ["wait_for", "wait_for_request", "wait_until_idle"])
def test_waits_for_a_kind_that_is_installed_later(server: Server, http: httpx2.Client, method: str) -> None:
    def install() -> None:
        server.apply(kites.CRD.replace("kite", "drone").replace("Kite", "Drone"))
        http.post(kites.KITES.replace("kite", "drone"), json=kites.kite() | {"kind": "Drone"})

    arguments = {"wait_for": {"name": "a"}, "wait_for_request": {}, "wait_until_idle": {"quiet": 0.01}}[method]
    with pytest.raises(WaitTimeout, match='have a resource type "Drone"'):
        getattr(server, method)(kind="Drone", timeout=0, **arguments)
    operator = threading.Timer(0.1, install)
    operator.start()
    getattr(server, method)(kind="Drone", **arguments)
    operator.join()
