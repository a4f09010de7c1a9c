"""Authentication by client certificate, and anonymous access."""

import asyncio
import base64
import json
import ssl
from collections.abc import AsyncIterator, Sequence
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from crdkit.apiserver.auth.user import User
from crdkit.apiserver.http.certificates import generate
from crdkit.apiserver.http.tls import GeneratedCertificate
from crdkit.apiserver.run import Server
from crdkit.apiserver.settings import Settings
from crdkit.options.values import DEFAULT_OPTIONS
from tests.support.certificates import REVIEWS, issue, name
from tests.support.websocket import token_protocol

pytestmark = pytest.mark.slow


async def send_request(
    address: str,
    method: str,
    path: str,
    body: Any = None,
    *,
    certificate: Path | None = None,
    token: str = "",
    headers: Sequence[str] = (),
) -> tuple[int, Any]:
    """Send one request on a new connection."""
    context = ssl._create_unverified_context()
    if certificate is not None:
        context.load_cert_chain(certificate)
    host, _, port = address.partition("://")[2].partition(":")
    reader, writer = await asyncio.open_connection(host, int(port), ssl=context)
    content = json.dumps(body).encode() if body is not None else b""
    head = f"{method} {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: {len(content)}\r\nContent-Type: application/json"
    if token:
        head += f"\r\nAuthorization: Bearer {token}"
    head = "\r\n".join([head, *headers])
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
            certificate=GeneratedCertificate(tmp_path / "tls", "localhost"),
            options=DEFAULT_OPTIONS | {"memory": True, "client_ca_file": ca},
            tokens={"dave-token": User("dave", (), "dave")},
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


def kubeconfig_certificate(directory: Path) -> Path:
    """Save the client certificate and the key from the kubeconfig in a server's directory, and return that file."""
    user = json.loads((directory / "kubeconfig").read_text())["users"][0]["user"]
    path = directory / "from-kubeconfig.pem"
    path.write_bytes(base64.b64decode(user["client-certificate-data"]) + base64.b64decode(user["client-key-data"]))
    return path


async def test_kubeconfig_has_the_certificate_of_an_administrator(
    server_with_client_ca: tuple[str, Path], tmp_path: Path
) -> None:
    url, _ = server_with_client_ca
    certificate = kubeconfig_certificate(tmp_path / "server")
    info = (await send_request(url, "POST", REVIEWS, {}, certificate=certificate))[1]["status"]["userInfo"]
    assert (info["username"], info["groups"]) == ("admin", ["system:masters", "system:authenticated"])
    assert "BEGIN RSA PRIVATE KEY" in certificate.read_text()


async def test_token_takes_precedence_only_over_the_certificate_in_the_kubeconfig(
    server_with_client_ca: tuple[str, Path], tmp_path: Path
) -> None:
    url, carol = server_with_client_ca
    admin = kubeconfig_certificate(tmp_path / "server")
    for certificate, username in ((admin, "dave"), (carol, "carol")):
        _, review = await send_request(url, "POST", REVIEWS, {}, certificate=certificate, token="dave-token")
        assert review["status"]["userInfo"]["username"] == username
    assert (await send_request(url, "GET", "/api", certificate=admin, token="expired"))[0] == 401
    assert (await send_request(url, "GET", "/api", certificate=admin, token=" dave-token"))[0] == 403  # malformed


async def test_token_of_a_websocket_takes_precedence_too(
    server_with_client_ca: tuple[str, Path], tmp_path: Path
) -> None:
    url, _ = server_with_client_ca
    handshake = [
        "Connection: Upgrade",
        "Upgrade: websocket",
        f"Sec-WebSocket-Protocol: {token_protocol('dave-token')}, binary.k8s.io",
    ]
    admin = kubeconfig_certificate(tmp_path / "server")
    code, status = await send_request(url, "GET", "/api/v1/pods?watch=true", certificate=admin, headers=handshake)
    assert code == 403
    assert 'User "dave" cannot watch' in status["message"]


async def test_certificate_of_another_server_is_rejected(
    server_with_client_ca: tuple[str, Path], tmp_path: Path
) -> None:
    url, _ = server_with_client_ca
    GeneratedCertificate(tmp_path / "other", "localhost").load()
    for certificate in (tmp_path / "other/admin.crt", tmp_path / "tls/front-proxy-client.crt"):
        with pytest.raises((OSError, IndexError)):  # The handshake fails, or the connection ends without a response.
            await send_request(url, "GET", "/api", certificate=certificate)


@pytest.mark.parametrize("damage", ["no key", "another CA"])
def test_damaged_certificate_of_the_administrator_is_replaced(tmp_path: Path, damage: str) -> None:
    generated = GeneratedCertificate(tmp_path / "tls", "localhost")
    generated.load()
    certificate = generated.admin_key_pair().certificate
    name, content = {
        "no key": ("admin.crt", certificate),
        "another CA": ("client-ca.crt", generated.ca_bundle()),
    }[damage]
    (tmp_path / "tls" / name).write_bytes(content)
    generated.load()
    assert generated.admin_key_pair().certificate != certificate


def test_a_key_that_is_not_the_one_of_its_generated_certificate_is_kept(tmp_path: Path) -> None:
    generated = GeneratedCertificate(tmp_path / "tls", "localhost")
    generated.load()
    other_key = (tmp_path / "tls/server.crt").read_bytes().partition(b"-----END CERTIFICATE-----\n")[2]
    content = generated.admin_key_pair().certificate + other_key
    (tmp_path / "tls/admin.crt").write_bytes(content)
    with pytest.raises(FileExistsError, match="crdkit did not create it"):
        generated.load()
    assert (tmp_path / "tls/admin.crt").read_bytes() == content


def test_certificates_that_another_server_has_created_meanwhile_are_kept(tmp_path: Path) -> None:
    first = GeneratedCertificate(tmp_path / "tls", "localhost")
    first.load()
    in_use = first.ca_bundle()
    generate(tmp_path / "tls", ["localhost"], replace=False)
    assert first.ca_bundle() == in_use
    assert [path.name for path in tmp_path.iterdir()] == ["tls"]


async def test_client_without_a_certificate_is_anonymous(server_with_client_ca: tuple[str, Path]) -> None:
    url, _ = server_with_client_ca
    assert (await send_request(url, "GET", "/version"))[0] == 200
    code, error = await send_request(url, "GET", "/api")
    assert (code, error["message"]) == (403, 'forbidden: User "system:anonymous" cannot get path "/api"')


async def test_always_allow_turns_anonymous_requests_off(tmp_path: Path) -> None:
    server = Server(
        Settings(
            directory=tmp_path,
            certificate=GeneratedCertificate(tmp_path / "tls", "localhost"),
            options=DEFAULT_OPTIONS | {"memory": True, "authorization_mode": "AlwaysAllow"},
        )
    )
    address = await server.start()
    try:
        code, status = await send_request(
            address.url, "POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": "a"}}
        )
    finally:
        await server.stop(seconds=1)
    assert (code, status["reason"]) == (401, "Unauthorized")
