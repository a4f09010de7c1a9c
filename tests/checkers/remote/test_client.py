"""Retries as in client-go, and the responses that a faulty server or proxy can send."""

import json
import threading
from collections.abc import Iterator
from contextlib import ExitStack, closing
from http.server import BaseHTTPRequestHandler, HTTPServer
from types import SimpleNamespace

import pytest

from crdkit.checkers.remote.client import ApiError, Client, Unreachable
from crdkit.checkers.remote.discovery import discover
from crdkit.checkers.remote.kubeconfig import load_context
from tests.support.kubeconfigs import write_kubeconfig

PATH = "/api/v1/namespaces/a/secrets/b"
OBJECT = {"metadata": {"name": "b"}}
OK = (200, OBJECT, {})
CLOSE = None


class _Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append(f"{self.command} {self.path}")
        if response := self.server.responses.pop(0):
            code, body, headers = response
            self.send_response(code)
            for name, value in headers.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body if isinstance(body, bytes) else json.dumps(body).encode())

    do_PATCH = do_GET  # noqa: N815

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture
def mock(tmp_path, monkeypatch) -> Iterator[HTTPServer]:
    """Provide a server that sends its ``responses`` in order, with a ``client`` and the ``delays`` of that."""
    with ExitStack() as stack:
        server = stack.enter_context(HTTPServer(("127.0.0.1", 0), _Handler))
        server.requests, server.delays = [], []
        threading.Thread(target=server.serve_forever, args=(0.001,), daemon=True).start()
        stack.callback(server.shutdown)
        monkeypatch.setattr("crdkit.checkers.remote.client.time", SimpleNamespace(sleep=server.delays.append))
        path = write_kubeconfig(tmp_path, {"server": f"http://127.0.0.1:{server.server_port}"})
        server.client = stack.enter_context(closing(Client(load_context([path]))))
        yield server


@pytest.mark.parametrize("method", ["GET", "PATCH"])
@pytest.mark.parametrize("code", [429, 500, 503, 504])
def test_a_request_is_repeated_after_the_delay_that_the_server_names(mock, method, code):
    mock.responses = [(code, {}, {"Retry-After": "2"}), (code, {}, {"Retry-After": "9" * 400}), OK]
    assert (mock.client.call(method, PATH), mock.delays) == (OBJECT, [2, 30])


@pytest.mark.parametrize(("code", "delay"), [(429, None), (503, None), (503, "Fri, 01 Jan 2027"), (409, "1")])
def test_other_errors_are_not_repeated(mock, code, delay):
    mock.responses = [(code, {"message": "no"}, {"Retry-After": delay} if delay else {})]
    with pytest.raises(ApiError, match=r"^no$"):
        mock.client.call("GET", PATH)


def test_only_a_read_is_repeated_after_a_closed_connection(mock):
    mock.responses = [CLOSE, OK, CLOSE]
    assert (mock.client.call("GET", PATH), mock.delays) == (OBJECT, [1])
    with pytest.raises(Unreachable):
        mock.client.call("PATCH", PATH, {})


@pytest.mark.parametrize(("response", "error"), [(CLOSE, Unreachable), ((503, {}, {"Retry-After": "1"}), ApiError)])
def test_ten_retries_are_the_limit(mock, response, error):
    mock.responses = [response] * 12
    with pytest.raises(error):
        mock.client.call("GET", PATH)
    assert len(mock.requests) == 11


def test_only_a_read_follows_a_redirect(mock):
    moved = (302, b"", {"Location": "/moved"})
    mock.responses = [moved, OK, moved]
    assert mock.client.call("GET", PATH) == OBJECT
    with pytest.raises(ApiError, match="HTTP 302"):
        mock.client.call("PATCH", PATH, {})
    assert mock.requests == [f"GET {PATH}", "GET /moved", f"PATCH {PATH}"]


@pytest.mark.parametrize(
    "body", [b"", b"<html>", [], {}, {"metadata": 1}, {"metadata": {"name": "c"}}, {"message": []}]
)
@pytest.mark.parametrize("code", [200, 410, 502])
def test_an_odd_response_is_an_error(mock, code, body):
    mock.responses = [(code, body, {})] * 2
    with pytest.raises(ApiError, match="unexpected response"):
        mock.client.call("GET", PATH)
    with pytest.raises(ApiError, match="unexpected response"):
        list(mock.client.list("/api/v1/secrets"))


@pytest.mark.parametrize("page", [{"items": 1}, {"items": [None]}, {"items": [], "metadata": {"continue": "same"}}])
def test_an_odd_list_is_an_error(mock, page):
    mock.responses = [(200, page, {})] * 2
    with pytest.raises(ApiError, match="not the next page of a list"):
        list(mock.client.list("/api/v1/secrets"))


def test_discovery_of_a_server_that_emulates_a_release_and_lists_each_group_alone(mock):
    resources = [{"name": name, "kind": "Namespace", "verbs": ["get"]} for name in ("namespaces", "namespaces/status")]
    documents = [
        {"gitVersion": "v1.35.2-eks-1", "emulationMajor": "1", "emulationMinor": "34"},
        {"versions": ["v1"]},
        {"resources": resources},
        {"groups": [{"versions": [{"groupVersion": "metrics.k8s.io/v1beta1"}]}]},
    ]
    mock.responses = [*((200, document, {}) for document in documents), (503, b"", {})]
    found = discover(mock.client)
    assert (found.git_version, found.version, found.unavailable) == (
        "v1.35.2-eks-1",
        "1.34",
        {"metrics.k8s.io/v1beta1"},
    )
    assert found.kinds == {("v1", "Namespace"): ("namespaces", False, ["get"], {"Namespace"})}


def test_discovery_rejects_another_sort_of_server(mock):
    mock.responses = [(200, {}, {})] * 3
    with pytest.raises(ApiError, match="does not respond as a Kubernetes API server"):
        discover(mock.client)
