"""The logins of ``helm repo add`` and ``helm registry login``, and the servers that must not get them."""

import ipaddress
import json
import ssl
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from tests.support.certificates import name
from tests.support.checkers.charts import Repository, chart, serving
from tests.support.checkers.repository import names, needs_links, outcome, write
from tests.support.cli.commands import crdkit

pytestmark = [pytest.mark.slow, needs_links, pytest.mark.usefixtures("each_helm", "home")]
LOGIN = ("--username=me", "--password=s3cret")
HEADER = "Basic bWU6czNjcmV0"


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.delenv("XDG_CONFIG_HOME", raising=False)


@pytest.fixture
def private(repository: Repository, each_helm: Path, home: None) -> Repository:
    """Provide a repository that Helm knows with a login."""
    repository.authorization = HEADER
    helm("repo", "add", "private", f"http://{repository.address}", *LOGIN)
    repository.logins.clear()
    return repository


def helm(*arguments: str) -> None:
    subprocess.run(["helm", *arguments], check=True, capture_output=True)


def depend_on(url: str, version: str = "1.0.0") -> None:
    write(chart("top", "", dependencies=[{"name": "c", "version": version, "repository": url}]))


def index(url: str) -> bytes:
    entry = {"apiVersion": "v2", "name": "c", "version": "1.0.0", "urls": [url]}
    return json.dumps({"apiVersion": "v1", "entries": {"c": [entry]}}).encode()


def tls_context(file: Path) -> ssl.SSLContext:
    """Write a self-signed certificate for loopback with its key, and return a server's context for it."""
    key = ec.generate_private_key(ec.SECP256R1())
    now = datetime.now(UTC)
    hour = timedelta(hours=1)
    builder = x509.CertificateBuilder(name("a"), name("a"), key.public_key(), 1, now - hour, now + hour)
    addresses = x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))])
    certificate = builder.add_extension(addresses, critical=False).sign(key, hashes.SHA256())
    pem = serialization.Encoding.PEM
    key_text = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    file.write_bytes(certificate.public_bytes(pem) + key_text)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file)
    return context


def test_a_repository_is_recognized_by_its_url(tmp_path: Path) -> None:
    file = tmp_path / "tls.pem"
    context = tls_context(file)
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(file)
    with serving(context) as repository:
        repository.authorization = HEADER
        certificates = [f"--{kind}-file={file}" for kind in ("ca", "cert", "key")]
        helm("repo", "add", "private", f"https://{repository.address}", *LOGIN, *certificates)
        depend_on(f"https://{repository.address}/")
        assert names(allow_remote=True) == ["release-name"]
        depend_on(f"https://{repository.address}", "2.0.0")
        assert outcome(allow_remote=True).startswith("error: 'helm pull' failed")


def test_a_rejected_login_is_unchecked_and_has_helms_reason(private: Repository) -> None:
    private.authorization = "another"
    write(chart("top", dependencies=[{"name": "c", "version": "1.0.0", "repository": f"http://{private.address}"}]))
    result = crdkit("validate", ".", "--allow-remote", "--fail-on=unchecked")
    assert result.exit_code == 1
    assert f"'helm repo update' failed: failed to fetch http://{private.address}/index.yaml : 401" in result.stdout
    assert result.stderr.endswith("1 object checked only in part (download failed: 1)\n")


@pytest.mark.parametrize(
    "url",
    ["http://{address}/other", "http://localhost:{port}", "http://{other}", "http://{address}@{other}"],
)
def test_a_similar_url_gets_no_login(private: Repository, url: str) -> None:
    with serving() as other:
        depend_on(url.format(address=private.address, port=private.address.partition(":")[2], other=other.address))
        outcome(allow_remote=True)
    assert len(private.requests + other.requests) > 1  # The first is that of "helm repo add".
    assert HEADER not in private.logins | other.logins


def test_another_scheme_gets_no_login(tmp_path: Path, private: Repository, monkeypatch: pytest.MonkeyPatch) -> None:
    entry = {"name": "a", "url": f"https://{private.address}", "username": "me", "password": "s3cret"}
    write({"../repositories.yaml": {"repositories": [entry]}})
    monkeypatch.setenv("HELM_REPOSITORY_CONFIG", str(tmp_path / "repositories.yaml"))
    depend_on(f"http://{private.address}")
    assert "401 Unauthorized" in outcome(allow_remote=True)
    assert private.logins == set()


@pytest.mark.parametrize("how", ["index", "redirect"])
def test_a_login_does_not_follow_a_chart_to_another_server(private: Repository, how: str) -> None:
    with serving() as other:
        if how == "index":
            private.content["/index.yaml"] = index(f"http://{other.address}/c-1.0.0.tgz")
        else:
            private.redirects["/c-1.0.0.tgz"] = f"http://{other.address.replace('127.0.0.1', 'localhost')}/c-1.0.0.tgz"
        depend_on(f"http://{private.address}")
        assert names(allow_remote=True) == ["release-name"]
    assert (other.requests, other.logins) == (["/c-1.0.0.tgz"], set())


def test_another_index_cannot_borrow_a_login(private: Repository) -> None:
    url = f"http://{private.address}/c-1.0.0.tgz"
    private.content["/index.yaml"] = index(url)
    helm("repo", "update")
    private.logins.clear()
    with serving() as other:
        other.content["/index.yaml"] = index(url)
        depend_on(f"http://{other.address}")
        assert "401 Unauthorized" in outcome(allow_remote=True)
    assert private.logins | other.logins == set()


@pytest.mark.parametrize(
    "url", ["http://me:s3cret@{}", "http://s3cret@{}", "http://{}?token=s3cret", "http://{}/s3cret"]
)
@pytest.mark.parametrize("missing", ["/index.yaml", "/c-1.0.0.tgz"])
def test_a_login_in_a_url_is_not_printed(repository: Repository, url: str, missing: str) -> None:
    repository.content |= {f"/s3cret{path}": content for path, content in repository.content.items()}
    helm("repo", "add", "private", url.format(repository.address))
    del repository.content[missing]
    del repository.content[f"/s3cret{missing}"]
    depend_on("@private")
    message = outcome(allow_remote=True)
    assert f"failed to fetch http://{repository.address} : 404" in message
    assert "s3cret" not in message


def test_a_registry_on_loopback_can_have_tls(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with serving(tls_context(tmp_path / "tls.pem")) as registry:
        depend_on(f"oci://{registry.address}/charts")
        assert "failed to verify certificate" in outcome(allow_remote=True)
        if sys.platform == "linux":  # Elsewhere, Go asks the system.
            monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "tls.pem"))
            assert names(allow_remote=True) == ["release-name"]
