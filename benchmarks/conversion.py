"""Reads of custom resources that need a conversion webhook, beside reads that do not."""

import base64
import json
import ssl
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Final, override

import psutil

from benchmarks import parcels
from benchmarks.results import Row
from benchmarks.server import Client, server_process
from crdkit.apiserver.directories import CA_FILE, CERTIFICATE_FILE
from crdkit.apiserver.http import certificates

OBJECTS: Final = 100
_MIN_CPU_SECONDS: Final = 0.05
_READS: Final = {
    "get": "/p0",
    "get, resourceVersion=0": "/p0?resourceVersion=0",
    f"list {OBJECTS}": "",
    f"list {OBJECTS}, resourceVersion=0": "?resourceVersion=0",
}


class _Webhook(BaseHTTPRequestHandler):
    """A conversion webhook that changes only the apiVersion, and keeps its connections open."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self) -> None:
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        objects = [obj | {"apiVersion": request["desiredAPIVersion"]} for obj in request["objects"]]
        review["response"] = {"uid": request["uid"], "result": {"status": "Success"}, "convertedObjects": objects}
        body = json.dumps(review).encode()
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    @override
    def log_message(self, *_arguments: Any) -> None:
        """Print nothing."""


class _WebhookServer(ThreadingHTTPServer):
    request_queue_size = 128  # A list opens 32 connections at once.


@contextmanager
def _webhook() -> Iterator[dict[str, Any]]:
    """Run the webhook, and provide the ``spec.conversion`` of a CRD that uses it."""
    with tempfile.TemporaryDirectory() as name, _WebhookServer(("127.0.0.1", 0), _Webhook) as server:
        certificates.generate(Path(name), ["127.0.0.1"])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(Path(name, CERTIFICATE_FILE))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        bundle = base64.b64encode(Path(name, CA_FILE).read_bytes()).decode()
        config = {"url": f"https://127.0.0.1:{server.server_port}", "caBundle": bundle}
        threading.Thread(target=server.serve_forever).start()
        try:
            yield {"strategy": "Webhook", "webhook": {"clientConfig": config, "conversionReviewVersions": ["v1"]}}
        finally:
            server.shutdown()


def measure(seconds: float) -> Iterator[Row]:
    """Measure the server's CPU time for gets and lists in another version, with and without a webhook."""
    with _webhook() as webhook:
        for label, conversion in (("no webhook", {"strategy": "None"}), ("webhook", webhook)):
            with server_process() as server, closing(server.client()) as client:
                collection = _populate(client, conversion)
                for name, suffix in _READS.items():
                    cost = _cpu_milliseconds(psutil.Process(server.pid), client, collection + suffix, seconds)
                    yield Row(f"{label}: {name}", cost, "ms CPU")


def _populate(client: Client, conversion: dict[str, Any]) -> str:
    """Create a CRD with a second version and its objects, and return the path of the objects in that version."""
    crd = parcels.crd()
    stored = crd["spec"]["versions"][0]
    crd["spec"]["versions"].append(stored | {"name": "v2", "storage": False})
    crd["spec"]["conversion"] = conversion
    objects = [(parcels.PARCELS, parcels.parcel(f"p{number}")) for number in range(OBJECTS)]
    for path, obj in [(parcels.CRDS, crd), *objects]:
        code, body = client.request("POST", path, obj)
        assert code == HTTPStatus.CREATED, body
    return parcels.PARCELS.replace(f"/{stored['name']}/", "/v2/")


def _cpu_milliseconds(server: psutil.Process, client: Client, path: str, seconds: float) -> float:
    client.request("GET", path)  # Fill the caches.
    before = _cpu_seconds(server)
    end = time.perf_counter() + seconds
    count = 0
    # The kernel reports CPU time in steps of 10 ms, so a short run goes on until it has used several.
    while time.perf_counter() < end or _cpu_seconds(server) - before < _MIN_CPU_SECONDS:
        code, body = client.request("GET", path)
        assert code == HTTPStatus.OK, body
        count += 1
    return (_cpu_seconds(server) - before) / count * 1000


def _cpu_seconds(process: psutil.Process) -> float:
    times = process.cpu_times()
    return float(times.user + times.system)
