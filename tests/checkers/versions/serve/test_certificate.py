"""A renewed certificate is used for the next connection, and an invalid one is not."""

import ssl
import sys
from contextlib import suppress
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import ed25519

from crdkit.checkers.versions.serve.certificate import RenewedCertificate
from scripts.support.certificate_authority import CertificateAuthority
from tests.support.certificates import key_pem

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="needs symbolic links")
AUTHORITY = CertificateAuthority()


def project(volume: Path, name: str) -> None:
    """Put a new pair into a Secret's volume, as the kubelet does."""
    (directory := volume / f"..{name}").mkdir()
    AUTHORITY.issue(directory, common=name)
    key, start, certificate = (directory / "server.pem").read_bytes().partition(b"-----BEGIN CERTIFICATE-----")
    (directory / "tls.key").write_bytes(key)
    (directory / "tls.crt").write_bytes(start + certificate)
    (volume / "..data_tmp").symlink_to(directory.name)
    (volume / "..data_tmp").replace(volume / "..data")


def served_name(certificate: RenewedCertificate) -> str:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=AUTHORITY.bundle.decode())
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = context.wrap_bio(to_client, to_server, server_hostname="127.0.0.1")
    for side in (client, certificate.context.wrap_bio(to_server, to_client, server_side=True)):
        with suppress(ssl.SSLWantReadError):
            side.do_handshake()
    client.do_handshake()
    return client.getpeercert()["subject"][0][0][1]


@pytest.fixture
def log() -> list[str]:
    return []


@pytest.fixture
def certificate(tmp_path: Path, log: list[str]) -> RenewedCertificate:
    project(tmp_path, "first")
    for name in ("tls.crt", "tls.key"):
        (tmp_path / name).symlink_to(f"..data/{name}")
    return RenewedCertificate(tmp_path / "tls.crt", tmp_path / "tls.key", log.append)


def test_follows_each_renewal(certificate: RenewedCertificate, tmp_path: Path, log: list[str]) -> None:
    assert (served_name(certificate), log) == ("first", [])
    for name in ("second", "third"):
        project(tmp_path, name)
        assert [served_name(certificate), served_name(certificate)] == [name, name]
    assert log == [f"loaded the new certificate in {tmp_path / 'tls.crt'}"] * 2


@pytest.mark.parametrize("damage", ["half", "empty", "missing", "old key", "other type of key"])
def test_keeps_the_last_valid_pair(
    certificate: RenewedCertificate, tmp_path: Path, log: list[str], damage: str
) -> None:
    project(tmp_path, "second")
    assert served_name(certificate) == "second"
    project(tmp_path, "third")
    file = tmp_path / "..third" / ("tls.key" if "key" in damage else "tls.crt")
    content = file.read_bytes()
    file.unlink()
    if damage != "missing":
        old_key, other_key = (tmp_path / "..second/tls.key").read_bytes(), key_pem(ed25519.Ed25519PrivateKey.generate())
        file.write_bytes({"half": content[:200], "empty": b"", "old key": old_key}.get(damage, other_key))
    assert [served_name(certificate), served_name(certificate)] == ["second", "second"]
    assert [line.partition(":")[0] for line in log[1:]] == ["keeping the previous certificate"]
    file.write_bytes(content)
    assert served_name(certificate) == "third"
