"""An HTTPS server on loopback that acts as the conversion and admission webhooks of the recorded cases.

Cases refer to its URL as ``${WEBHOOK}``, to its CA bundle as ``${CA_BUNDLE}``, and to an unrelated CA as
``${OTHER_CA}``. The URL path selects the behaviour: see ``webhook_operations.py``.

Set WEBHOOK_LOG=1 to log requests. Running this file starts the server alone and prints the three variables.
"""

import json
import os
import socket
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from scripts.compat.webhook_operations import build_response
from scripts.support.certificate_authority import CertificateAuthority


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
            response = build_response(self.path, json.loads(body))
        except Exception as error:  # noqa: BLE001 (reported in the response)
            self._send(500, "text/plain", f"compat webhook: {type(error).__name__}: {error}".encode())
            return
        if response.disconnect:
            self.close_connection = True
            self.connection.shutdown(socket.SHUT_RDWR)
        else:
            self._send(response.http_status, response.content_type, response.encode())

    do_GET = do_PUT = do_POST  # noqa: N815 (named by http.server)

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
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        host = f"127.0.0.1:{self.server_port}"
        self.variables = {"WEBHOOK": f"https://{host}", "CA_BUNDLE": ca.ca_bundle, "OTHER_CA": other_ca.ca_bundle}
        self.placeholders = {value: f"${{{name}}}" for name, value in self.variables.items()} | {host: "<webhook>"}
        """The strings that stand for this server's address and certificates in recordings."""
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, request: object, client_address: object) -> None:
        if os.environ.get("WEBHOOK_LOG"):  # Many cases provoke failed handshakes and disconnects.
            super().handle_error(request, client_address)


if __name__ == "__main__":
    print(json.dumps(WebhookServer().variables), flush=True)
    threading.Event().wait()
