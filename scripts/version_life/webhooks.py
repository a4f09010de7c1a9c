"""Serves the conversion webhooks of some histories, and an admission webhook that rejects one label."""

import json
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import override

from scripts.support.certificate_authority import CertificateAuthority
from scripts.version_life.histories import History, Json


def _respond(histories: dict[str, History], request: Json) -> Json:
    if "desiredAPIVersion" not in request:
        labels = request["object"]["metadata"].get("labels", {})
        return {"allowed": labels.get("rejected-by") != "webhook", "status": {"message": "rejected-by webhook"}}
    group, _, version = request["desiredAPIVersion"].partition("/")
    for obj in request["objects"]:
        obj["apiVersion"] = request["desiredAPIVersion"]
        obj.setdefault("metadata", {})
        if obj.get("spec"):
            try:
                obj["spec"] = histories[group].convert(obj["spec"], version)
            except ValueError as error:  # A dry run has a string that is no duration.
                return {"result": {"status": "Failure", "message": str(error)}}
    return {"result": {"status": "Success"}, "convertedObjects": request["objects"]}


@contextmanager
def serving(histories: Sequence[History], directory: Path) -> Iterator[Json]:
    """Run the webhooks, and provide their ``clientConfig``."""
    by_group = {history.group: history for history in histories}

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True
        wbufsize = -1

        @override
        def handle(self) -> None:
            with suppress(OSError):  # The API server is killed at the end.
                super().handle()

        def do_POST(self) -> None:
            review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            request = review.pop("request")
            body = json.dumps(review | {"response": _respond(by_group, request) | {"uid": request["uid"]}}).encode()
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        @override
        def log_message(self, format: str, *args: Json) -> None:
            """Log no request."""

    authority = CertificateAuthority()
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket.listen(1000)
        server.socket = authority.issue(directory).wrap_socket(server.socket, server_side=True)
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            yield {"url": f"https://127.0.0.1:{server.server_port}", "caBundle": authority.ca_bundle}
        finally:
            server.shutdown()
            thread.join()
