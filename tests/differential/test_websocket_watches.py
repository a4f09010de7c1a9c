"""Watches over WebSocket, which must be the same conversations on crdkit and on kube-apiserver."""

import json
from contextlib import closing
from itertools import count

import pytest

from crdkit.apimachinery.scheme.protobuf import envelope
from tests.support.checkers.widgets import integer, struct, version
from tests.support.differential import Cluster
from tests.support.websocket import (
    NORMAL_CLOSURE,
    PROTOCOL,
    PROTOCOL_ERROR,
    Frame,
    Opcode,
    WebSocketClient,
    token_protocol,
)

pytestmark = pytest.mark.slow

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
QUIET_WATCH = f"{CONFIG_MAPS}?watch=true&resourceVersion=0&labelSelector=absent"
ADMIN = token_protocol("admintoken")
_NUMBERS = count()


@pytest.fixture
def cluster(server):
    with closing(server.connect()) as client:
        yield Cluster(client)


@pytest.fixture
def name():
    return f"watched-{next(_NUMBERS)}"


def create(cluster, name, **data):
    """Create a ConfigMap with the label ``name``, and return the resourceVersion before its creation."""
    revision = cluster.send("GET", f"{CONFIG_MAPS}?resourceVersion=0").body["metadata"]["resourceVersion"]
    response = cluster.send("POST", CONFIG_MAPS, {"metadata": {"name": name, "labels": {"name": name}}, "data": data})
    assert response.status == 201, response.body
    return revision


def watch(server, name, revision, headers, query=""):
    path = f"{CONFIG_MAPS}?watch=true&labelSelector=name%3D{name}&resourceVersion={revision}{query}"
    return WebSocketClient(server.url + path, "admintoken", headers)


def event_of(frame):
    assert (frame.opcode, frame.is_final, frame.data.count(b"\n"), frame.data[-1:]) == (Opcode.TEXT, True, 1, b"\n")
    return json.loads(frame.data)


def test_each_event_is_one_text_frame(server, cluster, name):
    revision = create(cluster, name, text="é\n" + "x" * 900_000)
    cluster.send("PATCH", f"{CONFIG_MAPS}/{name}", {"data": {"text": "short"}}, "application/merge-patch+json")
    with watch(server, name, revision, {"Sec-WebSocket-Extensions": "permessage-deflate"}, "&pretty=true") as client:
        assert (client.status, client.headers) == (
            101,
            {"upgrade": "websocket", "connection": "Upgrade", "sec-websocket-accept": "ICX+Yqv66kxgM0FcWaLWlFLwTAI="},
        )
        cluster.send("DELETE", f"{CONFIG_MAPS}/{name}")
        events = [event_of(client.receive()) for _ in range(3)]
    summary = [(event["type"], event["object"]["data"]["text"][:5]) for event in events]
    assert summary == [("ADDED", "é\nxxx"), ("MODIFIED", "short"), ("DELETED", "short")]


def test_each_protobuf_event_is_one_binary_frame_without_a_length(server, cluster, name):
    revision = create(cluster, name)
    cluster.send("DELETE", f"{CONFIG_MAPS}/{name}")
    with watch(server, name, revision, {"Accept": "application/vnd.kubernetes.protobuf"}) as client:
        for event_type in (b"\n\x05ADDED", b"\n\x07DELETED"):
            frame = client.receive()
            assert (frame.opcode, frame.data[: len(event_type)]) == (Opcode.BINARY, event_type)
            assert envelope.unwrap(frame.data[frame.data.index(envelope.MAGIC) :]).kind == "ConfigMap"


@pytest.mark.parametrize("kind", ["Table", "PartialObjectMetadata"])
def test_other_representations(server, cluster, name, kind):
    headers = {"Accept": f"application/json;as={kind};g=meta.k8s.io;v=v1"}
    with watch(server, name, create(cluster, name), headers) as client:
        assert event_of(client.receive())["object"]["kind"] == kind


def test_close_at_the_timeout(server):
    with WebSocketClient(f"{server.url}{QUIET_WATCH}&timeoutSeconds=1", "admintoken") as client:
        assert (client.receive(), client.receive()) == (NORMAL_CLOSURE, None)


def test_deprecated_path(server):
    with WebSocketClient(f"{server.url}/api/v1/watch/namespaces/default?resourceVersion=0", "admintoken") as client:
        assert event_of(client.receive())["object"]["metadata"]["name"] == "default"


def test_expired_resource_version_is_an_event(server, cluster):
    cluster.install(version(struct({"a": integer()})))
    with WebSocketClient(server.url + cluster.path("v1", "?watch=1&resourceVersion=1"), "admintoken") as client:
        (event,) = map(event_of, client.receive_until_close())
    assert (event["type"], event["object"]["code"]) == ("ERROR", 410)


def test_watch_of_custom_resources_ends_with_their_crd(server, cluster):
    cluster.install(version(struct({"a": integer()})))
    cluster.create("v1", {"a": 1})
    with WebSocketClient(server.url + cluster.path("v1", "?watch=1&resourceVersion=0"), "admintoken") as client:
        assert event_of(client.receive())["object"]["spec"] == {"a": 1}
        cluster.send("DELETE", f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{cluster.plural}.example.com")
        assert [event_of(frame)["type"] for frame in client.receive_until_close()] == ["DELETED"]


def test_ping_gets_a_pong_and_messages_are_ignored(server):
    with WebSocketClient(server.url + QUIET_WATCH, "admintoken") as client:
        client.send(Frame(Opcode.TEXT, b"a", is_final=False), Frame(Opcode.CONTINUATION, b"b"))
        client.send(Frame(Opcode.BINARY, bytes(200_000)), Frame(Opcode.PONG), Frame(Opcode.PING, b"hello"))
        assert client.receive() == Frame(Opcode.PONG, b"hello")


@pytest.mark.parametrize("payload", [b"", (1001).to_bytes(2, "big") + b"going away"])
def test_close_is_confirmed(server, payload):
    with WebSocketClient(server.url + QUIET_WATCH, "admintoken") as client:
        client.send(Frame(Opcode.CLOSE, payload))
        assert (client.receive(), client.receive()) == (NORMAL_CLOSURE, None)


def test_junk_is_a_protocol_error(server):
    with WebSocketClient(server.url + QUIET_WATCH, "admintoken") as client:
        client.socket.sendall(b"GET / HTTP/1.1\r\n\r\n")
        assert client.receive() == PROTOCOL_ERROR


@pytest.mark.parametrize(
    ("headers", "status", "protocol"),
    [
        ({"Connection": "keep-alive, Upgrade", "Upgrade": "WebSocket"}, 101, None),
        ({"Origin": "file://"}, 101, None),
        ({PROTOCOL: "anything"}, 101, "anything"),
        ({PROTOCOL: "one, two"}, 400, None),
        ({"Origin": None}, 403, None),
        ({"Origin": "null"}, 403, None),
        ({"Sec-WebSocket-Key": None}, 400, None),
        ({"Sec-WebSocket-Version": "8"}, 400, None),
        ({"Accept": "application/yaml"}, 406, None),
        ({"Connection": None}, 200, None),
        ({"Upgrade": "SPDY/3.1"}, 200, None),
        ({"Upgrade": "h2c"}, 200, None),
    ],
)
def test_handshake(server, headers, status, protocol):
    with WebSocketClient(server.url + QUIET_WATCH, "admintoken", headers) as client:
        assert (client.status, client.protocol) == (status, protocol)


@pytest.mark.parametrize(
    ("path", "status"),
    [
        (CONFIG_MAPS, 200),
        ("/api/v1/namespaces/default?watch=true", 200),
        ("/version", 200),
        ("/api/v1/absent?watch=true", 404),
        (f"{CONFIG_MAPS}?watch=true&labelSelector=%3D%3D", 400),
        (f"{CONFIG_MAPS}?watch=true&resourceVersion=x", 500),
    ],
)
def test_other_requests_get_an_ordinary_response(server, path, status):
    with WebSocketClient(server.url + path, "admintoken") as client:
        assert (client.status, client.headers["content-type"]) == (status, "application/json")


@pytest.mark.parametrize(
    ("token", "protocols", "status"),
    [
        (None, f"{ADMIN}, chat", 101),
        (None, f"chat,{ADMIN}", 101),
        ("wrong", f"{ADMIN}, chat", 101),
        (None, "chat", 403),
        (None, f"{token_protocol('')}, chat", 403),
        (None, f"{token_protocol('alicetoken')}, chat", 403),
        ("alicetoken", f"{ADMIN}, chat", 403),
        ("wrong", "chat", 401),
        (None, f"{token_protocol('wrong')}, chat", 401),
        (None, ADMIN, 401),
        (None, f"{ADMIN}, {ADMIN}, chat", 401),
        (None, f"{ADMIN}==, chat", 401),
        (None, f"{token_protocol('')}A, chat", 401),
        (None, f"{token_protocol('')}_w, chat", 401),
        ("admintoken", f"{ADMIN}, chat", 400),
    ],
)
def test_token_as_a_subprotocol(server, token, protocols, status):
    with WebSocketClient(server.url + QUIET_WATCH, token, {PROTOCOL: protocols}) as client:
        assert (client.status, client.protocol) == (status, "chat" if status == 101 else None)


def test_token_as_a_subprotocol_needs_a_websocket(server):
    with WebSocketClient(server.url + QUIET_WATCH, None, {PROTOCOL: f"{ADMIN}, chat", "Upgrade": None}) as client:
        assert (client.status, b"system:anonymous" in client.body()) == (403, True)
