"""The facts that a server reports after the ordinary mistakes of an operator."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator
from typing import Any, Final

import httpx2
import pytest

from crdkit.apiserver.trace import retention
from crdkit.testing import Rejected, Server, WaitTimeout
from crdkit.testing.traces import stuck, summary
from scripts.support.waiting import wait_until
from tests.support.testing.kites import CRD, KITE, KITES, kite

pytestmark = pytest.mark.slow

NOTHING: Final = "The server saw no lasting rejection, dropped field, stuck object or endless writes."
CONFIG_MAPS: Final = "/api/v1/namespaces/default/configmaps"
MERGE: Final = {"Content-Type": "application/merge-patch+json"}
STRATEGIC: Final = {"Content-Type": "application/strategic-merge-patch+json"}
ACCOUNT: Final = "system:serviceaccount:default:operator"
AS_OPERATOR: Final = {"Impersonate-User": ACCOUNT}
CLIENT: Final = "operator (admin)"
ROLE: Final = """
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: operator}
rules: [{apiGroups: [""], resources: [configmaps], verbs: [get, create], resourceNames: %s}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: operator}
subjects: [{kind: ServiceAccount, name: operator, namespace: default}]
"""


@pytest.fixture
def http(http: httpx2.Client) -> httpx2.Client:
    http.headers["User-Agent"] = "operator/1.0"
    return http


@pytest.fixture(scope="module")
def simulating_server() -> Iterator[Server]:
    with Server(simulate=True) as server:
        yield server


@pytest.fixture
def cluster(simulating_server: Server) -> Server:
    simulating_server.reset()
    return simulating_server


def facts(server: Server, heading: str) -> list[str]:
    """Return the lines below a heading of a server's summary."""
    section = re.search(rf"^{heading}.*:\n((?:  .*\n?)+)", server.summary(), re.MULTILINE)
    return [line.strip() for line in section[1].splitlines()] if section else []


def config_map(name: str, **metadata: Any) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, **metadata}}


def reference(owner: dict[str, Any], **changes: str) -> list[dict[str, str]]:
    metadata = owner["metadata"]
    return [
        {"apiVersion": "example.com/v1", "kind": "Kite", "name": metadata["name"], "uid": metadata["uid"], **changes}
    ]


def deployment(name: str = "web", **container: Any) -> dict[str, Any]:
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "c", "image": "web", **container}]}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}


def test_correct_operator_gets_one_line(server: Server, http: httpx2.Client) -> None:
    (owner,) = server.apply(KITE)
    assert http.get(f"{CONFIG_MAPS}/a").status_code == 404
    http.post(CONFIG_MAPS, json=config_map("a", ownerReferences=reference(owner)))
    assert http.put(f"{KITES}/a", json=owner | {"metadata": {"name": "a", "resourceVersion": "1"}}).status_code == 409
    http.patch(f"{KITES}/a", json={"spec": {"lines": 3}}, headers=MERGE)
    current = http.get(f"{KITES}/a").json()
    current = http.put(f"{KITES}/a/status", json=current | {"status": {"phase": "Up"}}).json()
    http.put(f"{KITES}/a", json=current | {"spec": {"lines": 4}})
    server.delete("Kite", "a")
    server.wait_for_deletion("ConfigMap", "a")
    assert server.summary() == NOTHING


def test_forbidden_request_names_the_missing_rule_until_it_is_granted(server: Server, http: httpx2.Client) -> None:
    for name in "ab":
        http.post(CONFIG_MAPS, json=config_map(name), headers=AS_OPERATOR)
    http.get("/apis/apps/v1/deployments", headers=AS_OPERATOR)
    cluster_wide = (
        f"403 list deployments.apps by operator ({ACCOUNT}): it lacks the rule "
        "{apiGroups: [apps], resources: [deployments], verbs: [list]} in a ClusterRole"
    )
    assert facts(server, "Rejected") == [
        (
            f"403 create configmaps by operator ({ACCOUNT}), 2 times: it lacks the rule "
            '{apiGroups: [""], resources: [configmaps], verbs: [create]} in the namespace default'
        ),
        cluster_wide,
    ]
    server.apply(ROLE % "[]")
    http.post(CONFIG_MAPS, json=config_map("a"), headers=AS_OPERATOR)
    assert facts(server, "Rejected") == [cluster_wide]


def test_apply_that_creates_an_object_names_the_verb_create(server: Server, http: httpx2.Client) -> None:
    server.apply((ROLE % "[]").replace("create", "patch"))
    headers = AS_OPERATOR | {"Content-Type": "application/apply-patch+yaml"}
    http.patch(f"{CONFIG_MAPS}/a?fieldManager=operator", json=config_map("a"), headers=headers)
    (line,) = facts(server, "Rejected")
    assert line.startswith("403 patch configmaps default/a ")
    assert line.endswith("resources: [configmaps], verbs: [create]} in the namespace default")


def test_permission_for_one_name_does_not_hide_the_denial_of_another(server: Server, http: httpx2.Client) -> None:
    server.apply([ROLE % "[a]", config_map("a")])
    for name in "ba":
        http.get(f"{CONFIG_MAPS}/{name}", headers=AS_OPERATOR)
    (line,) = facts(server, "Rejected")
    assert line.startswith("403 get configmaps default/b ")


def test_equal_rejections_are_counted_and_come_first(server: Server, http: httpx2.Client) -> None:
    http.post(CONFIG_MAPS, json=config_map("UPPER"))
    for name in ("first", "second", "second"):
        http.post(KITES, json=kite(name, lines="two"))
    repeated, single = facts(server, "Rejected")
    assert repeated.startswith(f"422 create kites.example.com default/first and 1 more by {CLIENT}, 3 times: Kite.")
    assert single.startswith(f"422 create configmaps default/UPPER by {CLIENT}: ConfigMap")


def test_missing_object_says_what_became_of_it(server: Server, http: httpx2.Client) -> None:
    server.apply([config_map("web-config"), config_map("old"), config_map("awaited")])
    http.delete(f"{CONFIG_MAPS}/old", headers={"User-Agent": "cleaner"})
    server.delete("ConfigMap", "awaited")
    for name in ("old", "old", "old", "awaited", "web"):
        http.get(f"{CONFIG_MAPS}/{name}")
    assert facts(server, "Rejected") == [
        f"404 get configmaps default/old by {CLIENT}, 3 times: it was deleted by cleaner (admin)",
        (
            f"404 get configmaps default/web by {CLIENT}: nobody created it during the test, unlike default/web-config, default/old, "
            "default/awaited"
        ),
    ]
    assert server.summary().endswith("Left out: 404s for objects that had been deleted (1).")


def test_missing_subresource_is_not_taken_for_a_missing_object(server: Server, http: httpx2.Client) -> None:
    server.apply([CRD.replace("subresources: {status: {}}", ""), KITE])
    http.patch(f"{KITES}/a/status", json={}, headers=MERGE)
    (line,) = facts(server, "Rejected")
    assert line.endswith(f"nothing was served at {KITES}/a/status; a CRD serves it only with subresources.status")


@pytest.mark.parametrize("query", ["", "?fieldValidation=Ignore"])
def test_dropped_fields(server: Server, http: httpx2.Client, query: str) -> None:
    http.post(KITES + query, json=kite(colour="red"))
    http.post(CONFIG_MAPS + query, json=config_map("a") | {"date": {"a": "b"}})
    http.patch(f"{CONFIG_MAPS}/a{query}", json={"metadata": {"label": {"a": "b"}}}, headers=STRATEGIC)
    assert facts(server, "Dropped") == [
        f"create kites.example.com default/a by {CLIENT}: dropped spec.colour, which the schema lacks",
        f"create configmaps default/a by {CLIENT}: dropped date, which the schema lacks",
        f"patch configmaps default/a by {CLIENT}: dropped metadata.label, which the schema lacks",
    ]


def test_field_that_the_storage_version_lacks_is_dropped(server: Server, http: httpx2.Client) -> None:
    open_schema = "{openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}"
    server.apply(CRD.replace("*schema", open_schema))
    http.post(KITES.replace("v1", "v1beta1"), json=kite(tail=1) | {"apiVersion": "example.com/v1beta1"})
    (line,) = facts(server, "Dropped")
    assert line.endswith("dropped spec.tail, which the schema of the storage version lacks")


def test_ignored_parts_of_writes(server: Server, http: httpx2.Client) -> None:
    http.post(KITES, json=kite() | {"status": {"phase": "Up", "height": 0}})
    patch = {"metadata": {"finalizers": ["example.com/a"]}, "spec": {"lines": 3}, "status": {"phase": "Up"}}
    http.patch(f"{KITES}/a/status", json=patch, headers=MERGE)
    http.post("/api/v1/namespaces", json={"metadata": {"name": "a"}, "status": {}})
    http.patch("/api/v1/namespaces/a", json={"status": {"phase": "Terminating"}}, headers=MERGE)
    assert facts(server, "Dropped") == [
        f"create kites.example.com default/a by {CLIENT}: ignored status.phase, which only /status writes",
        (
            f"patch kites.example.com/status default/a by {CLIENT}: ignored spec.lines, metadata.finalizers[*], "
            "which /status does not write"
        ),
        f"patch namespaces a by {CLIENT}: ignored status.phase, which only /status writes",
    ]


def test_default_is_not_taken_for_an_ignored_part(server: Server, http: httpx2.Client) -> None:
    status = "status: {type: object, default: {phase: New}, properties: {phase: {type: string}}}"
    server.apply(CRD.replace("status: {type: object, x-kubernetes-preserve-unknown-fields: true}", status))
    current = http.post(KITES, json=kite()).json()
    current = http.put(f"{KITES}/a/status", json=current | {"status": {"phase": "Up"}}).json()
    del current["status"]
    assert http.put(f"{KITES}/a", json=current).is_success
    server.apply(deployment() | {"spec": deployment()["spec"] | {"replicas": 3}})
    body = {"metadata": {"name": "web"}, "status": {"replicas": 3}}
    assert http.put("/apis/apps/v1/namespaces/default/deployments/web/status", json=body).is_success
    assert facts(server, "Dropped") == []


def test_one_name_for_many_objects_is_no_loop(server: Server, http: httpx2.Client) -> None:
    for _ in range(12):
        server.apply(KITE)
        http.patch(f"{KITES}/a/status", json={"status": {"phase": "Up"}}, headers=MERGE)
        server.delete("Kite", "a")
    assert server.summary() == NOTHING


def test_ignored_failure_of_a_webhook(server: Server) -> None:
    rule = {"apiGroups": ["example.com"], "apiVersions": ["v1"], "resources": ["kites"], "operations": ["CREATE"]}
    webhook = {
        "name": "a.example.com",
        "clientConfig": {"url": "https://127.0.0.1:1/"},
        "rules": [rule],
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "failurePolicy": "Ignore",
    }
    type_meta = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "MutatingWebhookConfiguration"}
    server.apply({**type_meta, "metadata": {"name": "a"}, "webhooks": [webhook]})
    server.apply(KITE)
    (line,) = facts(server, "Dropped")
    assert line.startswith("a failed call of a webhook was ignored, first in create kites.example.com default/a: ")
    assert "connection refused" in line


@pytest.mark.parametrize(
    ("changes", "namespace", "reason"),
    [
        ({"uid": "a"}, "default", 'its ownerReference has the UID "a", but Kite a has "'),
        ({"name": "b"}, "default", "its owner Kite b does not exist"),
        ({}, "kube-public", "its owner Kite a is in another namespace"),
    ],
)
def test_collection_without_a_deleted_owner(
    server: Server, changes: dict[str, str], namespace: str, reason: str
) -> None:
    (owner,) = server.apply(KITE)
    server.apply(config_map("a", ownerReferences=reference(owner, **changes)), namespace=namespace)
    server.wait_for_deletion("ConfigMap", "a", namespace=namespace)
    wait_until(lambda: facts(server, "Garbage"))
    assert facts(server, "Garbage")[0].startswith(f"ConfigMap {namespace}/a: {reason}")


def test_object_for_an_owner_that_was_just_deleted_is_no_fact(server: Server) -> None:
    (owner,) = server.apply(KITE)
    server.delete("Kite", "a")
    server.apply(config_map("a", ownerReferences=reference(owner)))
    server.wait_for_deletion("ConfigMap", "a")
    assert server.summary() == NOTHING


def test_finalizer_names_who_added_it(server: Server, http: httpx2.Client) -> None:
    server.apply(KITE)
    http.patch(f"{KITES}/a", json={"metadata": {"finalizers": ["example.com/line"]}}, headers=MERGE)
    server.delete("Kite", "a")
    (line,) = facts(server, "Stuck")
    assert re.fullmatch(
        r"Kite default/a: the deletion has waited [\d.]+s for the finalizer example.com/line, added by (.*)", line
    )
    assert line.endswith(CLIENT)


def test_finalizer_from_before_the_test_names_its_field_manager() -> None:
    with Server() as server:
        server.apply(config_map("a", finalizers=["example.com/line"]))
        server.checkpoint()
        server.reset()
        server.delete("ConfigMap", "a")
        assert facts(server, "Stuck")[0].endswith("added by crdkit-testing")


def test_endless_writes_name_the_fields_and_the_writers(server: Server, http: httpx2.Client) -> None:
    server.apply(KITE)
    for lines in range(12):
        headers = MERGE | {"User-Agent": ("left", "right")[lines % 2]}
        http.patch(f"{KITES}/a", json={"spec": {"lines": lines % 2}}, headers=headers)
    (line,) = facts(server, "Written")
    assert re.fullmatch(r"Kite default/a: 12 changes in [\d.]+s by left \(admin\), right \(admin\); (.*)", line)
    assert line.endswith("they change spec.lines")


def test_different_edits_are_no_loop(server: Server, http: httpx2.Client) -> None:
    server.apply(KITE)
    for number in range(15):
        http.patch(f"{KITES}/a/status", json={"status": {f"step{number}": "done"}}, headers=MERGE)
    assert server.summary() == NOTHING


def test_loop_does_not_push_out_the_rejection_before_it(
    server: Server, http: httpx2.Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(retention, "WINDOW_BYTES", 30_000)
    monkeypatch.setattr(retention, "ARCHIVE_BYTES", 30_000)
    http.get(CONFIG_MAPS, headers=AS_OPERATOR)
    server.apply(KITE)
    for number in range(150):
        http.patch(f"{KITES}/a/status", json={"status": {"seen": number}}, headers=MERGE)
        server.apply(config_map(f"other-{number}"))
    assert facts(server, "Rejected")[0].startswith("403 list configmaps")
    assert "they change status.seen" in facts(server, "Written")[0]
    assert "old entries that no longer fitted into the trace" in server.summary()


def test_summary_is_bounded_and_says_what_it_left_out(server: Server, http: httpx2.Client) -> None:
    for number in range(40):
        http.get(f"{CONFIG_MAPS}/missing-{number}")
        http.get(f"{CONFIG_MAPS}/missing-{number}")
        http.post(KITES, json=kite(f"k{number}", **{f"unknown{number}": 1}))
    http.post(KITES, json=kite(lines="two"))
    lines = server.summary().splitlines()
    assert len(lines) == summary.MAX_LINES - 1
    assert lines[-1] == "Left out: 28 more rejected; 27 more dropped or ignored."
    assert facts(server, "Rejected")[-1].startswith("422 "), "a routine 404 gives way to it"


def test_text_of_clients_is_escaped(server: Server, http: httpx2.Client) -> None:
    http.post(KITES, content=json.dumps(kite(**{"\x1b[2J\n::error::\u202e": 1})))
    http.get(f"{CONFIG_MAPS}/%1b%5b2J%0a%ff%23%23%5bgroup%5d")
    text = server.summary()
    assert len(text.splitlines()) == 4
    assert all(line.isprintable() and "##[" not in line for line in text.splitlines())


def test_controllers_that_do_not_run() -> None:
    with Server(controllers=False) as server:
        _, owner = server.apply([CRD, KITE])
        server.apply([config_map("a", ownerReferences=reference(owner)), deployment()])
        server.delete("Kite", "a")
        assert server.summary().startswith(NOTHING)
        assert facts(server, "Not simulated") == [
            "ConfigMap default/a: the owner was deleted, but no garbage collector runs without --controllers",
            (
                "Deployment default/web: nothing runs pods or writes the status, without --simulate "
                "(in pytest, crdkit_simulate)"
            ),
        ]


def test_workload_that_was_not_ready_is_reported_after_its_cleanup(cluster: Server) -> None:
    cluster.apply(deployment(envFrom=[{"secretRef": {"name": "absent"}}]))
    fault = 'container c: CreateContainerConfigError: secret "absent" not found'
    wait_until(lambda: facts(cluster, "Stuck") == [f"Deployment default/web: a pod is not ready: {fault}"])
    cluster.delete("Deployment", "web")
    wait_until(lambda: not cluster.list("pods"))
    assert facts(cluster, "Stuck") == [f"Deployment default/web: a pod was not ready when it was deleted: {fault}"]


def test_workload_that_has_recovered_is_not_stuck(cluster: Server) -> None:
    cluster.apply(deployment(image="UPPER"))
    wait_until(lambda: facts(cluster, "Stuck"))
    assert "InvalidImageName" in facts(cluster, "Stuck")[0]
    cluster.apply(deployment())
    cluster.wait_for("Deployment", "web", "Available")
    assert facts(cluster, "Stuck") == []


def test_missing_volume_is_explained_by_its_event(cluster: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stuck, "_STARTING_SECONDS", 0)
    manifest = deployment(volumeMounts=[{"name": "v", "mountPath": "/v"}])
    manifest["spec"]["template"]["spec"]["volumes"] = [{"name": "v", "configMap": {"name": "absent"}}]
    cluster.apply(manifest)
    wait_until(lambda: 'configmap "absent" not found' in "".join(facts(cluster, "Stuck")))


def test_rejected_pod_of_a_controller(cluster: Server) -> None:
    manifest = deployment()
    manifest["spec"]["template"]["spec"]["serviceAccountName"] = "absent"
    cluster.apply(manifest)
    wait_until(lambda: facts(cluster, "Rejected"))
    assert "replicaset-controller" in facts(cluster, "Rejected")[0]
    assert 'serviceaccount "absent" not found' in facts(cluster, "Rejected")[0]
    cluster.apply({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "absent"}})
    cluster.wait_for("Deployment", "web", "Available", timeout=60)
    assert facts(cluster, "Rejected") == [], "a pod with another generated name has succeeded"


def test_assumptions_of_the_simulation_name_their_rules(cluster: Server) -> None:
    limits = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}, "maxReplicas": 2}
    cluster.apply(deployment(command=["/bin/false"], readinessProbe={"tcpSocket": {"port": 80}}))
    cluster.wait_for("Deployment", "web", "Available")
    cluster.apply(
        {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "a"}, "spec": limits}
    )
    name = cluster.list("pods")[0]["metadata"]["name"]
    cluster.delete("Pod", name)
    cluster.wait_for_deletion("Pod", name)
    autoscaling, probe, command, image, shutdown = facts(cluster, "Not simulated")
    assert autoscaling == (
        "HorizontalPodAutoscaler default/a: Scaling by metrics is not simulated: "
        "the target is only kept between minReplicas and maxReplicas"
    )
    assert probe.startswith("Deployment default/web: probes pass without running; ")
    assert "The command of a container that always restarts is not simulated" in command
    assert "pending,reason=ImagePullBackOff" in image
    assert "shutdown=" in shutdown
    cluster.wait_for(
        "Deployment", "web", lambda _: cluster.list("events", fields="reason=NotSimulated,involvedObject.name=web")
    )


def test_unready_pod_is_not_excused_by_a_ready_one_beside_it(cluster: Server) -> None:
    cluster.simulation.behave("pending,reason=ImagePullBackOff", pod="web-0")
    spec = deployment()["spec"] | {"replicas": 2, "podManagementPolicy": "Parallel"}
    cluster.apply(deployment() | {"kind": "StatefulSet", "spec": spec})
    cluster.wait_for("Pod", "web-1", "Ready")
    wait_until(lambda: facts(cluster, "Stuck"))
    assert facts(cluster, "Stuck")[0].startswith("StatefulSet default/web: a pod is not ready: container c: Image")


def test_field_of_a_mutating_webhook_that_the_schema_lacks(server: Server) -> None:
    server.webhooks.mutate("Kite", lambda request: request.object["spec"].update(tail=1))
    server.apply(KITE)
    assert facts(server, "Dropped")[0].endswith("dropped spec.tail, which the schema lacks")


def test_long_message_keeps_its_end(server: Server, http: httpx2.Client) -> None:
    server.apply(config_map("a", annotations={"long": "x" * 5000}))
    http.patch(f"{CONFIG_MAPS}/a", json={"immutable": "yes"}, headers=MERGE)
    assert facts(server, "Rejected")[0].endswith("ConfigMap.immutable of type bool")


def test_404_of_something_else_than_the_object(server: Server, http: httpx2.Client) -> None:
    headers = {"Content-Type": "application/apply-patch+yaml"}
    http.patch("/api/v1/namespaces/absent/configmaps/a?fieldManager=a", json=config_map("a"), headers=headers)
    http.get("/apis/example.com/v1/namespaces/default/absent/a/status")
    namespace, crd = facts(server, "Rejected")
    assert namespace.endswith('namespaces "absent" not found')
    assert crd.endswith("nothing was served at /apis/example.com/v1/namespaces/default/absent/a/status")


def test_rejection_is_not_resolved_by_a_dry_run_or_by_another_object(server: Server, http: httpx2.Client) -> None:
    (stored,) = server.apply(KITE)
    http.put(f"{KITES}/a", json=stored | {"spec": {"lines": "two"}})
    http.put(f"{KITES}/a?dryRun=All", json=stored)
    http.patch(f"{KITES}/a", json={"metadata": {"labels": {"a": "b"}}}, headers=MERGE)
    server.delete("Kite", "a")
    assert http.put(f"{KITES}/a", json=server.apply(KITE)[0]).is_success
    (line,) = facts(server, "Rejected")
    assert line.startswith("422 update ")


def test_patch_is_not_resolved_by_one_of_another_object(server: Server, http: httpx2.Client) -> None:
    for lines in ("two", 3):
        http.post(KITES, json=kite())
        http.patch(f"{KITES}/a", json={"spec": {"lines": lines}}, headers=MERGE)
        server.delete("Kite", "a")
    (line,) = facts(server, "Rejected")
    assert line.startswith("422 patch ")


def test_rejection_is_not_resolved_by_another_object_with_the_same_prefix(server: Server, http: httpx2.Client) -> None:
    for lines in ("two", 2):
        http.post(KITES, json=kite(lines=lines) | {"metadata": {"generateName": "test-"}})
    (line,) = facts(server, "Rejected")
    assert line.startswith("422 create kites.example.com default/test-* ")


@pytest.mark.parametrize("window_bytes", [1, retention.WINDOW_BYTES])
@pytest.mark.parametrize("field", ["name", "generateName"])
def test_retry_resolves_a_create_whose_name_was_not_read(
    server: Server, http: httpx2.Client, monkeypatch: pytest.MonkeyPatch, field: str, window_bytes: int
) -> None:
    monkeypatch.setattr(retention, "WINDOW_BYTES", window_bytes)
    for number in range(4):
        body = {"metadata": {"generateName": "a-", "labels": {"number": str(number)}}}
        if field == "name":
            body["metadata"]["name"] = f"a-{number}"
        server.faults.fail(500, verb="create")
        assert [http.post(CONFIG_MAPS, json=body).status_code for _ in range(2)] == [500, 201]
    assert server.summary() == NOTHING


def test_retry_resolves_a_create_from_before_its_crd(server: Server, http: httpx2.Client) -> None:
    path = KITES.replace("example.com", "example.org")
    body = kite() | {"apiVersion": "example.org/v1"}
    assert http.post(path, json=body).status_code == 404
    assert http.patch(f"{path}/a", json={}, headers=MERGE).status_code == 404
    server.apply(CRD.replace("example.com", "example.org"))
    assert http.post(path, json=body).status_code == 201
    assert http.patch(f"{path}/a", json={}, headers=MERGE).status_code == 200
    assert server.summary() == NOTHING


def test_any_body_resolves_a_create_in_a_missing_namespace(server: Server, http: httpx2.Client) -> None:
    path = "/api/v1/namespaces/late/configmaps"
    assert http.post(path, json={"metadata": {"generateName": "a-"}, "data": {"time": "1"}}).status_code == 404
    http.post("/api/v1/namespaces", json={"metadata": {"name": "late"}})
    http.post(path, json={"metadata": {"generateName": "a-"}, "data": {"time": "2"}})
    assert server.summary() == NOTHING


def test_events_that_differ_only_in_their_object_are_counted(server: Server, http: httpx2.Client) -> None:
    for name in ("red", "blue"):
        subject = {"kind": "Kite", "namespace": "default", "name": name}
        event = {"metadata": {"name": name}, "type": "Warning", "involvedObject": subject, "message": f"{name} fell"}
        http.post("/api/v1/namespaces/default/events", json=event)
    assert facts(server, "Warning Events") == [f"Kite default/red and 1 more, from {CLIENT}, 2 times: red fell"]


def test_retry_resolves_the_conflict_of_a_delete(server: Server, http: httpx2.Client) -> None:
    server.apply(KITE)
    assert http.request("DELETE", f"{KITES}/a", json={"preconditions": {"resourceVersion": "1"}}).status_code == 409
    http.delete(f"{KITES}/a")
    assert server.summary() == NOTHING


def test_deleted_object_is_not_counted_with_one_that_never_existed(server: Server, http: httpx2.Client) -> None:
    server.apply(config_map("a"))
    http.delete(f"{CONFIG_MAPS}/a")
    for namespace in ["kube-public", "default"] * 3:
        http.get(f"/api/v1/namespaces/{namespace}/configmaps/a")
    assert [line.partition(": ")[2] for line in facts(server, "Rejected")] == [
        "nobody created it during the test, unlike default/a",
        f"it was deleted by {CLIENT}",
    ]


def test_provoked_rejections_leave_room_for_that_of_another_client(server: Server, http: httpx2.Client) -> None:
    for number in range(40):
        http.post(CONFIG_MAPS, json=config_map("a", labels={f"{number}!": ""}), headers={"User-Agent": "suite"})
    http.post(KITES, json=kite(lines="two"))
    assert facts(server, "Rejected")[-1].startswith(f"422 create kites.example.com default/a by {CLIENT}")


def test_events_in_which_a_client_reports_a_problem(server: Server, http: httpx2.Client) -> None:
    subject = {"kind": "Kite", "namespace": "default", "name": "a"}
    common = {"metadata": {"generateName": "a-"}, "reason": "Failed"}
    for event_type in ("Normal", "Error", "Error"):
        event = {"type": event_type, "involvedObject": subject, "message": "Will retry.\nTraceback\nKeyError: 'a'\n"}
        assert http.post("/api/v1/namespaces/default/events", json=common | event).is_success
    now = "2026-01-01T00:00:00.000000Z"
    common |= {"eventTime": now, "action": "Fly", "reportingController": "example.com/a", "reportingInstance": "a"}
    event = {
        "type": "Warning",
        "regarding": subject,
        "note": "no wind",
        "series": {"count": 5, "lastObservedTime": now},
    }
    assert http.post("/apis/events.k8s.io/v1/namespaces/default/events", json=common | event).is_success
    assert facts(server, "Warning Events") == [
        f"Kite default/a, from {CLIENT}, 5 times: Failed: no wind",
        f"Kite default/a, from {CLIENT}, 2 times: Failed: Will retry. ... KeyError: 'a'",
    ]


def test_provoked_rejection_is_a_fact_too(server: Server) -> None:
    with pytest.raises(Rejected):
        server.apply(kite(lines="two"))
    assert facts(server, "Rejected")[0].startswith("422 create kites.example.com default/a by crdkit-testing (admin)")


def test_wait_for_a_misspelled_name(server: Server) -> None:
    server.apply(config_map("blue-order"))
    with pytest.raises(WaitTimeout):
        server.wait_for("ConfigMap", "blue-ordr", timeout=0.1)
    (line,) = facts(server, "Rejected")
    assert line == (
        "404 get configmaps default/blue-ordr by crdkit-testing (admin): "
        "nobody created it during the test, unlike default/blue-order"
    )


@pytest.mark.parametrize(
    ("rejected", "retried", "ending"),
    [(5, (1, 5), f"{CLIENT}, 3 times"), (5, (1, 2, 3, 4), CLIENT), (2, (1, 2, 3), ""), (25, range(1, 27), "")],
)
def test_archive_keeps_the_retries_of_creates_with_one_prefix(
    server: Server,
    http: httpx2.Client,
    monkeypatch: pytest.MonkeyPatch,
    rejected: int,
    retried: Iterable[int],
    ending: str,
) -> None:
    def create(number: int) -> int:
        body = {"metadata": {"generateName": "a-"}, "data": {"number": str(number)}}
        return http.post(CONFIG_MAPS, json=body).status_code

    monkeypatch.setattr(retention, "WINDOW_BYTES", 1)
    quotas = "/api/v1/namespaces/default/resourcequotas"
    assert create(0) == 201
    server.apply("{apiVersion: v1, kind: ResourceQuota, metadata: {name: none}, spec: {hard: {configmaps: 0}}}")
    usage = {"hard": {"configmaps": "0"}, "used": {"configmaps": "0"}}
    http.patch(f"{quotas}/none/status", json={"status": usage}, headers=MERGE)
    assert {create(number + 1) for number in range(rejected)} == {403}
    http.delete(f"{quotas}/none")
    assert {create(number) for number in retried} == {201}
    expected = [f"403 create configmaps default/a-* by {ending}"] if ending else []
    assert [line.partition(":")[0] for line in facts(server, "Rejected")] == expected


def test_short_names_are_not_removed_from_the_words_of_equal_facts(server: Server, http: httpx2.Client) -> None:
    for name in ("a", "b", "c"):
        subject = {"kind": "Kite", "namespace": "default", "name": name}
        event = {"metadata": {"name": name}, "type": "Warning", "involvedObject": subject}
        http.post("/api/v1/namespaces/default/events", json=event | {"message": f"cannot reach database {name}-db"})
        http.post(KITES, json=kite(name, lines="two"))
    for heading in ("Warning", "Rejected"):
        (line,) = facts(server, heading)
        assert "default/a and 2 more" in line


def test_failed_conversion_is_the_cause_of_a_429(server: Server, http: httpx2.Client) -> None:
    old_kites = KITES.replace("/v1/", "/v1beta1/")
    server.apply(kite())
    server.webhooks.convert("Kite", lambda obj, version: obj["tail"])
    assert http.get(old_kites).status_code == 429
    cause = r"429 list .*: cannot read default/a from storage: conversion webhook for .*KeyError: 'tail'"
    assert re.search(cause, server.summary())
    server.reset()
    server.apply(CRD)
    assert http.get(old_kites).json()["items"] == []


def test_dependent_with_a_wrong_api_version_is_stuck(server: Server) -> None:
    server.apply(kite())
    owner = {"apiVersion": "v1", "kind": "Kite", "name": "a", "uid": server.get("Kite", "a")["metadata"]["uid"]}
    server.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "b", "ownerReferences": [owner]}})
    assert facts(server, "Stuck") == []
    server.delete("Kite", "a")
    (line,) = wait_until(lambda: facts(server, "Stuck"))
    assert line == (
        "Secret default/b: not garbage collected after its owner was deleted, since its ownerReference has "
        'the kind "Kite" and the apiVersion "v1", which are not served together'
    )
