"""An HTTPS server on loopback that acts as the webhooks and the OpenID issuers of the recorded cases.

Cases refer to its URL as ``${WEBHOOK}``, to its CA bundle as ``${CA_BUNDLE}``, and to an unrelated CA as
``${OTHER_CA}``. The URL path selects the behaviour: see ``webhook_operations.py`` and ``issuer.py``.
``${CA_PEM}`` is the CA as PEM, and ``${CLOSED}`` is a URL at which nothing listens. A case with its own server also has
``${DIR}/ca.pem``, and a client certificate with its key in ``${DIR}/client.pem``.

Set WEBHOOK_LOG=1 to log requests. Running this file starts the server alone and prints the variables.
"""

import json
import os
import socket
import ssl
import tempfile
import threading
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from scripts.compat import issuer
from scripts.compat.webhook_operations import build_response
from scripts.support.certificate_authority import CertificateAuthority

_CLOSED = "https://127.0.0.1:1"


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    timeout = 60
    disable_nagle_algorithm = True

    def setup(self) -> None:
        super().setup()
        self.request.do_handshake()  # Not done on accept, where a slow client would block the others.

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        try:
            response = build_response(self.path, json.loads(body), self._describe_call(body))
        except Exception as error:  # noqa: BLE001 (reported in the response)
            self._send(500, "text/plain", f"compat webhook: {type(error).__name__}: {error}".encode())
            return
        if response.disconnect:
            self.close_connection = True
            self.connection.shutdown(socket.SHUT_RDWR)
        else:
            self._send(response.http_status, response.content_type, response.encode())

    do_PUT = do_POST  # noqa: N815 (named by http.server)

    def do_GET(self) -> None:
        if not self.path.startswith("/issuer/"):
            self.do_POST()
        elif document := issuer.document(self.server.variables["WEBHOOK"], self.path):
            self._send(200, "application/json", json.dumps(document).encode())
        else:
            self._send(404, "text/plain", b"no such document")

    def _describe_call(self, body: bytes) -> dict[str, object]:
        """Return the credentials and the URL of this call, and how often the same body has been sent there."""
        self.server.calls[self.path, hash(body)] += 1
        subject = (self.request.getpeercert() or {}).get("subject")
        return {
            "authorization": self.headers.get("Authorization"),
            "certificate": subject and subject[0][0][1],
            "url": self.path,
            "count": self.server.calls[self.path, hash(body)],
        }

    def _send(self, status: int, content_type: str, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *args: object) -> None:
        if os.environ.get("WEBHOOK_LOG"):
            super().log_message(*args)


class WebhookServer(ThreadingHTTPServer):
    """Serves in background threads until it is closed."""

    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        ca, other_ca = CertificateAuthority("compat-ca"), CertificateAuthority("compat-other-ca")
        with tempfile.TemporaryDirectory() as directory:
            context = ca.issue(Path(directory), common="compat-webhook", end=30)
        context.verify_mode = ssl.CERT_OPTIONAL
        context.load_verify_locations(cadata=ca.bundle.decode())
        self._ca = ca
        self.calls: Counter[tuple[str, int]] = Counter()
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        host = f"127.0.0.1:{self.server_port}"
        self.variables = {"WEBHOOK": f"https://{host}", "CA_BUNDLE": ca.ca_bundle, "OTHER_CA": other_ca.ca_bundle}
        self.variables |= {"CA_PEM": ca.bundle.decode()}
        self.placeholders = {value: f"${{{name}}}" for name, value in self.variables.items()} | {host: "<webhook>"}
        self.variables["CLOSED"] = _CLOSED  # It never changes, so a recording needs no placeholder for it.
        """The strings that stand for this server's address and certificates in recordings."""
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()

    def publish_files(self, directory: Path) -> None:
        """Write the CA and a client certificate to a directory, which becomes ``${DIR}``."""
        (directory / "ca.pem").write_bytes(self._ca.bundle)
        self._ca.issue(directory, common="compat-client")
        (directory / "server.pem").rename(directory / "client.pem")
        self.variables["DIR"], self.placeholders[str(directory)] = str(directory), "${DIR}"

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, request: object, client_address: object) -> None:
        if os.environ.get("WEBHOOK_LOG"):  # Many cases provoke failed handshakes and disconnects.
            super().handle_error(request, client_address)


if __name__ == "__main__":
    print(json.dumps(WebhookServer().variables), flush=True)
    threading.Event().wait()
