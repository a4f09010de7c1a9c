"""Permissions that depend on the content of a write are checked for every verb that can make that write."""

import json
import uuid
from collections.abc import Callable
from typing import Any

import pytest

from crdkit.testing import Server
from tests.support.apiserver.client import Client

pytestmark = pytest.mark.slow

RBAC = "rbac.authorization.k8s.io"
ADMISSION = "admissionregistration.k8s.io"
EVERYTHING = {"rules": [{"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]}]}
AGGREGATED = {"aggregationRule": {"clusterRoleSelectors": [{}]}}
ADMIN = {"roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}}
ALICE = {"subjects": [{"kind": "User", "name": "alice"}]}
MATCH = {"resourceRules": [{"operations": ["CREATE"], "apiGroups": ["x"], "apiVersions": ["v1"], "resources": ["x"]}]}
POLICY = {"matchConstraints": MATCH, "validations": [{"expression": "true"}]}
SECRET_KIND = {"paramKind": {"apiVersion": "v1", "kind": "Secret"}}
BINDING = {"policyName": "missing", "validationActions": ["Deny"]}
SECRET_REF = {"paramRef": {"name": "a", "namespace": "default", "parameterNotFoundAction": "Deny"}}
NOT_HELD = "attempting to grant RBAC permissions not currently held"

Write = Callable[[str, dict[str, Any]], tuple[int, str]]


def collection(obj: dict[str, Any]) -> str:
    namespace = "/namespaces/default" if obj["kind"] in ("Role", "RoleBinding") else ""
    group = "/apis" if "/" in obj["apiVersion"] else "/api"
    return f"{group}/{obj['apiVersion']}{namespace}/{obj['kind'].lower()}s".replace("policys", "policies")


def new_object(kind: str, **fields: Any) -> dict[str, Any]:
    api_version = "v1" if kind == "Namespace" else f"{RBAC if 'Role' in kind else ADMISSION}/v1"
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": uuid.uuid4().hex}, **fields}


@pytest.fixture(scope="module")
def write(http_server: Server) -> Write:
    """Return a function that writes as alice, who may write RBAC and admission objects, and only patch namespaces."""
    rules = [
        {"verbs": ["create", "update", "patch"], "apiGroups": [RBAC, ADMISSION], "resources": ["*"]},
        {"verbs": ["patch"], "apiGroups": [""], "resources": ["namespaces"]},
    ]
    [role] = http_server.apply(new_object("ClusterRole", rules=rules))
    reference = {"kind": "ClusterRole", "name": role["metadata"]["name"]}
    http_server.apply(new_object("ClusterRoleBinding", roleRef=reference, **ALICE))

    def write(verb: str, obj: dict[str, Any]) -> tuple[int, str]:
        path = f"{collection(obj)}/{obj['metadata']['name']}?fieldManager=alice"
        line, content_type = {
            "create": (f"POST {collection(obj)}", "json"),
            "update": (f"PUT {path}", "json"),
            "patch": (f"PATCH {path}", "merge-patch+json"),
            "apply": (f"PATCH {path}&force=true", "apply-patch+yaml"),
        }[verb]
        with Client(http_server) as client:
            client.token = "alice"
            client.request(line, f"Content-Type: application/{content_type}", body=json.dumps(obj).encode())
            code, body = client.read_response()
        return code, json.loads(body).get("message", "")

    return write


@pytest.mark.parametrize(
    ("verb", "exists"), [("create", False), ("apply", False), ("update", True), ("patch", True), ("apply", True)]
)
@pytest.mark.parametrize(
    ("kind", "before", "change", "code", "message"),
    [
        ("Role", {}, EVERYTHING, 403, NOT_HELD),
        ("ClusterRole", {}, EVERYTHING, 403, NOT_HELD),
        ("ClusterRole", {}, AGGREGATED, 403, "must have cluster-admin privileges"),
        ("RoleBinding", ADMIN, ALICE, 403, NOT_HELD),
        ("ClusterRoleBinding", ADMIN, ALICE, 403, NOT_HELD),
        ("ValidatingAdmissionPolicy", {"spec": POLICY}, {"spec": POLICY | SECRET_KIND}, 422, "paramKind: Forbidden"),
        ("ValidatingAdmissionPolicyBinding", {"spec": BINDING}, {"spec": BINDING | SECRET_REF}, 422, "Ref: Forbidden"),
    ],
)
def test_escalation_is_rejected(http_server, write, verb, exists, kind, before, change, code, message) -> None:
    obj = new_object(kind, **before)
    if exists:
        [stored] = http_server.apply(obj)
        if kind == "ValidatingAdmissionPolicy":  # A controller writes its status.
            stored = http_server.wait_for(
                kind, stored["metadata"]["name"], lambda it: it["status"]["observedGeneration"]
            )
        obj["metadata"]["resourceVersion"] = stored["metadata"]["resourceVersion"]
    response = write(verb, obj | change)
    assert response[0] == code
    assert message in response[1]


@pytest.mark.parametrize(("field", "value", "code"), [("finalizers", ["a.b/c"], 200), ("labels", {"a": "b"}, 403)])
def test_only_garbage_collection_fields_of_a_stronger_role_may_change(http_server, write, field, value, code) -> None:
    role = new_object("Role", **EVERYTHING)
    http_server.apply(role)
    role["metadata"][field] = value
    assert write("patch", role)[0] == code


def test_apply_needs_the_create_permission_for_a_new_object(http_server, write) -> None:
    namespace = new_object("Namespace")
    code, message = write("apply", namespace)
    assert (code, 'cannot create resource "namespaces"' in message) == (403, True)
    http_server.apply(namespace)
    assert write("apply", namespace)[0] == 200
