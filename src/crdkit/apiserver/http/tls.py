"""The serving certificate, either provided by the user or generated, and the TLS context that uses it."""

import contextlib
import errno
import json
import re
import ssl
import subprocess
import sys
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apiserver.directories import (
    ADMIN_CERTIFICATE_FILE,
    CA_FILE,
    CERTIFICATE_FILE,
    CLIENT_CA_FILE,
    FRONT_PROXY_CA_FILE,
    FRONT_PROXY_CERTIFICATE_FILE,
    HOSTS_FILE,
)

GENERATION_TIMEOUT: Final = 30.0
WILDCARD_HOSTS: Final = {"": "127.0.0.1", "0.0.0.0": "127.0.0.1", "::": "::1"}  # noqa: S104 (only compared)
"""The addresses that mean "all interfaces", each with a loopback address that clients can use."""
SERVICE_ADDRESS: Final = "10.0.0.1"
"""The default address of the Service ``kubernetes``, at which pods reach the server."""
_PEM_CERTIFICATE: Final = re.compile(rb"-----BEGIN CERTIFICATE-----[^-]++-----END CERTIFICATE-----")
_CLIENT_FILES: Final = (ADMIN_CERTIFICATE_FILE, CLIENT_CA_FILE, FRONT_PROXY_CA_FILE, FRONT_PROXY_CERTIFICATE_FILE)


class KeyPair(NamedTuple):
    """A certificate and its private key, each in PEM."""

    certificate: bytes
    key: bytes


class ProvidedCertificate:
    """A certificate chain and its unencrypted private key, in PEM files."""

    def __init__(self, cert_file: Path, key_file: Path) -> None:
        self._cert_file, self._key_file = cert_file, key_file

    def load(self) -> ssl.SSLContext:
        """Return a server-side TLS context with this certificate. Raises an `OSError` that names the invalid file."""
        if not self.ca_bundle():
            raise OSError(errno.EINVAL, "no PEM certificates found", str(self._cert_file))
        try:
            return _server_context(self._cert_file, self._key_file)
        except ssl.SSLError as error:
            message = f"not an unencrypted PEM private key for the certificate in {self._cert_file}"
            raise OSError(errno.EINVAL, message, str(self._key_file)) from error

    def ca_bundle(self) -> bytes:
        """Return the PEM certificates for clients to trust, which are all those in the certificate file.

        If that file also contains a private key, the key is left out.
        """
        return b"".join(block + b"\n" for block in _PEM_CERTIFICATE.findall(self._cert_file.read_bytes()))


class GeneratedCertificate:
    """A generated serving certificate for ``host``, localhost and pods, and the CA that signed it.

    They are cached, with the certificates of the administrator and the front proxy, in a directory that servers may
    share. They are generated in a subprocess if possible, because importing the ``cryptography`` package would
    permanently add 13 MiB to the server's memory.
    """

    def __init__(self, directory: Path, host: str) -> None:
        self.ca_file = directory / CA_FILE
        self.client_ca_file = directory / CLIENT_CA_FILE
        """The CA that has signed the administrator's certificate, and no other."""
        self._directory = directory
        self._hosts = sorted({"localhost", "127.0.0.1", "::1", SERVICE_ADDRESS, host} - WILDCARD_HOSTS.keys())
        self._generator: subprocess.Popen[bytes] | None = None
        self._loading: Future[ssl.SSLContext | None] | None = None

    def prepare(self) -> None:
        """Start loading the certificate in the background, or generating it if there is none; `load` waits for it."""
        if self._is_complete():
            executor = ThreadPoolExecutor(1)
            self._loading = executor.submit(self._load_if_valid)
            executor.shutdown(wait=False)
        else:
            self._start_generator()

    def load(self) -> ssl.SSLContext:
        """Return a server-side TLS context, first generating the certificate if it is missing or invalid.

        The context accepts the administrator's certificate. Raises `OSError` if the files cannot be written.
        """
        loading, self._loading = self._loading, None
        if context := (loading and loading.result()) or self._load_if_valid():
            return context
        self._start_generator()
        if context := self._load_if_valid():
            return context
        replace = self._directory.exists()
        from crdkit.apiserver.http import certificates  # noqa: PLC0415 (start-up time)

        certificates.generate(self._directory, self._hosts, replace=replace)
        context = _server_context(self._directory / CERTIFICATE_FILE)
        accept_client_certificates(context, self.client_ca_file)
        return context

    def ca_bundle(self) -> bytes:
        """Return the CA certificate for clients to trust."""
        return self.ca_file.read_bytes()

    def admin_key_pair(self) -> KeyPair:
        """Return the administrator's client certificate and its key. Call `load` first. Raises `OSError`."""
        content = (self._directory / ADMIN_CERTIFICATE_FILE).read_bytes()
        certificate, end, key = content.partition(b"-----END CERTIFICATE-----")
        return KeyPair(certificate + end + b"\n", key.lstrip())

    def _start_generator(self) -> None:
        # In an embedded interpreter, sys.executable is not Python.
        if "cryptography" in sys.modules or not Path(sys.executable).name.startswith("python"):
            return
        arguments = ["replace" if self._directory.exists() else "create", str(self._directory), *self._hosts]
        command = [sys.executable, "-P", "-m", "crdkit.apiserver.http.certificates", *arguments]
        null = subprocess.DEVNULL
        with contextlib.suppress(OSError):  # `load` falls back to this process, which reports errors
            self._generator = subprocess.Popen(command, stdin=null, stdout=null, stderr=null)  # noqa: S603

    def _load_if_valid(self) -> ssl.SSLContext | None:
        if self._generator is not None:
            try:
                self._generator.wait(GENERATION_TIMEOUT)
            except subprocess.TimeoutExpired:
                self._generator.kill()
                self._generator.wait()
        try:
            context = _server_context(self._directory / CERTIFICATE_FILE)
            accept_client_certificates(context, self.client_ca_file)
            _verify(context, self.ca_file, self._directory / ADMIN_CERTIFICATE_FILE)
        except OSError:  # includes ssl.SSLError
            return None
        return context if self._is_complete() else None

    def _is_complete(self) -> bool:
        if not all((self._directory / name).exists() for name in _CLIENT_FILES):
            return False
        try:
            return set(self._hosts) <= set(json.loads((self._directory / HOSTS_FILE).read_bytes()))
        except OSError, ValueError, TypeError:
            return False


ServingCertificate = ProvidedCertificate | GeneratedCertificate


def accept_client_certificates(context: ssl.SSLContext, ca_file: Path) -> None:
    """Configure a TLS context to accept, but not require, client certificates signed by a CA in ``ca_file``.

    Raises `OSError` if the file cannot be read or has no PEM certificates.
    """
    try:
        context.load_verify_locations(ca_file)
    except ssl.SSLError as error:
        raise OSError(errno.EINVAL, "no PEM certificates found", str(ca_file)) from error
    context.verify_mode = ssl.CERT_OPTIONAL
    # OpenSSL parses the client's certificate again for each session ticket, and Go's clients never use one.
    context.num_tickets = 0


def _server_context(cert_file: Path, key_file: Path | None = None) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.load_cert_chain(cert_file, key_file, password="")  # without a password, OpenSSL would prompt for one
    context.set_alpn_protocols(["http/1.1"])
    return context


def _verify(context: ssl.SSLContext, ca_file: Path, client_file: Path) -> None:
    """Check that a server with ``context`` and a client accept each other, or raise `OSError`.

    The client trusts ``ca_file``, and has the certificate and the key in ``client_file``.
    """
    client_context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    client_context.load_verify_locations(ca_file)
    client_context.load_cert_chain(client_file, password="")
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = client_context.wrap_bio(to_client, to_server, server_hostname=b"localhost")  # bytes avoid the IDNA codec
    server = context.wrap_bio(to_server, to_client, server_side=True)
    for side in (client, server):
        with contextlib.suppress(ssl.SSLWantReadError):
            side.do_handshake()
    client.do_handshake()
    server.do_handshake()
