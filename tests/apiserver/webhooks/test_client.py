"""Webhook calls over real connections."""

import asyncio
import base64
import re
import threading
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.webhooks import network_errors, transport
from crdkit.apiserver.webhooks.caller import CallFailed, WebhookResponse
from crdkit.apiserver.webhooks.client import HttpCaller
from crdkit.apiserver.webhooks.client_config import ClientConfig, Service
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.options.syntax import parse_services
from scripts.support.certificate_authority import CertificateAuthority
from scripts.support.waiting import eventually
from tests.support.apiserver.webhook_servers import ReceivedRequest, WebhookServer, http_response, webhook_server

OK = http_response(b'{"fine": true}')


def config_for(server: WebhookServer, authority: CertificateAuthority | None, path: str = "/") -> ClientConfig:
    return ClientConfig(server.host, path, ca_bundle=authority.bundle if authority else b"")


async def failure(caller: HttpCaller, config: ClientConfig, timeout_seconds: float = 30) -> str:
    with pytest.raises(CallFailed) as failed:
        await caller.post(config, b"{}", timeout_seconds=timeout_seconds)
    return str(failed.value)


async def test_posts_json_with_the_timeout(caller, authority, context):
    async with webhook_server(OK, context) as server:
        response = await caller.post(config_for(server, authority, "/a%20b"), b'{"x":1}', timeout_seconds=30)
    (request,) = server.requests
    assert response == WebhookResponse(b'{"fine": true}', 200, "application/json")
    assert (request.path, request.body) == ("/a%20b?timeout=30s", b'{"x":1}')
    assert request.headers["content-type"] == "application/json"
    assert request.headers["accept"] == "application/json, */*"
    assert request.headers["host"] == server.host


@pytest.mark.parametrize("has_length", [True, False])
def test_large_response_is_complete_if_the_webhook_closes_at_once(authority, context, has_length):
    uvloop = pytest.importorskip("uvloop")
    body = b"a" * 1_000_000

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(2)
            self.wfile.write(http_response(body) if has_length else b"HTTP/1.0 200 OK\r\n\r\n" + body)

    async def call(port: int) -> int:
        caller = HttpCaller()
        config = ClientConfig(f"127.0.0.1:{port}", "/", ca_bundle=authority.bundle)
        try:
            return len((await caller.post(config, b"{}", timeout_seconds=30)).body)
        finally:
            await caller.close()

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.handle_request).start()
        assert uvloop.run(call(server.server_port)) == len(body)


async def test_connections_are_reused(caller, authority, context):
    async with webhook_server(OK, context) as server:
        for _ in range(5):
            await caller.post(config_for(server, authority), b"{}", timeout_seconds=30)
        assert server.connections == 1


async def test_concurrent_calls_use_separate_connections(caller, authority, context):
    all_arrived = asyncio.Event()

    async def handler(_: ReceivedRequest) -> bytes:
        if server.in_flight == 3:
            all_arrived.set()
        await all_arrived.wait()
        return OK

    async with webhook_server(handler, context) as server:
        await asyncio.gather(*(caller.post(config_for(server, authority), b"{}", timeout_seconds=30) for _ in range(3)))
        assert server.connections == 3


async def test_request_is_not_repeated_after_a_disconnect(caller, authority, context):
    """The webhook may already have acted on the request."""

    async def handler(_: ReceivedRequest) -> bytes:
        return b"" if len(server.requests) == 2 else OK

    async with webhook_server(handler, context) as server:
        assert (await caller.post(config_for(server, authority), b"{}", timeout_seconds=30)).status == 200
        assert (await failure(caller, config_for(server, authority))).endswith(": EOF")
        assert len(server.requests) == 2
        assert (await caller.post(config_for(server, authority), b"{}", timeout_seconds=30)).status == 200


async def test_service_is_resolved(authority, tmp_path):
    context = authority.issue(tmp_path, names=("hooks.prod.svc",))
    async with webhook_server(OK, context) as server:
        caller = HttpCaller(ServiceResolver(parse_services([f"hooks.prod={server.host}"])))
        service = ClientConfig("hooks.prod.svc:8443", "/c", Service("prod", "hooks", 8443), authority.bundle)
        response = await caller.post(service, b"{}", timeout_seconds=30)
        unknown = replace(service, service=Service("prod", "other"))
        message = await failure(caller, unknown, 30)
        await caller.close()
    assert response.status == 200
    assert server.requests[0].headers["host"] == "hooks.prod.svc:8443"
    assert message.endswith('service "other" has no address: give one with --service-resolver other.prod=HOST:PORT')


@pytest.mark.slow
@pytest.mark.parametrize(
    ("trust_loopback", "has_bundle", "succeeds"), [(True, False, True), (True, True, False), (False, False, False)]
)
async def test_loopback_is_trusted_only_without_a_ca_bundle(authority, tmp_path, trust_loopback, has_bundle, succeeds):
    async with webhook_server(OK, authority.issue(tmp_path, names=("wrong.example.com",))) as server:
        caller = HttpCaller(ServiceResolver({"hooks.prod": server.host}, trust_loopback=trust_loopback))
        config = ClientConfig("hooks.prod.svc:443", "/", Service("prod", "hooks"), authority.bundle * has_bundle)
        if succeeds:
            assert (await caller.post(config, b"{}", timeout_seconds=30)).status == 200
        else:
            assert "failed to verify certificate" in await failure(caller, config, 30)
        await caller.close()
    assert not ServiceResolver({"hooks.prod": "10.0.0.1:443"}, trust_loopback=True).is_trusted(config)


@pytest.mark.parametrize(
    ("host", "is_loopback"),
    [
        ("localhost", True),
        ("[::1]:9443", True),
        ("localhost.example.com:443", False),
        ("10.0.0.1", False),
        ("[", False),
    ],
)
def test_a_url_is_trusted_only_on_loopback_and_on_request(host, is_loopback):
    trusting = ServiceResolver(trust_loopback=True)
    assert trusting.is_trusted(ClientConfig(host)) is is_loopback
    assert not trusting.is_trusted(ClientConfig(host, ca_bundle=b"bundle"))
    assert not ServiceResolver().is_trusted(ClientConfig(host))


async def test_redirect_without_location_is_returned(caller, authority, context):
    async with webhook_server(http_response(b"", "302 Found"), context) as server:
        assert (await caller.post(config_for(server, authority), b"{}", timeout_seconds=30)).status == 302


@pytest.mark.parametrize("code", [301, 302, 303, 307, 308])
async def test_redirects_are_followed(caller, authority, context, code):
    async def handler(request: ReceivedRequest) -> bytes:
        return OK if request.path == "/there" else http_response(b"", f"{code} Moved", Location="there#here")

    async with webhook_server(handler, context) as server:
        assert (await caller.post(config_for(server, authority, "/here"), b"{}", timeout_seconds=30)).status == 200
    first, second = server.requests
    assert (second.method, second.path, second.body) == (
        ("GET", "/there", b"") if code < 307 else ("POST", "/there", b"{}")
    )
    assert second.headers["referer"] == f"https://{server.host}{first.path}"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("location", "message"),
    [
        ("/round", 'Post "/round": stopped after 10 redirects'),
        ("ftp://x/y", 'Post "ftp://x/y": unsupported protocol scheme "ftp"'),
        ("https://127.0.0.1:1/x", 'Post "https://127.0.0.1:1/x": dial tcp 127.0.0.1:1: connect: connection refused'),
        ("http://127.0.0.1:1/", 'Post "http://127.0.0.1:1/": dial tcp 127.0.0.1:1: connect: connection refused'),
        (
            "%zz",
            'Post "https://{host}/?timeout=30s": failed to parse Location header "%zz": parse "%zz": invalid URL escape "%zz"',
        ),
    ],
)
async def test_failing_redirects(caller, authority, context, location, message):
    async with webhook_server(http_response(b"", "307 Moved", Location=location), context) as server:
        assert await failure(caller, config_for(server, authority)) == message.format(host=server.host)


async def test_proxies_are_ignored(caller, authority, context, monkeypatch):
    monkeypatch.setenv("HTTPS_PROXY", "http://127.0.0.1:1")
    async with webhook_server(OK, context) as server:
        assert (await caller.post(config_for(server, authority), b"{}", timeout_seconds=30)).status == 200


async def test_retry_after(caller, authority, context):
    async def handler(_: ReceivedRequest) -> bytes:
        return OK if len(server.requests) > 2 else http_response(b"later", "429 Too Many Requests", Retry_After="0")

    async with webhook_server(handler, context) as server:
        assert (await caller.post(config_for(server, authority), b"{}", timeout_seconds=30)).status == 200
        assert len(server.requests) == 3


async def test_timeout(caller, authority, context):
    async def handler(_: ReceivedRequest) -> bytes:
        await asyncio.Event().wait()
        return OK

    async with webhook_server(handler, context) as server:
        message = await failure(caller, config_for(server, authority, "/slow"), 0.2)
    assert message == f'Post "https://{server.host}/slow?timeout=0.2s": context deadline exceeded'


async def test_oversized_response(caller, authority, context, monkeypatch):
    monkeypatch.setattr(transport, "MAX_RESPONSE_BYTES", 100)
    async with webhook_server(http_response(b"x" * 101), context) as server:
        message = await failure(caller, config_for(server, authority))
    assert message == f'Post "https://{server.host}/?timeout=30s": the response is larger than 100 bytes'


async def test_truncated_response(caller, authority, context):
    async with webhook_server(http_response(b"half", Content_Length="8", Connection="close"), context) as server:
        message = await failure(caller, config_for(server, authority))
        assert len(server.requests) == 1
    assert message == "unexpected error when reading response body. Please retry. Original error: unexpected EOF"


@pytest.mark.parametrize(
    ("host", "reason"),
    [
        ("127.0.0.1:1", "dial tcp 127.0.0.1:1: connect: connection refused"),
        ("localhost:1", "dial tcp 127.0.0.1:1: connect: connection refused"),
    ],
)
async def test_connection_refused(caller, host, reason):
    assert await failure(caller, ClientConfig(host)) == f'Post "https://{host}/?timeout=30s": {reason}'


@pytest.mark.slow
@pytest.mark.parametrize(
    ("configured", "server"),
    [
        ("search x\nnameserver 10.0.0.2\nnameserver 10.0.0.3\n", "10.0.0.2:53"),
        ("nameserver fd00::1", "[fd00::1]:53"),
        ("", "127.0.0.1:53"),
    ],
)
async def test_unknown_host(caller, monkeypatch, tmp_path, configured, server):
    path = tmp_path / "resolv.conf"
    path.write_text(configured)
    monkeypatch.setattr(network_errors, "_RESOLV_CONF", path)
    message = await failure(caller, ClientConfig("no-such-host.invalid"))
    reason = f"dial tcp: lookup no-such-host.invalid on {server}: no such host"
    assert message == f'Post "https://no-such-host.invalid/?timeout=30s": {reason}'


async def test_close_fails_calls_in_progress(authority, context):
    async def handler(_: ReceivedRequest) -> bytes:
        await asyncio.Event().wait()
        return OK

    caller = HttpCaller()
    async with webhook_server(handler, context) as server:
        calls = [asyncio.create_task(failure(caller, config_for(server, authority), 60)) for _ in range(2)]
        await eventually(lambda: server.in_flight == 2)
        await caller.close()
        assert await asyncio.gather(*calls) == [f'Post "{server.url}/?timeout=60s": EOF'] * 2


async def test_disconnect(caller, authority, context):
    async with webhook_server(b"", context) as server:
        assert await failure(caller, config_for(server, authority)) == f'Post "https://{server.host}/?timeout=30s": EOF'


async def test_server_without_tls(caller, authority):
    server = await asyncio.start_server(_serve_without_tls, "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]
    message = await failure(caller, ClientConfig(f"127.0.0.1:{port}", ca_bundle=authority.bundle))
    server.close()
    assert message == f'Post "https://127.0.0.1:{port}/?timeout=30s": http: server gave HTTP response to HTTPS client'


async def _serve_without_tls(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    writer.write(b"HTTP/1.1 400 Bad Request\r\n\r\n")
    await writer.drain()
    writer.close()


UNTRUSTED = "tls: failed to verify certificate: x509: "


@pytest.mark.slow
@pytest.mark.parametrize(
    ("issued", "reason"),
    [
        ({"end": -1, "begin": -2}, r"certificate has expired or is not yet valid: current time \S+Z is after \S+Z"),
        ({"begin": 1, "end": 2}, r"certificate has expired or is not yet valid: current time \S+Z is before \S+Z"),
        ({"names": ("10.0.0.1", "a.example")}, "certificate is valid for 10.0.0.1, not 127.0.0.1"),
        ({"names": ("a.example",)}, "cannot validate certificate for 127.0.0.1 because it doesn't contain any IP SANs"),
        ({"names": None, "common": "127.0.0.1"}, "certificate relies on legacy Common Name field, use SANs instead"),
    ],
)
async def test_invalid_certificate(caller, authority, tmp_path, issued, reason):
    async with webhook_server(OK, authority.issue(tmp_path, **issued)) as server:
        message = await failure(caller, config_for(server, authority))
    assert re.fullmatch(re.escape(f'Post "{server.url}/?timeout=30s": {UNTRUSTED}') + reason, message)


@pytest.mark.parametrize(
    ("names", "reason"),
    [
        (("a.example", "b.example"), "certificate is valid for a.example, b.example, not hooks.prod.svc"),
        (("127.0.0.1",), "certificate is not valid for any names, but wanted to match hooks.prod.svc"),
        (("*.prod.svc",), None),
    ],
)
async def test_service_name_is_verified(authority, tmp_path, names, reason):
    async with webhook_server(OK, authority.issue(tmp_path, names=names)) as server:
        caller = HttpCaller(ServiceResolver({"hooks.prod": server.host}))
        service = ClientConfig("hooks.prod.svc:443", "/", Service("prod", "hooks"), authority.bundle)
        if reason is None:
            assert (await caller.post(service, b"{}", timeout_seconds=30)).status == 200
        else:
            assert (
                await failure(caller, service) == f'Post "https://hooks.prod.svc:443/?timeout=30s": {UNTRUSTED}{reason}'
            )
        await caller.close()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("bundle", "reason"),
    [
        (CertificateAuthority("other").bundle, "certificate signed by unknown authority"),
        (b"", "certificate signed by unknown authority"),
        (
            CertificateAuthority().bundle,
            (
                'certificate signed by unknown authority (possibly because of "x509: ECDSA verification failure" while trying to verify'
                ' candidate authority certificate "hooks-ca")'
            ),
        ),
    ],
)
async def test_untrusted_ca(caller, context, bundle, reason):
    async with webhook_server(OK, context) as server:
        message = await failure(caller, ClientConfig(server.host, ca_bundle=bundle))
    assert message == f'Post "{server.url}/?timeout=30s": {UNTRUSTED}{reason}'


async def test_system_cas_are_trusted_only_without_a_bundle(caller, authority, context, tmp_path, monkeypatch):
    (tmp_path / "system.pem").write_bytes(authority.bundle)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "system.pem"))
    async with webhook_server(OK, context) as server:
        assert (await caller.post(config_for(server, None), b"{}", timeout_seconds=30)).status == 200
        assert UNTRUSTED in await failure(caller, config_for(server, CertificateAuthority("other")))


async def test_invalid_bundle_entries_are_skipped(caller, authority, context):
    broken = b"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
    async with webhook_server(OK, context) as server:
        response = await caller.post(
            ClientConfig(server.host, ca_bundle=b"hello\n" + broken + authority.bundle + b"bye"),
            b"{}",
            timeout_seconds=30,
        )
    assert response.status == 200


@pytest.mark.slow
async def test_certificate_with_the_subject_of_its_ca(caller, authority, tmp_path):
    async with webhook_server(OK, authority.issue(tmp_path, common=authority.name)) as server:
        assert (await caller.post(config_for(server, authority), b"{}", timeout_seconds=30)).status == 200
        assert "unknown authority" in await failure(caller, config_for(server, CertificateAuthority(authority.name)))
    for flaw in ({"names": ["other.example"]}, {"begin": -2, "end": -1}):
        async with webhook_server(OK, authority.issue(tmp_path, common=authority.name, **flaw)) as server:
            assert UNTRUSTED in await failure(caller, config_for(server, authority))


async def test_envtest_leaf_certificate_bundle_and_double_slash(caller, authority, context, tmp_path):
    leaf = (tmp_path / "server.pem").read_bytes().partition(b"-----END PRIVATE KEY-----\n")[2]
    async with webhook_server(OK, context) as server, webhook_server(OK, authority.issue(tmp_path)) as sibling:
        config = ClientConfig.parse(
            {"url": f"{server.url}//mutate", "caBundle": base64.b64encode(leaf).decode()}, DEFAULT
        )
        assert (await caller.post(config, b"{}", timeout_seconds=30)).status == 200
        assert "unknown authority" in await failure(caller, replace(config, host=sibling.host))
    assert server.requests[0].path == "/mutate?timeout=30s"


async def test_pooled_connection_is_not_reused_for_another_bundle_or_name(authority, context):
    async with webhook_server(OK, context) as server:
        caller, config = HttpCaller(ServiceResolver({"hooks.prod": server.host})), config_for(server, authority)
        await caller.post(config, b"{}", timeout_seconds=30)
        assert UNTRUSTED in await failure(caller, replace(config, ca_bundle=b"-----BEGIN garbage"))
        assert UNTRUSTED in await failure(caller, replace(config, service=Service("prod", "hooks")))
        await caller.close()


async def test_large_request(caller, authority, context):
    body = b"x" * 3_000_000
    async with webhook_server(OK, context) as server:
        await caller.post(config_for(server, authority), body, timeout_seconds=30)
    assert server.requests[0].body == body


@pytest.mark.parametrize("host", ["127.0.0.1:99999", "a..b", "a" * 300, ":1", "[x]"])
async def test_invalid_host(caller, host):
    assert "dial tcp" in await failure(caller, ClientConfig(host))
