"""HTTP/1.1 by hand: what a connection takes, and what it cuts off."""

from __future__ import annotations

import json
import random

import pytest

from crdkit.testing.server import Server
from tests.server.conftest import KITES, Client, kite


def test_requests_sent_at_once_are_answered_in_order(client: Client) -> None:
    for number in range(40):
        client.request(f"GET {KITES}/missing-{number}")
    for number in range(40):
        code, body = client.read_response()
        assert (code, json.loads(body)["details"]["name"]) == (404, f"missing-{number}")


def test_a_body_may_come_in_chunks(client: Client) -> None:
    body = json.dumps(kite("chunked")).encode()
    chunks = b"".join(b"%x\r\n%b\r\n" % (len(part), part) for part in (body[:7], body[7:])) + b"0\r\n\r\n"
    client.request(f"POST {KITES}", "Content-Type: application/json", "Transfer-Encoding: chunked")
    client.send(chunks)
    assert client.read_response()[0] == 201


def test_fields_after_a_body_in_chunks_are_not_taken_for_those_of_the_head(client: Client) -> None:
    body = json.dumps(kite("trailed")).encode()
    client.request(
        f"POST {KITES}", "Content-Type: application/json", "Impersonate-User: somebody", "Transfer-Encoding: chunked"
    )
    client.send(b"%x\r\n%b\r\n0\r\nImpersonate-Group: system:masters\r\n\r\n" % (len(body), body))
    assert client.read_response()[0] == 403


@pytest.mark.parametrize("field", ["Impersonate-Group: x", "Impersonate-Uid: 7", "Impersonate-Extra-Scopes: x"])
def test_who_wants_anothers_rights_must_say_whose(client: Client, field: str) -> None:
    client.request(f"GET {KITES}/a", field)
    code, body = client.read_response()
    assert (code, "without impersonating a user name" in json.loads(body)["message"]) == (400, True)


def test_a_client_that_waits_for_leave_to_send_a_body_gets_it(client: Client) -> None:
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
def test_methods_that_are_no_verbs_are_refused_as_such(client: Client, method: str) -> None:
    client.request(f"{method} {KITES}/a")
    code, body = client.read_response()
    assert (code, json.loads(body)["message"]) == (405, ' is not supported on resources of kind "kites.example.com"')
    client.request("GET /healthz")
    assert client.read_response() == (200, b"ok")


def test_a_broken_escape_ends_the_connection(client: Client) -> None:
    client.request(f"GET {KITES}/%zz")
    code, headers = client.read_head()
    assert (code, headers["content-type"], headers["connection"]) == (400, "text/plain; charset=utf-8", "close")
    assert client.file.read() == b"400 Bad Request"


def test_http_1_0_is_answered_and_closed(client: Client) -> None:
    client.send(f"GET /version HTTP/1.0\r\nAuthorization: Bearer {client.token}\r\n\r\n".encode())
    code, headers = client.read_head()
    assert (code, headers["connection"]) == (200, "close")
    client.file.read()


def test_a_wish_for_another_protocol_is_ignored(client: Client) -> None:
    client.request("GET /healthz", "Connection: Upgrade", "Upgrade: h2c")
    assert client.read_response() == (200, b"ok")
    client.request("GET /healthz")
    assert client.read_response() == (200, b"ok")


def test_a_head_without_end_is_cut_off(client: Client) -> None:
    client.send(b"GET / HTTP/1.1\r\n")
    with pytest.raises((ConnectionResetError, BrokenPipeError)):
        send_headers_forever(client)


def send_headers_forever(client: Client) -> None:
    for number in range(100_000):
        client.send(b"x-%d: %b\r\n" % (number, b"y" * 1000))


def test_a_body_that_is_too_long_is_refused_and_the_answer_arrives(client: Client) -> None:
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


def test_a_body_as_long_as_may_be_is_read(client: Client) -> None:
    body = json.dumps(kite("long")).encode()
    client.request(f"POST {KITES}", "Content-Type: application/json", body=body + b" " * (3 * 1024 * 1024 - len(body)))
    assert client.read_response()[0] == 201


@pytest.mark.parametrize("opening", [b"[", b'{"a":'])
@pytest.mark.parametrize("media_type", ["application/json", "application/yaml"])
def test_nesting_without_end_is_refused(client: Client, opening: bytes, media_type: str) -> None:
    client.request(f"POST {KITES}", f"Content-Type: {media_type}", body=opening * 11_000)
    assert client.read_response()[0] == 400


@pytest.mark.parametrize("seed", range(20))
def test_noise_does_no_harm(plain: Server, seed: int) -> None:
    noise = random.Random(seed)
    one = Client(plain)
    try:
        if seed % 2:
            one.send(b"POST /apis/example.com/v1/kites HTTP/1.1\r\n")
        one.send(noise.randbytes(noise.randrange(1, 5000)) + b"\r\n\r\n")
        one.socket.settimeout(0.5)
        code, _ = one.read_head()
        assert code in (0, 400, 403, 405, 411)
    except (TimeoutError, ConnectionError, UnicodeDecodeError):
        pass
    finally:
        one.close()
    assert plain.request("GET", "/healthz").body == "ok"


@pytest.mark.parametrize("seed", range(10))
def test_noise_in_a_body_is_a_bad_request(client: Client, seed: int) -> None:
    body = random.Random(seed).randbytes(2000)
    for media_type in ("application/json", "application/yaml"):
        client.request(f"POST {KITES}", f"Content-Type: {media_type}", body=body)
        assert client.read_response()[0] == 400
    client.request(f"PATCH {KITES}/a", "Content-Type: application/merge-patch+json", body=body)
    assert client.read_response()[0] == 400


def test_what_is_sent_together_is_answered_in_its_order(client: Client) -> None:
    """Reads, writes that are not stored, writes that are, and those that are refused."""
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
def test_a_request_may_be_on_its_way_while_the_one_before_is_answered(client: Client, first: str, cut: int) -> None:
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


def test_who_asks_for_leave_while_the_one_before_is_answered_gets_it_then(client: Client) -> None:
    body = json.dumps(kite("leave")).encode()
    line = f"Host: x\r\nAuthorization: Bearer {client.token}\r\n"
    asked = f"POST {KITES} HTTP/1.1\r\n{line}Expect: 100-continue\r\nContent-Length: {len(body)}\r\n\r\n"
    client.send(f"GET {KITES} HTTP/1.1\r\n{line}\r\n{asked}".encode())
    assert client.read_response()[0] == 200
    assert client.read_head()[0] == 100
    client.send(body)
    assert client.read_response()[0] == 201
