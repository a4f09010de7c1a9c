"""Generated and provided serving certificates."""

import datetime as dt
import shutil
import ssl
import subprocess
import sys
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from crdkit.apiserver.http.tls import GeneratedCertificate, ProvidedCertificate

SERVE = """
import sys
from pathlib import Path
from crdkit.apiserver.http.tls import GeneratedCertificate
if {without_subprocess}:
    sys.executable = "/nowhere/python"
GeneratedCertificate(Path({directory!r}), "127.0.0.1").load()
print("cryptography" in sys.modules)
"""


@pytest.mark.slow
@pytest.mark.parametrize("without_subprocess", [False, True])
def test_cryptography_is_imported_only_if_the_subprocess_fails(tmp_path: Path, without_subprocess: bool) -> None:
    code = SERVE.format(without_subprocess=without_subprocess, directory=str(tmp_path / "certificate"))
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout == f"{without_subprocess}\n"
    ssl.create_default_context(cafile=str(tmp_path / "certificate" / "ca.crt")).load_cert_chain(
        tmp_path / "certificate" / "server.crt"
    )
    assert (tmp_path / "certificate" / "server.crt").stat().st_mode & 0o077 == 0


def test_valid_certificate_is_reused(tmp_path: Path) -> None:
    original = load_ca(tmp_path)
    assert load_ca(tmp_path) == original


@pytest.mark.slow
@pytest.mark.parametrize("name", ["ca.crt", "server.crt"])
@pytest.mark.parametrize("damage", ["emptied", "removed", "foreign"])
def test_invalid_certificate_is_replaced(tmp_path: Path, name: str, damage: str) -> None:
    original = load_ca(tmp_path / "ours")
    file = tmp_path / "ours" / name
    if damage == "emptied":
        file.write_bytes(b"")
    elif damage == "removed":
        file.unlink()
    else:
        load_ca(tmp_path / "other")
        shutil.copy(tmp_path / "other" / name, file)
    replacement = load_ca(tmp_path / "ours")
    assert replacement not in {original, b""}
    assert load_ca(tmp_path / "ours") == replacement


@pytest.mark.slow
def test_another_host_keeps_the_front_proxy_that_a_running_server_has_published(tmp_path: Path) -> None:
    files = [tmp_path / name for name in ("front-proxy-ca.crt", "front-proxy-client.crt", "ca.crt")]
    GeneratedCertificate(tmp_path, "127.0.0.1").load()
    before = {file: file.read_bytes() for file in files}
    GeneratedCertificate(tmp_path, "127.0.0.2").load()
    assert [file.read_bytes() == before[file] for file in files] == [True, True, False]
    assert files[1].stat().st_mode & 0o777 == 0o600


def users_certificate(issuer: str) -> tuple[bytes, bytes]:
    """Return a certificate that crdkit has not generated, and its key."""
    key, now = ec.generate_private_key(ec.SECP256R1()), dt.datetime.now(dt.UTC)
    name = x509.Name.from_rfc4514_string(f"CN={issuer}")
    certificate = x509.CertificateBuilder(name, name, key.public_key(), 1, now, now + dt.timedelta(days=3650))
    pem = certificate.sign(key, hashes.SHA256()).public_bytes(Encoding.PEM)
    return pem, key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())


@pytest.mark.slow
@pytest.mark.parametrize("name", ["ca.crt", "server.crt", "admin.crt", "front-proxy-client.crt"])
def test_what_the_user_has_put_in_a_file_is_kept(tmp_path: Path, name: str) -> None:
    load_ca(tmp_path)
    generated = (tmp_path / name).read_bytes()
    certificate, key = users_certificate("front-proxy-ca")
    for content in (certificate + key, key + generated, certificate + generated[:-40], b"\x30\x82 binary"):
        (tmp_path / name).write_bytes(content)
        with pytest.raises(FileExistsError, match=f"crdkit did not create it: .*{name}"):
            GeneratedCertificate(tmp_path, "127.0.0.2").load()
        assert (tmp_path / name).read_bytes() == content


@pytest.mark.slow
def test_another_host_keeps_a_client_ca_that_the_user_has_added(tmp_path: Path) -> None:
    load_ca(tmp_path)
    content = (tmp_path / "client-ca.crt").read_bytes() + users_certificate("mine")[0]
    (tmp_path / "client-ca.crt").write_bytes(content)
    GeneratedCertificate(tmp_path, "127.0.0.2").load()
    assert (tmp_path / "client-ca.crt").read_bytes() == content


def load_ca(directory: Path) -> bytes:
    certificate = GeneratedCertificate(directory, "127.0.0.1")
    certificate.prepare()
    certificate.load()
    return certificate.ca_file.read_bytes()


@pytest.mark.parametrize(
    ("cert", "key", "at_fault", "message"),
    [
        ("a/hosts.json", "a/server.crt", "a/hosts.json", "no PEM certificates found"),
        ("a/server.crt", "a/ca.crt", "a/ca.crt", "not an unencrypted PEM private key"),
        ("a/server.crt", "b/server.crt", "b/server.crt", "not an unencrypted PEM private key"),
    ],
)
def test_provided_certificate_errors_name_the_file(
    tmp_path: Path, cert: str, key: str, at_fault: str, message: str
) -> None:
    load_ca(tmp_path / "a")
    load_ca(tmp_path / "b")
    with pytest.raises(OSError, match=message) as error:
        ProvidedCertificate(tmp_path / cert, tmp_path / key).load()
    assert error.value.filename == str(tmp_path / at_fault)
