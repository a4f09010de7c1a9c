"""HTTP/1.1 framing, tested with raw sockets."""

import json
import random

import pytest

from crdkit.testing.server import Server
from scripts.support.waiting import wait_until
from tests.support.apiserver.client import KITES, Client, kite

pytestmark = pytest.mark.slow


def test_pipelined_reads_are_served_in_order(client: Client) -> None:
    for number in range(40):
        client.request(f"GET {KITES}/missing-{number}")
    for number in range(40):
        code, body = client.read_response()
        assert (code, json.loads(body)["details"]["name"]) == (404, f"missing-{number}")


def test_chunked_body(client: Client) -> None:
    body = json.dumps(kite("chunked")).encode()
    chunks = b"".join(b"%x\r\n%b\r\n" % (len(part), part) for part in (body[:7], body[7:])) + b"0\r\n\r\n"
    client.request(f"POST {KITES}", "Content-Type: application/json", "Transfer-Encoding: chunked")
    client.send(chunks)
    assert client.read_response()[0] == 201


def test_trailers_are_not_treated_as_headers(client: Client) -> None:
    body = json.dumps(kite("trailed")).encode()
    client.request(
        f"POST {KITES}", "Content-Type: application/json", "Impersonate-User: somebody", "Transfer-Encoding: chunked"
    )
    client.send(b"%x\r\n%b\r\n0\r\nImpersonate-Group: system:masters\r\n\r\n" % (len(body), body))
    assert client.read_response()[0] == 403


@pytest.mark.parametrize("field", ["Impersonate-Group: x", "Impersonate-Uid: 7", "Impersonate-Extra-Scopes: x"])
def test_impersonation_requires_a_user_name(client: Client, field: str) -> None:
    client.request(f"GET {KITES}/a", field)
    code, body = client.read_response()
    assert (code, "without impersonating a user name" in json.loads(body)["message"]) == (400, True)


def test_expect_100_continue(client: Client) -> None:
    body = json.dumps(kite("expected")).encode()
    client.request(f"POST {KITES}", "Expect: 100-continue", f"Content-Length: {len(body)}")
    assert client.read_head() == (100, {})
    client.send(body)
    assert client.read_response()[0] == 201


def test_head_is_get_without_the_body(client: Client) -> None:
    client.request(f"GET {KITES}/a")
    _, body = client.read_response()
    client.request(f"HEAD {KITES}/a")
    code, headers = client.read_head()
    assert (code, headers["content-length"]) == (200, str(len(body)))
    client.request("GET /healthz")
    assert client.read_response() == (200, b"ok")


@pytest.mark.parametrize("method", ["FETCH", "get", "CONNECT", "OPTIONS", "TRACE", "PROPFIND"])
def test_unknown_methods_return_405(client: Client, method: str) -> None:
    client.request(f"{method} {KITES}/a")
    code, body = client.read_response()
    assert (code, json.loads(body)["message"]) == (405, ' is not supported on resources of kind "kites.example.com"')
    client.request("GET /healthz")
    assert client.read_response() == (200, b"ok")


def test_invalid_escape_closes_the_connection(client: Client) -> None:
    client.request(f"GET {KITES}/%zz")
    code, headers = client.read_head()
    assert (code, headers["content-type"], headers["connection"]) == (400, "text/plain; charset=utf-8", "close")
    assert client.file.read() == b"400 Bad Request"


def test_http_1_0_closes_the_connection(client: Client) -> None:
    client.send(f"GET /version HTTP/1.0\r\nAuthorization: Bearer {client.token}\r\n\r\n".encode())
    code, headers = client.read_head()
    assert (code, headers["connection"]) == (200, "close")
    client.file.read()


def test_oversized_body_returns_413(client: Client) -> None:
    client.request(f"POST {KITES}", "Content-Type: application/json", body=b" " * (3 * 1024 * 1024 + 1))
    code, body = client.read_response()
    assert (code, json.loads(body)) == (
        413,
        {
            "kind": "Status",
            "apiVersion": "v1",
            "metadata": {},
            "status": "Failure",
            "message": "Request entity too large: limit is 3145728",
            "reason": "RequestEntityTooLarge",
            "code": 413,
        },
    )


def test_body_at_the_size_limit_is_accepted(client: Client) -> None:
    body = json.dumps(kite("long")).encode()
    client.request(f"POST {KITES}", "Content-Type: application/json", body=body + b" " * (3 * 1024 * 1024 - len(body)))
    assert client.read_response()[0] == 201


@pytest.mark.parametrize("opening", [b"[", b'{"a":'])
@pytest.mark.parametrize("media_type", ["application/json", "application/yaml"])
def test_unbounded_nesting_is_rejected(client: Client, opening: bytes, media_type: str) -> None:
    client.request(f"POST {KITES}", f"Content-Type: {media_type}", body=opening * 11_000)
    assert client.read_response()[0] == 400


@pytest.mark.parametrize("seed", range(20))
def test_random_bytes_return_400(http_server: Server, seed: int) -> None:
    noise = random.Random(seed)
    with Client(http_server) as client:
        prefix = b"POST /apis/example.com/v1/kites HTTP/1.1\r\n" if seed % 2 else b""
        client.send(prefix + noise.randbytes(noise.randrange(1, 5000)) + b"\r\n\r\n")
        assert client.read_head()[0] == 400
    assert http_server.request("GET", "/healthz").body == "ok"


@pytest.mark.parametrize("seed", range(10))
def test_random_body_returns_400(client: Client, seed: int) -> None:
    body = random.Random(seed).randbytes(2000)
    for media_type in ("application/json", "application/yaml"):
        client.request(f"POST {KITES}", f"Content-Type: {media_type}", body=body)
        assert client.read_response()[0] == 400
    client.request(f"PATCH {KITES}/a", "Content-Type: application/merge-patch+json", body=body)
    assert client.read_response()[0] == 400


def test_pipelined_writes_are_served_in_order(client: Client) -> None:
    """Mix reads with dry-run, successful and rejected writes."""
    expected = []
    for number in range(10):
        name = f"together-{number}"
        body = json.dumps(kite(name)).encode()
        for query, code in (("?dryRun=All", 201), ("", 201), ("", 409), ("?dryRun=No", 422)):
            client.request(
                f"POST {KITES}{query}", "Content-Type: application/json", f"Audit-Id: {len(expected)}", body=body
            )
            expected.append((code, str(len(expected))))
        client.request(f"GET {KITES}/{name}", f"Audit-Id: {len(expected)}")
        expected.append((200, str(len(expected))))
        client.request(f"DELETE {KITES}/{name}", f"Audit-Id: {len(expected)}")
        expected.append((200, str(len(expected))))
    for code, audit_id in expected:
        found, headers = client.read_head()
        client.file.read(int(headers["content-length"]))
        assert (found, headers["audit-id"]) == (code, audit_id)


@pytest.mark.parametrize("first", ["POST", "GET"])
@pytest.mark.parametrize("cut", [0, 1, 100])
def test_body_may_arrive_after_the_previous_response(client: Client, first: str, cut: int) -> None:
    for number in range(3):
        name = f"way-{first}-{cut}-{number}".lower()
        body = json.dumps({**kite(name), "spec": {"note": "x" * 1000}}).encode()
        head = f"POST {KITES} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {client.token}\r\nContent-Length: {len(body)}\r\n\r\n".encode()
        before = f"{first} {KITES}?dryRun=All HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {client.token}\r\n"
        before += f"Content-Length: {len(body)}\r\n\r\n" if first == "POST" else "\r\n"
        client.send(before.encode() + (body if first == "POST" else b"") + head + body[:cut])
        assert client.read_response()[0] == (201 if first == "POST" else 200)
        client.send(body[cut:])
        assert client.read_response()[0] == 201


def test_pipelined_expect_100_continue(client: Client) -> None:
    body = json.dumps(kite("leave")).encode()
    line = f"Host: x\r\nAuthorization: Bearer {client.token}\r\n"
    request = f"POST {KITES} HTTP/1.1\r\n{line}Expect: 100-continue\r\nContent-Length: {len(body)}\r\n\r\n"
    client.send(f"GET {KITES} HTTP/1.1\r\n{line}\r\n{request}".encode())
    assert client.read_response()[0] == 200
    assert client.read_head()[0] == 100
    client.send(body)
    assert client.read_response()[0] == 201


UPGRADE = ("Connection: Upgrade", "Upgrade: h2c")


def test_upgrade_is_ignored(client: Client) -> None:
    client.request("GET /healthz", "Connection: Upgrade", "Upgrade: websocket")
    assert client.read_response() == (200, b"ok")
    assert client.is_served()


@pytest.mark.parametrize("chunked", [False, True])
def test_upgrade_request_keeps_its_body(client: Client, chunked: bool) -> None:
    body = json.dumps(kite("upgraded")).encode()
    if chunked:
        client.request(f"POST {KITES}?dryRun=All", *UPGRADE, "Transfer-Encoding: chunked")
        client.send(b"%x\r\n%b\r\n0\r\n\r\n" % (len(body), body))
    else:
        client.request(f"POST {KITES}?dryRun=All", *UPGRADE, body=body)
    assert client.read_response()[0] == 201
    assert client.is_served()


@pytest.mark.parametrize("late", [False, True])
@pytest.mark.parametrize("head", [("POST /version", *UPGRADE), ("CONNECT /version",), ("FETCH /version", *UPGRADE)])
def test_body_is_never_run_as_a_request(client: Client, head: tuple[str, ...], late: bool) -> None:
    smuggled = b"GET /version HTTP/1.1\r\nHost: x\r\n\r\n"
    if late:
        client.request(*head, f"Content-Length: {len(smuggled)}")
    else:
        client.request(*head, body=smuggled)
    assert client.read_response()[0] == 405
    if late:
        client.send(smuggled)
    assert client.is_served()


@pytest.mark.parametrize("upgrade", [(), UPGRADE])
@pytest.mark.parametrize(
    ("headers", "code"),
    [
        (["Transfer-Encoding: gzip, chunked"], 501),
        (["Transfer-Encoding: gzip", "Transfer-Encoding: chunked"], 501),
        (["Transfer-Encoding: identity"], 501),
        (["Transfer-Encoding: chunked", "Content-Length: 3"], 400),
        (["Content-Length: 3", "Content-Length: 4"], 400),
    ],
)
def test_ambiguous_framing_is_rejected(client: Client, upgrade: tuple[str, ...], headers: list[str], code: int) -> None:
    client.request(f"POST {KITES}", *upgrade, *headers)
    assert client.read_head()[0] == code


@pytest.mark.parametrize("ending", [b"", b"not a chunk\r\n"])
def test_incomplete_body_is_not_processed(http_server: Server, ending: bytes) -> None:
    body = json.dumps(kite("incomplete")).encode()
    with Client(http_server) as client:
        client.request(f"POST {KITES}", "Transfer-Encoding: chunked", "Expect: 100-continue")
        assert client.read_head()[0] == 100
        client.send(b"%x\r\n%b\r\n%b" % (len(body), body, ending))
    wait_until(lambda: not http_server._backend.server._listener._state.tasks)
    assert http_server.request("GET", f"{KITES}/incomplete").code == 404


def test_absolute_form_target(client: Client) -> None:
    client.request("GET http://example.com/healthz?x=1")
    assert client.read_response() == (200, b"ok")


def test_request_before_a_malformed_one_is_served(client: Client) -> None:
    client.send(b"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\nFETCH\0")
    assert client.read_response() == (200, b"ok")
    assert client.is_closed()
