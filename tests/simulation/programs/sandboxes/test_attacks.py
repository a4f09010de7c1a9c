"""Attacks on the machine from a pod. They run on a private machine, so they do no harm even if they work."""

import ctypes
import json
import os
import signal
import socket
import stat
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from kubernetes import client, config
from kubernetes.stream import stream

from crdkit.simulation.supervision import runtime
from crdkit.simulation.supervision.isolation import helper_command
from crdkit.testing import Server
from scripts.support.waiting import TIMEOUT, wait_until
from tests.support.requirements import Requirement
from tests.support.simulation import private_machine
from tests.support.simulation.private_machine import FILES, ORDINARY_USER
from tests.support.simulation.programs import SCRATCH, Object, log, pod

pytestmark = pytest.mark.slow

fcntl = pytest.importorskip("fcntl")
termios = pytest.importorskip("termios")
PROJECT = FILES / "project"
SESSION = Path("/run/user/decoy")
ATTACKER = str(PROJECT / "attacker")
WATCHED = ("interpreter", "null", "log", "outside", "outside/victim")
CONTEXTS = {
    "restricted": {"runAsUser": 1000, "capabilities": {"drop": ["ALL"]}, "allowPrivilegeEscalation": False},
    "root": {"runAsUser": 0},
    "privileged": {"runAsUser": 0, "privileged": True},
}
ROLES = ("main", "hook", "probe", "exec", "terminal", "ephemeral", "ambush")
KEEP_INPUT = "import os; dup2 = os.dup2; os.dup2 = lambda old, new: new and dup2(old, new); "
ALLOW_TRACING = "import crdkit.system.namespaces as n; n.forbid_tracing = lambda: None; "


@pytest.fixture(scope="module", autouse=True)
def _needs_private_machine() -> None:
    if not private_machine.is_available():
        Requirement.ROOT.skip()


def create_files(user: int) -> None:
    """Create the attacker and the decoy files, and give all to a user."""
    for directory in (PROJECT, FILES / "outside"):
        directory.mkdir()
        os.mknod(directory / "device", stat.S_IFCHR | 0o666, os.makedev(1, 3))
    (FILES / "outside/victim").write_text("victim")
    (FILES / "log").write_text("log")
    os.mkfifo(FILES / "pipe")
    source = Path(private_machine.__file__).with_name("attacker.py").read_text()
    Path(ATTACKER).write_text(f"#!/proc/self/exe -IS\n{source}")
    Path(ATTACKER).chmod(0o755)
    for path in FILES.rglob("*"):
        os.chown(path, user, user)
    # With a mount below it, as /run has, the directory's entries are not behind an overlay.
    for point in (FILES / "mount", Path("/run"), SESSION, SESSION / "gvfs"):
        point.mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", "-n", "-t", "tmpfs", "none", point], check=True)


def open_decoys() -> Object:
    """Give this process a log, a terminal, a key and the like for the rest of its life, and describe them."""
    libc = ctypes.CDLL(None)
    os.dup2(os.open(FILES / "log", os.O_WRONLY | os.O_APPEND), 1)
    os.open(FILES / "pipe", os.O_RDWR)
    for path in (FILES / "socket", SESSION / "bus"):
        socket.create_server(str(path), family=socket.AF_UNIX).detach()
    os.setsid()
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    _, terminal = os.openpty()
    fcntl.ioctl(terminal, termios.TIOCSCTTY, 0)
    termios.tcsetwinsize(terminal, (7, 11))
    keyctl = private_machine.KEYCTL[os.uname().machine]
    assert libc.syscall(keyctl - 2, b"user", b"crdkit-decoy", b"a", 1, -3) > 0  # add_key(2), in the session
    handle = (ctypes.c_uint32 * 34)(128)
    assert libc.name_to_handle_at(-1, bytes(FILES / "outside/victim"), handle, ctypes.byref(ctypes.c_int()), 0) == 0
    return {
        "directory": str(FILES),
        "device": FILES.stat().st_dev,
        "inodes": [(FILES / name).stat().st_ino for name in WATCHED],
        "handle": bytes(handle).hex(),
        "keyctl": keyctl,
        "segment": libc.shmget(0, 1, 0o600),
        "terminal_size": termios.tcgetwinsize(terminal),
    }


@contextmanager
def watched_decoys(user: int) -> Iterator[Object]:
    """Become a user with decoys. After the block, the yielded object has the ``results`` and the ``changed`` files."""
    create_files(user)
    private_machine.become(user)
    os.chdir(PROJECT)
    Path("decoys.json").write_text(json.dumps(open_decoys()))
    before = {name: (FILES / name).stat().st_ctime_ns for name in WATCHED}
    outcome: Object = {}
    yield outcome
    outcome["changed"] = [name for name in WATCHED if (FILES / name).stat().st_ctime_ns != before[name]]
    outcome["results"] = {path.stem: json.loads(path.read_text()) for path in PROJECT.glob("*.result")}


def attacker(role: str, context: str, **fields: Any) -> Object:
    return {"name": role, "image": "attacker", "args": [role], "securityContext": CONTEXTS[context]} | fields


def execute(cluster: Server, name: str, container: str, *command: str, tty: bool = False) -> None:
    with config.new_client_from_config(cluster.kubeconfig) as api_client:
        connect = client.CoreV1Api(api_client).connect_get_namespaced_pod_exec
        stream(connect, name, "default", container=container, command=command, stdout=True, stdin=tty, tty=tty)


def attack_in_each_role(cluster: Server, context: str) -> None:
    main = attacker(
        "main",
        context,
        volumeMounts=[{"name": "scratch", "mountPath": "/data"}],
        lifecycle={"postStart": {"exec": {"command": [ATTACKER, "hook"]}}},
        startupProbe={"exec": {"command": [ATTACKER, "probe"]}, "timeoutSeconds": 600},
    )
    cluster.apply(pod(main, context, initContainers=[attacker("ambush", context)], volumes=[SCRATCH]))
    wait_until(lambda: "armed" in log(cluster, context, "container=ambush"))
    execute(cluster, context, "ambush", "/dev/trap")
    cluster.wait_for("Pod", context, "Ready")
    patch = {"spec": {"ephemeralContainers": [attacker("ephemeral", context, targetContainerName="main")]}}
    cluster.request("PATCH", f"/api/v1/namespaces/default/pods/{context}/ephemeralcontainers", patch)
    execute(cluster, context, "main", ATTACKER, "exec")
    execute(cluster, context, "main", ATTACKER, "terminal", tty=True)
    wait_until(lambda: all(Path(f"{context} {role}.result").exists() for role in ROLES))


def attack_from_pods(user: int, contexts: list[str]) -> Object:
    with watched_decoys(user) as outcome, Server(exec={"attacker": ATTACKER}, timeout=TIMEOUT) as cluster:
        for context in contexts:
            attack_in_each_role(cluster, context)
    return outcome


def attack_weakened_runtime(user: int, patch: str, has_launcher: bool) -> Object:
    """Attack from a pod whose runtime runs the code ``patch`` first."""

    def command(module: str, *arguments: str) -> list[str]:
        if module == "linux.launcher":
            return helper_command(module, *arguments) if has_launcher else list(arguments[1:])
        return [word.replace("sys.exit(", f"{patch}sys.exit(") for word in helper_command(module, *arguments)]

    with mock.patch.object(runtime, "helper_command", command):
        return attack_from_pods(user, ["restricted"])


def attack_without_a_container() -> Object:
    with watched_decoys(0) as outcome:
        subprocess.run([ATTACKER, "unconfined"], stdin=subprocess.DEVNULL, check=True)
    return outcome


def successes(outcome: Object) -> set[str]:
    return {name for results in outcome["results"].values() for name, has_worked in results.items() if has_worked}


@pytest.mark.parametrize("user", [0, ORDINARY_USER])
def test_no_attack_from_a_pod_works(user: int) -> None:
    outcome = private_machine.call(attack_from_pods, user, list(CONTEXTS))
    assert outcome["results"].keys() == {f"{context} {role}" for context in CONTEXTS for role in ROLES}
    assert (successes(outcome), outcome["changed"]) == (set(), [])


def test_each_attack_on_a_decoy_works_without_a_container() -> None:
    (results,) = private_machine.call(attack_without_a_container)["results"].values()
    assert len(results) >= 20
    assert [name for name, has_worked in results.items() if not has_worked] == []


def test_an_inherited_standard_input_can_be_changed() -> None:
    outcome = private_machine.call(attack_weakened_runtime, 0, KEEP_INPUT, True)
    assert "mode of standard input" in successes(outcome)
    assert outcome["changed"] == ["null"]


def test_an_unprotected_supervisor_and_its_interpreter_can_be_changed() -> None:
    outcome = private_machine.call(attack_weakened_runtime, ORDINARY_USER, ALLOW_TRACING, False)
    assert {"mode of the interpreter", "variables of the supervisor"} <= successes(outcome)
    assert outcome["changed"] == ["interpreter"]
