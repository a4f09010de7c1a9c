"""A test in any language asks for its own summary."""

import shlex
import subprocess
import sys
import time
from datetime import UTC, datetime, timedelta, timezone
from pathlib import Path

import httpx2
import pytest

from crdkit.console.viewer.viewer import section_of_test
from crdkit.testing import Server, WaitTimeout
from crdkit.testing.traces import reading
from tests.support.programs import needs_kubectl
from tests.support.testing.kites import KITES, kite

pytestmark = pytest.mark.slow

MERGE = {"Content-Type": "application/merge-patch+json"}


@pytest.fixture(autouse=True)
def private_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))


def reject(http: httpx2.Client, name: str, namespace: str = "default") -> None:
    assert http.post(KITES.replace("default", namespace), json=kite(name, lines="two")).status_code == 422


@pytest.mark.parametrize("zone", [None, UTC, timezone(timedelta(hours=2))])
def test_summary_has_only_its_own_period(server: Server, http: httpx2.Client, zone: timezone | None) -> None:
    server.apply(kite("leftover") | {"metadata": {"name": "leftover", "finalizers": ["example.com/keep"]}})
    server.delete("Kite", "leftover")
    reject(http, "earlier")
    http.get("/version")  # A request is recorded after its response.
    since = datetime.now(zone).isoformat() if zone else time.time()
    reject(http, "own")
    http.get(KITES)
    text = http.get(f"/crdkit/summary?since={since}&test=a%20test").text
    assert "422 create Kite default/own" in text.replace("kites.example.com", "Kite")
    assert "earlier" not in text
    assert "leftover" not in text
    *_, path, _, title = shlex.split(text.splitlines()[-1])
    assert section_of_test(reading.read(Path(path)), title).title.startswith("a test")


def test_tests_with_one_title_get_their_own_commands(http: httpx2.Client) -> None:
    texts = [http.get(f"/crdkit/summary?since={time.time()}&test=same").text for _ in range(2)]
    assert [shlex.split(text.splitlines()[-1])[-1] for text in texts] == ["same", "same (2)"]


@pytest.mark.parametrize("is_used", [False, True])
def test_retry_for_an_earlier_object_counts_only_if_the_test_uses_that(
    server: Server, http: httpx2.Client, is_used: bool
) -> None:
    (owner,) = server.apply(kite("owner"))
    reference = {"apiVersion": owner["apiVersion"], "kind": "Kite", "name": "owner", "uid": owner["metadata"]["uid"]}
    child = kite(lines="two") | {"metadata": {"name": "child", "ownerReferences": [reference]}}
    http.post(KITES, json=child)
    http.get("/version")
    since = time.time()
    if is_used:
        http.get(f"{KITES}/owner")
    http.post(KITES, json=child)
    text = http.get("/crdkit/summary", params={"since": since}).text
    assert ("default/child" in text, "continue from before this test (1)" in text) == (is_used, not is_used)
    assert "no rejected request" not in text


def test_a_repeated_403_for_an_object_that_was_never_created_is_shown(http: httpx2.Client) -> None:
    headers = {"Impersonate-User": "system:serviceaccount:a:b", "Content-Type": "application/apply-patch+yaml"}
    for _ in ("earlier test", "this test"):
        http.get("/version")
        since = time.time()
        http.patch(f"{KITES}/a?fieldManager=operator", json=kite(), headers=headers)
    assert "403 patch " in http.get("/crdkit/summary", params={"since": since}).text


def test_an_object_that_a_service_account_has_created_in_the_test_is_used(http: httpx2.Client) -> None:
    path = "/api/v1/namespaces/default/configmaps"
    headers = {"Impersonate-User": "system:serviceaccount:a:b", "Impersonate-Group": "system:masters"}
    for _ in ("earlier test", "this test"):
        http.get("/version")
        since = time.time()
        http.post(path, json={"metadata": {"name": "a"}, "immutable": True}, headers=headers)
        http.put(f"{path}/a", json={"metadata": {"name": "a"}}, headers=headers)
        http.delete(f"{path}/a", headers=headers)
    assert "422 update ConfigMap default/a" in http.get("/crdkit/summary", params={"since": since}).text


def test_a_new_cluster_scoped_owner_is_used(http: httpx2.Client) -> None:
    roles = "/apis/rbac.authorization.k8s.io/v1/clusterroles"
    headers = {"Impersonate-User": "system:serviceaccount:a:b", "Impersonate-Group": "system:masters"}
    owner = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "name": "a", "uid": "1"}
    child = {"metadata": {"name": "child", "ownerReferences": [owner]}, "data": {"a b": ""}}
    for _ in ("earlier test", "this test"):
        http.get("/version")
        since = time.time()
        http.post(roles, json={"metadata": {"name": "a"}}, headers=headers)
        http.post("/api/v1/namespaces/default/configmaps", json=child, headers=headers)
        http.delete(f"{roles}/a", headers=headers)
    assert "422 create ConfigMap default/child" in http.get("/crdkit/summary", params={"since": since}).text


def test_a_new_object_of_the_operator_is_no_use_of_an_old_one_with_its_name(http: httpx2.Client) -> None:
    path = "/api/v1/namespaces/default"
    headers = {"Impersonate-User": "system:serviceaccount:a:b", "Impersonate-Group": "system:masters"}
    http.post(f"{path}/configmaps", json={"metadata": {"name": "a"}, "immutable": True})
    for _ in ("earlier test", "this test"):
        http.get("/version")
        since = time.time()
        http.post(f"{path}/secrets", json={"metadata": {"name": "a"}}, headers=headers)
        assert http.put(f"{path}/configmaps/a", json={"metadata": {"name": "a"}}, headers=headers).status_code == 422
        http.delete(f"{path}/secrets/a", headers=headers)
    assert "422 update" not in http.get("/crdkit/summary", params={"since": since}).text


@pytest.mark.parametrize(("name", "is_shown"), [("a/status", False), ("a", True), ("never-created/status", True)])
def test_late_edit_of_an_object_that_an_earlier_test_deleted(
    server: Server, http: httpx2.Client, name, is_shown
) -> None:
    server.apply(kite())
    server.delete("Kite", "a")
    http.get("/version")
    since = time.time()
    http.patch(f"{KITES}/{name}", json={}, headers={"Content-Type": "application/merge-patch+json"})
    assert ("404 patch " in http.get("/crdkit/summary", params={"since": since}).text) == is_shown


def test_a_read_by_the_operator_is_no_use_by_the_test(server: Server, http: httpx2.Client) -> None:
    server.apply(kite())
    for _ in ("earlier test", "this test"):
        http.get("/version")
        since = time.time()
        http.get(f"{KITES}/a", headers={"Impersonate-User": "system:serviceaccount:a:b"})
    assert "403" not in http.get("/crdkit/summary", params={"since": since}).text.partition("Trace:")[0]


def test_another_rejection_for_a_shared_object_is_no_retry(server: Server, http: httpx2.Client) -> None:
    server.apply(kite())
    http.patch(f"{KITES}/a", json={"spec": {"lines": "two"}}, headers=MERGE)
    http.get("/version")
    since = time.time()
    http.patch(f"{KITES}/a", json={"spec": {"color": 1}}, headers=MERGE)
    assert "422 patch Kite default/a" in http.get("/crdkit/summary", params={"since": since}).text


@pytest.mark.parametrize("used", ["top", "other"])
def test_retries_and_events_belong_to_a_test_that_uses_a_stored_owner(
    server: Server, http: httpx2.Client, used: str
) -> None:
    (child, _) = server.apply([kite("top"), kite("other")])
    for name in ("middle", "child"):
        reference = {"apiVersion": child["apiVersion"], "kind": "Kite", **child["metadata"]}
        owners = [{key: reference[key] for key in ("apiVersion", "kind", "name", "uid")}]
        (child,) = server.apply(kite() | {"metadata": {"name": name, "ownerReferences": owners}})
    involved = {"apiVersion": child["apiVersion"], "kind": "Kite", "name": "child", "namespace": "default"}
    event = {"apiVersion": "v1", "kind": "Event", "metadata": {"name": "e"}, "involvedObject": involved}

    def retry(count: int) -> None:
        http.patch(f"{KITES}/child", json={"spec": {"lines": "two"}}, headers=MERGE)
        http.request("DELETE", f"{KITES}/child", json={"preconditions": {"uid": "wrong"}})
        server.apply(event | {"type": "Warning", "reason": "Torn", "count": count})
        http.get("/version")

    retry(1)
    since = time.time()
    http.patch(f"{KITES}/{used}", json={"spec": {"color": "teal"}}, headers=MERGE).raise_for_status()
    retry(2)
    text = http.get("/crdkit/summary", params={"since": since}).text
    assert [part in text for part in ("422 patch", "409 delete", "Torn")] == [used == "top"] * 3


def test_delivery_that_began_before_the_test_is_not_denied(server: Server, http: httpx2.Client) -> None:
    with http.stream("GET", KITES, params={"watch": "true"}) as response:
        events = response.iter_lines()
        server.apply(kite("earlier"))
        next(events)
        since = time.time()
        server.apply(kite())
        next(events)
        with pytest.raises(WaitTimeout):
            server.wait_for("Kite", "a", "Ready", timeout=0)
        assert "The last change reached a watch" in http.get("/crdkit/summary", params={"since": since}).text


def test_parallel_test_names_its_namespace(http: httpx2.Client) -> None:
    since = time.time()
    reject(http, "own")
    reject(http, "parallel", "kube-public")
    text = http.get("/crdkit/summary", params={"since": since, "namespace": "default"}).text
    assert ("default/own" in text, "kube-public" in text) == (True, False)


@pytest.mark.parametrize("since", ["", "soon", "nan", "-1", "2027-01-05T10:00:00", "1800000000000", "0:0"])
def test_invalid_time(http: httpx2.Client, since: str) -> None:
    response = http.get("/crdkit/summary", params={"since": since})
    assert (response.status_code, "since must be a past time" in response.text) == (400, True)


def test_only_administrators_may_ask(server: Server, http: httpx2.Client) -> None:
    binding = {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "ClusterRoleBinding",
        "metadata": {"name": "alice"},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "User", "name": "alice"}],
    }
    server.apply(binding)
    response = http.get("/crdkit/summary?since=0", headers={"Impersonate-User": "alice"})
    assert (response.status_code, "only members of system:masters" in response.text) == (403, True)


@needs_kubectl
def test_run_does_not_repeat_a_summary_that_was_asked_for() -> None:
    script = "kubectl create configmap Invalid; kubectl get --raw /crdkit/summary?since=0; exit 1"
    command = [sys.executable, "-m", "crdkit", "run", "--", "sh", "-c", script]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert "422 create ConfigMap default/Invalid" in result.stdout
    assert "what the API server saw" not in result.stderr
    assert "crdkit run: Trace: crdkit ui" in result.stderr
