"""Serves a Python function as a conversion webhook over HTTPS, for any API server on this machine."""

import base64
import json
import socket
import ssl
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from crdkit.apiserver.http import certificates

Function = Callable[[Any, str], Any]


class Panic(BaseException):
    """Makes the webhook respond with the HTTP ``status``, or close the connection if that is None."""

    def __init__(self, status: int | None) -> None:
        self.status = status


def _review(function: Function, review: dict[str, Any]) -> dict[str, Any]:
    request = review["request"]
    response = {"uid": request["uid"], "result": {"status": "Success"}}
    try:
        response["convertedObjects"] = [function(obj, request["desiredAPIVersion"]) for obj in request["objects"]]
    except Exception as error:  # noqa: BLE001 (the API server reports it)
        response["result"] = {"status": "Failure", "message": repr(error)}
    return {"apiVersion": review["apiVersion"], "kind": review["kind"], "response": response}


@contextmanager
def conversion_webhook(function: Function) -> Iterator[dict[str, Any]]:
    """Serve ``function(obj, api_version)``, and provide the ``spec.conversion`` of a CRD that uses it."""

    connections: list[socket.socket] = []

    class Handler(BaseHTTPRequestHandler):
        # Without keep-alive, the TLS handshakes take several times as long as the conversions.
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True
        wbufsize = -1

        def handle(self) -> None:
            connections.append(self.connection)
            with suppress(OSError):  # The client may have given up.
                super().handle()

        def do_POST(self) -> None:
            review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            try:
                body = json.dumps(_review(function, review)).encode()
            except Panic as panic:
                self.close_connection = True
                if panic.status:
                    self.send_error(panic.status)
                return
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_arguments: Any) -> None:
            """Keep the output of tests quiet."""

    with tempfile.TemporaryDirectory() as name, ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        directory = Path(name)
        certificates.generate(directory, ["127.0.0.1"])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(directory / certificates.CERTIFICATE_FILE)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        client_config = {
            "url": f"https://127.0.0.1:{server.server_port}/convert",
            "caBundle": base64.b64encode((directory / certificates.CA_FILE).read_bytes()).decode(),
        }
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.02})
        thread.start()
        try:
            yield {
                "strategy": "Webhook",
                "webhook": {"clientConfig": client_config, "conversionReviewVersions": ["v1"]},
            }
        finally:
            server.shutdown()
            thread.join()
            for connection in connections:
                with suppress(OSError):  # The client has closed it already.
                    connection.shutdown(socket.SHUT_RDWR)
