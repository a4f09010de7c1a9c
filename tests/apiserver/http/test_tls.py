"""Generated and provided serving certificates."""

from __future__ import annotations

import shutil
import ssl
import subprocess
import sys
from pathlib import Path

import pytest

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
