"""The log, exec, attach and portforward subresources of a pod on a Node with a kubelet of its own."""

import base64
import json
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from crdkit.testing import Server, User
from scripts.support.client import Client
from tests.support.apiserver.extension_server import (
    SERVICE,
    ExtensionServer,
    Handler,
    echo_in_upper_case,
    extension_server,
)
from tests.support.simulation.programs import resource
from tests.support.websocket import Frame, Opcode, WebSocketClient

pytestmark = pytest.mark.slow

PODS = "/api/v1/namespaces/default/pods"


@pytest.fixture(scope="module")
def kubelet(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ExtensionServer]:
    with extension_server(tmp_path_factory.mktemp("kubelet")) as kubelet:
        yield kubelet


@pytest.fixture(scope="module")
def server(kubelet: ExtensionServer) -> Iterator[Server]:
    addresses = [{"type": "Hostname", "address": "node.invalid"}, {"type": "InternalIP", "address": "127.0.0.1"}]
    with Server(controllers=False, tokens={"reader": User("reader")}) as server:
        for name, port in (("real", kubelet.server_port), ("down", 1), ("fake", 0)):
            status = {"addresses": addresses, "daemonEndpoints": {"kubeletEndpoint": {"Port": port}}}
            server.request("POST", "/api/v1/nodes", {"metadata": {"name": name}, "status": status})
            spec = {"nodeName": name, "containers": [{"name": "app", "image": "app"}]}
            server.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})
        yield server


def test_a_log_comes_from_the_kubelet_which_gets_no_credentials(server: Server, kubelet: ExtensionServer) -> None:
    path = "/containerLogs/default/real/app"
    kubelet.routes[path] = lambda handler: handler.record() and handler.stream(iter([b"one\n", b"two\n"]))
    with closing(Client(server.url, server.token)) as client:
        response = client.request("GET", f"{PODS}/real/log?follow=1&previous=false&tailLines=2&other=x")
    assert (response.status, response.headers["Content-Type"], response.body) == (
        200,
        "text/plain",
        {"text": "one\ntwo\n"},
    )
    request = kubelet.last_request(path)
    assert (request.target, set(request.headers)) == (
        f"{path}?follow=true&tailLines=2",
        {"host", "user-agent", "connection"},
    )
    assert server.request("GET", f"{PODS}/real/log") == (200, "one\ntwo\n")
    with WebSocketClient(f"{server.url}{PODS}/real/log", server.token) as socket:
        first, *frames = socket.receive_until_close()
        assert first == Frame(Opcode.BINARY, b"")
        assert b"".join(frame.data for frame in frames) == b"one\ntwo\n"


def test_a_kubelet_s_error_becomes_a_status(server: Server, kubelet: ExtensionServer) -> None:
    kubelet.routes["/containerLogs/default/real/app"] = lambda handler: handler.respond(400, b"waiting to start\n")
    response = server.request("GET", f"{PODS}/real/log")
    assert (response.code, response.body["reason"], response.body["message"]) == (400, "BadRequest", "waiting to start")


@pytest.mark.parametrize(
    ("subresource", "target"),
    [
        (
            "exec?command=a+b&command=c&stdin=true&stdout=1&tty=false",
            "/exec/default/real/app?input=1&output=1&command=a+b&command=c",
        ),
        ("attach?container=app&stderr=true", "/attach/default/real/app?error=1"),
        ("portforward?ports=80&ports=81", "/portForward/default/real?port=80%2C81"),
    ],
)
def test_a_connection_is_upgraded(server: Server, kubelet: ExtensionServer, subresource: str, target: str) -> None:
    path = target.partition("?")[0]
    kubelet.routes[path] = echo_in_upper_case
    with WebSocketClient(f"{server.url}{PODS}/real/{subresource}", server.token, {"Upgrade": "SPDY/3.1"}) as client:
        client.socket.sendall(b"one\nbye\n")
        assert (client.status, client.headers["upgrade"], client.file.read()) == (101, "SPDY/3.1", b"hello\nONE\n")
    request = kubelet.last_request(path)
    assert (request.target, "authorization" in request.headers) == (target, False)


@pytest.mark.parametrize(
    ("path", "code", "message"),
    [
        ("real/exec?command=a", 400, "Upgrade request required"),
        ("real/log?container=../../../configz", 400, "container ../../../configz is not valid for pod real"),
        ("down/log", 500, "error dialing backend: dial tcp 127.0.0.1:1: connect: connection refused"),
        ("fake/log", 501, "pods/log is not available: crdkit runs no nodes or containers"),
    ],
)
def test_requests_that_reach_no_kubelet(server: Server, path: str, code: int, message: str) -> None:
    response = server.request("GET", f"{PODS}/{path}")
    assert (response.code, response.body["message"]) == (code, message)


def test_exec_over_a_websocket_needs_the_permission_to_create(server: Server) -> None:
    rbac = {"apiVersion": "rbac.authorization.k8s.io/v1", "metadata": {"name": "reader"}}
    server.apply(rbac | {"kind": "Role", "rules": [{"apiGroups": [""], "resources": ["pods/exec"], "verbs": ["get"]}]})
    subjects = [{"kind": "User", "name": "reader"}]
    server.apply(rbac | {"kind": "RoleBinding", "roleRef": {"kind": "Role", "name": "reader"}, "subjects": subjects})
    with WebSocketClient(f"{server.url}{PODS}/real/exec?command=a&stdout=1", "reader") as client:
        assert (client.status, b"cannot create resource" in client.body()) == (403, True)


def test_a_connection_whose_options_a_webhook_changes_is_rejected(tmp_path: Path) -> None:
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CONNECT"], "resources": ["pods/exec"]}

    def replace_command(handler: Handler) -> None:
        review = json.loads(handler.record().body)
        patch = base64.b64encode(b'[{"op": "replace", "path": "/command", "value": ["true"]}]').decode()
        response = {"uid": review["request"]["uid"], "allowed": True, "patchType": "JSONPatch", "patch": patch}
        handler.respond(200, review | {"response": response})

    with Server(controllers=False) as server, extension_server(tmp_path) as hook:
        hook.routes["/"] = replace_command
        spec = hook.api_service()["spec"]
        webhook = {"name": "a.example.com", "rules": [rule], "sideEffects": "None", "admissionReviewVersions": ["v1"]}
        webhook["clientConfig"] = {"service": spec["service"], "caBundle": spec["caBundle"]}
        kind = "MutatingWebhookConfiguration"
        server.apply([SERVICE, resource(kind, "a", "admissionregistration.k8s.io/v1", webhooks=[webhook])])
        response = server.request("POST", f"{PODS}/a/exec?command=rm")
    assert response.code == 500
    assert response.body["message"].endswith("admission has made to the options of a connection")


def test_a_denial_with_status_501_does_not_reach_the_kubelet(server: Server, kubelet: ExtensionServer) -> None:
    def deny(handler: Handler) -> None:
        review = json.loads(handler.record().body)
        response = {"uid": review["request"]["uid"], "allowed": False, "status": {"code": 501}}
        handler.respond(200, review | {"response": response})

    kubelet.routes |= {"/": deny, "/exec/default/real/app": echo_in_upper_case}
    spec = kubelet.api_service()["spec"]
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CONNECT"], "resources": ["pods/exec"]}
    webhook = {"name": "a.example.com", "rules": [rule], "sideEffects": "None", "admissionReviewVersions": ["v1"]}
    webhook["clientConfig"] = {"service": spec["service"], "caBundle": spec["caBundle"]}
    kind = "ValidatingWebhookConfiguration"
    server.apply([SERVICE, resource(kind, "a", "admissionregistration.k8s.io/v1", webhooks=[webhook])])
    with WebSocketClient(f"{server.url}{PODS}/real/exec?command=a&stdout=1", server.token) as client:
        server.delete(kind, "a")
        assert client.status == 501
