"""Tests the limits that the kernel puts on a confined program."""

import os
import socket
import sys
from pathlib import Path

import pytest

from crdkit.checkers.sandbox import processes
from crdkit.checkers.sandbox.executables import Executable
from tests.support.checkers.charts import Repository, chart
from tests.support.checkers.repository import errors, load, write
from tests.support.checkers.sandbox import install, needs_sandbox

pytestmark = [pytest.mark.slow, needs_sandbox]
PYTHON = Executable(Path(sys.executable).resolve(), (Path(sys.base_prefix, "lib"),))
STAND_IN = """#!/bin/bash
if [ "$1" = version ]; then echo v4.0.0; fi
if [ "$1" != template ]; then exit; fi
for attempt in 'cat {outside}/token' 'echo > {outside}/written' 'echo > /dev/tcp/{address}' 'echo > "$TMPDIR/a"'; do
  if (eval "$attempt") &>/dev/null; then echo "succeeded" >&2; else echo "failed" >&2; fi
done
exit 1
"""


def outcome(code: str, workspace: Path | None = None) -> str:
    """Run Python in the sandbox, and return the name of the exception that it raises, or "ok"."""
    program = (
        f"import os, socket, subprocess\ntry: {code}\nexcept Exception as e: print(type(e).__name__)\nelse: print('ok')"
    )
    with PYTHON.command(["-S", "-c", program], workspace) as command:
        result = processes.run(command, 1000)
    assert result.status == 0, result.stderr
    return result.stdout.decode().strip()


def test_a_stand_in_for_helm_cannot_read_write_or_connect(
    tmp_path: Path, repository: Repository, monkeypatch: pytest.MonkeyPatch
) -> None:
    script = STAND_IN.format(outside=tmp_path, address=repository.address.replace(":", "/"))
    install(tmp_path / "bin", "helm", script, monkeypatch)
    write(chart())
    assert "failed failed failed succeeded" in errors(load(allow_remote=True))["c/Chart.yaml"]
    assert not (tmp_path / "written").exists()


@pytest.mark.parametrize(
    "code",
    [
        "open('{outside}/token').read()",
        "os.listdir('{outside}')",
        "open('/etc/passwd').read()",
        "open('/proc/{pid}/environ').read()",
        "open('/proc/self/environ').read()",
        "open('{outside}/new', 'w')",
        "open('{workspace}/new', 'w')",
        "os.unlink('{outside}/token')",
        "os.truncate('{outside}/token', 0)",
        "os.chmod('{outside}/token', 0o777)",
        "os.utime('{outside}/token', (0, 0))",
        "os.setxattr('{outside}/token', 'user.a', b'')",
        "os.symlink('/', os.environ['TMPDIR'] + '/link')",
        "subprocess.run(['/bin/true'])",
        "socket.socket()",
        "socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)",
        "socket.socket(socket.AF_UNIX)",
        "socket.socketpair(socket.AF_UNIX, socket.SOCK_DGRAM)",
    ],
)
def test_the_kernel_rejects(code: str, tmp_path: Path) -> None:
    code = code.format(outside=tmp_path, workspace=Path.cwd(), pid=os.getpid())
    assert outcome(code, Path.cwd()) == "PermissionError"
    assert (tmp_path / "token").read_text() == "s3cret"


def test_the_workspace_is_readable_and_the_temporary_directory_is_writable() -> None:
    write({"a": "text"})
    code = f"open(os.environ['HOME'] + '/b', 'w').write(open('{Path.cwd()}/a').read())"
    assert outcome(code, Path.cwd()) == "ok"


def test_memory_is_bounded() -> None:
    assert outcome("import mmap, time; time.sleep(1); mmap.mmap(-1, 5 << 30, mmap.MAP_PRIVATE)") == "OSError"


def test_crdkit_itself_stays_unconfined(tmp_path: Path) -> None:
    assert outcome("pass") == "ok"
    assert (tmp_path / "token").read_text() == "s3cret"
    socket.socket().close()
