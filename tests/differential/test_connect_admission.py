"""Webhooks and policies see the requests for exec, attach, portforward and proxy in the same way on both servers."""

import json
from collections.abc import Iterator
from contextlib import closing
from typing import Any

import pytest

from scripts.differential.servers import Server
from scripts.support.client import Client
from scripts.support.waiting import wait_until
from tests.support.apiserver.extension_server import SERVICE, ExtensionServer, Handler, extension_server

pytestmark = pytest.mark.slow

ADMISSION = "/apis/admissionregistration.k8s.io/v1"
DEFAULT = "/api/v1/namespaces/default"
NOT_PORTS = "cannot convert to []int32"
RULE = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CONNECT"], "resources": ["*/*"]}


def create(client: Client, path: str, obj: dict[str, Any]) -> None:
    assert client.request("POST", path, json.dumps(obj).encode(), {"Content-Type": "application/json"}).status == 201


def review(handler: Handler) -> None:
    """Allow every request to a mutating webhook, and deny every one to a validating webhook."""
    request = json.loads(handler.record().body)["request"]
    response = {"uid": request["uid"], "allowed": handler.path.startswith("/mutate")}
    handler.respond(200, {"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response})


def configuration(name: str, server: ExtensionServer, path: str, **fields: Any) -> dict[str, Any]:
    service = {"namespace": "default", "name": "kites", "port": server.server_port, "path": path}
    webhook = {
        "name": f"{name}.example.com",
        "clientConfig": {"service": service, "caBundle": server.ca.ca_bundle},
        "rules": [RULE],
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
    }
    return {"metadata": {"name": name}, "webhooks": [webhook | fields]}


@pytest.fixture(scope="module")
def admin(server: Server) -> Iterator[Client]:
    with closing(Client(server.url, "admintoken")) as client:
        yield client


@pytest.fixture(scope="module")
def webhooks(admin: Client, tmp_path_factory: pytest.TempPathFactory) -> Iterator[ExtensionServer]:
    with extension_server(tmp_path_factory.mktemp("webhooks")) as server:
        server.routes |= dict.fromkeys(("/mutate", "/validate", "/selected"), review)
        create(admin, f"{DEFAULT}/services", SERVICE)
        mutating = f"{ADMISSION}/mutatingwebhookconfigurations"
        selector = {"matchExpressions": [{"key": "exempt", "operator": "DoesNotExist"}]}
        create(admin, mutating, configuration("selected", server, "/selected", objectSelector=selector))
        create(admin, mutating, configuration("mutate", server, "/mutate"))
        create(admin, f"{ADMISSION}/validatingwebhookconfigurations", configuration("deny", server, "/validate"))
        wait_until(lambda: admin.request("POST", f"{DEFAULT}/pods/a/exec").status == 400 and len(server.received) > 1)
        yield server


@pytest.mark.parametrize(
    ("method", "target", "options"),
    [
        ("POST", "pods/a/exec", {"kind": "PodExecOptions", "command": None}),
        (
            "GET",
            "pods/a/exec?command=ls&command=-l&container=b&stdin=0&stdout=true&tty=1&other=x",
            {"kind": "PodExecOptions", "stdout": True, "tty": True, "container": "b", "command": ["ls", "-l"]},
        ),
        ("POST", "pods/a/attach?stderr=true&command=ls", {"kind": "PodAttachOptions", "stderr": True}),
        ("POST", "pods/a/portforward", {"kind": "PodPortForwardOptions"}),
        ("GET", "pods/a/portforward?ports=80,81&ports=82", {"kind": "PodPortForwardOptions", "ports": [80, 81, 82]}),
        ("PUT", "pods/a:80/proxy/b/c/?d=e", {"kind": "PodProxyOptions", "path": "/b/c/"}),
        ("DELETE", "services/a/proxy/b", {"kind": "ServiceProxyOptions", "path": "/b"}),
        ("GET", "services/a/proxy/", {"kind": "ServiceProxyOptions", "path": "/"}),
        ("GET", "services/a/proxy", {"kind": "ServiceProxyOptions"}),
    ],
)
def test_webhooks_get_the_options_before_the_object_is_looked_up(
    admin: Client, webhooks: ExtensionServer, method: str, target: str, options: dict[str, Any]
) -> None:
    webhooks.received.clear()
    response = admin.request(method, f"{DEFAULT}/{target}")
    message = 'admission webhook "deny.example.com" denied the request without explanation'
    assert (response.status, response.body["message"]) == (400, message)
    assert [request.target.partition("?")[0] for request in webhooks.received] == ["/mutate", "/validate"]
    plural, name, subresource = target.partition("?")[0].split("/")[:3]
    kind = {"group": "", "version": "v1", "kind": options["kind"]}
    resource = {"group": "", "version": "v1", "resource": plural}
    for received in webhooks.received:
        request = json.loads(received.body)["request"]
        del request["uid"]
        assert request.pop("userInfo")["username"] == "admin"
        assert request == {
            "kind": kind,
            "resource": resource,
            "subResource": subresource,
            "requestKind": kind,
            "requestResource": resource,
            "requestSubResource": subresource,
            "name": name,
            "namespace": "default",
            "operation": "CONNECT",
            "object": options | {"apiVersion": "v1"},
            "oldObject": None,
            "dryRun": False,
            "options": None,
        }


@pytest.mark.parametrize(
    ("target", "status", "message"),
    [
        ("pods/a/log", 404, 'pods "a" not found'),
        ("pods/a/exec?dryRun=All", 400, "dryRun is not supported"),
        ("pods/a/portforward?ports=80,x", 400, f'{NOT_PORTS}: strconv.ParseUint: parsing "x": invalid syntax'),
        ("pods/a/portforward?ports=65536", 400, f'{NOT_PORTS}: strconv.ParseUint: parsing "65536": value out of range'),
    ],
)
def test_requests_that_reach_no_webhook(
    admin: Client, webhooks: ExtensionServer, target: str, status: int, message: str
) -> None:
    webhooks.received.clear()
    response = admin.request("GET", f"{DEFAULT}/{target}")
    assert (response.status, response.body["message"], webhooks.received) == (status, message, [])


@pytest.mark.usefixtures("webhooks")
def test_a_policy_denies_a_command(admin: Client) -> None:
    validation = {"expression": "object.command != ['sh'] || request.operation != 'CONNECT'", "message": "no shells"}
    rule = RULE | {"resources": ["pods/exec"], "resourceNames": ["guarded"]}
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [validation]}
    create(admin, f"{ADMISSION}/validatingadmissionpolicies", {"metadata": {"name": "shell"}, "spec": spec})
    binding = {"metadata": {"name": "shell"}, "spec": {"policyName": "shell", "validationActions": ["Deny"]}}
    create(admin, f"{ADMISSION}/validatingadmissionpolicybindings", binding)
    path = f"{DEFAULT}/pods/guarded/exec?command="
    wait_until(lambda: admin.request("POST", f"{path}sh").status == 422)
    assert admin.request("POST", f"{path}sh").body["message"] == (
        "pods \"guarded\" is forbidden: ValidatingAdmissionPolicy 'shell' with binding 'shell' denied request: no shells"
    )
    assert admin.request("POST", f"{path}ls").body["message"].startswith("admission webhook")
