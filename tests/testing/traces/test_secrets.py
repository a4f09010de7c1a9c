"""No value of a Secret, token or key reaches a summary or a trace file."""

import base64
import json
import socket
import ssl
from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

import httpx2
import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apimachinery.scheme.protobuf import envelope
from crdkit.apiserver.endpoints.messages import PROTOBUF
from crdkit.apiserver.trace.lines import ChangeLine
from crdkit.testing import Denied, Rejected, Server, WaitTimeout
from crdkit.testing.plugin.reports import TestTrace
from crdkit.testing.server import backend_of
from crdkit.testing.traces import reading
from tests.support.testing.kites import KITES, kite

pytestmark = pytest.mark.slow

SECRETS: Final = "/api/v1/namespaces/default/secrets"
PASSWORD: Final = "hunter2-xyzzy"
MERGE: Final = {"Content-Type": "application/merge-patch+json"}
JSON_PATCH: Final = {"Content-Type": "application/json-patch+json"}


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def secret(value: str = PASSWORD, **fields: Any) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "a"},
        "stringData": {"password": value},
        **fields,
    }


@pytest.fixture
def output(server: Server, tmp_path: Path) -> Callable[[], str]:
    """A function that returns the summary and the trace file of the test so far."""
    trace = TestTrace(backend_of(server), "test", tmp_path / "trace")
    return lambda: trace.explain(None, tmp_path) + (tmp_path / "trace").read_text()


def assert_hidden(value: str, text: str) -> None:
    assert value not in text
    assert encoded(value) not in text


@pytest.mark.parametrize("value", [PASSWORD, "x7q"])
def test_secret_and_its_annotations(server: Server, output: Callable[[], str], tmp_path: Path, value: str) -> None:
    applied = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(secret(value))}
    server.apply(secret(value, metadata={"name": "a", "annotations": applied}))
    server.patch("Secret", "a", {"metadata": {"labels": {"a": "b"}}})
    server.patch("Secret", "a", {"stringData": {"password": f"new-{value}"}})
    server.delete("Secret", "a")
    assert_hidden(value, output())
    changes = reading.read(tmp_path / "trace")[0].of_type(ChangeLine)
    first, second, third = (change.object["data"]["password"] for change in changes[:3])
    assert first == second != third


def test_rejected_writes_of_a_secret(server: Server, http: httpx2.Client, output: Callable[[], str]) -> None:
    server.apply(secret("another", immutable=True))
    responses = [
        http.patch(f"{SECRETS}/a", json={"stringData": {"password": PASSWORD}, "type": 1}, headers=MERGE),
        http.patch(f"{SECRETS}/a", json=[{"op": "add", "path": "/data/b", "value": PASSWORD}], headers=JSON_PATCH),
        http.post(SECRETS, json={"stringData": {"password": PASSWORD}, "kind": 1}),
        http.patch(f"{SECRETS}/a", json={"stringData": {"password": PASSWORD}}, headers=MERGE),
    ]
    assert all(response.is_error for response in responses)
    assert PASSWORD in responses[0].text
    assert_hidden(PASSWORD, output())
    assert "data: Forbidden: field is immutable when `immutable` is set" in output()


def test_forbidden_write_of_a_secret(server: Server, http: httpx2.Client, output: Callable[[], str]) -> None:
    server.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"copy": PASSWORD}})
    assert http.post(SECRETS, json=secret(), headers={"Impersonate-User": "operator"}).status_code == 403
    assert_hidden(PASSWORD, output())


def test_secret_of_an_anonymous_client_is_not_read(server: Server, http: httpx2.Client) -> None:
    del http.headers["Authorization"]
    assert http.post(SECRETS, json=secret("anonymous-7x")).status_code == 403
    assert not backend_of(server).trace.secrets.redactor().is_in("anonymous-7x")


@pytest.mark.parametrize("header", ["Accept: */*", "Expect: 100-continue"])
def test_forbidden_write_gets_its_response_without_its_body(server: Server, header: str) -> None:
    head = f"POST {SECRETS} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {server.token}\r\n"
    head += f"Impersonate-User: operator\r\nContent-Length: 100\r\n{header}\r\n\r\n"
    context = ssl.create_default_context(cafile=server.certificate_authority)
    url = httpx2.URL(server.url)
    with context.wrap_socket(socket.create_connection((url.host, url.port), 10), server_hostname=url.host) as stream:
        stream.sendall(head.encode())
        assert stream.recv(12) == b"HTTP/1.1 403"


def test_update_of_a_missing_secret_in_protobuf(server: Server, http: httpx2.Client, output: Callable[[], str]) -> None:
    body = envelope.encode(secret(), DEFAULT)
    assert http.put(f"{SECRETS}/a", content=body, headers={"Content-Type": PROTOBUF}).status_code == 404
    server.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"copy": PASSWORD}})
    assert_hidden(PASSWORD, output())


def test_webhook_that_quotes_a_secret(server: Server, output: Callable[[], str]) -> None:
    def deny(request: Any) -> None:
        request.warnings.append(str(request.object))
        raise Denied(str(request.object))

    server.webhooks.validate("Secret", deny)
    with pytest.raises(Rejected, match=encoded(PASSWORD)):
        server.apply(secret())
    assert_hidden(PASSWORD, output())


def test_a_test_can_see_that_a_webhook_leaks_a_secret(server: Server, http: httpx2.Client) -> None:
    def deny(_request: Any) -> None:
        raise Denied("cannot log in with tulip-9")

    server.apply(secret("tulip-9"))
    server.webhooks.validate("Namespace", deny)
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "other"}}
    with pytest.raises(Rejected) as error:
        server.apply(namespace)
    http.post("/api/v1/namespaces", json=namespace)
    (request,) = server.requests(verb="create", kind="Namespace")
    texts = error.value.status["message"], str(error.value), repr(error.value), request.message, repr(request)
    assert [text for text in texts if "tulip-9" not in text] == []


@pytest.mark.parametrize("value", [PASSWORD, "x7q"])
def test_webhook_that_denies_with_another_reason(server: Server, output: Callable[[], str], value: str) -> None:
    def deny(_request: Any) -> dict[str, Any]:
        return {"allowed": False, "status": {"code": 409, "reason": "Conflict", "message": f"{value} is in use"}}

    server.webhooks.validate("Secret", print)
    routes = server.webhooks._routes
    routes.update(dict.fromkeys(routes, deny))  # The public interface always gives the reason Forbidden.
    with pytest.raises(Rejected, match="is in use") as error:
        server.apply(secret(value))
    assert error.value.reason == "Conflict"
    assert_hidden(value, output())


@pytest.mark.parametrize("value", [PASSWORD, 'say "xyzzy" <é>\n\ttwice\\'])
def test_copies_in_other_objects(server: Server, http: httpx2.Client, output: Callable[[], str], value: str) -> None:
    server.apply(kite(color=value))  # Operators make a Secret of what a custom resource says.
    server.apply(secret(value))
    annotations = {"copy": json.dumps({"password": value}, ensure_ascii=False), "encoded": encoded(value)}
    server.patch("Kite", "a", {"metadata": {"annotations": annotations}, "spec": {"color": f"db://me:{value}@host"}})
    assert http.post(KITES, json=kite("b", lines=1) | {"metadata": {"name": f"{value}!"}}).status_code == 422
    assert_hidden("xyzzy", output())
    assert_hidden(value, output())
    assert "db://me:(hidden " in output()


def test_tokens_and_keys(server: Server, output: Callable[[], str]) -> None:
    token = server.request("POST", "/api/v1/namespaces/default/serviceaccounts/default/token", {}).body["status"][
        "token"
    ]
    formats = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    key = ec.generate_private_key(ec.SECP256R1()).private_bytes(*formats).decode()
    data = {"token": token, "admin": server.token, "key": key, "encoded": encoded(key)}
    server.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": data})
    for part in (token.split(".")[2], server.token, key.splitlines()[2], encoded(key)[100:140]):
        assert part not in output()


def test_name_that_a_secret_repeats_stays_readable(server: Server, output: Callable[[], str]) -> None:
    server.apply([secret("postgres", metadata={"name": "postgres-credentials"}), kite("postgres")])
    assert '"name":"postgres"' in output()


def test_service_that_a_secret_names_stays_readable(server: Server, output: Callable[[], str]) -> None:
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "orders-rw"}, "spec": {"clusterIP": "None"}}
    server.apply([secret("orders-rw"), service])
    assert '"name":"orders-rw"' in output()


def test_values_of_rejected_updates_and_selectors(
    server: Server, http: httpx2.Client, output: Callable[[], str]
) -> None:
    server.apply([secret(immutable=True), kite()])
    assert http.patch(f"{SECRETS}/a", json={"stringData": {"password": "x7q"}}, headers=MERGE).is_error
    for color in (PASSWORD, "x" * 990 + PASSWORD):
        assert http.patch(f"{KITES}/a", json={"spec": {"color": color, "lines": "two"}}, headers=MERGE).is_error
    http.get(KITES, params={"labelSelector": f"password={PASSWORD}"})
    with pytest.raises(WaitTimeout):
        server.wait_for("Secret", "a", "Ready", timeout=0)
    assert "rejected with 422: data.password (patch by " in output()
    for value in (PASSWORD, "hunter2", "x7q"):
        assert_hidden(value, output())


def test_container_that_a_secret_names_stays_readable(server: Server, output: Callable[[], str]) -> None:
    spec = {"containers": [{"name": "postgres", "image": "postgres:16", "args": ["Tiger2024"]}]}
    data = {"user": "postgres", "url": "jdbc:oracle:thin:scott/Tiger2024@db"}
    server.apply(
        [secret(stringData=data), {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": spec}]
    )
    assert '"name":"postgres"' in output()
    assert '"image":"postgres:16"' in output()
    assert_hidden("Tiger2024", output())
