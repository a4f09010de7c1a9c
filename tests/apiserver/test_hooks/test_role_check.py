"""The check of a user's roles, and the roles that are generated from its requests."""

import json
from contextlib import closing

import pytest
import yaml

from crdkit.apiserver.test_hooks import needs
from crdkit.apiserver.trace import retention
from crdkit.apiserver.trace.trace import TraceOverflow
from crdkit.testing import Server
from scripts.support.client import Client

RBAC = "rbac.authorization.k8s.io"
USER = "system:serviceaccount:ops:operator"
MAPS = "/api/v1/namespaces/default/configmaps"
STREAM = "?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
OWNER = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "a", "uid": "1", "blockOwnerDeletion": True}
READ_PODS = {"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}


@pytest.fixture(scope="module")
def shared():
    with Server(controllers=False) as server:
        for name in ("ops", "test-1", "test-2"):
            server.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
        server.checkpoint()
        yield server


@pytest.fixture
def server(shared):
    shared.reset()
    return shared


def send(server, method, path, body=None, user=USER, **headers):
    headers = {"Impersonate-User": user, "Content-Type": "application/json", **headers} if user else headers
    with closing(Client(server.url, server.token)) as client:
        if "watch" in path:
            return client.watch(path, headers, 0, 1)["status"]
        return client.request(method, path, body and json.dumps(body).encode(), headers).status


def grant(server, *rules, namespace="", name="operator"):
    kind, metadata = "Role" if namespace else "ClusterRole", {"name": name, "namespace": namespace or None}
    server.apply({"apiVersion": f"{RBAC}/v1", "kind": kind, "metadata": metadata, "rules": list(rules)})
    binding = {"roleRef": {"apiGroup": RBAC, "kind": kind, "name": name}, "subjects": [{"kind": "User", "name": USER}]}
    server.apply({"apiVersion": f"{RBAC}/v1", "kind": f"{kind}Binding", "metadata": metadata, **binding})


def operate(server):
    """Send an operator's requests, and return their status codes."""
    child = {"metadata": {"name": "child", "ownerReferences": [OWNER]}}
    role = {"metadata": {"name": "child"}, "rules": [READ_PODS]}
    return [
        send(server, "GET", "/apis"),
        send(server, "GET", f"/api/v1/secrets{STREAM}"),
        send(server, "POST", "/api/v1/namespaces/test-1/configmaps", child),
        send(server, "PUT", "/api/v1/namespaces/test-1/configmaps/child", {"metadata": {"name": "child"}}),
        send(server, "POST", f"/apis/{RBAC}/v1/namespaces/test-2/roles", role),
        send(server, "PUT", "/apis/coordination.k8s.io/v1/namespaces/ops/leases/a", {"metadata": {"name": "a"}}),
        send(server, "GET", "/metrics"),
    ]


def flat(permissions):
    return sorted(f"{permission.verb} {permission.resource} {permission.name}".strip() for permission in permissions)


NEEDED = [
    *("create configmaps", "create leases", "create roles", "delete configmaps", "get /metrics", "get pods"),
    *("list secrets", "update configmaps", "update deployments/finalizers", "update leases", "watch secrets"),
]


def generated(server):
    grant(server, {"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch", "create", "update"]})
    grant(server, {"nonResourceURLs": ["*"], "verbs": ["get"]}, name="urls")
    assert max(operate(server)) < 300
    return list(yaml.safe_load_all(server.minimal_role(user=USER)))


def test_a_generated_role_has_all_that_is_needed_and_no_more(server):
    cluster_role, role = generated(server)
    assert role["metadata"] == {"name": "operator", "namespace": "ops"}
    server.reset()
    grant(server, *cluster_role["rules"])
    grant(server, *role["rules"], namespace="ops")
    assert max(operate(server)) < 300
    check = server.check_role(USER)
    assert (flat(check.used), check.unused, check.missing) == (NEEDED, [], [])


@pytest.mark.slow
def test_each_verb_that_is_removed_is_missing(server):
    rules = [rule for role in generated(server) for rule in role["rules"]]
    single = [
        {**rule, key: [target], "verbs": [verb]}
        for rule in rules
        for key in ("resources", "nonResourceURLs")
        for target in rule.get(key, ())
        for verb in rule["verbs"]
    ]
    assert len(single) == len(NEEDED)
    for removed in single:
        server.reset()
        grant(server, *(rule for rule in single if rule is not removed))
        operate(server)
        target = removed.get("resources") or removed["nonResourceURLs"]
        assert flat(server.check_role(USER).missing) == [f"{removed['verbs'][0]} {target[0]}"]


def test_each_line_names_its_rule_and_its_request(server):
    grant(server, READ_PODS, {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["create"]})
    send(server, "POST", MAPS, {"metadata": {"name": "a", "ownerReferences": [OWNER]}})
    reason = "to set blockOwnerDeletion, with the admission plugin OwnerReferencesPermissionEnforcement"
    assert str(server.check_role(USER)).splitlines() == [
        f"missing: update deployments.apps/finalizers (create {MAPS}, {reason})",
        "unused: get pods (ClusterRole operator, rules[0])",
        f"used: create configmaps (ClusterRole operator, rules[1]; create {MAPS})",
    ]


def test_a_rule_counts_only_for_its_names_and_its_namespace(server):
    grant(server, {**READ_PODS, "resourceNames": ["a", "b"]}, namespace="test-1")
    grant(server, {**READ_PODS, "verbs": ["delete"]}, namespace="ops", name="idle")
    for path in ("test-1/pods/a", "test-1/pods/c", "test-2/pods/a"):
        send(server, "GET", f"/api/v1/namespaces/{path}")
    check = server.check_role(USER)
    assert flat(check.used) == ["get pods a"]
    assert flat(check.unused) == ["delete pods", "get pods b"]
    assert flat(check.missing) == ["get pods", "get pods c"]


def test_escalate_is_used_in_place_of_the_permissions_that_are_granted(server):
    grant(server, {"apiGroups": [RBAC], "resources": ["clusterroles"], "verbs": ["create", "escalate"]})
    assert (
        send(server, "POST", f"/apis/{RBAC}/v1/clusterroles", {"metadata": {"name": "a"}, "rules": [READ_PODS]}) == 201
    )
    check = server.check_role(USER)
    assert (flat(check.used), check.missing) == (["create clusterroles", "escalate clusterroles"], [])


def test_a_user_who_holds_what_it_grants_does_not_need_escalate(server):
    grant(server, {"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]})
    role = {"metadata": {"name": "a"}, "rules": [READ_PODS]}
    assert send(server, "POST", f"/apis/{RBAC}/v1/clusterroles", role) == 201
    (generated_role,) = yaml.safe_load_all(server.minimal_role(user=USER))
    assert [rule["verbs"] for rule in generated_role["rules"]] == [["get"], ["create"]]


def test_a_denied_apply_lacks_create_too(server):
    headers = {"Content-Type": "application/apply-patch+yaml"}
    assert send(server, "PATCH", "/api/v1/namespaces/ops/configmaps/a?fieldManager=a", {"a": 1}, **headers) == 403
    assert flat(server.check_role(USER).missing) == ["create configmaps", "patch configmaps"]


def test_a_websocket_to_a_pod_needs_create_and_impersonation_counts_for_its_sender(server):
    send(server, "GET", "/api/v1/namespaces/default/pods/a/exec")
    assert flat(server.check_role(USER).missing) == ["create pods/exec", "get pods/exec"]
    (role,) = yaml.safe_load_all(server.minimal_role(user="admin"))
    assert role["rules"] == [{"apiGroups": [""], "resources": ["serviceaccounts"], "verbs": ["impersonate"]}]


def test_a_whole_session_outlasts_resets_and_the_recording(server, monkeypatch):
    monkeypatch.setattr(retention, "WINDOW_BYTES", 1)
    send(server, "GET", "/api/v1/nodes", user="lasting")
    server.reset()
    with pytest.raises(LookupError, match="no requests were recorded for lasting"):
        server.check_role("lasting")
    send(server, "GET", MAPS, user="lasting")
    assert flat(server.check_role("lasting").missing) == ["list configmaps"]
    assert flat(server.check_role("lasting", whole_session=True).missing) == ["list configmaps", "list nodes"]


def test_the_check_over_http(server):
    grant(server, READ_PODS)
    send(server, "GET", MAPS)
    response = server.request("GET", f"/crdkit/role/check?user={USER}")
    missing = {"verb": "list", "group": "", "resource": "configmaps", "name": "", "rule": "", "request": f"list {MAPS}"}
    assert (response.body["missing"], len(response.body["unused"]), response.body["used"]) == ([missing], 1, [])
    codes = [
        server.request("GET", f"/crdkit/{path}").code for path in ("role/check", "role/check?user=a", "role?name=a")
    ]
    assert codes == [400, 404, 400]


def test_a_full_ledger_is_an_error(monkeypatch):
    monkeypatch.setattr(needs, "MAX_USES", 1)
    with Server(controllers=False) as server:
        send(server, "GET", MAPS)
        with pytest.raises(TraceOverflow):
            server.check_role(USER)
