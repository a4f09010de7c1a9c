"""No command destroys a file that it did not make, or an earlier result before there is a new one."""

import json
import shlex
import sqlite3
import subprocess
import sys
from collections.abc import Callable
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from crdkit.apimachinery.gocompat import yaml
from crdkit.testing.traces import files, reading
from scripts.support.waiting import wait_until
from tests.support.pytest_process import run_pytest
from tests.support.testing.kites import CRD

pytestmark = [pytest.mark.slow, pytest.mark.skipif(sys.platform == "win32", reason="needs links and a shell")]

MINE = "# This file is the user's.\n"
OUTPUTS = [
    ("run --trace-file out -- true", "out"),
    ("envtest --trace-file out -- true", "out"),
    ("run --audit-log-path out -- true", "out"),
    ("run --audit-log-path out -- true", "out.1"),
    ("run --data-dir . -- true", "kubeconfig"),
    ("run --data-dir . -- true", "certificates/ca.crt"),
    ("run --data-dir . -- true", "store/lock"),
    ("serve --memory --port 0 --ready-file out", "out"),
    ("validate crd.yaml --write-baseline out", "out"),
    ("generate schema crd.yaml --output-dir .", "all.json"),
    ("generate schema crd.yaml --output-dir .", "example.com/kite_v1.json"),
]


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "data"))
    Path("crd.yaml").write_text(CRD)


def crdkit(arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "crdkit", *shlex.split(arguments)]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)


def earlier_trace() -> bytes:
    files.append(Path("trace"), [b'{"type":"section","title":"earlier"}\n'])
    return Path("trace").read_bytes()


@pytest.mark.parametrize("is_link", [False, True])
@pytest.mark.parametrize(("arguments", "name"), OUTPUTS)
def test_a_file_in_the_place_of_an_output_is_kept(arguments: str, name: str, is_link: bool) -> None:
    path = Path(name)
    path.parent.mkdir(exist_ok=True)
    if is_link:
        path.symlink_to(Path("target").absolute())
    path.write_text(MINE)
    result = crdkit(arguments)
    assert result.returncode != 0
    assert "crdkit did not create" in result.stderr or "is a link" in result.stderr
    assert (path.read_text(), path.is_symlink()) == (MINE, is_link)


@pytest.mark.parametrize("arguments", sorted({arguments for arguments, _ in OUTPUTS[2:] if "serve" not in arguments}))
def test_a_command_replaces_its_own_output(arguments: str) -> None:
    assert [crdkit(arguments).returncode for _ in range(2)] == [0, 0]


def test_a_backup_replaces_only_a_backup() -> None:
    crdkit("run --data-dir state -- true")
    with closing(sqlite3.connect("mine.db")) as database:
        database.execute("CREATE TABLE mine (value)")
    (store,) = Path("state/store").glob("*.db")
    crdkit("storage backup first.db --data-dir state")
    crdkit("storage restore first.db --data-dir restored")
    targets = ["backup.db", "backup.db", "crd.yaml", "mine.db", store, "restored/store/state.db"]
    assert [crdkit(f"storage backup {name} --data-dir state").returncode for name in targets] == [0, 0, 1, 1, 1, 1]


def test_a_truncated_store_does_not_replace_a_backup() -> None:
    crdkit("run --data-dir . -- true")
    crdkit("storage backup backup.db --data-dir .")
    content = Path("backup.db").read_bytes()
    Path("store/state.db").write_bytes(b"")
    assert "has been truncated" in crdkit("storage backup backup.db --data-dir .").stderr
    assert Path("backup.db").read_bytes() == content


def test_a_restore_keeps_a_write_ahead_log_without_its_database() -> None:
    crdkit("run --data-dir . -- true")
    crdkit("storage backup backup.db --data-dir .")
    Path("store/state.db").rename("store/state.db-wal")
    assert "already contains a store" in crdkit("storage restore backup.db --data-dir .").stderr
    assert Path("store/state.db-wal").exists()


def test_the_replacement_for_kind_leaves_the_data_directory_as_it_was() -> None:
    Path("kind").mkdir()
    Path("kind/kind").write_text(MINE)
    assert crdkit("run --fake-kind --data-dir . -- kind get clusters").returncode == 0
    assert [path.read_text() for path in Path().glob("kind*/*")] == [MINE]


@pytest.mark.safety
def test_a_database_of_another_program_is_not_used_as_a_store() -> None:
    Path("store").mkdir()
    with closing(sqlite3.connect("store/state.db")) as database:
        database.execute("CREATE TABLE mine (value)")
    content = Path("store/state.db").read_bytes()
    assert "crdkit did not create it" in crdkit("run --data-dir . -- true").stderr
    assert Path("store/state.db").read_bytes() == content


@pytest.mark.parametrize("encode", [yaml.encode, lambda config: json.dumps(config, indent=2).encode()])
def test_a_restart_keeps_what_was_added_to_the_kubeconfig(encode: Callable[[dict], bytes]) -> None:
    crdkit("run --data-dir . -- true")
    config = json.loads(Path("kubeconfig").read_text())
    config["users"].append({"name": "admin", "user": {"token": "mine"}})
    config["clusters"][0]["cluster"]["tls-server-name"] = "localhost"
    Path("kubeconfig").write_bytes(encode(config | {"contexts": None}))
    assert crdkit("run --data-dir . -- true").returncode == 0
    assert [user["name"] for user in json.loads(Path("kubeconfig").read_text())["users"]] == ["crdkit-admin", "admin"]


def test_an_upgrade_does_not_write_through_a_link() -> None:
    old = CRD.replace("k8s.io/v1", "k8s.io/v1beta1")
    Path("crd.yaml").write_text(old)
    Path("link.yaml").symlink_to("crd.yaml")
    assert "is a link" in crdkit("versions upgrade-v1beta1 --in-place link.yaml").stderr
    Path("project").mkdir()
    Path("outside").mkdir()
    Path("outside/crd.yaml").write_text(old)
    Path("project/crds").symlink_to("../outside")
    assert "a link leads to it" in crdkit("versions upgrade-v1beta1 --in-place project").stderr
    assert Path("outside/crd.yaml").read_text() == old
    assert Path("crd.yaml").read_text() == old


def test_logs_behind_a_link_are_kept() -> None:
    earlier_trace()
    Path("mine").mkdir()
    Path("mine/a.log").write_text(MINE)
    Path("trace.logs").symlink_to("mine")
    assert crdkit("run --trace-file trace -- false").returncode == 1
    assert Path("mine/a.log").read_text() == MINE
    assert [section.title for section in reading.read(Path("trace"))] != ["earlier"]


@pytest.mark.parametrize(
    "arguments",
    ["run --trace-file trace missing.yaml -- true", "run --trace-file trace --feature-gates Unknown=true -- true"],
)
def test_a_rejected_command_line_keeps_the_earlier_trace(arguments: str) -> None:
    content = earlier_trace()
    assert (crdkit(arguments).returncode, Path("trace").read_bytes()) == (2, content)


@pytest.mark.parametrize("workers", ["0", "2"])
def test_pytest_replaces_the_earlier_trace_only_when_a_test_uses_the_server(workers: str, tmp_path: Path) -> None:
    content = earlier_trace()
    tests = [f"def test_{number}(apiserver): pass" for number in range(4)]
    Path("test_a.py").write_text("\n".join([*tests, "def test_plain(): pass"]))
    for selection in ("--collect-only", "test_a.py::test_plain", "missing.py"):
        run_pytest(tmp_path, "--crdkit-trace-file=trace", "-n", workers, selection)
        assert Path("trace").read_bytes() == content
    run_pytest(tmp_path, "--crdkit-trace-file=trace", "-n", workers)
    titles = sorted(section.title for section in reading.read(Path("trace")))
    assert titles == [f"test_a.py::test_{number}" for number in range(4)]


def test_a_server_leaves_the_ready_file_of_its_successor() -> None:
    command = [sys.executable, "-m", "crdkit", "serve", "--memory", "--port=0", "--ready-file=ready", "-o", "json"]
    with (
        subprocess.Popen(command, stdout=subprocess.PIPE) as first,
        ExitStack() as cleanup,
    ):
        cleanup.callback(first.terminate)
        wait_until(Path("ready").exists)
        successor = json.dumps(json.loads(Path("ready").read_text()) | {"url": "other"}, separators=(",", ":"))
        Path("ready").write_text(successor)
    assert Path("ready").read_text() == successor


@pytest.mark.parametrize(
    ("arguments", "name", "content"),
    [
        ("validate crd.yaml --write-baseline out", "out", '{"findings": ["from another scanner"], "tool": "other"}'),
        ("explore crd.yaml --write-baseline out -- true", "out", '{"findings": [1]}'),
        ("generate schema crd.yaml --output-dir .", "all.json", '{"allOf": [{"$comment": "Generated by crdkit"}]}'),
        ("run --audit-log-path out -- true", "out", '{"kind":"Event","apiVersion":"v1"}'),
        ("serve --memory --port 0 --ready-file out", "out", '{"url":"a","token":"b","kubeconfig":"c","mine":1}'),
    ],
)
def test_a_file_that_only_resembles_an_output_is_kept(arguments: str, name: str, content: str) -> None:
    Path(name).write_text(content)
    assert "crdkit did not create it" in " ".join(crdkit(arguments).stderr.split())
    assert Path(name).read_text() == content
