"""The WebSocket subprotocols of exec and port-forward, frame by frame.

The expected frames are those of kube-apiserver 1.34.3 in front of Kubernetes' streaming server of that release.
"""

import base64
import json
import socketserver
import threading
from collections.abc import Iterator

import pytest

from crdkit.testing import ExecRequest, Server
from tests.support.simulation.cluster import cluster, simulating_server, start
from tests.support.websocket import NORMAL_CLOSURE, PROTOCOL, Frame, Opcode, WebSocketClient

pytestmark = pytest.mark.slow

__all__ = ["cluster", "simulating_server"]

V1 = "channel.k8s.io"
V1_BASE64 = "base64.channel.k8s.io"
V4 = "v4.channel.k8s.io"
V4_BASE64 = "v4.base64.channel.k8s.io"
V5 = "v5.channel.k8s.io"
EXEC_PROTOCOLS = [None, V1, V1_BASE64, V4, V4_BASE64, V5]

STDIN, STDOUT, STDERR, ERROR, RESIZE = range(5)
CLOSE = 255
SUCCESS = b'{"metadata":{},"status":"Success"}'
GREET = "exec?command=greet&stdout=1&stderr=1"
READ_LINE = "exec?command=line&stdin=1&stdout=1"


class EchoLine(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        self.wfile.write(self.rfile.readline())


def greet(request: ExecRequest) -> None:
    request.write("out")
    request.write_error("err")


def echo_line(request: ExecRequest) -> None:
    line = b""
    while not line.endswith(b"\n") and (data := request.read()):
        line += data
    request.write(line)


@pytest.fixture
def web(cluster: Server) -> Iterator[Server]:
    """Provide a cluster with the pod ``web``, which has three commands and echoes one line on port 80."""
    start(cluster, "Pod/web")
    cluster.simulation.exec(greet, command=["greet"])
    cluster.simulation.exec(echo_line, command=["line"])
    cluster.simulation.exec(lambda _: 3, command=["fail"])
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), EchoLine) as echo:
        threading.Thread(target=echo.serve_forever, args=[0.01], daemon=True).start()
        cluster.simulation.forward(80, echo.server_address[1])
        yield cluster
        echo.shutdown()


def connect(server: Server, path: str, protocols: str | None, **headers: str) -> WebSocketClient:
    url = f"{server.url}/api/v1/namespaces/default/pods/web/{path}"
    return WebSocketClient(url, server.token, {PROTOCOL: protocols, **headers})


def message(protocol: str | None, channel: int, data: bytes = b"") -> Frame:
    if protocol in (V1_BASE64, V4_BASE64):
        return Frame(Opcode.TEXT, str(channel).encode() + base64.b64encode(data))
    return Frame(Opcode.BINARY, bytes([channel]) + data)


def success(protocol: str | None) -> list[Frame]:
    return [message(protocol, ERROR, SUCCESS)] if protocol in (V4, V4_BASE64, V5) else []


def echoed(protocol: str | None, line: bytes) -> list[Frame]:
    return [message(protocol, STDOUT), message(protocol, STDOUT, line), *success(protocol)]


# Exec


@pytest.mark.parametrize("protocol", EXEC_PROTOCOLS)
def test_exec_sends_output_after_an_empty_message(web: Server, protocol: str | None) -> None:
    with connect(web, GREET, protocol) as client:
        assert (client.status, client.protocol) == (101, protocol)
        assert client.receive_until_close() == [
            message(protocol, STDOUT),
            message(protocol, STDOUT, b"out"),
            message(protocol, STDERR, b"err"),
            *success(protocol),
        ]


@pytest.mark.parametrize("protocol", EXEC_PROTOCOLS)
def test_exec_reads_stdin(web: Server, protocol: str | None) -> None:
    with connect(web, READ_LINE, protocol) as client:
        client.send(message(protocol, STDIN, b"hi\n"))
        assert client.receive_until_close() == echoed(protocol, b"hi\n")


@pytest.mark.parametrize("protocol", EXEC_PROTOCOLS)
def test_exec_reports_an_exit_code(web: Server, protocol: str | None) -> None:
    # Before v5, the words after the colon depend on the container runtime.
    report = "command terminated with non-zero exit code: command terminated with exit code 3"
    if protocol in (V4, V4_BASE64, V5):
        status = {"metadata": {}, "status": "Failure", "message": report, "reason": "NonZeroExitCode"}
        status["details"] = {"causes": [{"reason": "ExitCode", "message": "3"}]}
        report = json.dumps(status, separators=(",", ":"))
    with connect(web, "exec?command=fail&stdout=1", protocol) as client:
        assert client.receive_until_close() == [message(protocol, STDOUT), message(protocol, ERROR, report.encode())]


@pytest.mark.parametrize(
    ("offered", "chosen"),
    [
        pytest.param(f"{V1}, {V4}", V1, id="first"),
        pytest.param(f"{V4}, {V5}", V5, id="v5-anywhere"),
        pytest.param(f"{V5},{V4}", V5, id="java"),
        pytest.param(f"base64.binary.k8s.io, {V4}, v3.channel.k8s.io", V4, id="headlamp"),
    ],
)
def test_exec_chooses_a_subprotocol(web: Server, offered: str, chosen: str) -> None:
    with connect(web, GREET, offered) as client:
        assert (client.status, client.protocol) == (101, chosen)


@pytest.mark.parametrize(
    ("query", "frames"),
    [
        ("stderr=1", [message(V4, STDERR), message(V4, STDERR, b"err")]),
        ("stdin=1", [message(V4, ERROR)]),
        ("stdout=True&stderr=False&container=", [message(V4, STDOUT), message(V4, STDOUT, b"out")]),
        ("stdout=1&stderr=1&tty=1", [message(V4, STDOUT), message(V4, STDOUT, b"out")]),
    ],
)
def test_exec_uses_only_the_requested_channels(web: Server, query: str, frames: list[Frame]) -> None:
    with connect(web, f"exec?command=greet&{query}", V4) as client:
        assert client.receive_until_close() == frames + success(V4)


def test_exec_drops_messages_that_are_not_input(web: Server) -> None:
    with connect(web, f"{READ_LINE}&tty=1", V4) as client:
        client.send(
            Frame(Opcode.PING, b"ping"),
            Frame(Opcode.BINARY),
            message(V4, STDIN),
            message(V4, RESIZE, b'{"Width":80,"Height":24}'),
            message(V4, 9, b"no such channel"),
            message(V4, CLOSE, bytes([STDIN])),
            message(V4, STDIN, b"hi\n"),
        )
        first, pong, *rest = client.receive_until_close()
    assert pong == Frame(Opcode.PONG, b"ping")
    assert [first, *rest] == echoed(V4, b"hi\n")


def test_exec_drops_invalid_base64(web: Server) -> None:
    with connect(web, READ_LINE, V1_BASE64) as client:
        client.send(Frame(Opcode.TEXT, b"0!!!!"), message(V1_BASE64, STDIN, b"hi\n"))
        assert client.receive_until_close() == echoed(V1_BASE64, b"hi\n")


def test_exec_decodes_base64_that_arrives_in_pieces(web: Server) -> None:
    line = b"0123456789" * 20_000 + b"\n"
    with connect(web, READ_LINE, V1_BASE64) as client:
        client.send(message(V1_BASE64, STDIN, line))
        assert b"".join(base64.b64decode(frame.data[1:]) for frame in client.receive_until_close()) == line


@pytest.mark.parametrize("protocol", [V4, V4_BASE64])
def test_exec_reads_a_continuation_frame_as_a_message(web: Server, protocol: str) -> None:
    with connect(web, READ_LINE, protocol) as client:
        client.send(
            message(protocol, STDIN, b"h")._replace(is_final=False),
            message(protocol, STDIN, b"i\n")._replace(opcode=Opcode.CONTINUATION),
        )
        assert client.receive_until_close() == echoed(protocol, b"hi\n")


def test_v5_can_close_stdin(web: Server) -> None:
    with connect(web, READ_LINE, V5) as client:
        client.send(message(V5, STDIN, b"hi"), message(V5, CLOSE, bytes([STDIN])))
        assert client.receive_until_close() == echoed(V5, b"hi")


def test_client_can_close_before_the_command_ends(web: Server) -> None:
    with connect(web, READ_LINE, V4) as client:
        client.send(NORMAL_CLOSURE)
        assert client.receive_until_close() == [message(V4, STDOUT)]
        assert client.receive() is None


# Port-forward


@pytest.mark.parametrize(("offered", "chosen"), [(None, None), (V4, V4), (V4_BASE64, V4_BASE64), (f"{V5}, {V4}", V4)])
def test_port_forward_sends_the_port_on_both_channels(web: Server, offered: str | None, chosen: str | None) -> None:
    port = (80).to_bytes(2, "little")
    with connect(web, "portforward?ports=80", offered) as client:
        assert (client.status, client.protocol) == (101, chosen)
        client.send(message(chosen, 0, b"hi\n"))
        frames = client.receive_until_close()
    assert frames == [message(chosen, 0, port), message(chosen, 1, port), message(chosen, 0, b"hi\n")]


def test_port_forward_reports_an_error_for_one_port(web: Server) -> None:
    with connect(web, "portforward?ports=80,81", V4) as client:
        assert [client.receive().data for _ in range(4)] == [b"\0P\0", b"\1P\0", b"\2Q\0", b"\3Q\0"]
        assert client.receive().data.startswith(b"\3error forwarding port 81")
        client.send(message(V4, 0, b"hi\n"))
        assert client.receive_until_close() == [message(V4, 0, b"hi\n")]


# Rejected requests


@pytest.mark.parametrize(
    ("path", "protocol", "code"),
    [
        (GREET, "v3.channel.k8s.io", 403),
        ("exec?command=greet", V4, 400),
        ("exec?command=greet&stderr=1&tty=1", V4, 400),
        ("portforward?ports=80", V1, 403),
        ("portforward?ports=80", V5, 403),
        ("portforward", V4, 400),
        ("portforward?ports=0", V4, 400),
        ("portforward?ports=70000", V4, 400),
    ],
)
def test_invalid_handshake_is_rejected(web: Server, path: str, protocol: str, code: int) -> None:
    with connect(web, path, protocol) as client:
        assert client.status == code


def test_upgrade_must_be_a_connection_option(web: Server) -> None:
    with connect(web, GREET, V4, Connection="keep-alive") as client:
        assert (client.status, json.loads(client.body())["message"]) == (400, "Upgrade request required")


def test_upgrade_that_is_not_simulated_is_rejected(web: Server) -> None:
    with connect(web, "attach?stdout=1", V4) as client:
        assert client.status == 501
    assert len(web.simulation.gaps()) == 1


def test_upgrade_without_a_simulation_is_rejected() -> None:
    spec = {"nodeName": "node", "containers": [{"name": "app", "image": "app"}]}
    with Server(controllers=False) as server:
        server.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}, "spec": spec})
        for path in ("log", GREET, "attach?stdout=1", "portforward?ports=80", "proxy/"):
            with connect(server, path, None) as client:
                assert client.status == 501, path
