"""The order of the handler chain and the common response headers, tested over HTTP."""

import json
from collections.abc import Iterator

import pytest

from crdkit.apiserver.resources.registry import Registry
from crdkit.testing import User
from crdkit.testing.server import Server
from tests.support.apiserver.client import KITES, Client, kite, kite_crd

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def older() -> Iterator[Server]:
    with Server(tls=False, kube_version="1.33", tokens={"alice": User("alice", ("dev",), "alice-uid")}) as server:
        server.apply(kite_crd())
        yield server


def test_responses_have_audit_id_date_and_cache_control(client: Client) -> None:
    client.request("GET /version", "Audit-ID: a b c")
    code, headers = client.read_head()
    assert code == 200
    assert headers["audit-id"] == "a b c"
    assert headers["cache-control"] == "no-cache, private"
    assert headers["date"].endswith(" GMT")
    assert "server" not in headers


def test_invalid_token_is_unauthorized_even_for_health_checks(client: Client) -> None:
    client.send(b"GET /healthz HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer wrong\r\n\r\n")
    code, body = client.read_response()
    assert code == 401
    assert body == (
        b'{"kind":"Status","apiVersion":"v1","metadata":{},"status":"Failure","message":"Unauthorized","reason":"Unauthorized","code":401}\n'
    )


def test_timeout_is_parsed_before_authentication(client: Client) -> None:
    client.send(b"GET /nothing?timeout=abc HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer wrong\r\n\r\n")
    code, body = client.read_response()
    assert (code, json.loads(body)["message"]) == (
        400,
        'invalid timeout specified in the request URL - time: invalid duration "abc"',
    )


def test_expired_timeout_returns_504(client: Client) -> None:
    client.request("GET /version?timeout=1ns")
    code, headers = client.read_head()
    assert (code, headers["content-type"]) == (504, "text/plain; charset=utf-8")
    assert client.file.read(int(headers["content-length"])) == (
        b'{"metadata":{},"status":"Failure","message":"Timeout: request did not complete within the allotted timeout",'
        b'"reason":"Timeout","details":{},"code":504}\n'
    )


def test_patch_type_is_checked_before_the_name(client: Client) -> None:
    client.request(f"PATCH {KITES}", "Content-Type: application/json", body=b"{}")
    assert client.read_response()[0] == 415
    client.request(f"PATCH {KITES}", "Content-Type: application/merge-patch+json", body=b"{}")
    code, body = client.read_response()
    assert (code, json.loads(body)["message"]) == (400, "name must be provided")


def test_authorization_precedes_routing_and_negotiation(client: Client) -> None:
    client.send(
        f"GET {KITES}/zz HTTP/1.1\r\nHost: x\r\nAccept: text/html\r\nAuthorization: Bearer alice\r\n\r\n".encode()
    )
    code, headers = client.read_head()
    body = json.loads(client.file.read(int(headers["content-length"])))
    assert (code, headers["x-content-type-options"]) == (403, "nosniff")
    assert body["message"] == (
        'kites.example.com "zz" is forbidden: User "alice" cannot get resource "kites" in API group "example.com" in the namespace "default"'
    )


def test_forbidden_path_is_html_escaped(client: Client) -> None:
    client.send(b"GET /<b>&c HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer alice\r\n\r\n")
    _, body = client.read_response()
    assert json.loads(body)["message"] == 'forbidden: User "alice" cannot get path "/&lt;b&gt;&amp;c"'


def test_404_precedes_406_which_precedes_415(client: Client) -> None:
    client.request(
        "POST /apis/example.com/v1/namespaces/default/nothing",
        "Accept: text/html",
        "Content-Type: text/plain",
        body=b"x",
    )
    code, body = client.read_response()
    assert (code, json.loads(body)["message"]) == (404, "404 page not found")
    client.request(f"POST {KITES}", "Accept: text/html", "Content-Type: text/plain", body=b"x")
    assert client.read_response()[0] == 406
    client.request(f"POST {KITES}", "Content-Type: text/plain", body=b"x")
    assert client.read_response()[0] == 415


@pytest.mark.parametrize("sent", ["text/plain", "application/json", "Application/merge-patch+json", ""])
def test_builtin_routes_reject_unknown_patch_types(client: Client, sent: str) -> None:
    client.request("PATCH /api/v1/namespaces/nowhere", f"Content-Type: {sent}", "Accept: text/html", body=b"{}")
    code, body = client.read_response()
    status = json.loads(body)
    assert (code, status["message"], status["details"]) == (415, "415: Unsupported Media Type", {})


@pytest.mark.parametrize(
    ("request_line", "more"),
    [
        ("GET /api/v1/namespaces", ", application/json;stream=watch, application/vnd.kubernetes.protobuf;stream=watch"),
        (
            "GET /api/v1/namespaces?watch=1",
            ", application/json;stream=watch, application/vnd.kubernetes.protobuf;stream=watch",
        ),
        ("GET /api/v1/namespaces/default", ""),
        ("DELETE /api/v1/namespaces/nowhere", ""),
    ],
)
@pytest.mark.parametrize("accept", ["application/*", "text/html;q=0.5, application/xml"])
def test_builtin_routes_list_their_media_types(client: Client, request_line: str, more: str, accept: str) -> None:
    client.request(request_line, f"Accept: {accept}")
    code, body = client.read_response()
    types = f"application/json, application/yaml, application/vnd.kubernetes.protobuf{more}"
    assert (code, json.loads(body)["message"]) == (406, f"406: Not Acceptable\n\nAvailable representations: {types}")


@pytest.mark.parametrize(
    ("line", "code"),
    [
        ("GET /api/v1/watch/namespaces/default", 200),
        ("GET /api/v1/watch/namespaces/default/configmaps/a", 200),
        ("GET /api/v1/watch/configmaps", 200),
        ("GET /api/v1/watch/configmaps/a", 404),
        ("GET /api/v1/watch/namespaces/default/configmaps/a/b", 404),
        ("GET /api/v1/watch/namespaces/default/status", 404),
        ("POST /api/v1/watch/namespaces/default/configmaps", 405),
        ("DELETE /api/v1/watch/namespaces/default/configmaps/a", 405),
        ("GET /api/v1/proxy/namespaces/default", 404),
        ("GET /api/v1/namespaces/default/namespaces", 404),
        ("GET /api/v1/namespaces/default/status/more", 404),
        ("GET /api/v1/namespaces/default/status/", 200),
        ("GET /apis/apiextensions.k8s.io/v1/watch/customresourcedefinitions/a", 200),
        ("GET //api/v1", 404),
    ],
)
def test_builtin_path_routing(client: Client, line: str, code: int) -> None:
    client.request(f"{line}?timeoutSeconds=1")
    assert client.read_head()[0] == code


@pytest.mark.parametrize(
    ("line", "content_type", "code"),
    [
        (f"POST {KITES}?dryRun=some", "text/plain", 415),
        (f"PUT {KITES}/a?dryRun=some", "text/plain", 422),
        (f"DELETE {KITES}/a?dryRun=some", "text/plain", 415),
        (f"DELETE {KITES}?limit=few", "text/plain", 400),
        (f"DELETE {KITES}?fieldSelector=spec=x", "text/plain", 400),
        (f"DELETE {KITES}?dryRun=some", "text/plain", 415),
    ],
)
def test_some_options_are_checked_before_the_content_type(
    client: Client, line: str, content_type: str, code: int
) -> None:
    client.request(line, f"Content-Type: {content_type}", body=b"x")
    assert client.read_response()[0] == code


@pytest.mark.parametrize(
    ("query", "code"),
    [("limit=few", 400), ("resourceVersion=new", 500), ("resourceVersionMatch=Exact", 422), ("", 406)],
)
def test_watch_options_are_checked_before_accept(client: Client, query: str, code: int) -> None:
    client.request(f"GET {KITES}?watch=1&{query}", "Accept: application/yaml")
    assert client.read_response()[0] == code


@pytest.mark.parametrize(
    ("line", "code"),
    [
        (f"{KITES}?limit=few", 400),
        (f"{KITES}?watch=1&sendInitialEvents=true", 422),
        (f"{KITES}?fieldSelector=spec.x=1", 406),
        (KITES, 406),
    ],
)
def test_list_options_are_checked_before_accept_until_1_36(client: Client, older: Server, line: str, code: int) -> None:
    client.request(f"GET {line}", "Accept: text/html")
    assert client.read_response()[0] == 406
    other = Client(older)
    other.request(f"GET {line}", "Accept: text/html")
    assert other.read_response()[0] == code
    other.close()


def test_unexpected_exception_is_logged_but_not_exposed(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    async def broken(self: Registry, request: object) -> None:
        msg = "secret detail"
        raise ZeroDivisionError(msg)

    monkeypatch.setattr(Registry, "handle", broken)
    with Server(tls=False) as server:
        response = server.request("GET", "/api/v1/namespaces")
    assert (response.code, response.body["kind"], response.body["reason"]) == (500, "Status", "InternalError")
    assert "secret detail" not in json.dumps(response.body)
    assert "unhandled error: GET /api/v1/namespaces" in caplog.text


def test_errors_can_be_yaml(client: Client) -> None:
    client.request(f"GET {KITES}/zz", "Accept: application/yaml")
    code, headers = client.read_head()
    body = client.file.read(int(headers["content-length"]))
    assert (code, headers["content-type"]) == (404, "application/yaml")
    assert body.decode().startswith("apiVersion: v1\ncode: 404\ndetails:\n  group: example.com\n")


def test_connection_is_reusable_after_a_watch_times_out(client: Client) -> None:
    client.request(f"GET {KITES}?watch=1&timeoutSeconds=1")
    code, headers = client.read_head()
    assert (code, headers["transfer-encoding"], headers["content-type"]) == (200, "chunked", "application/json")
    assert read_chunks(client)[0]["type"] == "ADDED"
    client.request("GET /healthz")
    assert client.read_response() == (200, b"ok")


def test_watches_end_cleanly_when_the_server_stops() -> None:
    with Server(tls=False) as server:
        server.apply([kite_crd(), kite("a")])
        client = Client(server)
        client.request(f"GET {KITES}?watch=1")
        assert client.read_head()[0] == 200
        assert client.file.peek(1)
        server.stop()
        assert [event["object"]["metadata"]["name"] for event in read_chunks(client)] == ["a"]
        client.close()


def test_reset_empties_the_store_and_keeps_connections(http_server: Server) -> None:
    with Server(tls=False) as server:
        server.apply([kite_crd(), kite("a")])
        client = Client(server)
        client.request(f"GET {KITES}/a")
        assert client.read_response()[0] == 200
        server.reset()
        client.request(f"GET {KITES}/a")
        code, body = client.read_response()
        assert (code, json.loads(body)["message"]) == (404, "404 page not found")
        client.close()


def read_chunks(client: Client) -> list[dict[str, object]]:
    """Read watch events up to the terminating chunk."""
    content = b""
    while size := int(client.file.readline(), 16):
        content += client.file.read(size + 2)[:-2]
    assert client.file.readline() == b"\r\n"
    return [json.loads(line) for line in content.splitlines()]


def test_rbac_changes_apply_to_open_connections(http_server: Server, client: Client) -> None:
    bindings = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings"
    binding = {
        "metadata": {"name": "alice"},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "User", "name": "alice"}],
    }
    client.token = "alice"
    for change, code in ((("POST", bindings, binding), 200), (("DELETE", f"{bindings}/alice"), 403)):
        assert http_server.request(*change).code < 300
        client.request(f"GET {KITES}/a")
        assert client.read_response()[0] == code


def test_each_request_on_a_connection_is_authenticated(client: Client) -> None:
    for token, code in [(client.token, 200), ("alice", 403), ("wrong", 401), ("", 403)] * 2:
        client.token = token
        client.request(f"GET {KITES}/a")
        assert client.read_response()[0] == code


def test_crd_changes_apply_to_the_next_request() -> None:
    crd = kite_crd()
    with Server(tls=False) as server, Client(server) as client:
        server.apply([crd, kite("a")])
        crd["spec"]["versions"][0]["deprecated"] = True
        server.apply(crd)
        client.request(f"HEAD {KITES}/a")
        assert client.read_head()[1]["warning"] == '299 - "example.com/v1 Kite is deprecated"'
        crd["spec"]["versions"][0]["served"] = False
        server.apply(crd)
        client.request(f"HEAD {KITES}/a")
        assert client.read_head()[0] == 404


def test_extra_filters_see_only_authorized_requests() -> None:
    body = b'{"metadata":{"name":"a"}}'
    with Server(tls=False) as server, Client(server) as client:
        server.faults.fail(500, times=None)
        for token, code in (("", 403), (server.token, 500)):
            client.token = token
            client.request("POST /api/v1/namespaces", body=body)
            assert client.read_response()[0] == code
        assert [request._recorded.body for request in server.requests()] == [body]
