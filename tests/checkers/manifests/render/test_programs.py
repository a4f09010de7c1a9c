"""Running the programs that render manifests."""

import os
import sys
from pathlib import Path

import pytest

from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import DocumentError
from crdkit.checkers.manifests.render import programs
from crdkit.checkers.sandbox import executables, processes
from crdkit.checkers.sandbox.processes import Command

pytestmark = pytest.mark.slow


def run(code: str) -> bytes:
    with executables.temporary_directory() as temporary:
        arguments = [sys.executable, "-c", f"import os, sys, time; {code}"]
        return programs.run("python", Command(arguments, os.environ | {"TMPDIR": str(temporary)}))


@pytest.mark.parametrize(
    ("code", "message"),
    [
        ("sys.exit('very\\n  bad')", r"failed: very bad"),
        ("sys.exit(3)", "failed: exit status 3"),
        ("print('a' * 12)", "printed more than 12 bytes"),
    ],
)
def test_failure(code: str, message: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(documents, "MAX_BYTES", 12)
    with pytest.raises(DocumentError, match=message):
        run(code)


def test_program_that_hangs_is_stopped(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(processes, "TIMEOUT_SECONDS", 0.1)
    with pytest.raises(DocumentError, match="timed out"):
        run("time.sleep(60)")


def failure_message(code: str) -> str:
    with pytest.raises(DocumentError) as failure:
        run(code)
    return str(failure.value).partition(" failed: ")[2]


@pytest.mark.parametrize(
    ("stderr", "message"),
    [
        (
            'E1226 13:44:39.577384   25825 run.go:72] "command failed" err="unknown field \\"é\\""',
            'error: unknown field "é"',
        ),
        (
            'E0102 03:04:05.000006 1234567 run.go:72] "command failed" err=<\n\tline 1: a\n\tline 2: b\n >',
            "error: line 1: a line 2: b",
        ),
        ('E1226 13:44:39.577384 1 run.go:72] "command failed" err="a \\x00"', 'error: "a \\x00"'),
        ("W1226 13:44:39.577384   25825 loader.go:222] no config\nerror: bad", "no config error: bad"),
        ("Error: c:\n- b\n  - z\n  - y\n- a\nd:\n- f\n- e", "Error: c: - a - b - y - z d: - e - f"),
        ("merging from generator &{0xc0000296c0 <nil>}: id", "merging from generator &{... <nil>}: id"),
        ("2026/12/26 13:44:39 well-defined vars\nError: bad", "well-defined vars Error: bad"),
        ('time=2026-12-26T13:44:39.577+01:00 level=INFO msg="a"', 'level=INFO msg="a"'),
        ('time="2026-12-26T13:44:39Z" level=error msg="a"', 'level=error msg="a"'),
    ],
)
def test_message_is_the_same_on_every_run(stderr: str, message: str) -> None:
    assert failure_message(f"sys.exit({stderr!r})") == message


@pytest.mark.parametrize(
    "stderr",
    [
        "Error: 2026/12/26 13:44:39 is not a date",
        'error: bad value time="2026-12-26T13:44:39Z" in a.yaml',
        "error: bad address 0xc0000296c0 in a.yaml",
        "error: cannot read /tmp/project-123456789/a.yaml",
    ],
)
def test_message_keeps_the_times_and_paths_of_the_input(stderr: str) -> None:
    assert failure_message(f"sys.exit({stderr!r})") == stderr


def test_message_has_no_temporary_path() -> None:
    code = 'sys.exit(f\'no {os.getenv("TMPDIR")}/kustomize-helm-{os.getpid()}/v1.yaml in {os.getenv("TMPDIR")}\')'
    assert failure_message(code) == "no $TMPDIR/kustomize-helm-/v1.yaml in $TMPDIR"


@pytest.mark.parametrize("name", ["../a", "b/../../a", "/a"])
def test_workspace_has_no_file_outside_its_directory(name: str, tmp_path: Path) -> None:
    with pytest.raises(OSError, match="leads out"):
        programs.Workspace(files={name: b""}).write(Path.cwd())
    assert not (tmp_path / "a").exists()
