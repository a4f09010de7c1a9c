"""An extension API server gets the same requests, and its clients the same responses, from both servers."""

import http.client
import json
import queue
import ssl
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from scripts.differential.servers import Server
from scripts.support.certificate_authority import CertificateAuthority
from scripts.support.client import Client, Response
from scripts.support.waiting import TIMEOUT, wait_until
from tests.support import certificates
from tests.support.apiserver.extension_server import (
    AGGREGATED,
    API,
    API_SERVICES,
    GROUP,
    OPENAPI_URL,
    RESOURCES,
    SERVICE,
    VERBS,
    ExtensionServer,
    Handler,
    echo_in_upper_case,
    extension_server,
)
from tests.support.websocket import WebSocketClient, token_protocol

pytestmark = pytest.mark.slow

JSON = {"Content-Type": "application/json"}
ADMIN = {
    "x-remote-user": ["admin"],
    "x-remote-uid": ["admin-uid"],
    "x-remote-group": ["system:masters", "system:authenticated"],
}


@pytest.fixture(scope="module")
def pki(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    """Provide the front proxy's CA and the client CA, and certificates that they have signed."""
    files = {}
    for ca, clients in {"proxy-ca": ("proxy", "other-proxy"), "client-ca": ("proxy", "carol")}.items():
        key = ec.generate_private_key(ec.SECP256R1())
        issuer = certificates.name(ca)
        files[ca] = certificates.issue(tmp_path_factory.mktemp(ca), issuer, key, issuer, ca=True)
        for name in clients:
            subject = certificates.name(name, "system:masters")
            files[f"{ca}/{name}"] = certificates.issue(tmp_path_factory.mktemp(name), issuer, key, subject)
    return files


@pytest.fixture(scope="module")
def server_flags(pki: dict[str, Path]) -> list[str]:
    return [
        f"--client-ca-file={pki['client-ca']}",
        f"--proxy-client-cert-file={pki['proxy-ca/proxy']}",
        f"--proxy-client-key-file={pki['proxy-ca/proxy']}",
        f"--requestheader-client-ca-file={pki['proxy-ca']}",
        "--requestheader-allowed-names=proxy",
        "--requestheader-username-headers=X-Remote-User,X-Login",
        "--requestheader-group-headers=X-Remote-Group",
        "--requestheader-extra-headers-prefix=X-Remote-Extra-",
    ]


@pytest.fixture(scope="module")
def admin(server: Server) -> Iterator[Client]:
    with closing(Client(server.url, "admintoken")) as client:
        assert create(client, "/api/v1/namespaces/default/services", SERVICE) == 201
        yield client


@pytest.fixture(scope="module")
def extension(
    admin: Client, pki: dict[str, Path], tmp_path_factory: pytest.TempPathFactory
) -> Iterator[ExtensionServer]:
    with extension_server(tmp_path_factory.mktemp("extension")) as extension:
        extension.trust(pki["proxy-ca"].read_text())
        assert create(admin, API_SERVICES, extension.api_service()) == 201
        wait_until(lambda: admin.request("GET", API).status == 200)
        yield extension


def create(client: Client, path: str, obj: dict[str, Any]) -> int:
    return client.request("POST", path, json.dumps(obj).encode(), JSON).status


def condition(client: Client, name: str) -> tuple[str, str, str]:
    """Return the status, reason and message of an APIService's condition, once it has one."""
    (found,) = wait_until(lambda: client.request("GET", f"{API_SERVICES}/{name}").body["status"].get("conditions"))
    return found["status"], found["reason"], found["message"]


def discovered(client: Client, group: str) -> Any:
    items = client.request("GET", "/apis", headers={"Accept": AGGREGATED}).body["items"]
    return next((item["versions"] for item in items if item["metadata"]["name"] == group), None)


def identity(headers: dict[str, list[str]]) -> dict[str, list[str]]:
    return {name: values for name, values in headers.items() if name.startswith("x-remote-")}


def text_of(response: Response) -> tuple[int, str]:
    return response.status, response.body["text"]


def test_the_settings_of_the_front_proxy_are_published(admin: Client, pki: dict[str, Path]) -> None:
    path = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"
    assert wait_until(lambda: admin.request("GET", path).body.get("data")) == {
        "client-ca-file": pki["client-ca"].read_text(),
        "requestheader-client-ca-file": pki["proxy-ca"].read_text(),
        "requestheader-allowed-names": '["proxy"]',
        "requestheader-username-headers": '["X-Remote-User","X-Login"]',
        "requestheader-group-headers": '["X-Remote-Group"]',
        "requestheader-extra-headers-prefix": '["X-Remote-Extra-"]',
    }


def test_a_request_names_the_user_and_has_neither_credentials_nor_forged_headers(
    server: Server, admin: Client, extension: ExtensionServer
) -> None:
    path = f"{API}/namespaces/default/kites"
    headers = JSON | {"Audit-Id": "id", "X-Custom": "kept", "X-Forwarded-For": "192.0.2.1"}
    headers |= {"X-Remote-User": "root", "X-Remote-Group": "root", "X-Remote-Extra-Scope": "all", "X-Login": "root"}
    headers |= {"Connection": "X-Hop, X-Remote-User", "X-Hop": "dropped", "Proxy-Authorization": "dropped"}
    body = b'{"metadata": {"name": "a"}}'
    response = admin.request("POST", f"{path}?z=1&a=x%20y&a=%2F&broken=%zz", body, headers)
    assert (response.status, response.body) == (201, {"metadata": {"name": "a"}})
    request = extension.last_request(path)
    address = f"localhost:{extension.server_port}"
    assert (request.method, request.target, request.body) == ("POST", f"{path}?a=x+y&a=%2F&z=1", body)
    assert request.peer == "proxy"
    assert {name: values for name, values in request.headers.items() if name != "connection"} == ADMIN | {
        "accept": ["application/json"],
        "accept-encoding": ["identity"],
        "audit-id": ["id"],
        "content-length": [str(len(body))],
        "content-type": ["application/json"],
        "host": [address],
        "user-agent": ["compat/1.0 (linux/amd64)"],
        "x-custom": ["kept"],
        "x-forwarded-for": ["192.0.2.1, 127.0.0.1"],
        "x-forwarded-host": [address],
        "x-forwarded-proto": ["https"],
        "x-forwarded-uri": [path],
    }


def test_the_impersonated_user_is_named(admin: Client, extension: ExtensionServer) -> None:
    headers = {"Impersonate-User": "bob", "Impersonate-Group": "system:masters", "Impersonate-Extra-a.io%2Fb": "c"}
    assert admin.request("GET", f"{API}/impersonated", headers=headers).status == 404
    received = extension.last_request(f"{API}/impersonated").headers
    assert not any(name.startswith("impersonate-") for name in received)
    assert identity(received) == {
        "x-remote-user": ["bob"],
        "x-remote-group": ["system:masters", "system:authenticated"],
        "x-remote-extra-a.io%2fb": ["c"],
    }


@pytest.mark.parametrize(("token", "status"), [("alicetoken", 403), ("", 403), ("wrong", 401)])
def test_a_rejected_request_is_not_passed_on(
    server: Server, extension: ExtensionServer, token: str, status: int
) -> None:
    with closing(Client(server.url, token)) as client:
        assert client.request("GET", f"{API}/secret", headers={"X-Remote-User": "admin"}).status == status
    assert not any(request.target == f"{API}/secret" for request in extension.received)


@pytest.mark.parametrize("status", [200, 204, 304, 409, 500])
def test_a_response_is_passed_on_without_its_cors_headers(
    admin: Client, extension: ExtensionServer, status: int
) -> None:
    body = b"" if status in (204, 304) else b"not JSON"
    headers = {"X-Custom": "kept", "Warning": '299 - "old"', "Access-Control-Allow-Origin": "*", "Keep-Alive": "x"}
    extension.routes[f"{API}/response"] = lambda handler: handler.respond(status, body, headers)
    response = admin.request("GET", f"{API}/response")
    assert (response.status, response.body) == (status, {"text": "not JSON"} if body else None)
    assert {name: response.headers[name] for name in headers} == headers | dict.fromkeys(list(headers)[2:])
    assert response.headers["Cache-Control"] == "no-cache, private"


def test_a_head_request_gets_the_length_without_the_body(admin: Client, extension: ExtensionServer) -> None:
    extension.routes[f"{API}/head"] = lambda handler: handler.respond(200, b"12345")
    response = admin.request("HEAD", f"{API}/head")
    assert (response.status, response.headers["Content-Length"], response.body) == (200, "5", None)


def test_a_redirect_is_rejected(admin: Client, extension: ExtensionServer) -> None:
    extension.routes[f"{API}/moved"] = lambda handler: handler.respond(307, b"", {"Location": "https://example.com"})
    response = admin.request("GET", f"{API}/moved")
    assert text_of(response) == (502, "the backend attempted to redirect this request, which is not permitted")
    assert "Location" not in response.headers


def connect(server: Server, certificate: Path | None = None) -> http.client.HTTPSConnection:
    context = ssl._create_unverified_context()
    if certificate:
        context.load_cert_chain(certificate)
    return http.client.HTTPSConnection(urlsplit(server.url).netloc, context=context, timeout=TIMEOUT)


def test_the_events_of_a_watch_arrive_one_by_one(server: Server, extension: ExtensionServer) -> None:
    events: queue.Queue[bytes | None] = queue.Queue()
    extension.routes[f"{API}/watched"] = lambda handler: handler.stream(iter(events.get, None))
    with closing(connect(server)) as connection:
        connection.request("GET", f"{API}/watched?watch=1", headers={"Authorization": "Bearer admintoken"})
        events.put(b"first\n")
        response = connection.getresponse()
        assert response.readline() == b"first\n"
        events.put(b"second\n")
        assert response.readline() == b"second\n"
        events.put(None)
        assert response.read() == b""


def test_the_body_of_a_request_is_streamed_and_has_no_limit(server: Server, extension: ExtensionServer) -> None:
    sizes: queue.Queue[int] = queue.Queue()

    def count(handler: Handler) -> None:
        total = 0
        for chunk in handler.body_chunks():
            total += len(chunk)
            sizes.put(len(chunk))
        handler.respond(200, total)

    def body() -> Iterator[bytes]:
        yield b"first"
        assert sizes.get(timeout=TIMEOUT) == len(b"first")
        yield bytes(5_000_000)

    extension.routes[f"{API}/upload"] = count
    with closing(connect(server)) as connection:
        connection.request("POST", f"{API}/upload", body(), {"Authorization": "Bearer admintoken"})
        assert connection.getresponse().read() == b"5000005"


def test_a_client_notices_a_response_that_ends_early(server: Server, extension: ExtensionServer) -> None:
    def end_early(handler: Handler) -> None:
        handler.begin(200, {"Transfer-Encoding": "chunked"})
        handler.wfile.write(b"4\r\npart\r\n")
        handler.close_connection = True

    extension.routes[f"{API}/short"] = end_early
    with closing(connect(server)) as connection, pytest.raises((http.client.HTTPException, OSError)):  # noqa: PT012
        connection.request("GET", f"{API}/short?watch=1", headers={"Authorization": "Bearer admintoken"})
        connection.getresponse().read()


@pytest.mark.parametrize("last_line", [b"bye\n", b""])
def test_an_upgraded_connection_lasts_until_either_side_closes_it(
    server: Server, extension: ExtensionServer, last_line: bytes
) -> None:
    extension.routes[f"{API}/talk"] = echo_in_upper_case
    protocols = {"Sec-WebSocket-Protocol": f"{token_protocol('admintoken')}, chat"}
    with WebSocketClient(f"{server.url}{API}/talk", None, protocols) as client:
        assert (client.status, client.headers["upgrade"], client.file.readline()) == (101, "websocket", b"hello\n")
        client.socket.sendall(b"one\n" + last_line)
        assert client.file.readline() == b"ONE\n"
        if last_line:
            assert client.file.read() == b""
    assert extension.finished.get(timeout=TIMEOUT) == last_line
    headers = extension.last_request(f"{API}/talk").headers
    assert (identity(headers), headers["sec-websocket-protocol"]) == (ADMIN, ["chat"])


@pytest.mark.parametrize(
    ("status", "expected"), [(200, (503, b"invalid upgrade response: status code 200\n")), (403, (403, b"no"))]
)
def test_an_upgrade_that_is_not_accepted_opens_no_tunnel(
    server: Server, extension: ExtensionServer, status: int, expected: tuple[int, bytes]
) -> None:
    extension.routes[f"{API}/mute"] = lambda handler: handler.respond(status, b"no")
    with WebSocketClient(f"{server.url}{API}/mute", "admintoken") as client:
        assert (client.status, client.body()) == expected


def test_the_api_is_available_and_in_both_forms_of_discovery(admin: Client, extension: ExtensionServer) -> None:
    assert condition(admin, f"v1.{GROUP}") == ("True", "Passed", "all checks passed")
    check = next(request for request in extension.received if request.target == API)
    assert check.headers["x-remote-user"] == ["system:kube-aggregator"]
    assert admin.request("GET", API).body["resources"] == RESOURCES
    version = {"groupVersion": f"{GROUP}/v1", "version": "v1"}
    group = {"name": GROUP, "versions": [version], "preferredVersion": version}
    assert admin.request("GET", f"/apis/{GROUP}").body == {"kind": "APIGroup", "apiVersion": "v1", **group}
    assert group in admin.request("GET", "/apis").body["groups"]

    def kind(name: str) -> dict[str, str]:
        return {"group": "", "version": "", "kind": name}

    kites = {"resource": "kites", "responseKind": kind("Kite"), "singularResource": "kite", "verbs": VERBS}
    kites |= {
        "shortNames": ["kt"],
        "subresources": [{"subresource": "tail", "responseKind": kind("Tail"), "verbs": ["get"]}],
    }
    pods = {"resource": "pods", "responseKind": kind(""), "singularResource": "", "verbs": None}
    pods["subresources"] = [{"subresource": "wind", "responseKind": kind("Wind"), "verbs": ["get"]}]
    resources = [resource | {"scope": "Namespaced"} for resource in (kites, pods)]
    wait_until(lambda: discovered(admin, GROUP)[0]["freshness"] == "Current")
    assert discovered(admin, GROUP) == [{"version": "v1", "resources": resources, "freshness": "Current"}]


def test_the_openapi_document_comes_from_the_extension(admin: Client, extension: ExtensionServer) -> None:
    entry = wait_until(lambda: admin.request("GET", "/openapi/v3").body["paths"].get(API[1:]), seconds=90)
    assert entry == {"serverRelativeURL": OPENAPI_URL}
    assert admin.request("GET", OPENAPI_URL).body["info"]["title"] == "Kites"
    assert identity(extension.last_request(f"/openapi/v3{API}").headers) == ADMIN


def test_groups_and_versions_are_in_the_order_of_their_priority(admin: Client, extension: ExtensionServer) -> None:
    apis = [("first", "v1", 17801, 1), ("middle", "v1", 1, 5), ("middle", "v2beta1", 17799, 6), ("middle", "v2", 1, 5)]
    for name, version, group_priority, version_priority in apis:
        spec = {"groupPriorityMinimum": group_priority, "versionPriority": version_priority}
        create(admin, API_SERVICES, extension.api_service(group=f"{name}.example.com", version=version, **spec))
    wait_until(lambda: len(discovered(admin, "middle.example.com") or ()) == 3)
    expected = ["apiregistration.k8s.io", "first.example.com", "apps", "middle.example.com", "events.k8s.io"]
    groups = admin.request("GET", "/apis").body["groups"]
    assert [group["name"] for group in groups[:5]] == expected
    assert [version["version"] for version in groups[3]["versions"]] == ["v2beta1", "v2", "v1"]
    items = admin.request("GET", "/apis", headers={"Accept": AGGREGATED}).body["items"]
    assert [item["metadata"]["name"] for item in items[:5]] == expected
    assert [version["version"] for version in items[3]["versions"]] == ["v2beta1", "v2", "v1"]


def test_a_server_that_lacks_the_api_is_unavailable_and_stale(admin: Client, extension: ExtensionServer) -> None:
    create(admin, API_SERVICES, extension.api_service(group="lacking.example.com"))
    url = f"https://localhost:{extension.server_port}/apis/lacking.example.com/v1"
    message = f"failing or missing response from {url}: bad status from {url}: 404"
    assert condition(admin, "v1.lacking.example.com") == ("False", "FailedDiscoveryCheck", message)
    assert text_of(admin.request("GET", "/apis/lacking.example.com/v1/kites")) == (503, "service unavailable\n")
    assert wait_until(lambda: discovered(admin, "lacking.example.com")) == [{"version": "v1", "freshness": "Stale"}]


def test_a_server_that_is_down_is_unavailable(admin: Client, extension: ExtensionServer) -> None:
    service = {"namespace": "default", "name": "kites", "port": 1}
    create(admin, API_SERVICES, extension.api_service(group="down.example.com", service=service))
    url = "https://localhost:1/apis/down.example.com/v1"
    status, reason, message = condition(admin, "v1.down.example.com")
    assert (status, reason) == ("False", "FailedDiscoveryCheck")
    assert message.startswith(f'failing or missing response from {url}: Get "{url}": dial tcp ')
    assert message.endswith(":1: connect: connection refused")


def test_a_server_with_another_certificate_gets_no_request_of_a_client(
    admin: Client, extension: ExtensionServer
) -> None:
    path = "/apis/forged.example.com/v1"
    extension.routes[path] = lambda handler: handler.respond(200, {"kind": "APIResourceList"})
    create(
        admin,
        API_SERVICES,
        extension.api_service(group="forged.example.com", caBundle=CertificateAuthority("other").ca_bundle),
    )
    condition(admin, "v1.forged.example.com")  # Before 1.36, the check of availability does not verify the certificate.
    if admin.request("GET", "/version").body["minor"] < "36":
        reason = "tls: failed to verify certificate: x509: certificate signed by unknown authority"
        wait_until(
            lambda: (
                text_of(admin.request("GET", f"{path}/kites")) == (503, f"error trying to reach service: {reason}\n")
            )
        )
    assert admin.request("GET", f"{path}/kites").status == 503
    assert not any(request.target == f"{path}/kites" for request in extension.received)


@pytest.mark.parametrize(
    ("certificate", "header", "user"),
    [
        ("proxy-ca/proxy", "X-Remote-User", "bob"),
        ("proxy-ca/proxy", "X-Login", "bob"),
        ("proxy-ca/proxy", "X-Other", None),
        ("proxy-ca/other-proxy", "X-Remote-User", None),
        ("client-ca/proxy", "X-Remote-User", "proxy"),
        ("client-ca/carol", "X-Remote-User", "carol"),
        (None, "X-Remote-User", None),
    ],
)
def test_identity_headers_count_only_from_the_front_proxy(
    server: Server, pki: dict[str, Path], certificate: str | None, header: str, user: str | None
) -> None:
    body = json.dumps({"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"})
    headers = JSON | {header: "bob", "X-Remote-Group": "dev", "X-Remote-Extra-a%2Fb": "c"}
    with closing(connect(server, pki.get(certificate))) as connection:
        connection.request("POST", certificates.REVIEWS, body, headers)
        response = connection.getresponse()
        review = json.load(response)
    if user is None:
        assert response.status == (401 if certificate else 403)
    elif user == "bob":
        groups = ["dev", "system:authenticated"]
        assert review["status"]["userInfo"] == {"username": "bob", "groups": groups, "extra": {"a/b": ["c"]}}
    else:
        assert review["status"]["userInfo"]["username"] == user
