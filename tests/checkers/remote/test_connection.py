"""TLS verification, proxies, impersonation and throttling."""

import asyncio
import base64
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from crdkit.apiserver.http import certificates
from crdkit.checkers.remote.client import ApiError, Client, Unreachable
from crdkit.checkers.remote.kubeconfig import ConfigError
from tests.support.checkers.remote import Cluster, is_admin, user_info

INTERNAL = "https://api.internal.invalid:6443"
"""An address that only the proxy can reach."""
SERVER_NAME = {"tls-server-name": "kubernetes.default"}
PASSWORD = base64.b64encode(b"ann:secret")


def new_authority(directory: Path) -> bytes:
    certificates.generate(directory, ["127.0.0.1"])
    return (directory / certificates.CA_FILE).read_bytes()


async def accept_tunnel(scheme: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> str:
    """Perform the server's side of an HTTP CONNECT or SOCKS5 handshake, and return the requested host."""
    if scheme != "socks5":
        head = await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 200 OK\r\n\r\n" if PASSWORD in head else b"HTTP/1.1 407 Log in\r\n\r\n")
        return head.split()[1].decode().partition(":")[0]
    for response in (b"\x05\x02", b"\x01\x00"):  # Ask for a password, and accept it.
        await reader.read(256)
        writer.write(response)
    request = await reader.read(256)
    writer.write(b"\x05\x00\x00\x01" + bytes(6))
    return request[5:-2].decode()


async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with suppress(OSError):
        while data := await reader.read(1 << 16):
            writer.write(data)
    writer.transport.abort()


@asynccontextmanager
async def proxy(scheme: str, cluster: Cluster, directory: Path) -> AsyncIterator[tuple[str, list[str]]]:
    """Run a proxy that connects every client to the cluster. Provide its URL, and the hosts that clients asked for."""
    hosts: list[str] = []
    connections = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        connections.append(asyncio.current_task())
        hosts.append(await accept_tunnel(scheme, reader, writer))
        responses, requests = await asyncio.open_connection("127.0.0.1", urlsplit(cluster.settings["server"]).port)
        await asyncio.gather(relay(reader, requests), relay(responses, writer))

    tls = None
    if scheme == "https":
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(directory / certificates.CERTIFICATE_FILE)
    server = await asyncio.start_server(serve, "127.0.0.1", 0, ssl=tls)
    try:
        yield f"{scheme}://ann:secret@127.0.0.1:{server.sockets[0].getsockname()[1]}", hosts
    finally:
        server.close()
        await asyncio.gather(*connections)


async def reaches_server(client: Client) -> bool:
    try:
        return await asyncio.to_thread(is_admin, client)
    finally:
        client.close()


@pytest.mark.slow
def test_server_certificate_is_verified(connect, tmp_path):
    assert is_admin(connect())
    for authority in (b"", new_authority(tmp_path / "other")):
        with pytest.raises(Unreachable, match="certificate verify failed"):
            user_info(connect(settings={"certificate-authority-data": base64.b64encode(authority).decode()}))
    assert is_admin(connect(settings={"certificate-authority-data": "", "insecure-skip-tls-verify": True}))


@pytest.mark.slow
def test_server_name_replaces_the_host(connect):
    assert is_admin(connect(settings=SERVER_NAME))
    with pytest.raises(Unreachable, match=r"not valid for 'other\.example'"):
        user_info(connect(settings={"tls-server-name": "other.example"}))


@pytest.mark.slow
@pytest.mark.parametrize("scheme", ["http", "https", "socks5"])
async def test_proxy_url(cluster, connect, tmp_path, scheme):
    authorities = base64.b64decode(cluster.settings["certificate-authority-data"]) + new_authority(tmp_path / "proxy")
    async with proxy(scheme, cluster, tmp_path / "proxy") as (url, hosts):
        settings = {"server": INTERNAL, "proxy-url": url}
        settings["certificate-authority-data"] = base64.b64encode(authorities).decode()
        assert await reaches_server(connect(settings=settings | SERVER_NAME))
        assert hosts == ["api.internal.invalid"]
        with pytest.raises(Unreachable, match=r"not valid for 'api\.internal\.invalid'"):
            await reaches_server(connect(settings=settings))


@pytest.mark.safety
async def test_certificate_of_an_https_proxy_is_verified(cluster, connect, tmp_path):
    new_authority(tmp_path / "proxy")
    async with proxy("https", cluster, tmp_path / "proxy") as (url, hosts):
        with pytest.raises(Unreachable, match="certificate verify failed"):
            await reaches_server(connect(settings={"proxy-url": url}))
        assert not hosts


async def test_proxy_that_rejects_the_client(cluster, connect, tmp_path):
    async with proxy("http", cluster, tmp_path) as (url, _):
        with pytest.raises(Unreachable, match="407"):
            await reaches_server(connect(settings={"proxy-url": url.replace("secret", "wrong")}))


def test_unusable_proxy(cluster, connect):
    with pytest.raises(ConfigError, match="Unknown scheme for proxy URL"):
        user_info(connect(settings={"proxy-url": "ftp://a"}))
    with pytest.raises(Unreachable):
        user_info(connect(settings={"proxy-url": "socks5://127.0.0.1:1"}))


@pytest.mark.parametrize(
    ("host", "no_proxy", "is_proxied"),
    [
        ("a.example.invalid", "", True),
        ("a.example.invalid", "ample.invalid, 0.0.0.0/0", True),
        ("a.example.invalid", "other, example.invalid", False),
        ("a.example.invalid", ".example.invalid", False),
        ("a.example.invalid", "*", False),
        ("0.0.0.0", "10.0.0.0/8", True),
        ("0.0.0.0", "0.0.0.0/8", False),
        ("127.0.0.1", "", False),
    ],
)
async def test_proxy_from_the_environment(cluster, connect, tmp_path, monkeypatch, host, no_proxy, is_proxied):
    async with proxy("http", cluster, tmp_path) as (url, hosts):
        monkeypatch.setenv("https_proxy", url)
        monkeypatch.setenv("no_proxy", no_proxy)
        with suppress(Unreachable):
            await reaches_server(connect(settings={"server": f"https://{host}:1"} | SERVER_NAME))
        assert hosts == ([host] if is_proxied else [])


def test_impersonation(cluster, connect):
    extra = {"example.com/scopes": ["read", "write"]}
    user = {"token": cluster.token, "as": "ann", "as-uid": "7", "as-groups": ["dev", "ops"], "as-user-extra": extra}
    groups = ["dev", "ops", "system:authenticated"]
    assert user_info(connect(user)) == {"username": "ann", "uid": "7", "groups": groups, "extra": extra}
    with pytest.raises(ApiError, match='User "ann" cannot list'):
        connect(user).call("GET", "/api/v1/secrets")


async def test_throttled_request_is_repeated_under_the_path_of_the_server_url(connect):
    statuses, paths = [b"429 Too Many Requests", b"200 OK"], []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        paths.append((await reader.readuntil(b"\r\n\r\n")).split()[1])
        writer.write(b"HTTP/1.1 %s\r\nRetry-After: 0\r\nConnection: close\r\n\r\n{}" % statuses.pop(0))
        writer.close()

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
        client = connect(settings={"server": f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/clusters/a"})
        assert await asyncio.to_thread(client.call, "GET", "/api") == {}
    assert paths == [b"/clusters/a/api"] * 2
