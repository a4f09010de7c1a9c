"""Extension API servers, in what ``tests/differential/test_aggregation.py`` cannot compare with kube-apiserver."""

import base64
import http.client
import itertools
import json
import ssl
import threading
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from crdkit.apiserver.aggregation import client as extension_client
from crdkit.apiserver.controllers.api_services import APIServiceController
from crdkit.apiserver.proxy import extensions
from crdkit.testing import Rejected, Server
from scripts.support.certificate_authority import CertificateAuthority
from scripts.support.client import Client, connect
from scripts.support.server_process import server_process
from scripts.support.waiting import TIMEOUT, wait_until
from tests.support.apiserver.aggregation import NAME, register, send
from tests.support.apiserver.extension_server import (
    AGGREGATED,
    API,
    API_SERVICES,
    GROUP,
    RESOURCES,
    SERVICE,
    ExtensionServer,
    Handler,
    extension_server,
)
from tests.support.certificates import key_pem, with_serial_number
from tests.support.checkers.repository import stream
from tests.support.cli.commands import crdkit
from tests.support.simulation.programs import resource, service, workload

pytestmark = pytest.mark.slow

AUTHENTICATION = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"


@pytest.fixture
def server() -> Iterator[Server]:
    with Server() as server:
        yield server


@pytest.fixture
def extension(tmp_path: Path) -> Iterator[ExtensionServer]:
    with extension_server(tmp_path) as extension:
        yield extension


def condition(server: Server) -> dict[str, str]:
    return wait_until(lambda: server.get("APIService", NAME)["status"].get("conditions"))[0]


def versions(server: Server) -> Any:
    with closing(Client(server.url, server.token)) as client:
        items = client.request("GET", "/apis", headers={"Accept": AGGREGATED}).body["items"]
    return next((item["versions"] for item in items if item["metadata"]["name"] == GROUP), None)


def test_the_published_ca_verifies_the_generated_certificate(server: Server, extension: ExtensionServer) -> None:
    data = server.request("GET", AUTHENTICATION).body["data"]
    extension.trust(data.pop("requestheader-client-ca-file"))
    assert data == {
        "client-ca-file": server.certificate_authority.with_name("client-ca.crt").read_text(),
        "requestheader-allowed-names": '["front-proxy-client"]',
        "requestheader-extra-headers-prefix": '["X-Remote-Extra-"]',
        "requestheader-group-headers": '["X-Remote-Group"]',
        "requestheader-uid-headers": '["X-Remote-Uid"]',
        "requestheader-username-headers": '["X-Remote-User"]',
    }
    register(server, extension)
    assert {request.peer for request in extension.received} == {"front-proxy-client"}


def test_a_server_without_generated_certificates_publishes_one_for_the_first_api_service(
    tmp_path: Path, extension: ExtensionServer
) -> None:
    resolver = f"--service-resolver=kites.default=127.0.0.1:{extension.server_port}"
    with (
        server_process(tmp_path / "data", "--memory", "--http", resolver) as process,
        closing(Client(process.url, process.token)) as client,
    ):
        assert client.request("GET", AUTHENTICATION).status == 404
        client.request("POST", API_SERVICES, json.dumps(extension.api_service()).encode())  # There is no Service.
        wait_until(lambda: client.request("GET", API).status == 200)
        extension.trust(client.request("GET", AUTHENTICATION).body["data"]["requestheader-client-ca-file"])
        assert client.request("GET", f"{API}/new", b"{}").status == 404  # With a body, it has a new connection.
        assert extension.last_request(f"{API}/new").peer == "front-proxy-client"


def test_a_server_without_tls_still_publishes_its_certificate_after_a_reset(extension: ExtensionServer) -> None:
    with Server(tls=False) as server:
        register(server, extension)
        published = server.request("GET", AUTHENTICATION).body["data"]
        server.reset()
        assert server.request("GET", AUTHENTICATION).body["data"] == published


def test_identity_headers_count_for_nothing_by_default(server: Server) -> None:
    context = ssl.create_default_context(cafile=server.certificate_authority)

    def list_secrets() -> str:
        headers = {"X-Remote-User": "a", "X-Remote-Group": "system:masters"}
        with closing(connect(server.url, context)) as connection:
            connection.request("GET", "/api/v1/secrets", headers=headers)
            return connection.getresponse().read().decode()

    assert r"User \"system:anonymous\" cannot list" in list_secrets()
    context.load_cert_chain(server.certificate_authority.with_name("front-proxy-client.crt"))
    with pytest.raises((ConnectionError, ssl.SSLError)):
        list_secrets()


def test_the_test_client_knows_the_kinds_of_an_extension(server: Server, extension: ExtensionServer) -> None:
    register(server, extension)
    extension.kites["default", "a"] = {"metadata": {"name": "a"}}
    assert server.get("kt", "a") == {"metadata": {"name": "a"}}
    server.delete("Kite", "a")
    assert server.list("kites") == []


@pytest.mark.parametrize(("version", "reason"), [("1.35", "Passed"), ("1.36", "FailedDiscoveryCheck")])
def test_the_ca_bundle_is_verified(extension: ExtensionServer, version: str, reason: str) -> None:
    with Server(kube_version=version) as server:
        server.apply([SERVICE, extension.api_service(caBundle=CertificateAuthority("other").ca_bundle)])
        assert condition(server)["reason"] == reason
        assert server.request("GET", f"{API}/kites").code == 503
        assert versions(server) == [{"version": "v1", "freshness": "Stale"}]
    assert all(request.target == API for request in extension.received)


def test_the_certificate_must_be_for_the_service(server: Server, extension: ExtensionServer, tmp_path: Path) -> None:
    extension.tls = extension.ca.issue(tmp_path, names=["localhost"])
    server.apply([SERVICE, extension.api_service()])
    assert condition(server)["message"].endswith("x509: certificate is valid for localhost, not kites.default.svc")
    assert extension.received == []


def test_a_webhook_is_found_through_an_external_name_too(server: Server, extension: ExtensionServer) -> None:
    def reject(handler: Handler) -> None:
        review = json.loads(handler.record().body)
        handler.respond(200, review | {"response": {"uid": review["request"]["uid"], "allowed": False}})

    extension.routes["/"] = reject
    spec = extension.api_service()["spec"]
    webhook = {
        "name": "kites.example.com",
        "clientConfig": {"service": spec["service"], "caBundle": spec["caBundle"]},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"]}],
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
    }
    kind = "ValidatingWebhookConfiguration"
    server.apply([SERVICE, resource(kind, "kites", "admissionregistration.k8s.io/v1", webhooks=[webhook])])
    with pytest.raises(Rejected, match="denied the request"):
        server.apply(resource("Secret", "a"))
    assert extension.last_request("/").peer is None


def test_verification_can_be_turned_off(server: Server, extension: ExtensionServer) -> None:
    register(server, extension, caBundle=None, insecureSkipTLSVerify=True)
    assert server.request("GET", API).code == 200


def test_no_spelling_of_an_identity_header_or_a_token_is_passed_on(server: Server, extension: ExtensionServer) -> None:
    register(server, extension)
    forged = {"X_Remote_User": "root", "X-REMOTE-UID": "0", "x_remote_extra_a": "b"}
    forged["Sec-WebSocket-Protocol"] = "base64url.bearer.authorization.k8s.io.c2VjcmV0, chat"
    with send(server, f"{API}/forged", **forged) as connection:
        assert connection.getresponse().status == 404
    headers = extension.last_request(f"{API}/forged").headers
    assert {name: values for name, values in headers.items() if "remote" in name or "protocol" in name} == {
        "x-remote-user": ["admin"],
        "x-remote-uid": ["admin"],
        "x-remote-group": ["system:masters", "system:authenticated"],
        "sec-websocket-protocol": ["chat"],
    }


def test_an_api_recovers_when_its_server_does(server: Server, extension: ExtensionServer) -> None:
    extension.routes[API] = lambda handler: handler.respond(500)
    server.apply([SERVICE, extension.api_service()])
    assert condition(server)["reason"] == "FailedDiscoveryCheck"
    del extension.routes[API]
    server.wait_for("APIService", NAME, "Available")
    assert versions(server)[0]["freshness"] == "Current"
    server.delete("Service", "kites")
    wait_until(lambda: condition(server)["reason"] == "ServiceNotFound")
    wait_until(lambda: versions(server) == [{"version": "v1", "freshness": "Stale"}])
    server.delete("APIService", NAME)
    assert (versions(server), server.request("GET", API).code) == (None, 404)
    assert API[1:] not in json.loads(server.request("GET", "/openapi/v3").body)["paths"]


def test_a_check_that_outlasts_its_service_leaves_the_api_stale(server: Server, extension: ExtensionServer) -> None:
    def respond_after_the_deletion(handler: Handler) -> None:
        server.delete("Service", "kites")
        wait_until(lambda: condition(server)["reason"] == "ServiceNotFound")
        handler.respond(404)

    extension.routes["/openapi/v3"] = respond_after_the_deletion
    original = APIServiceController._report_check
    with patch.object(APIServiceController, "_report_check", autospec=True, side_effect=original) as report:
        server.apply([SERVICE, extension.api_service()])
        wait_until(lambda: report.called)
    wait_until(lambda: versions(server) == [{"version": "v1", "freshness": "Stale"}])


def test_aggregated_discovery_is_taken_only_for_the_own_api(server: Server, extension: ExtensionServer) -> None:
    resource = {"resource": "kites", "scope": "Cluster", "singularResource": "kite", "verbs": ["get"]}
    groups = [
        {
            "metadata": {"name": name},
            "versions": [{"version": version, "resources": [resource]} for version in ("v2", "v1")],
        }
        for name in ("apps", GROUP)
    ]
    extension.routes["/apis"] = lambda handler: handler.respond(200, {"items": groups}, {"Content-Type": AGGREGATED})
    paths = {"apis/apps/v1": "/openapi/v3/apis/apps/v1?hash=forged", API[1:]: "/api/v1/secrets"}
    index = {"paths": {key: {"serverRelativeURL": url} for key, url in paths.items()}}
    extension.routes["/openapi/v3"] = lambda handler: handler.respond(200, index)
    before = server.request("GET", "/openapi/v3").body
    register(server, extension)
    resource["responseKind"] = {"group": "", "version": "", "kind": ""}
    assert versions(server) == [{"version": "v1", "resources": [resource], "freshness": "Current"}]
    assert server.request("GET", "/openapi/v3").body == before
    assert server.list("deployments") == []


@pytest.mark.parametrize(
    "body",
    [
        b"{",
        b"[]",
        b'{"resources": [{"name": 1}]}',
        b'{"resources": [{"verbs": {}}]}',
        pytest.param(b'{"resources": [{}%b]}' % (100_000 * b",{}"), id="too-many"),
        pytest.param(b'{"resources": [null%b]}' % (100_000 * b",null"), id="nulls"),
        pytest.param(b'{"resources": [{"verbs": [""%b]}]}' % (1_000_000 * b',""'), id="verbs"),
        pytest.param(b'{"unknown": %b}' % (5000 * b"[" + 5000 * b"]"), id="deep"),
    ],
)
def test_a_malformed_discovery_document_is_stale(server: Server, extension: ExtensionServer, body: bytes) -> None:
    extension.routes[API] = lambda handler: handler.respond(200, body)
    register(server, extension)
    assert versions(server) == [{"version": "v1", "freshness": "Stale"}]


def test_a_metrics_adapter_may_list_many_resources(server: Server, extension: ExtensionServer) -> None:
    resources = [RESOURCES[2] | {"name": f"pods/metric-{number}"} for number in range(50_000)]
    extension.routes[API] = lambda handler: handler.respond(200, {"resources": resources})
    register(server, extension)
    assert len(versions(server)[0]["resources"][0]["subresources"]) == 50_000


@pytest.mark.parametrize(("suffix_length", "nulls"), [(3000, 0), (0, 200_000)])
def test_an_oversized_openapi_index_is_ignored(
    server: Server, extension: ExtensionServer, suffix_length: int, nulls: int
) -> None:
    entry = {"serverRelativeURL": f"/openapi/v3{API}?hash=" + "a" * suffix_length, "other": [None] * nulls}
    extension.routes["/openapi/v3"] = lambda handler: handler.respond(200, {"paths": {API[1:]: entry}})
    register(server, extension)
    assert API[1:] not in json.loads(server.request("GET", "/openapi/v3").body)["paths"]


def test_certificates_may_have_the_serial_number_zero(
    server: Server, extension: ExtensionServer, tmp_path: Path
) -> None:
    ca_key = ec.generate_private_key(ec.SECP256R1())
    key = ec.generate_private_key(ec.SECP256R1())
    (tmp_path / "zero.pem").write_bytes(with_serial_number(0, key, signer=ca_key) + key_pem(key))
    extension.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    extension.tls.load_cert_chain(tmp_path / "zero.pem")
    register(server, extension, caBundle=base64.b64encode(with_serial_number(0, ca_key)).decode())
    assert server.request("GET", API).code == 200


def test_an_endless_discovery_document_is_cut_off(server: Server, extension: ExtensionServer) -> None:
    extension.routes[API] = lambda handler: handler.stream(itertools.repeat(bytes(65536)))
    server.apply([SERVICE, extension.api_service()])
    assert condition(server)["message"].endswith("the response is larger than 16777216 bytes")


def test_a_server_that_hangs_holds_up_nobody(
    server: Server, extension: ExtensionServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    register(server, extension)
    has_request = threading.Event()

    def hang(_handler: Handler) -> None:
        has_request.set()
        extension.stopping.wait()

    extension.routes = dict.fromkeys((API, f"{API}/kites"), hang)
    with send(server, f"{API}/kites"):
        assert has_request.wait(TIMEOUT)
        assert versions(server)[0]["freshness"] == "Current"
        monkeypatch.setattr(extensions, "DISCOVERY_SECONDS", 0.1)
        assert server.request("GET", API) == (503, "error trying to reach service: context deadline exceeded\n")
        assert server.request("GET", f"{API}/kites?timeout=100ms").code == 504
        monkeypatch.setattr(extension_client, "DISCOVERY_SECONDS", 0.1)
        server.patch("Service", "kites", {"metadata": {"labels": {"check": "again"}}})
        wait_until(lambda: condition(server)["message"].endswith("context deadline exceeded"))
        extension.stopping.set()


def test_a_second_location_does_not_hide_a_redirect(server: Server, extension: ExtensionServer) -> None:
    register(server, extension)
    response = b"HTTP/1.1 302 Found\r\nLocation: http://example.com/\r\nLocation:\r\nContent-Length: 0\r\n\r\n"
    extension.routes[f"{API}/moved"] = lambda handler: handler.wfile.write(response)
    assert server.request("GET", f"{API}/moved").code == 502


def test_a_condition_that_a_client_writes_is_corrected(server: Server, extension: ExtensionServer) -> None:
    server.apply(extension.api_service())
    forged = condition(server) | {"status": "True", "reason": "Passed"}
    api_service = server.get("APIService", NAME) | {"status": {"conditions": [forged]}}
    assert server.request("PUT", f"{API_SERVICES}/{NAME}/status", api_service).code == 200
    wait_until(lambda: condition(server)["reason"] == "ServiceNotFound")


def test_an_endless_response_is_read_only_as_fast_as_the_client_reads(
    server: Server, extension: ExtensionServer
) -> None:
    register(server, extension)

    def flood(handler: Handler) -> None:
        sizes = itertools.count(65536, 65536)
        handler.connection.settimeout(1)
        try:
            handler.stream(bytes(65536) for _ in sizes)
        except TimeoutError:
            extension.finished.put(next(sizes))

    extension.routes[f"{API}/flood"] = flood
    with send(server, f"{API}/flood"):
        assert extension.finished.get(timeout=TIMEOUT) < 64 * 2**20  # The kernel's buffers take up to 20 MiB.


@pytest.mark.parametrize("is_reset", [False, True])
def test_a_watch_is_closed_when_its_client_leaves_or_the_server_is_reset(
    server: Server, extension: ExtensionServer, is_reset: bool
) -> None:
    register(server, extension)

    def watch(handler: Handler) -> None:
        handler.begin(200, {"Transfer-Encoding": "chunked"})
        try:
            handler.rfile.read()
        finally:
            extension.finished.put("closed")

    extension.routes[f"{API}/kites"] = watch
    with send(server, f"{API}/kites?watch=1") as connection, connection.getresponse() as response:
        assert response.status == 200
        if is_reset:
            server.reset()
            with pytest.raises((http.client.IncompleteRead, OSError)):
                response.read()
    assert extension.finished.get(timeout=TIMEOUT) == "closed"


@pytest.mark.parametrize(
    "response",
    [b"HTTP/1.1 999 X\r\n\r\n", b"HTTP/1.1 200 OK\r\nA: \x01\r\n\r\n", b"SSH-2.0\r\n", b"", b"HTTP/1.1 101 X\r\n\r\n"],
)
def test_a_malformed_response_is_503(server: Server, extension: ExtensionServer, response: bytes) -> None:
    def respond(handler: Handler) -> None:
        handler.wfile.write(response)
        handler.close_connection = True

    register(server, extension)
    extension.routes[f"{API}/kites"] = respond
    with send(server, f"{API}/kites") as connection:
        assert connection.getresponse().status == 503


def test_a_deleted_namespace_loses_its_objects_on_the_extension(server: Server, extension: ExtensionServer) -> None:
    register(server, extension)
    server.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team"}})
    extension.kites["default", "kept"] = {"metadata": {"name": "kept"}}
    extension.kites["team", "a"] = {"metadata": {"name": "a"}}
    held = extension.kites["team", "b"] = {"metadata": {"name": "b", "finalizers": ["example.com/hold"]}}
    server.delete("Namespace", "team")
    namespace = server.wait_for("Namespace", "team", "NamespaceContentRemaining")
    assert [entry["message"] for entry in namespace["status"]["conditions"] if entry["status"] == "True"] == [
        f"Some resources are remaining: kites.{GROUP} has 1 resource instances",
        "Some content in the namespace has finalizers remaining: example.com/hold in 1 resource instances",
    ]
    held["metadata"]["finalizers"] = []
    server.wait_for_deletion("Namespace", "team")
    assert list(extension.kites) == [("default", "kept")]
    deletion = extension.last_request(f"{API}/namespaces/team/kites/a")
    assert deletion.headers["x-remote-user"] == ["system:serviceaccount:kube-system:namespace-controller"]


def test_a_namespace_stays_while_the_extension_fails_to_delete(server: Server, extension: ExtensionServer) -> None:
    register(server, extension)
    extension.routes[f"{API}/namespaces/team/kites"] = lambda handler: handler.respond(500)
    server.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team"}})
    server.delete("Namespace", "team")
    server.wait_for("Namespace", "team", "NamespaceDeletionContentFailure")
    extension.routes.clear()
    server.wait_for_deletion("Namespace", "team")


def test_a_namespace_waits_for_an_api_that_recovers_during_its_deletion(
    server: Server, extension: ExtensionServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    other = "/apis/other.example.com/v1"
    register(server, extension)
    server.apply([extension.api_service(group="other.example.com"), resource("Namespace", "team")])

    def recover(handler: Handler) -> None:
        extension.routes[other] = lambda handler: handler.respond(200, {"resources": RESOURCES})
        server.wait_for("APIService", "v1.other.example.com", "Available")
        monkeypatch.setattr(extension_client, "DISCOVERY_SECONDS", 0.5)
        time.sleep(0.6)  # Deletion may take longer than discovery.
        handler.respond(200, {"items": []})

    extension.routes[f"{API}/namespaces/team/kites"] = recover
    server.delete("Namespace", "team")
    server.wait_for_deletion("Namespace", "team")
    assert extension.last_request(f"{other}/namespaces/team/kites").method == "GET"


def test_a_simulated_pod_causes_one_warning(extension: ExtensionServer, caplog: pytest.LogCaptureFixture) -> None:
    reference = {"namespace": "default", "name": "web", "port": 80}
    container = {"name": "main", "image": "web"}
    advice = 'service "web" has no address: run its program with --exec, or give one with --service-resolver web.default=HOST:PORT'
    with Server(simulate=True) as server:
        server.apply([service("web"), workload("web", container), extension.api_service(service=reference)])
        wait_until(lambda: condition(server)["reason"] == "NotProxied")
        server.patch("Deployment", "web", {"spec": {"replicas": 2}})
        server.wait_for("Deployment", "web", lambda obj: obj["status"].get("readyReplicas") == 2)
        assert (server.request("GET", API).body["message"], versions(server)) == (advice, None)
    assert caplog.messages == [f"warning: APIService {NAME} is not served, because {advice}"]


def test_the_offline_checkers_call_no_extension(extension: ExtensionServer, tmp_path: Path) -> None:
    extension.finish_request = lambda *_: extension.finished.put("called")
    manifests = tmp_path / "api.yaml"
    manifests.write_text(stream(SERVICE, extension.api_service(caBundle=None, insecureSkipTLSVerify=True)))
    assert crdkit("validate", manifests, "--against", manifests, "--jobs=1").exit_code == 0
    assert extension.finished.empty()
