"""Conditions of other platforms, simulated on this one. tests/smoke is for running on the platforms themselves."""

import ntpath
import os
import re
import signal
import socket
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import click
import pytest
from click.testing import CliRunner

from crdkit.apiserver.http import sockets
from crdkit.checkers.manifests.find import files
from crdkit.checkers.report import formats
from crdkit.cli.main import main
from crdkit.system.windows import Windows
from scripts.support.waiting import TIMEOUT, wait_until

AS_ON_WINDOWS = """
import fcntl, os, signal, socket, sys

sys.modules.update(dict.fromkeys(["fcntl", "grp", "pwd", "resource", "termios", "uvloop"]))
signal.SIGBREAK, socket.SO_EXCLUSIVEADDRUSE = signal.SIGUSR1, socket.SO_KEEPALIVE

def fsync(file):  # Windows flushes only writable descriptors, which excludes directories
    assert fcntl.fcntl(file, fcntl.F_GETFL) & os.O_ACCMODE != os.O_RDONLY
os.fsync = fsync

import crdkit.system.windows
crdkit.system.SYSTEM = crdkit.system.windows.Windows()

from crdkit.cli.main import main
main()
"""


@pytest.mark.slow
@pytest.mark.skipif(os.name != "posix", reason="simulates Windows with Unix calls")
def test_serve_backup_and_restore_need_no_unix_calls_or_default_encoding(tmp_path: Path) -> None:
    command = [sys.executable, "-Xwarn_default_encoding", "-c", AS_ON_WINDOWS]
    options = {"cwd": tmp_path, "stderr": subprocess.STDOUT, "encoding": "utf-8"}
    arguments = ["serve", "--port=0", "--data-dir=ann's", "--ready-file=ready"]
    with subprocess.Popen([*command, *arguments], stdout=subprocess.PIPE, **options) as server:
        try:
            wait_until(lambda: (tmp_path / "ready").exists() or server.poll() is not None)
            server.send_signal(signal.SIGUSR1)
            output = server.communicate(timeout=TIMEOUT)[0]
        finally:
            server.kill()
    assert server.returncode == 0, output
    assert re.search(r"\$env:KUBECONFIG = '.*ann''s/kubeconfig'", output)
    output += subprocess.check_output([*command, "storage", "backup", "backup.db", "--data-dir=ann's"], **options)
    output += subprocess.check_output([*command, "storage", "restore", "backup.db", "--data-dir=copy"], **options)
    assert "EncodingWarning" not in output


def test_port_is_bound_exclusively_on_windows(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sockets, "SYSTEM", Windows())
    monkeypatch.setattr(socket, "SO_EXCLUSIVEADDRUSE", socket.SO_KEEPALIVE, raising=False)
    with sockets.bind("127.0.0.1", 0) as sock:
        assert sock.getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE)
        assert not sock.getsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR)


@pytest.mark.slow
def test_redirected_output_is_utf8_in_a_legacy_code_page() -> None:
    command = [sys.executable, "-m", "crdkit", "cel", r"'\u00e9\u51e7'"]
    assert "é凧".encode() in subprocess.check_output(command, env=os.environ | {"PYTHONIOENCODING": "cp1252"})


def test_arguments_are_not_expanded_on_windows(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "203").touch()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(click.core, "os", SimpleNamespace(**vars(os) | {"name": "nt"}))
    monkeypatch.setattr(sys, "argv", ["crdkit", "cel", "2*3"])
    main(standalone_mode=False)
    assert capsys.readouterr().out.startswith("value: 6\n")


def test_path_on_another_drive_stays_absolute(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(files, "os", SimpleNamespace(path=ntpath))
    assert files.relative_path(r"Q:\crds\a.yaml") == r"Q:\crds\a.yaml"


def test_github_annotations_use_forward_slashes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(formats, "os", SimpleNamespace(sep="\\"))
    Path("crds").mkdir()
    Path(r"crds\a.yaml").write_text("a: [")
    assert "file=crds/a.yaml," in CliRunner().invoke(main, ["validate", r"crds\a.yaml", "-o", "github"]).stdout
