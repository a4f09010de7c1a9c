"""Builders for charts and releases, and a Helm and OCI repository on loopback."""

import hashlib
import io
import json
import ssl
import tarfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, override

import pytest
import yaml

from tests.support.checkers.repository import obj

SERVICE = """\
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {namespace: {{ .Release.Namespace }}}
spec:
  ports:
  - port: {{ .Values.port | int }}
    protocol: {{ .Values.protocol }}
"""
_CHART_TYPE = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"
_MANIFEST_TYPE = "application/vnd.oci.image.manifest.v1+json"


def chart(directory: str = "c", template: str = SERVICE, **metadata: Any) -> dict[str, Any]:
    """Return the files of a chart with one template."""
    description = {"apiVersion": "v2", "name": directory.rpartition("/")[2], "version": "1.0.0"} | metadata
    return {
        f"{directory}/Chart.yaml": description,
        f"{directory}/values.yaml": "port: 80\nprotocol: TCP\n",
        f"{directory}/templates/a.yaml": template,
    }


def block(*values: object) -> str:
    """Return YAML in block style, with each field on its own line."""
    return yaml.safe_dump_all(values, sort_keys=False)


def helm_release(**spec: Any) -> dict[str, Any]:
    template = {"spec": {"chart": "./c", "sourceRef": {"kind": "GitRepository", "name": "source"}}}
    spec = {"chart": template} | spec
    return obj("HelmRelease", "web", "helm.toolkit.fluxcd.io/v2", metadata={"namespace": "shop"}, spec=spec)


def application(**source: Any) -> dict[str, Any]:
    source = {"repoURL": "https://example.com/team/shop.git", "path": "c"} | source
    spec = {"destination": {"namespace": "shop"}, "source": source}
    return obj("Application", "web", "argoproj.io/v1alpha1", spec=spec)


def _package(version: str, template: str) -> bytes:
    with tarfile.open(fileobj=(archive := io.BytesIO()), mode="w:gz") as tar:
        for name, content in chart(template=template, version=version).items():
            data = (content if isinstance(content, str) else json.dumps(content)).encode()
            (entry := tarfile.TarInfo(name)).size = len(data)
            tar.addfile(entry, io.BytesIO(data))
    return archive.getvalue()


class Repository:
    """Serves the versions 1.0.0 and 1.1.0 of the chart ``c`` at ``address``, and records the ``requests``."""

    def __init__(self) -> None:
        self.address, self.requests = "", list[str]()
        self.content: dict[str, bytes] = {"/v2/": b"{}"}
        self.authorization: str | None = None
        """The header that each request must have."""
        self.logins: set[str] = set()
        """The ``Authorization`` headers that it has received."""
        self.redirects: dict[str, str] = {}
        self.push(SERVICE)

    def push(self, template: str) -> None:
        """Replace both versions with charts that have another template."""
        entries = []
        for version in ("1.1.0", "1.0.0"):
            self.content[f"/c-{version}.tgz"] = package = _package(version, template)
            entries.append({"apiVersion": "v2", "name": "c", "version": version, "urls": [f"c-{version}.tgz"]})
            config = self._blob(json.dumps(entries[-1]).encode(), "application/vnd.cncf.helm.config.v1+json")
            layers = [self._blob(package, _CHART_TYPE)]
            manifest = json.dumps({"schemaVersion": 2, "config": config, "layers": layers}).encode()
            for reference in (version, _digest(manifest)):
                self.content[f"/v2/charts/c/manifests/{reference}"] = manifest
        self.content["/index.yaml"] = json.dumps({"apiVersion": "v1", "entries": {"c": entries}}).encode()
        self.content["/v2/charts/c/tags/list"] = b'{"tags": ["1.0.0", "1.1.0"]}'

    def _blob(self, data: bytes, media_type: str) -> dict[str, Any]:
        self.content[f"/v2/charts/c/blobs/{_digest(data)}"] = data
        return {"mediaType": media_type, "digest": _digest(data), "size": len(data)}


def _digest(data: bytes) -> str:
    return f"sha256:{hashlib.sha256(data).hexdigest()}"


@pytest.fixture
def repository() -> Iterator[Repository]:
    with serving() as served:
        yield served


@contextmanager
def serving(tls: ssl.SSLContext | None = None) -> Iterator[Repository]:
    served = Repository()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            served.requests.append(self.path)
            served.logins.update(self.headers.get_all("Authorization", []))
            data = served.content.get(self.path.partition("?")[0], b"")
            if served.authorization not in (None, self.headers["Authorization"]):
                data = b""
                self.send_response(401)
                self.send_header("WWW-Authenticate", 'Basic realm="charts"')
            elif self.path in served.redirects:
                self.send_response(302)
                self.send_header("Location", served.redirects[self.path])
            else:
                self.send_response(200 if data else 404)
            self.send_header("Content-Length", str(len(data)))
            self.send_header("Content-Type", _MANIFEST_TYPE if "/manifests/" in self.path else "application/json")
            self.send_header("Docker-Content-Digest", _digest(data))
            self.end_headers()
            self.wfile.write(data if self.command == "GET" else b"")

        def do_HEAD(self) -> None:
            self.do_GET()

        @override
        def log_message(self, format: str, *args: Any) -> None:
            """Keep the output of tests clean."""

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        served.address = f"127.0.0.1:{server.server_port}"
        (thread := threading.Thread(target=server.serve_forever, args=(0.01,))).start()
        try:
            yield served
        finally:
            server.shutdown()
            thread.join()
