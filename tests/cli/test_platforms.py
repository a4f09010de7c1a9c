"""The commands that start programs, on a Python that lacks what Windows or macOS lacks."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import psutil
import pytest

from scripts.support.waiting import TIMEOUT, wait_until
from tests.support import macos

pytestmark = [pytest.mark.slow, macos.needs_linux]

# The modules that look at sys.platform when they are imported get the real one.
PRELUDE = """
import asyncio, click, ctypes, filelock, multiprocessing.connection, os, psutil, signal, socket, sys
import urllib.request, zoneinfo
"""
WITHOUT_UNIX = """
sys.modules.update(dict.fromkeys(["fcntl", "grp", "pty", "pwd", "resource", "termios", "tty", "uvloop"]))
for name in ("fork", "getuid", "getgid", "killpg", "openpty", "setsid", "O_CLOEXEC", "O_NONBLOCK", "WNOHANG"):
    delattr(os, name)
for name in ("SIGCHLD", "SIGHUP", "SIGKILL", "SIGPIPE", "SIGQUIT", "SIGUSR1", "SIGUSR2"):
    delattr(signal, name)
del ctypes.CDLL, socket.AF_UNIX, socket.AF_NETLINK
"""
IMPORT_ALL = """
import importlib, pkgutil
for name in ("crdkit.cli.commands", "crdkit.explore", "crdkit.simulation"):
    for module in pkgutil.walk_packages(importlib.import_module(name).__path__, f"{name}."):
        if not module.name.startswith(tuple(sys.argv[1:])):
            importlib.import_module(module.name)
"""
SURVEY = """
import os, platformdirs, psutil, resource, subprocess, sys, tempfile
print(platformdirs.user_data_path("crdkit"))
print(tempfile.gettempdir(), os.path.realpath(tempfile.gettempdir()))
with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as idle:
    print(resource.getrlimit(resource.RLIMIT_NOFILE)[0], psutil.Process(idle.pid).status(), flush=True)
code = "import glob, os, sys; print(sys.platform, os.path.exists('/proc/self'), glob.glob('/proc/*'))"
subprocess.run([sys.executable, "-I", "-S", "-c", code])
"""
MAIN = "from crdkit.cli.main import main; main()"
AS_ON_WINDOWS = f"{WITHOUT_UNIX}\nsys.platform = 'win32'\nsignal.SIGBREAK = signal.SIGTRAP\n{MAIN}"


def run(code: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-c", PRELUDE + code, *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=2 * TIMEOUT)


def run_on_macos(directory: Path, code: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = ["sh", "-c", f'{macos.imitation(directory)}\nexec "$@"', "sh", sys.executable, "-c", code, *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=2 * TIMEOUT)


def test_only_the_modules_for_one_system_need_it_when_they_are_imported() -> None:
    exceptions = [f"crdkit.simulation.supervision.{name}" for name in ("linux", "reaper", "windows")]
    result = run(WITHOUT_UNIX + IMPORT_ALL, *exceptions)
    assert (result.returncode, result.stderr) == (0, "")
    assert "import of fcntl halted" in run(WITHOUT_UNIX + IMPORT_ALL, *exceptions[1:]).stderr


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("run --exec a=b -- c", "--exec needs Linux, macOS or WSL"),
        ("run --fake-kind -- c", "--fake-kind needs Linux, macOS or WSL"),
        ("run --in-cluster -- c", "--in-cluster needs Linux or WSL"),
        ("explore . -- c", "explore needs Linux, macOS or WSL"),
        ("envtest -- c", "envtest needs Linux, macOS or WSL"),
    ],
)
def test_what_windows_lacks_is_one_line(arguments: str, message: str) -> None:
    result = run(AS_ON_WINDOWS, *arguments.split())
    assert (result.returncode, result.stderr) == (2, f"crdkit: {message}\n")


def test_programs_run_without_namespaces_on_macos(tmp_path: Path) -> None:
    container = {"name": "a", "image": "shell", "args": [f"touch {tmp_path}/ran; sleep 600; true"]}
    spec = {"containers": [container], "securityContext": {"runAsUser": 101}}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": spec}
    (tmp_path / "pod.json").write_text(json.dumps(pod))
    script = f"ls {tmp_path}/ran && exit 3"  # Only the summary of a failure says what was not simulated.
    result = run_on_macos(tmp_path, MAIN, "run", "--exec=shell=sh -c", f"{tmp_path}/pod.json", "--", "sh", "-c", script)
    assert result.returncode == 3, result.stderr
    assert "darwin has no namespaces" in result.stderr
    assert result.stderr.count("the program runs as you") == 1
    assert not re.search("still busy|Docker|Ubuntu", result.stderr)


def test_the_imitation_of_macos_reaches_helper_processes(tmp_path: Path) -> None:
    result = run_on_macos(tmp_path, SURVEY)
    assert result.stdout.splitlines() == [
        f"{tmp_path}/Users/ann/Library/Application Support/crdkit",
        f"{tmp_path}/var/T {tmp_path}/private/var/T",
        "256 running",
        "darwin False []",
    ], result.stderr


def test_children_of_a_program_in_a_pod_are_killed_on_macos() -> None:
    code = "import sys; from crdkit.simulation.supervision import reaper; sys.platform = 'darwin'"
    code += "; reaper.main(*sys.argv[1:])"
    lifeline, writer = os.pipe()
    command = [
        sys.executable,
        "-c",
        code,
        json.dumps([lifeline, "", None, None, False]),
        "sh",
        "-c",
        "sleep 600 > /dev/null & echo $!",
    ]
    with os.fdopen(lifeline), os.fdopen(writer, "w"):
        pid = int(subprocess.check_output(command, pass_fds=[lifeline], start_new_session=True))
    assert wait_until(lambda: not psutil.pid_exists(pid))
