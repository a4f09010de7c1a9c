"""An HTTPS proxy that serves a local repository as the cases' origin.

Argo CD resolves revisions with a library that ignores git's ``url.insteadOf`` but respects ``HTTPS_PROXY``.
"""

import os
import ssl
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import urlsplit

from scripts.gitops.repositories import ORIGIN


class _Proxy(ThreadingHTTPServer):
    repository: Path
    tls: ssl.SSLContext


class _Handler(BaseHTTPRequestHandler):
    server: _Proxy

    def do_CONNECT(self) -> None:
        self.send_response(200)
        self.end_headers()
        with self.server.tls.wrap_socket(self.connection, server_side=True) as connection:
            _Handler(connection, self.client_address, self.server)

    def do_GET(self) -> None:
        advertisement = self._upload_pack(b"", "--advertise-refs")
        self._respond("advertisement", b"001e# service=git-upload-pack\n0000" + advertisement)

    def do_POST(self) -> None:
        self._respond("result", self._upload_pack(self.rfile.read(int(self.headers["Content-Length"]))))

    def _upload_pack(self, request: bytes, *options: str) -> bytes:
        command = ["git", "upload-pack", "--stateless-rpc", *options, self.server.repository]
        return subprocess.check_output(command, input=request)

    def _respond(self, content_type: str, body: bytes) -> None:
        self.send_response(200)
        self.send_header("Content-Type", f"application/x-git-upload-pack-{content_type}")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments: object) -> None:
        """Keep requests out of the report."""


@contextmanager
def serving(repository: Path, directory: Path) -> Iterator[dict[str, str]]:
    """Serve a repository, and yield the environment variables for its clients. The certificate goes in a directory."""
    host = urlsplit(ORIGIN).hostname
    certificate = directory / "git.crt"
    key = directory / "git.key"
    command = f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN={host} -addext subjectAltName=DNS:{host}"
    subprocess.run([*command.split(), "-keyout", key, "-out", certificate], check=True, capture_output=True)
    with _Proxy(("127.0.0.1", 0), _Handler) as proxy:
        proxy.repository = repository
        proxy.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        proxy.tls.load_cert_chain(certificate, key)
        threading.Thread(target=proxy.serve_forever).start()
        url = f"http://127.0.0.1:{proxy.server_port}"
        try:
            yield {
                "HTTPS_PROXY": url,
                "https_proxy": url,
                "SSL_CERT_FILE": os.fspath(certificate),
                "GIT_SSL_CAINFO": os.fspath(certificate),
            }
        finally:
            proxy.shutdown()
