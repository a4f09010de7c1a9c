"""Start the stand-ins with the files and flags that envtest and fabric8 use."""

import os
import socket
import ssl
import subprocess
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from pathlib import Path

import httpx2
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from crdkit.testing.envtest.assets import Assets
from crdkit.testing.envtest.stand_in import LOG_VARIABLE
from scripts.support.etcd import free_ports
from scripts.support.waiting import TIMEOUT, wait_until


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def write_self_signed(path: Path, subject: str, *extensions: x509.ExtensionType) -> None:
    key, name, now = ec.generate_private_key(ec.SECP256R1()), x509.Name.from_rfc4514_string(subject), datetime.now(UTC)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now - timedelta(1), now + timedelta(1))
    for extension in extensions:
        builder = builder.add_extension(extension, critical=False)
    path.with_suffix(".crt").write_bytes(builder.sign(key, SHA256()).public_bytes(Encoding.PEM))
    path.with_suffix(".key").write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))


class ControlPlane:
    """The programs, certificates and ports of one test. ``admin`` is a client in system:masters."""

    def __init__(self, directory: Path, cleanup: ExitStack, version: str = "1.34.3") -> None:
        self._cleanup = cleanup
        self.assets, self.certs, self.data, self.log = (directory / name for name in ("a b", "certs", "data", "log"))
        self.etcd_port, self.port = free_ports(2)
        self.etcd_url, self.url = f"http://127.0.0.1:{self.etcd_port}", f"https://127.0.0.1:{self.port}"
        self.log.touch()
        Assets(version, ["--no-controllers"]).write(self.assets)
        self.certs.mkdir()
        loopback = x509.SubjectAlternativeName([x509.IPAddress(ip_address("127.0.0.1"))])
        write_self_signed(self.certs / "apiserver", "CN=localhost", loopback)
        write_self_signed(self.certs / "client", "CN=tester,O=system:masters")
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.load_verify_locations(self.certs / "apiserver.crt")
        self.tls.load_cert_chain(self.certs / "client.crt", self.certs / "client.key")
        self.admin = cleanup.enter_context(httpx2.Client(base_url=self.url, verify=self.tls, timeout=TIMEOUT))

    def spawn(self, program: str, *arguments: object) -> subprocess.Popen[bytes]:
        command = [self.assets / program, *map(str, arguments)]
        variables = {LOG_VARIABLE: str(self.log)} | os.environ  # crdkit envtest has a log of its own.
        process = self._cleanup.enter_context(subprocess.Popen(command, env=variables, process_group=0))
        self._cleanup.callback(process.kill)
        return process

    def start_etcd(self) -> None:
        self.spawn("etcd", f"--data-dir={self.data}", f"--listen-client-urls={self.etcd_url}")
        wait_until(lambda: is_listening(self.etcd_port))

    def start_apiserver(self, *flags: str) -> subprocess.Popen[bytes]:
        """Start the API server with envtest's flags, and wait until it listens or exits."""
        process = self.spawn(
            "kube-apiserver",
            "--allow-privileged=true",
            "--authorization-mode=RBAC",
            "--bind-address=127.0.0.1",
            f"--cert-dir={self.certs}",
            f"--client-ca-file={self.certs}/client.crt",
            "--disable-admission-plugins=ServiceAccount",
            f"--etcd-servers={self.etcd_url}",
            f"--secure-port={self.port}",
            f"--service-account-issuer={self.url}/",
            f"--service-account-key-file={self.certs}/apiserver.crt",
            f"--service-account-signing-key-file={self.certs}/apiserver.key",
            "--service-cluster-ip-range=10.0.0.0/24",
            *flags,
        )
        wait_until(lambda: is_listening(self.port) or process.poll() is not None)
        return process

    def messages(self) -> str:
        return self.log.read_text().strip()
