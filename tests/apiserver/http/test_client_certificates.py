"""Authentication by client certificate, and anonymous access."""

from __future__ import annotations

import asyncio
import json
import ssl
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from crdkit.apiserver.http.tls import GeneratedCertificate
from crdkit.apiserver.run import Server
from crdkit.apiserver.settings import Settings
from tests.support.certificates import REVIEWS, issue, name


async def send_request(
    address: str, method: str, path: str, body: Any = None, *, certificate: Path | None = None
) -> tuple[int, Any]:
    """Send one request without a token on a new connection."""
    context = ssl._create_unverified_context()
    if certificate is not None:
        context.load_cert_chain(certificate)
    host, _, port = address.partition("://")[2].partition(":")
    reader, writer = await asyncio.open_connection(host, int(port), ssl=context)
    content = json.dumps(body).encode() if body is not None else b""
    head = f"{method} {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: {len(content)}\r\nContent-Type: application/json"
    writer.write(f"{head}\r\n\r\n".encode() + content)
    response = await reader.read()
    writer.close()
    status, _, rest = response.partition(b"\r\n")
    return int(status.split()[1]), json.loads(rest.partition(b"\r\n\r\n")[2])


@pytest.fixture
async def server_with_client_ca(tmp_path: Path) -> AsyncIterator[tuple[str, Path]]:
    """The URL of a server with a client CA, and a certificate for user carol in group dev."""
    key, root = ec.generate_private_key(ec.SECP256R1()), name("ca")
    ca = issue(tmp_path, root, key, root, ca=True)
    carol = issue(tmp_path, root, key, name("carol", "dev"))
    server = Server(
        Settings(
            directory=tmp_path / "server",
            port=0,
            certificate=GeneratedCertificate(tmp_path / "tls", "localhost"),
            in_memory=True,
            client_ca_file=ca,
        )
    )
    address = await server.start()
    yield address.url, carol
    await server.stop(seconds=1)


async def test_certificate_identifies_the_user(server_with_client_ca: tuple[str, Path]) -> None:
    url, carol = server_with_client_ca
    code, review = await send_request(url, "POST", REVIEWS, {}, certificate=carol)
    info = review["status"]["userInfo"]
    assert (code, info["username"], info["groups"]) == (201, "carol", ["dev", "system:authenticated"])
    assert info["extra"]["authentication.kubernetes.io/credential-id"][0].startswith("X509SHA256=")


async def test_client_without_a_certificate_is_anonymous(server_with_client_ca: tuple[str, Path]) -> None:
    url, _ = server_with_client_ca
    assert (await send_request(url, "GET", "/version"))[0] == 200
    code, error = await send_request(url, "GET", "/api")
    assert (code, error["message"]) == (403, 'forbidden: User "system:anonymous" cannot get path "/api"')


async def test_anonymous_can_write_without_rbac(tmp_path: Path) -> None:
    server = Server(
        Settings(
            directory=tmp_path,
            port=0,
            certificate=GeneratedCertificate(tmp_path / "tls", "localhost"),
            in_memory=True,
            rbac=False,
        )
    )
    address = await server.start()
    try:
        code, created = await send_request(
            address.url, "POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": "a"}}
        )
    finally:
        await server.stop(seconds=1)
    assert (code, created["kind"]) == (201, "ConfigMap")
