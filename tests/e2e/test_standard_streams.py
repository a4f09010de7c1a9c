"""Commands whose standard output, standard error or standard input is full, closed or without a reader."""

import json
import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from scripts.support import ROOT
from scripts.support.waiting import wait_until

pytestmark = [pytest.mark.slow, pytest.mark.skipif(sys.platform != "linux", reason="needs /dev/full")]

CRDKIT = shlex.join([sys.executable, "-m", "crdkit"])
FULL = "crdkit: cannot write to standard output: No space left on device\n"


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(shutil.copytree(ROOT / "tests/stability/inputs", tmp_path / "inputs"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "data"))
    monkeypatch.delenv("PYTHONUNBUFFERED", raising=False)


def shell(command: str, stdout: int = subprocess.PIPE) -> tuple[int, str]:
    result = subprocess.run(
        ["sh", "-c", command], stdout=stdout, stderr=subprocess.PIPE, text=True, check=False, timeout=60
    )
    return result.returncode, result.stderr


@pytest.mark.parametrize(
    "arguments",
    [
        "--help",
        "--version",
        "storage backup --help",
        "validate old.yaml valid.yaml -o json",
        "diff old.yaml new.yaml",
        "cel 1",
        "versions upgrade-v1beta1 old.yaml",
        "envtest --help",
        "serve --memory --port 0",
        "ui --no-browser",
    ],
)
def test_standard_output_on_a_full_disk(arguments: str) -> None:
    assert shell(f"{CRDKIT} {arguments} > /dev/full") == (2, FULL)


def test_unbuffered_output_on_a_full_disk() -> None:
    assert shell(f"PYTHONUNBUFFERED=1 {CRDKIT} cel 1 > /dev/full") == (2, FULL)


@pytest.mark.parametrize("arguments", ["--help", "versions upgrade-v1beta1 old.yaml"])
def test_closed_standard_output(arguments: str) -> None:
    assert shell(f"{CRDKIT} {arguments} >&-") == (2, "crdkit: cannot write to standard output: Bad file descriptor\n")


@pytest.mark.parametrize("redirection", ["2> /dev/full", "2>&-", "> /dev/full 2>&1", ">&- 2>&- <&-"])
@pytest.mark.parametrize("arguments", ["validate old.yaml", "validate absent.yaml"])
def test_standard_error_that_cannot_be_written(arguments: str, redirection: str) -> None:
    assert shell(f"{CRDKIT} {arguments} {redirection}") == (2, "")


def test_a_pipe_without_a_reader_ends_the_command_silently() -> None:
    reader, writer = os.pipe()
    os.close(reader)
    with os.fdopen(writer):
        assert shell(f"{CRDKIT} diff old.yaml new.yaml", writer) == (141, "")


def test_closed_standard_input_is_an_input_error() -> None:
    status, message = shell(f"{CRDKIT} validate old.yaml - <&-")
    assert (status, message.count("\n"), "Bad file descriptor" in message) == (2, 1, True)


@pytest.mark.parametrize("redirection", [">&- <&-", ">&- 2>&- <&-"])
@pytest.mark.parametrize("status", [0, 3])
def test_run_with_closed_descriptors_has_the_status_of_its_command(status: int, redirection: str) -> None:
    assert shell(f"{CRDKIT} run -- sh -c 'exit {status}' {redirection}")[0] == status


def test_serve_with_closed_descriptors_serves() -> None:
    command = f"exec {CRDKIT} serve --memory --port 0 --ready-file ready >&- 2>&- <&-"
    with subprocess.Popen(["sh", "-c", command]) as server:
        try:
            wait_until(Path("ready").exists)
            assert json.loads(Path("ready").read_text())["url"].startswith("https://")
        finally:
            server.terminate()
    assert server.returncode == 2


def test_a_server_in_a_process_with_closed_descriptors() -> None:
    script = "from crdkit.testing import Server\nwith Server() as server: assert server.list('Namespace')"
    assert shell(f"{shlex.join([sys.executable, '-c', script])} >&- <&-") == (0, "")
