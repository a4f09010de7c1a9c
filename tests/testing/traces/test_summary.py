"""The facts that a server reports after the ordinary mistakes of an operator."""

import json
import re
import threading
import time
from collections.abc import Iterator
from typing import Any, Final, cast

import httpx2
import pytest

from crdkit.apiserver.trace import retention
from crdkit.testing import Rejected, Server, WaitTimeout
from crdkit.testing.server import backend_of
from crdkit.testing.traces import reading, stuck, summary
from crdkit.testing.traces.live import LiveSection
from scripts.support.waiting import wait_until
from tests.support.testing.kites import CRD, KITE, KITES, kite
from tests.support.testing.sections import without_clock

pytestmark = pytest.mark.slow

REJECTED: Final = r"^\d{3} "
DROPPED: Final = "dropped|ignored"
CONFIG_MAPS: Final = "/api/v1/namespaces/default/configmaps"
MERGE: Final = {"Content-Type": "application/merge-patch+json"}
STRATEGIC: Final = {"Content-Type": "application/strategic-merge-patch+json"}
ACCOUNT: Final = "system:serviceaccount:default:operator"
AS_OPERATOR: Final = {"Impersonate-User": ACCOUNT}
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


def printed(server: Server) -> list[str]:
    """Return the summary without what was read last."""
    return without_clock(re.sub(r"Read last:\n(?:  .*\n?)*", "", server.summary()))


def facts(server: Server, pattern: str = "") -> list[str]:
    """Return all facts about a server that match a pattern, oldest first, also those that a terminal has no room for."""
    backend = backend_of(server)
    section = LiveSection(backend.server, backend.settings, backend.simulation, "", first_number=0)
    sections = reading.parse(backend.run(section.capture(has_failed=True)).lines)
    positions = {line: position for position, line in enumerate(sections[0].lines)}
    topics = [topic for topic in summary.summarize(sections).topics if topic.heading != "Read last"]
    found = [fact for topic in topics for fact in topic.facts]
    found.sort(key=lambda fact: positions.get(cast("Any", fact.example), 0))
    return [text for fact in found if re.search(pattern, text := without_clock(fact.text)[0])]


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


def test_apply_that_creates_an_object_names_the_verb_create(server: Server, http: httpx2.Client) -> None:
    server.apply((ROLE % "[]").replace("create", "patch"))
    headers = AS_OPERATOR | {"Content-Type": "application/apply-patch+yaml"}
    http.patch(f"{CONFIG_MAPS}/a?fieldManager=operator", json=config_map("a"), headers=headers)
    (line,) = facts(server, REJECTED)
    assert line.startswith("403 patch ConfigMap default/a ")
    assert line.endswith("resources: [configmaps], verbs: [create]}")


def test_permission_for_one_name_does_not_hide_the_denial_of_another(server: Server, http: httpx2.Client) -> None:
    server.apply([ROLE % "[a]", config_map("a")])
    for name in "ba":
        http.get(f"{CONFIG_MAPS}/{name}", headers=AS_OPERATOR)
    (line,) = facts(server, REJECTED)
    assert line.startswith("403 get ConfigMap default/b ")


def test_missing_subresource_is_not_taken_for_a_missing_object(server: Server, http: httpx2.Client) -> None:
    server.apply([CRD.replace("subresources: {status: {}}", ""), KITE])
    http.patch(f"{KITES}/a/status", json={}, headers=MERGE)
    (line,) = facts(server, REJECTED)
    assert line.endswith("a CRD serves /status only with subresources.status")


@pytest.mark.parametrize("query", ["", "?fieldValidation=Ignore"])
def test_dropped_fields(server: Server, http: httpx2.Client, query: str) -> None:
    http.post(KITES + query, json=kite(colour="red"))
    http.post(CONFIG_MAPS + query, json=config_map("a") | {"date": {"a": "b"}})
    http.patch(f"{CONFIG_MAPS}/a{query}", json={"metadata": {"label": {"a": "b"}}}, headers=STRATEGIC)
    assert facts(server, DROPPED) == [
        "create Kite default/a by operator: dropped spec.colour, which the schema lacks",
        "create ConfigMap default/a by operator: dropped date, which the schema lacks",
        "patch ConfigMap default/a by operator: dropped metadata.label, which the schema lacks",
    ]


def test_field_that_the_storage_version_lacks_is_dropped(server: Server, http: httpx2.Client) -> None:
    open_schema = "{openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}"
    server.apply(CRD.replace("*schema", open_schema))
    http.post(KITES.replace("v1", "v1beta1"), json=kite(tail=1) | {"apiVersion": "example.com/v1beta1"})
    (line,) = facts(server, DROPPED)
    assert line.endswith("dropped spec.tail, which the schema of the storage version lacks")


def test_ignored_parts_of_writes(server: Server, http: httpx2.Client) -> None:
    http.post(KITES, json=kite() | {"status": {"phase": "Up", "height": 0}})
    patch = {"metadata": {"finalizers": ["example.com/a"]}, "spec": {"lines": 3}, "status": {"phase": "Up"}}
    http.patch(f"{KITES}/a/status", json=patch, headers=MERGE)
    http.post("/api/v1/namespaces", json={"metadata": {"name": "a"}, "status": {}})
    http.patch("/api/v1/namespaces/a", json={"status": {"phase": "Terminating"}}, headers=MERGE)
    assert facts(server, DROPPED) == [
        "create Kite default/a by operator: ignored status.phase, which only /status writes",
        (
            "patch /status Kite default/a by operator: ignored spec.lines, metadata.finalizers[*], "
            "which /status does not write"
        ),
        "patch Namespace a by operator: ignored status.phase, which only /status writes",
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
    assert facts(server, DROPPED) == []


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
    (line,) = facts(server, DROPPED)
    assert line.startswith("create Kite default/a by crdkit-testing: a failed call of a webhook was ignored: ")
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
    wait_until(lambda: facts(server, "garbage collected"))
    assert facts(server, "garbage collected")[0].startswith(f"ConfigMap {namespace}/a: garbage collected: {reason}")


def test_finalizer_from_before_the_test_names_its_field_manager() -> None:
    with Server() as server:
        server.apply(config_map("a", finalizers=["example.com/line"]))
        server.checkpoint()
        server.reset()
        server.delete("ConfigMap", "a")
        assert facts(server, "finalizer")[0].endswith("whose field manager is crdkit-testing")


def test_finalizer_from_admission_is_not_credited_to_the_client(server: Server) -> None:
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    server.apply({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "a"}, "spec": spec})
    volumes = [{"name": "a", "persistentVolumeClaim": {"claimName": "a"}}]
    pod = {"nodeName": "a", "containers": [{"name": "a", "image": "a"}], "volumes": volumes}
    server.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": pod})
    server.delete("PersistentVolumeClaim", "a")
    assert "pvc-protection, added during the " in facts(server, "finalizer")[0]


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
    assert facts(server, REJECTED)[0].startswith("403 list ConfigMap in default")
    assert facts(server, "repeatedly status.seen")
    assert "old entries that no longer fitted into the trace" in server.summary()


def test_text_of_clients_is_escaped(server: Server, http: httpx2.Client) -> None:
    http.post(KITES, content=json.dumps(kite(**{"\x1b[2J\n::error::\u202e": 1})))
    http.get(f"{CONFIG_MAPS}/%1b%5b2J%0a%ff%23%23%5bgroup%5d")
    text = server.summary()
    assert len(printed(server)) == 3
    assert all(line.isprintable() and "##[" not in line for line in text.splitlines())


def test_workload_that_was_not_ready_is_reported_after_its_cleanup(cluster: Server) -> None:
    cluster.apply(deployment(envFrom=[{"secretRef": {"name": "absent"}}]))
    fault = 'container c: CreateContainerConfigError: secret "absent" not found'
    wait_until(
        lambda: facts(cluster, "not ready") == [f"Deployment default/web: a pod was not ready at the end: {fault}"]
    )
    cluster.delete("Deployment", "web")
    wait_until(lambda: not cluster.list("pods"))
    assert facts(cluster, "not ready") == [f"Deployment default/web: a pod was not ready when it was deleted: {fault}"]


def test_missing_volume_is_explained_by_its_event(cluster: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stuck, "_STARTING_SECONDS", 0)
    manifest = deployment(volumeMounts=[{"name": "v", "mountPath": "/v"}])
    manifest["spec"]["template"]["spec"]["volumes"] = [{"name": "v", "configMap": {"name": "absent"}}]
    cluster.apply(manifest)
    wait_until(lambda: 'configmap "absent" not found' in "".join(facts(cluster, "not ready")))


def test_rejected_pod_of_a_controller(cluster: Server) -> None:
    manifest = deployment()
    manifest["spec"]["template"]["spec"]["serviceAccountName"] = "absent"
    cluster.apply(manifest)
    wait_until(lambda: facts(cluster, REJECTED))
    assert "replicaset-controller" in facts(cluster, REJECTED)[0]
    assert 'serviceaccount "absent" not found' in facts(cluster, REJECTED)[0]
    cluster.apply({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "absent"}})
    cluster.wait_for("Deployment", "web", "Available", timeout=60)
    assert facts(cluster, r"^403 .* \(a later create succeeded\)"), "a pod with another generated name has succeeded"


def test_unready_pod_is_not_excused_by_a_ready_one_beside_it(cluster: Server) -> None:
    cluster.simulation.behave("pending,reason=ImagePullBackOff", pod="web-0")
    spec = deployment()["spec"] | {"replicas": 2, "podManagementPolicy": "Parallel"}
    cluster.apply(deployment() | {"kind": "StatefulSet", "spec": spec})
    cluster.wait_for("Pod", "web-1", "Ready")
    wait_until(lambda: facts(cluster, "not ready"))
    assert facts(cluster, "not ready")[0].startswith(
        "StatefulSet default/web: a pod was not ready at the end: container c: Image"
    )


def test_field_of_a_mutating_webhook_that_the_schema_lacks(server: Server) -> None:
    server.webhooks.mutate("Kite", lambda request: request.object["spec"].update(tail=1))
    server.apply(KITE)
    assert facts(server, DROPPED)[0].endswith("dropped spec.tail, which the schema lacks")


def test_long_message_keeps_its_end(server: Server, http: httpx2.Client) -> None:
    server.apply(config_map("a", annotations={"long": "x" * 5000}))
    http.patch(f"{CONFIG_MAPS}/a", json={"immutable": "yes"}, headers=MERGE)
    assert facts(server, REJECTED)[0].endswith("ConfigMap.immutable of type bool")


def test_404_of_something_else_than_the_object(server: Server, http: httpx2.Client) -> None:
    headers = {"Content-Type": "application/apply-patch+yaml"}
    http.patch("/api/v1/namespaces/absent/configmaps/a?fieldManager=a", json=config_map("a"), headers=headers)
    http.get("/apis/example.com/v1/namespaces/default/absent/a/status")
    namespace, crd = facts(server, REJECTED)
    assert namespace.endswith('namespaces "absent" not found')
    assert crd.endswith("nothing was served at /apis/example.com/v1/namespaces/default/absent/a/status")


def test_requests_for_lacking_alpha_apis_are_named(server: Server, http: httpx2.Client) -> None:
    http.get("/apis/lifecycle.k8s.io/v1alpha1")
    http.get("/apis/resource.k8s.io/v1alpha3/devicetaintrules")
    (line,) = facts(server, "serves alpha APIs")
    assert line.startswith("lifecycle.k8s.io/v1alpha1, resource.k8s.io/v1alpha3/devicetaintrules (404;")


def test_events_that_differ_only_in_their_object_are_counted(server: Server, http: httpx2.Client) -> None:
    for name in ("red", "blue"):
        subject = {"kind": "Kite", "namespace": "default", "name": name}
        event = {"metadata": {"name": name}, "type": "Warning", "involvedObject": subject, "message": f"{name} fell"}
        http.post("/api/v1/namespaces/default/events", json=event)
    assert facts(server, " Event from ") == [
        "Kite default/blue and 1 more: Warning Event from operator, 2 times: blue fell"
    ]


def test_events_with_different_error_codes_stay_apart(server: Server, http: httpx2.Client) -> None:
    for name, message in (
        ("red", '{"code":404} in 412ms'),
        ("blue", '{"code":409} in 3ms'),
        ("tan", '{"code":404} in 5ms'),
    ):
        subject = {"kind": "Kite", "namespace": "default", "name": name}
        event = {"metadata": {"name": name}, "type": "Warning", "involvedObject": subject, "message": message}
        http.post("/api/v1/namespaces/default/events", json=event)
    assert facts(server, " Event from ") == [
        'Kite default/blue: Warning Event from operator: {"code":409} in 3ms',
        'Kite default/tan and 1 more: Warning Event from operator, 2 times: {"code":404} in 5ms',
    ]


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
    assert facts(server, " Event from ") == [
        "Kite default/a: Error Event from operator, 2 times: Failed: Will retry. ... KeyError: 'a'",
        "Kite default/a: Warning Event from operator, 5 times: Failed: no wind",
    ]


def test_provoked_rejection_is_a_fact_too(server: Server) -> None:
    with pytest.raises(Rejected):
        server.apply(kite(lines="two"))
    assert facts(server, REJECTED)[0].startswith("422 create kites.example.com default/a by crdkit-testing")


def test_short_names_are_not_removed_from_the_words_of_equal_facts(server: Server, http: httpx2.Client) -> None:
    for name in ("a", "b", "c"):
        subject = {"kind": "Kite", "namespace": "default", "name": name}
        event = {"metadata": {"name": name}, "type": "Warning", "involvedObject": subject}
        http.post("/api/v1/namespaces/default/events", json=event | {"message": f"cannot reach database {name}-db"})
        http.post(KITES, json=kite(name, lines="two"))
    for heading in ("Event", REJECTED):
        (line,) = facts(server, heading)
        assert " and 2 more" in line


def test_failed_conversion_is_the_cause_of_a_429(server: Server, http: httpx2.Client) -> None:
    old_kites = KITES.replace("/v1/", "/v1beta1/")
    server.apply(kite())
    server.webhooks.convert("Kite", lambda obj, version: obj["tail"])
    assert http.get(old_kites).status_code == 429
    cause = r"429 list .*: cannot read default/a from storage: conversion webhook for .*KeyError: 'tail'"
    assert facts(server, cause)
    server.reset()
    server.apply(CRD)
    assert http.get(old_kites).json()["items"] == []


def test_dependent_with_a_wrong_api_version_is_not_collected(server: Server) -> None:
    server.apply(kite())
    owner = {"apiVersion": "v1", "kind": "Kite", "name": "a", "uid": server.get("Kite", "a")["metadata"]["uid"]}
    server.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "b", "ownerReferences": [owner]}})
    assert facts(server, "not garbage collected") == []
    server.delete("Kite", "a")
    (line,) = wait_until(lambda: facts(server, "not garbage collected"))
    assert line == (
        "Secret default/b: not garbage collected after its owner was deleted, since its ownerReference has "
        'the kind "Kite" and the apiVersion "v1", which are not served together'
    )


def test_forbidden_request_names_the_missing_rule_also_after_it_is_granted(server: Server, http: httpx2.Client) -> None:
    for name in "ab":
        http.post(CONFIG_MAPS, json=config_map(name), headers=AS_OPERATOR)
    http.get("/apis/apps/v1/deployments", headers=AS_OPERATOR)
    server.apply(ROLE % "[]")
    http.post(CONFIG_MAPS, json=config_map("a"), headers=AS_OPERATOR)
    assert facts(server) == [
        (
            "403 create ConfigMap in default by operator, 2 times (a later create was authorized): "
            'default:operator lacked {apiGroups: [""], resources: [configmaps], verbs: [create]}'
        ),
        (
            "403 list Deployment by operator: system:serviceaccount:default:operator lacked "
            "{apiGroups: [apps], resources: [deployments], verbs: [list]} in a ClusterRole"
        ),
    ]


def test_rejection_is_shown_although_another_patch_follows(server: Server, http: httpx2.Client) -> None:
    server.apply(KITE)
    http.patch(f"{KITES}/a", json={"spec": {"lines": "two"}}, headers=MERGE)
    http.patch(f"{KITES}/a", json={"metadata": {"annotations": {"retries": "1"}}}, headers=MERGE)
    assert printed(server)[1].startswith("422 patch Kite default/a by operator (a later patch succeeded): spec.lines")


def test_create_whose_name_was_not_read_is_followed_by_any_other(server: Server, http: httpx2.Client) -> None:
    server.faults.fail(500, verb="create")
    assert [http.post(CONFIG_MAPS, json=config_map("a")).status_code for _ in range(2)] == [500, 201]
    assert "500 create ConfigMap in default by operator (injected; a later create succeeded)" in printed(server)[1]


def test_dry_run_is_marked_and_is_no_later_success(server: Server, http: httpx2.Client) -> None:
    server.apply(KITE)
    http.patch(f"{KITES}/a", json={"spec": {"color": 1}}, headers=MERGE)
    http.patch(f"{KITES}/a?dryRun=All", json={}, headers=MERGE)
    http.patch(f"{KITES}/a?dryRun=All", json={"spec": {"lines": "two"}}, headers=MERGE)
    assert [line.partition(":")[0] for line in facts(server)] == [
        "422 patch Kite default/a by operator",
        "422 patch Kite default/a by operator (dry run)",
    ]


def test_conflicts_name_the_write_that_they_lost_against(server: Server, http: httpx2.Client) -> None:
    (outdated,) = server.apply(KITE)
    http.patch(f"{KITES}/a/status", json={"status": {"phase": "Up"}}, headers=MERGE)
    http.put(f"{KITES}/a", json=outdated | {"spec": {"lines": 3}})
    preconditions = {"resourceVersion": outdated["metadata"]["resourceVersion"]}
    http.request("DELETE", f"{KITES}/a", json={"preconditions": preconditions})
    http.post(KITES, json=kite())
    assert http.put(f"{KITES}/a", json=server.get("Kite", "a") | {"spec": {"color": "red"}}).is_success
    winner = "lost against patch /status by operator at T (status.phase)"
    assert set(printed(server)[1:]) == {
        f"409 update Kite default/a by operator (a later update succeeded): {winner}",
        f"409 delete Kite default/a by operator: {winner}",
        "409 create Kite default/a by operator: already created by crdkit-testing at T",
    }


def test_missing_object_says_what_became_of_it(server: Server, http: httpx2.Client) -> None:
    server.apply([config_map("web-config"), config_map("old")])
    http.delete(f"{CONFIG_MAPS}/old", headers={"User-Agent": "cleaner"})
    for name in ("old", "web"):
        http.get(f"{CONFIG_MAPS}/{name}")
    assert printed(server)[1:] == [
        "404 get ConfigMap default/web by operator: nobody has created it since the server was reset; there was web-config",
        "404 get ConfigMap default/old by operator: it was deleted by cleaner at T",
    ]


def test_object_from_before_a_reset_is_not_denied(server: Server, http: httpx2.Client) -> None:
    server.apply(config_map("a"))
    server.reset()
    http.get(f"{CONFIG_MAPS}/a")
    assert printed(server)[1].endswith("nobody has created it since the server was reset")


def test_object_from_before_a_restart_is_not_denied() -> None:
    with Server() as server:
        server.request("GET", f"{CONFIG_MAPS}/a")
        assert printed(server)[1].endswith("nobody has created it since the trace began")


def test_event_about_a_cluster_scoped_object_has_no_namespace(server: Server, http: httpx2.Client) -> None:
    subject = {"kind": "Namespace", "namespace": "default", "name": "example-2"}
    event = {"metadata": {"name": "a"}, "type": "Warning", "involvedObject": subject, "message": "failed"}
    assert http.post("/api/v1/namespaces/default/events", json=event).is_success
    assert facts(server) == ["Namespace example-2: Warning Event from operator: failed"]


def test_object_for_an_owner_that_was_just_deleted_comes_last(server: Server, http: httpx2.Client) -> None:
    http.post(KITES, json=kite(lines="two"))
    (owner,) = server.apply(KITE)
    server.delete("Kite", "a")
    server.apply(config_map("a", ownerReferences=reference(owner)))
    wait_until(lambda: facts(server, "garbage collected"))
    assert "garbage collected" in printed(server)[-1]


def test_controllers_that_do_not_run() -> None:
    with Server(controllers=False) as server:
        _, owner = server.apply([CRD, KITE])
        server.apply([config_map("a", ownerReferences=reference(owner)), deployment()])
        server.delete("Kite", "a")
        assert facts(server) == [
            "ConfigMap default/a: the owner was deleted, but no garbage collector runs without --controllers",
            (
                "Deployment default/web: no controller or kubelet writes its status without --simulate "
                "(in pytest, crdkit_simulate)"
            ),
        ]
        assert printed(server)[1].endswith(
            ". Also: the owner was deleted, but no garbage collector runs without --controllers"
        )


def test_pod_of_a_rollout_that_was_undone_is_given_with_its_successor(cluster: Server) -> None:
    cluster.apply(deployment())
    cluster.wait_for("Deployment", "web", "Available")
    cluster.apply(deployment(image="UPPER"))
    wait_until(lambda: facts(cluster, "not ready at the end"))
    cluster.apply(deployment())
    wait_until(lambda: len(cluster.list("pods")) == 1)
    (line,) = facts(cluster, "not ready")
    assert line.startswith("Deployment default/web: a pod was not ready when it was deleted (another was ready later)")


def test_assumptions_of_the_simulation_name_their_rules(cluster: Server) -> None:
    cluster.apply(deployment(command=["/bin/false"], readinessProbe={"tcpSocket": {"port": 80}}))
    cluster.wait_for("Deployment", "web", "Available")
    name = cluster.list("pods")[0]["metadata"]["name"]
    cluster.delete("Pod", name)
    cluster.wait_for_deletion("Pod", name)
    for pattern in ("probes pass without running; ", "The command of a container", "ImagePullBackOff", "shutdown="):
        assert len(facts(cluster, pattern)) == 1


def test_wait_shows_the_writes_that_had_no_effect(server: Server, http: httpx2.Client) -> None:
    server.apply(KITE)
    http.patch(f"{KITES}/a", content=b"{}", headers=MERGE)
    http.patch(f"{KITES}/a/status", json={"metadata": {"resourceVersion": "1"}, "status": {"a": 1}}, headers=MERGE)
    with pytest.raises(WaitTimeout):
        server.wait_for("Kite", "a", "Ready", timeout=0)
    heading, headline, *details = printed(server)[:6]
    assert heading == "Waited for:"
    assert re.fullmatch(r"Kite default/a: the test waited [\d.]+s for the condition Ready, and failed", headline)
    assert details == [
        "created with spec.lines = 2 (create by crdkit-testing)",
        "changed nothing, since the patch was empty (patch by operator)",
        "rejected with 409: status.a = 1 (patch /status by operator)",
        "The object was not written during the wait. No watch received the last change.",
    ]


def test_wait_for_a_misspelled_name_shows_an_object_of_the_checkpoint() -> None:
    with Server() as server:
        server.apply(config_map("blue-order"))
        server.checkpoint()
        server.reset()
        with pytest.raises(WaitTimeout):
            server.wait_for("ConfigMap", "blue-ordr", timeout=0.1)
        assert printed(server)[2:] == [
            "The object was missing: nobody has created it since the server was reset.",
            "These differ only in name or namespace: blue-order.",
        ]


@pytest.mark.parametrize(
    ("selector", "ending"),
    [
        ("", "The last change reached a watch of operator."),
        ("app=db", "No watch received the last change; operator began to watch in default with app=db earlier."),
    ],
)
def test_wait_says_which_watch_has_received_the_last_change(
    server: Server, http: httpx2.Client, selector: str, ending: str
) -> None:
    with http.stream("GET", KITES, params={"watch": "true", "labelSelector": selector}):
        server.apply(KITE)
        time.sleep(0.1)
        with pytest.raises(WaitTimeout):
            server.wait_for("Kite", "a", "Ready", timeout=0)
        assert printed(server)[-1].endswith(ending)


def test_watch_of_one_object_is_a_wait(server: Server, http: httpx2.Client) -> None:
    server.apply(KITE)
    http.get(KITES, params={"watch": "true", "fieldSelector": "metadata.name=a", "timeoutSeconds": "1"})
    assert re.fullmatch(r"Kite default/a: watched for [\d.]+s by operator", printed(server)[1])


def test_wait_for_a_request_shows_its_object(server: Server) -> None:
    server.apply(KITE)
    with pytest.raises(WaitTimeout):
        server.wait_for_request(verb="patch", kind="Kite", name="a", timeout=0)
    assert "created with spec.lines = 2" in printed(server)[2]


def test_object_that_changes_once_a_second_is_not_idle(server: Server, http: httpx2.Client) -> None:
    def stamp() -> None:
        while not is_over.wait(1.1):
            http.patch(f"{KITES}/a/status", json={"status": {"time": time.time()}}, headers=MERGE)

    server.apply(KITE)
    is_over = threading.Event()
    operator = threading.Thread(target=stamp)
    operator.start()
    try:
        with pytest.raises(WaitTimeout):
            server.wait_until_idle(timeout=1)
    finally:
        is_over.set()
        operator.join()
    assert re.match(r"Kite default/a: the test waited .* for clients to stop writing", printed(server)[1])


def test_loop_that_generates_names_is_described_by_its_list(server: Server, http: httpx2.Client) -> None:
    def create() -> None:
        while not is_over.wait(0.1):
            http.post(KITES, json=kite() | {"metadata": {"generateName": "loop-"}})

    http.post(KITES, json=kite())
    is_over = threading.Event()
    operator = threading.Thread(target=create)
    operator.start()
    try:
        with pytest.raises(WaitTimeout):
            server.wait_until_idle(timeout=0.3)
    finally:
        is_over.set()
        operator.join()
    assert printed(server)[1].startswith("the list of Kite in default: the test waited")
    assert "default/loop-" in printed(server)[2]


def test_cleanup_does_not_displace_what_was_not_simulated() -> None:
    with Server(controllers=False) as server:
        _, owner, _ = server.apply([CRD, KITE, deployment()])
        server.apply(config_map("a", ownerReferences=reference(owner)))
        server.delete("Kite", "a")
        (line,) = (line for line in printed(server) if line.startswith("Not simulated: "))
        assert "without --simulate" in line.partition("Also")[0]


def test_loop_over_the_methods_of_the_server_is_a_wait(server: Server) -> None:
    for _ in range(10):
        server.list("Kite", labels="app=web")
        time.sleep(0.1)
    assert printed(server)[1].startswith("the list of kites.example.com in default with app=web: read 10 times")


def test_wait_that_is_interrupted_is_recorded(server: Server) -> None:
    server.apply(KITE)
    with pytest.raises(ZeroDivisionError):
        server.wait_for("Kite", "a", lambda _: 1 / 0)
    assert printed(server)[1].endswith("for a predicate, and failed")


def test_dry_run_in_the_body_of_a_deletion(server: Server, http: httpx2.Client) -> None:
    http.request("DELETE", f"{KITES}/a", json={"dryRun": ["All"]})
    assert " by operator (dry run): " in printed(server)[1]


def test_every_field_that_a_gate_has_dropped_is_named() -> None:
    with Server(kube_version="1.34", controllers=False) as server:
        workload = deployment()
        spec = workload["spec"]["template"]["spec"]
        spec |= {"hostnameOverride": "a", "volumes": [{"name": "a", "image": {"reference": "a"}}]}
        spec["containers"][0]["lifecycle"] = {"stopSignal": "SIGTERM"}
        server.apply([workload, workload | {"metadata": {"name": "other"}}])
        (line,) = (line for line in printed(server) if line.startswith("Dropped, since a feature gate is off: "))
    assert line.count("Deployment ") == 3
    assert "Deployment spec.template.spec.hostnameOverride (HostnameOverride)" in line
    assert re.search(r"image \(ImageVolume\)", line)
    assert re.search(r"stopSignal \(ContainerStopSignals\)", line)


def test_a_pod_without_a_program_is_said_to_have_none(cluster: Server) -> None:
    cluster.apply(deployment())
    cluster.wait_for("Deployment", "web", "Available")
    assert "a container without --exec runs no program" in printed(cluster)[-1]
    assert not any("feature gate" in line for line in printed(cluster))


@pytest.mark.parametrize(
    ("steps", "shown"),
    [
        ("get child, get parent, delete parent", ["child", "parent"]),
        ("get child, get other, delete other, get parent, delete parent, get parent", ["child", "parent"]),
        ("get child, get parent, get parent, delete parent", ["parent"]),
        ("get child, delete other, get parent", ["parent"]),
    ],
)
def test_a_cleanup_does_not_replace_the_last_read(
    server: Server, http: httpx2.Client, steps: str, shown: list[str]
) -> None:
    server.apply([config_map(name) for name in ("child", "other", "parent")])
    for verb, name in map(str.split, steps.split(", ")):
        http.request(verb, f"{CONFIG_MAPS}/{name}")
    assert re.findall(r"ConfigMap default/(\w+): the last read", server.summary()) == shown
