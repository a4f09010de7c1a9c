"""Authentication, authorization and the defenses against other web sites."""

import pytest

from scripts.support.waiting import wait_until
from tests.support.console.ui_process import bearer

pytestmark = pytest.mark.slow

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
RBAC = "/apis/rbac.authorization.k8s.io/v1/namespaces/default"


@pytest.mark.parametrize("credential", [None, "wrong", " leading-space"])
@pytest.mark.parametrize(
    "route",
    [
        "GET /apis",
        "GET /api/v1/secrets",
        "GET /console/session",
        "GET /console/changes",
        "POST /console/session",
        "POST /console/tools",
    ],
)
def test_data_needs_a_session(ui, route, credential) -> None:
    assert ui.http.request(*route.split(), headers=credential and bearer(credential)).status_code == 401


def test_link_signs_in_once_without_exposing_the_token(ui) -> None:
    code = bearer(ui.link.partition("#code=")[2])
    assert ui.http.get("/apis", headers=code).status_code == 401
    first, second = (ui.http.post("/console/session", headers=code) for _ in range(2))
    assert (first.json()["user"], second.status_code) == ("admin", 401)
    assert ui.token not in ui.output + first.text
    assert "set-cookie" not in first.headers


def test_session_only_reads_and_ends_on_sign_out(ui) -> None:
    session = bearer(ui.sign_in())
    assert ui.http.get(CONFIG_MAPS, headers=session).headers["cache-control"] == "no-store"
    assert ui.api.get(CONFIG_MAPS, headers=session).status_code == 401
    for method in ("POST", "PUT", "PATCH", "DELETE"):
        assert ui.http.request(method, CONFIG_MAPS, headers=session).status_code == 405
    ui.http.delete("/console/session", headers=session)
    assert ui.http.get(CONFIG_MAPS, headers=session).status_code == 401


def test_rbac_and_token_revocation_apply(ui) -> None:
    session = bearer(ui.sign_in(ui.viewer_token("viewer")))
    assert ui.http.get(CONFIG_MAPS, headers=session).status_code == 200
    assert ui.http.get("/api/v1/secrets", headers=session).status_code == 403
    assert ui.http.post("/console/tools", headers=session).status_code == 403
    ui.api.delete("/api/v1/namespaces/default/serviceaccounts/viewer").raise_for_status()
    assert ui.http.get(CONFIG_MAPS, headers=session).status_code == 401


def get_changes(ui, session: str, resource: str, **query):
    return ui.http.get(
        "/console/changes", params={"version": "v1", "resource": resource, **query}, headers=bearer(session)
    )


def test_changes_name_their_writer_and_reason(ui) -> None:
    owner = {"apiVersion": "v1", "kind": "Secret", "name": "gone", "uid": "1"}
    ui.create(f"{CONFIG_MAPS}?fieldManager=tool", "orphan", {"ownerReferences": [owner]})
    ui.create(CONFIG_MAPS, "orphan-2")
    wait_until(lambda: ui.api.get(f"{CONFIG_MAPS}/orphan").status_code == 404)
    deletion, creation = get_changes(ui, ui.sign_in(), "configmaps", namespace="default", name="orphan").json()["items"]
    assert (creation["client"], creation["action"], creation["before"]) == ("tool (admin)", "create", None)
    assert (deletion["before"], deletion["after"]) == (creation["after"], None)
    assert "generic-garbage-collector" in deletion["client"]
    assert "gone" in deletion["reason"]


def test_changes_need_list_and_watch_in_their_namespace(ui) -> None:
    session = ui.sign_in(ui.viewer_token("historian"))
    ui.create("/api/v1/namespaces", "default-2")
    for namespace in ("default", "default-2"):
        ui.create(f"/api/v1/namespaces/{namespace}/configmaps", "history")
    changes = get_changes(ui, session, "configmaps", namespace="default").json()["items"]
    assert {(change["after"] or change["before"])["metadata"]["namespace"] for change in changes} == {"default"}
    for resource, namespace in (("configmaps", ""), ("configmaps", "default-2"), ("secrets", "default")):
        assert get_changes(ui, session, resource, namespace=namespace).status_code == 403
    for verb in ("list", "watch"):
        ui.patch(f"{RBAC}/roles/historian", rules=[{"apiGroups": [""], "resources": ["configmaps"], "verbs": [verb]}])
        assert get_changes(ui, session, "configmaps", namespace="default").status_code == 403


def test_role_does_not_reveal_changes_outside_its_namespace(ui) -> None:
    session = ui.sign_in(ui.viewer_token("local-admin"))
    ui.patch(f"{RBAC}/roles/local-admin", rules=[{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}])
    assert get_changes(ui, session, "secrets", namespace="default").status_code == 200
    assert get_changes(ui, session, "nodes", namespace="default").status_code == 403
    unstored = {"group": "authorization.k8s.io", "namespace": "default"}
    assert get_changes(ui, session, "localsubjectaccessreviews", **unstored).status_code == 404


@pytest.mark.parametrize(
    ("headers", "code"),
    [
        ({"Host": "localhost:9000", "Origin": "http://localhost:9000"}, 200),
        ({"Host": "[::1]"}, 200),
        ({"Host": "evil.example:80", "Origin": "http://evil.example:80"}, 403),
        ({"Host": "127.0.0.1.evil.example"}, 403),
        ({"Host": "localhost:80@evil.example"}, 403),
        ({"Origin": "http://127.0.0.1:1"}, 403),
        ({"Origin": "null"}, 403),
    ],
)
def test_host_and_origin_are_checked(ui, headers, code) -> None:
    for path in ("/", CONFIG_MAPS):
        assert ui.http.get(path, headers=headers | bearer(ui.sign_in())).status_code == code


def test_page_has_a_strict_policy_with_a_fresh_nonce(ui) -> None:
    first, second = (ui.http.get("/").headers["content-security-policy"] for _ in range(2))
    assert first != second
    assert first.startswith("default-src 'none'; script-src 'self';")
    assert "unsafe" not in first


@pytest.mark.parametrize("path", ["/%2e%2e/gateway.py", "/index.html", "/metrics", "/%ff"])
def test_other_paths_are_not_served(ui, path) -> None:
    assert ui.http.get(path, headers=bearer(ui.sign_in())).status_code == 404


@pytest.mark.parametrize(("size", "code"), [(10, 400), (3 * 1024 * 1024 + 1, 413)])
def test_bad_tool_request_is_rejected(ui, size, code) -> None:
    assert ui.http.post("/console/tools", headers=bearer(ui.sign_in()), content=b"\n" * size).status_code == code
