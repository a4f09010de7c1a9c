"""Devices, descriptors, named pipes and mounted files in the place of each output."""

import json
import os
import shlex
import stat
import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.apiserver.trace.lines import HEADER
from crdkit.testing import Server
from crdkit.testing.traces import files, reading
from tests.support.programs import needs_kubectl, require_user_namespaces
from tests.support.pytest_process import run_pytest
from tests.support.testing.kites import CRD

pytestmark = [pytest.mark.slow, pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")]

CRDKIT = shlex.join([sys.executable, "-m", "crdkit"])
EVENT = b'{"kind":"Event"'
OUTPUTS = [
    pytest.param("run --trace-file {} -- true", HEADER, id="trace"),
    pytest.param("run --audit-log-path {} -- sh -c 'kubectl get ns >&2'", EVENT, id="audit log", marks=needs_kubectl),
    pytest.param("validate crd.yaml --write-baseline {}", b"{", id="baseline"),
    pytest.param("storage backup {} --data-dir state", b"SQLite format 3", id="backup"),
]
each_output = pytest.mark.parametrize(("arguments", "beginning"), OUTPUTS)


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "data"))
    Path("crd.yaml").write_text(CRD)
    Path("out").mkdir()


def shell(command: str, *wrapper: str) -> bytes:
    """Return the output of a command that must succeed, with no complaint about a file."""
    if "--data-dir state" in command:
        shell(f"{CRDKIT} run --data-dir=state -- true")
    result = subprocess.run([*wrapper, "sh", "-c", command], capture_output=True, check=False, timeout=60)
    assert (result.returncode, b"cannot" in result.stderr) == (0, False), result.stderr
    return result.stdout


@pytest.fixture
def null() -> Path:
    path = Path("out/null")
    try:
        os.mknod(path, stat.S_IFCHR | 0o644, os.makedev(1, 3))
        path.write_bytes(b"")
    except PermissionError:
        pytest.skip("needs the right to make devices")
    return path


@each_output
def test_a_device_stays_as_it_is(arguments: str, beginning: bytes, null: Path) -> None:
    before = null.stat()
    assert beginning not in shell(f"{CRDKIT} {arguments.format(null)}")
    assert (null.stat().st_ino, null.stat().st_mode, list(null.parent.iterdir())) == (
        before.st_ino,
        before.st_mode,
        [null],
    )


def test_no_logs_are_saved_beside_a_device(null: Path) -> None:
    files.replace(null, [b"{}\n"])
    assert files.save_logs(files.log_directory(null), {"a.log": b"text"}) == []
    assert list(null.parent.iterdir()) == [null]


@each_output
def test_a_named_pipe(arguments: str, beginning: bytes) -> None:
    os.mkfifo("out/pipe")
    shell(f"cat out/pipe > read & {CRDKIT} {arguments.format('out/pipe')} && wait")
    assert (Path("read").read_bytes().startswith(beginning), Path("out/pipe").is_fifo()) == (True, True)


@each_output
@pytest.mark.parametrize("name", ["-", "/dev/stdout"])
def test_standard_output_is_continued(arguments: str, beginning: bytes, name: str) -> None:
    shell(f"(echo first; {CRDKIT} {arguments.format(name)}) > read")
    assert (Path("read").read_bytes().startswith(b"first\n" + beginning), Path("-").exists()) == (True, False)


@each_output
@pytest.mark.parametrize("directory", ["rw", "ro"])
def test_a_mounted_file(arguments: str, beginning: bytes, directory: str) -> None:
    require_user_namespaces()
    for name in ("host", "out/file"):
        Path(name).touch()
    mounts = f"mount --bind out out && mount --bind host out/file && mount -o remount,bind,{directory} out"
    command = f"{CRDKIT} {arguments.format('out/file')}"
    shell(f"{mounts} && {command} && {command}", "unshare", "-rm")
    assert (Path("host").read_bytes().startswith(beginning), list(Path("out").iterdir())) == (True, [Path("out/file")])


def test_a_ready_file_that_is_a_pipe() -> None:
    os.mkfifo("out/pipe")
    shell(f"{CRDKIT} serve --memory --port 0 --ready-file out/pipe & cat out/pipe > read; kill $!; wait $!")
    assert ("url" in json.loads(Path("read").read_text()), Path("out/pipe").is_fifo()) == (True, True)


def test_a_server_prints_no_banner_among_audit_events() -> None:
    os.mkfifo("out/pipe")
    serve = f"{CRDKIT} serve --memory --port 0 --ready-file out/pipe --audit-log-path -"
    assert shell(f"{serve} & cat out/pipe > read; kill $!; wait $!") == b""


def test_a_descriptor_that_is_not_open_is_rejected() -> None:
    assert b"/dev/fd/9: Bad file descriptor" in shell(f"! {CRDKIT} run --trace-file /dev/fd/9 -- true 2>&1")


def test_a_stream_gets_no_value_that_becomes_a_secret_later() -> None:
    value = "correct-horse-battery"
    for number, (kind, field) in enumerate([("ConfigMap", "data"), ("Secret", "stringData")]):
        manifest = {"apiVersion": "v1", "kind": kind, "metadata": {"name": "a"}, field: {"key": value}}
        Path(f"{number}.json").write_text(json.dumps(manifest))
    shell(f"{CRDKIT} run --trace-file - 0.json 1.json -- true > trace")
    (section,) = reading.read(Path("trace"))
    assert {"ConfigMap", "Secret"} <= {line.kind for line in section.lines}
    assert (section.is_complete, value in Path("trace").read_text()) == (True, False)


def test_the_audit_log_of_a_server_on_standard_output(capfd: pytest.CaptureFixture[str]) -> None:
    with Server(audit_log_path="-") as server:
        server.list("Namespace")
    assert (EVENT.decode() in capfd.readouterr().out, Path("-").exists()) == (True, False)


def test_pytest_writes_to_standard_output_and_to_a_pipe(tmp_path: Path) -> None:
    Path("pytest.ini").write_text("[pytest]\ncrdkit_audit_log_path = -\ncrdkit_trace_file = out/pipe\n")
    Path("test_it.py").write_text("".join(f"def test_{n}(apiserver): apiserver.list('Pod')\n" for n in "ab"))
    os.mkfifo("out/pipe")
    with subprocess.Popen(["sh", "-c", "exec cat out/pipe > read"]) as reader:
        try:
            result = run_pytest(tmp_path, "-s")
            assert (result.returncode, EVENT.decode() in result.stdout) == (0, True), result.stdout
            reader.wait(10)
        finally:
            reader.kill()
    assert [section.title for section in reading.read(Path("read"))] == ["test_it.py::test_a", "test_it.py::test_b"]


def test_envtest_passes_standard_output_to_its_servers() -> None:
    directory = Path(os.fsdecode(shell(f"{CRDKIT} envtest --kube-version 1.34 --path --audit-log-path -").strip()))
    assert "--audit-log-path=/dev/stdout " in (directory / "kube-apiserver").read_text()
