"""Commands that clients run in the container of a program."""

from collections.abc import Iterator
from typing import Any

import pytest
from kubernetes import client, config
from kubernetes.stream import stream

from crdkit.testing import Server
from scripts.support.waiting import TIMEOUT
from tests.support.simulation.programs import FOREVER, SCRATCH, pod, shell

pytestmark = pytest.mark.slow


@pytest.fixture
def api(cluster: Server) -> Iterator[Any]:
    mounts = [{"name": "scratch", "mountPath": "/data"}]
    container = shell(f"echo mounted > /data/file; echo private > /tmp/file; {FOREVER}", volumeMounts=mounts)
    container["readinessProbe"] = {"exec": {"command": ["test", "-e", "/tmp/file"]}}
    cluster.apply(pod(container, volumes=[SCRATCH]))
    cluster.wait_for("Pod", "app", "Ready")
    with config.new_client_from_config(cluster.kubeconfig) as api_client:
        yield client.CoreV1Api(api_client)


def start(api: Any, script: str, **options: bool) -> Any:
    command = ["sh", "-c", script]
    return stream(
        api.connect_get_namespaced_pod_exec,
        "app",
        "default",
        command=command,
        stdout=True,
        stderr=True,
        _preload_content=False,
        **options,
    )


def finish(session: Any) -> str:
    session.run_forever(TIMEOUT)
    text = session.read_stdout() + session.read_stderr()
    session.sock.shutdown()
    return str(text)


def test_command_sees_the_mounts_and_network_of_its_container(api: Any, cluster: Server) -> None:
    address = cluster.get("Pod", "app")["status"]["podIP"]
    found = finish(start(api, f"cat /data/file /tmp/file; grep -c -m1 {address} /proc/net/fib_trie"))
    assert found == "mounted\nprivate\n1\n"


def test_terminal(api: Any) -> None:
    session = start(api, "read word; test -t 0 && echo $word$word > /dev/tty", stdin=True, tty=True)
    session.write_stdin("a\n")
    assert finish(session) == "a\r\naa\r\n"


def test_terminal_has_a_name_in_the_container(api: Any) -> None:
    found = finish(start(api, 'test -c "$(tty)" && dirname "$(tty)" > "$(tty)"', stdin=True, tty=True))
    assert found == "/dev/pts\r\n"


def test_rule_takes_precedence(api: Any, cluster: Server) -> None:
    cluster.simulation.exec(lambda request: request.write("rule"), command=["sh", "-c", "echo one"])
    assert [finish(start(api, script)) for script in ("echo one", "echo two")] == ["rule", "two\n"]


def test_number_of_commands_is_bounded(api: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.simulation.programs.containers.process.MAX_COMMANDS", 1)
    first = start(api, "echo started; sleep 600")
    assert first.readline_stdout(TIMEOUT) == "started"
    assert "at most 1 commands" in finish(start(api, "echo ran"))
    first.sock.shutdown()
