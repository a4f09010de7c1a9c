"""The summary and the one trace of a suite with several servers."""

import asyncio
import base64
import subprocess
import sys
from pathlib import Path
from typing import Final

import pytest

from crdkit.apiserver.observability import trace_file
from crdkit.apiserver.trace.entries import Category, Note
from crdkit.apiserver.trace.lines import Request, Start
from crdkit.apiserver.trace.trace import Trace
from crdkit.testing.envtest import parts
from crdkit.testing.traces import reading
from scripts.support import ROOT
from tests.support.testing.sections import without_clock

SUITE: Final = """
import os, pathlib, sys, time
from contextlib import ExitStack
from tests.support.testing.control_plane import ControlPlane

assets = pathlib.Path(os.environ["KUBEBUILDER_ASSETS"])
traces = pathlib.Path(os.environ["CRDKIT_ENVTEST_LOG"]).parent
for name in ("stopped", "killed"):
    directory = pathlib.Path(sys.argv[1], name)
    directory.mkdir()
    with ExitStack() as cleanup:
        plane = ControlPlane(directory, cleanup)
        plane.assets = assets
        plane.start_etcd()
        server = plane.start_apiserver()
        values = {"password": "hunter2-xyzzy"}
        plane.admin.post("/api/v1/namespaces/default/configmaps", json={"metadata": {"name": "a"}, "data": values})
        plane.admin.post("/api/v1/namespaces/default/secrets", json={"metadata": {"name": "a"}, "stringData": values})
        plane.admin.get("/api/v1/pods", headers={"Impersonate-User": "system:serviceaccount:a:b"})
        while not any('"deniedVerb"' in part.read_text() for part in traces.glob(f"*-{server.pid}.trace")):
            time.sleep(0.05)
        if name == "stopped":
            server.terminate()
            server.wait()
sys.exit(int(sys.argv[2]))
"""


def run_suite(directory: Path, status: int, *options: str) -> list[str]:
    command = [sys.executable, "-m", "crdkit", "envtest", *options, "--", sys.executable, "-c", SUITE]
    result = subprocess.run([*command, directory, str(status)], cwd=ROOT, capture_output=True, text=True, check=False)
    assert result.returncode == status, result.stderr
    return result.stderr.splitlines()[1:]


@pytest.fixture(autouse=True)
def private_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))


@pytest.mark.slow
def test_failed_suite_gets_one_summary_and_one_trace(tmp_path: Path) -> None:
    title, _, rejection, omissions, location = run_suite(tmp_path, 3)
    assert title == "crdkit envtest: what the API server saw"
    assert " 403 list Pod by python-httpx2, 2 times: system:serviceaccount:a:b lacked " in rejection
    assert omissions == "Left out: what happened after the trace was cut off, as when a server is killed."
    path = Path(location.removeprefix("Trace: crdkit ui "))
    assert '"kind":"ConfigMap"' in path.read_text()
    assert "xyzzy" not in path.read_text()
    assert "aHVudGVyMi14eXp6eQ" not in path.read_text()
    sections = reading.read(path)
    assert [section.is_complete for section in sections] == [True, False]
    assert sections[0].of_type(Request)[-1].impersonator == "tester"


@pytest.mark.slow
def test_option_keeps_the_trace_of_a_passing_suite(tmp_path: Path) -> None:
    lines = run_suite(tmp_path, 0, "--trace-file", str(tmp_path / "trace"))
    assert lines == ["crdkit envtest: requests of a ServiceAccount stayed forbidden: a/b may not list pods"]
    assert len(reading.read(tmp_path / "trace")) == 2


@pytest.mark.slow
def test_passing_suite_reports_its_caveats_without_a_trace(tmp_path: Path) -> None:
    lines = run_suite(tmp_path, 0)
    assert lines == ["crdkit envtest: requests of a ServiceAccount stayed forbidden: a/b may not list pods"]
    assert not (tmp_path / "cache/crdkit/traces").exists()


def write_part(path: Path, message: str, password: bytes = b"") -> None:
    """Write the unredacted of a server that has one note and one Secret."""

    async def write() -> None:
        file = trace_file.TraceFile(trace, path, Start(), is_part=True)
        await asyncio.sleep(0)  # The file begins with the entries that the trace has by then.
        trace.add(Note(Category.BLOCKED, message))
        await file.close()

    trace = Trace()
    secret = {"metadata": {"name": "a"}, "data": {"password": base64.b64encode(password).decode()}}
    trace.secrets.add_secret(secret)
    asyncio.run(write())


def test_secret_of_one_server_is_hidden_on_the_others(tmp_path: Path) -> None:
    write_part(tmp_path / "spoke", "copied hunter2")
    write_part(tmp_path / "hub", "stored", b"hunter2")
    lines = parts.conclude([tmp_path / "spoke", tmp_path / "hub"], tmp_path / "trace", has_failed=True)
    assert "copied (hidden " in "\n".join(lines)
    assert "hunter2" not in (tmp_path / "trace").read_text()


@pytest.mark.parametrize("has_failed", [False, True])
def test_part_leaves_the_last_free_space_and_its_loss_is_reported(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, has_failed: bool
) -> None:
    monkeypatch.setattr(trace_file, "RESERVED_BYTES", 1 << 62)
    write_part(tmp_path / "part", "lost")
    assert (tmp_path / "part").read_bytes() == b""
    (line,) = parts.conclude([tmp_path / "part"], None, has_failed=has_failed)
    assert line.startswith("crdkit envtest: The trace of a server is missing: it could not be written")


def test_summary_says_which_servers_it_has_no_room_for(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(parts, "MAX_SUMMARIZED_BYTES", 1)
    for name in ("first", "second"):
        write_part(tmp_path / name, name)
    lines = parts.conclude([tmp_path / "first", tmp_path / "second"], None, has_failed=True)
    assert without_clock("\n".join(lines[-3:-1])) == [
        "first",
        "Left out: all servers after the first 1, since the trace is full.",
    ]
