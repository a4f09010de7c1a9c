"""Requests as client libraries other than client-go spell them, and as they must not be spelled."""

import itertools
import json
from collections.abc import Mapping
from contextlib import closing
from typing import Any

import pytest

from scripts.differential.servers import Server
from scripts.support.client import connect
from tests.support.websocket import HANDSHAKE, PROTOCOL, WebSocketClient

pytestmark = pytest.mark.slow

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
PODS = "/api/v1/namespaces/default/pods"
JSON = {"Content-Type": "application/json"}
UTF8_JSON = {"Content-Type": "application/json; charset=utf-8"}
CHUNKED = {"Transfer-Encoding": "chunked"}
H2C = {"Connection": "Upgrade, HTTP2-Settings", "Upgrade": "h2c", "HTTP2-Settings": "AAEAAEAAAAIAAAAB"}
SPDY = {"Connection": "Upgrade", "Upgrade": "SPDY/3.1"}
METADATA = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"

_numbers = itertools.count()


def send(server: Server, method: str, path: str, headers: Mapping[str, str] = {}, body: Any = None) -> tuple[int, Any]:
    """Send a request without default headers, and return the status code and the first line of JSON, if any."""
    connection = connect(server.url)
    data = None if body is None else json.dumps(body).encode()
    headers = {"Authorization": "Bearer admintoken", **headers}
    with closing(connection):
        connection.request(method, path, data, headers, encode_chunked="Transfer-Encoding" in headers)
        with connection.getresponse() as response:
            content = response.readline() if response.chunked else response.read()
            return response.status, json.loads(content or "null")


def new_config_map() -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": f"map-{next(_numbers)}"}}


@pytest.fixture
def metadata(server: Server) -> dict[str, Any]:
    """Provide the metadata of a new ConfigMap."""
    return send(server, "POST", CONFIG_MAPS, JSON, new_config_map())[1]["metadata"]


@pytest.fixture(scope="module")
def unscheduled_pod(server: Server) -> str:
    """Provide the path of a pod that has no node."""
    pod = {"metadata": {"name": "unscheduled"}, "spec": {"containers": [{"name": "app", "image": "app"}]}}
    assert send(server, "POST", PODS, JSON, pod)[0] == 201
    return f"{PODS}/unscheduled"


@pytest.mark.parametrize(
    ("suffix", "headers"),
    [
        pytest.param("", UTF8_JSON, id="dotnet-charset"),
        pytest.param("?&fieldManager=test", JSON, id="kube-rs-query"),
        pytest.param("", JSON | H2C, id="jdk-h2c"),
        pytest.param("", JSON | CHUNKED | {"Expect": "100-continue"}, id="fabric8-stream"),
        pytest.param("/", JSON, id="trailing-slash"),
    ],
)
def test_create(server: Server, suffix: str, headers: dict[str, str]) -> None:
    config_map = new_config_map()
    code, created = send(server, "POST", CONFIG_MAPS + suffix, headers, config_map)
    assert (code, created["metadata"]["name"]) == (201, config_map["metadata"]["name"])


@pytest.mark.parametrize(
    ("patch_type", "query", "patch"),
    [
        ("json-patch+json", "", [{"op": "add", "path": "/data", "value": {"a": "1"}}]),
        ("merge-patch+json", "", {"data": {"a": "1"}}),
        ("strategic-merge-patch+json", "", {"data": {"a": "1"}}),
        (
            "apply-patch+yaml",
            "fieldManager=a&force=True",
            {"apiVersion": "v1", "kind": "ConfigMap", "data": {"a": "1"}},
        ),
    ],
)
def test_dotnet_patch_has_a_charset(
    server: Server, metadata: dict[str, Any], patch_type: str, query: str, patch: Any
) -> None:
    headers = {"Content-Type": f"application/{patch_type}; charset=utf-8"}
    code, patched = send(server, "PATCH", f"{CONFIG_MAPS}/{metadata['name']}?{query}", headers, patch)
    assert (code, patched["data"]) == (200, {"a": "1"})


@pytest.mark.parametrize(
    ("suffix", "headers", "body"),
    [
        pytest.param("?", JSON, {}, id="kube-rs"),
        pytest.param("", UTF8_JSON, {"apiVersion": "v1", "kind": "DeleteOptions"}, id="dotnet"),
        pytest.param("", JSON | {"Content-Length": "0"}, None, id="empty-body"),
    ],
)
def test_delete(server: Server, metadata: dict[str, Any], suffix: str, headers: dict[str, str], body: Any) -> None:
    path = f"{CONFIG_MAPS}/{metadata['name']}"
    assert send(server, "DELETE", path + suffix, headers, body)[0] == 200
    assert send(server, "GET", path)[0] == 404


@pytest.mark.parametrize(
    ("query", "headers", "kind"),
    [
        pytest.param("&watch=true&timeoutSeconds=290&allowWatchBookmarks=true", {}, "ConfigMap", id="kube-rs"),
        pytest.param("&watch=true", JSON | {"Accept": METADATA}, "PartialObjectMetadata", id="kube-rs-metadata"),
        pytest.param("watch=True", {"Accept": "application/json"}, "ConfigMap", id="python"),
        pytest.param("watch=true", {"Accept-Encoding": "gzip"}, "ConfigMap", id="okhttp"),
        pytest.param("watch=true", H2C, "ConfigMap", id="jdk-h2c"),
        pytest.param("watch=true", SPDY, "ConfigMap", id="spdy"),
    ],
)
def test_watch_resumes(
    server: Server, metadata: dict[str, Any], query: str, headers: dict[str, str], kind: str
) -> None:
    send(server, "DELETE", f"{CONFIG_MAPS}/{metadata['name']}")
    code, event = send(server, "GET", f"{CONFIG_MAPS}?{query}&resourceVersion={metadata['resourceVersion']}", headers)
    assert (code, event["type"], event["object"]["kind"]) == (200, "DELETED", kind)


def test_headlamp_watch_is_not_base64(server: Server, metadata: dict[str, Any]) -> None:
    send(server, "DELETE", f"{CONFIG_MAPS}/{metadata['name']}")
    url = f"{server.url}{CONFIG_MAPS}?watch=1&resourceVersion={metadata['resourceVersion']}"
    with WebSocketClient(url, "admintoken", {PROTOCOL: "base64.binary.k8s.io"}) as client:
        assert client.protocol == "base64.binary.k8s.io"
        assert json.loads(client.receive().data)["type"] == "DELETED"


@pytest.mark.parametrize(
    ("accept", "code"),
    [("*/*", 204), ("application/json", 204), ("text/plain, */*", 204), ("text/plain", 406), ("application/*", 406)],
)
def test_log_request_must_accept_an_object(server: Server, unscheduled_pod: str, accept: str, code: int) -> None:
    assert send(server, "GET", f"{unscheduled_pod}/log", {"Accept": accept})[0] == code


@pytest.mark.parametrize(
    "query", ["&follow=true", "container=&previous=False&tailLines=0", "sinceTime=2020-01-01T00:00:00.5%2B01:00"]
)
def test_valid_log_options(server: Server, unscheduled_pod: str, query: str) -> None:
    assert send(server, "GET", f"{unscheduled_pod}/log?{query}") == (204, None)


@pytest.mark.parametrize(
    ("query", "detail"),
    [
        ("tailLines=-1", "tailLines: Invalid value: -1: must be greater than or equal to 0"),
        ("limitBytes=0", "limitBytes: Invalid value: 0: must be greater than 0"),
        ("sinceSeconds=0", "sinceSeconds: Invalid value: 0: must be greater than 0"),
        (
            "sinceSeconds=0&sinceTime=2020-01-01T00:00:00Z",
            "[]: Forbidden: at most one of `sinceTime` or `sinceSeconds` may be specified",
        ),
        ("stream=All", "stream: Forbidden: may not be specified"),
    ],
)
def test_invalid_log_options(server: Server, query: str, detail: str) -> None:
    code, status = send(server, "GET", f"{PODS}/missing/log?{query}")
    assert (code, status["message"]) == (422, f'PodLogOptions "missing" is invalid: {detail}')


@pytest.mark.parametrize(
    ("query", "message"),
    [
        ("tailLines=", 'strconv.ParseInt: parsing "": invalid syntax'),
        ("sinceTime=x", 'parsing time "x" as "2006-01-02T15:04:05Z07:00": cannot parse "x" as "2006"'),
    ],
)
def test_malformed_log_options(server: Server, query: str, message: str) -> None:
    code, status = send(server, "GET", f"{PODS}/missing/log?{query}")
    assert (code, status["message"]) == (400, message)


@pytest.mark.parametrize("headers", [HANDSHAKE, SPDY], ids=["websocket", "spdy"])
@pytest.mark.parametrize(
    ("subresource", "code"),
    [("log", 204), ("exec?command=ls&stdout=1", 400), ("attach?stdout=1", 400), ("portforward?ports=80", 400)],
)
def test_upgrade_needs_a_pod_on_a_node(
    server: Server, unscheduled_pod: str, headers: dict[str, str], subresource: str, code: int
) -> None:
    assert send(server, "GET", f"{unscheduled_pod}/{subresource}", headers)[0] == code
    assert send(server, "GET", f"{PODS}/missing/{subresource}", headers)[0] == 404
