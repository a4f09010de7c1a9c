"""One test of each command and of the pytest fixture. They are part of ``make test``, although they take longer."""

import json
import shlex
import shutil
import subprocess
import sys
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from crdkit.cli.main import COMMANDS, SUBCOMMANDS
from crdkit.testing import Server
from scripts.support import ROOT
from scripts.support.crds import build_crd
from scripts.support.server_process import get, server_process
from tests.support.cli.commands import crdkit
from tests.support.cli.webhook_process import webhook_process
from tests.support.console.ui_process import ui_process
from tests.support.testing.control_plane import ControlPlane

OFFLINE_COMMANDS = {
    "validate": ("old.yaml valid.yaml", 0, "2 objects checked, 0 errors"),
    "lint": ("old.yaml", 0, "0 errors"),
    "diff": ("old.yaml new.yaml", 1, "breaking  "),
    "test": ("passing.test.yaml", 0, "1 passed"),
    "cel": ("'6 * 7'", 0, "42"),
    "cost": ("costly.yaml", 1, "(rejected)"),
    "generate sample": ("old.yaml", 0, "kind: Kite"),
    "generate schema": ("old.yaml", 0, "Wrote 4 schemas"),
    "versions test": ("versions.yaml", 0, "0 errors"),
    "versions convert": ("old.yaml valid.yaml --to v1", 0, "kind: Kite"),
    "versions clients": ("kites.example.com --audit-log-path audit.jsonl", 0, "v1"),
    "versions upgrade-v1beta1": ("old.yaml", 0, "apiextensions.k8s.io/v1\n"),
}
"""The arguments, the exit status and a part of the output of each command that needs no server."""
SERVER_COMMANDS = {
    *("serve", "run", "envtest", "ui", "explore", "versions migrate-storage", "versions serve"),
    *("storage backup", "storage restore", "storage repair"),
}


@pytest.fixture(autouse=True)
def _inputs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(shutil.copytree(ROOT / "tests/stability/inputs", tmp_path / "inputs"))
    crd = build_crd("kite", {"lines": {"type": "integer"}}, versions=("v1", "v2"))
    Path("versions.yaml").write_text(json.dumps(crd))


def output_of(*arguments: str) -> str:
    """Run a command that must succeed in a process of its own."""
    return subprocess.check_output([sys.executable, "-m", "crdkit", *arguments], text=True, stderr=subprocess.STDOUT)


def test_no_command_is_left_out() -> None:
    grouped = {f"{group} {name}" for group, names in SUBCOMMANDS.items() for name in names}
    assert OFFLINE_COMMANDS.keys() | SERVER_COMMANDS == (COMMANDS.keys() - SUBCOMMANDS.keys()) | grouped


@pytest.mark.parametrize("command", OFFLINE_COMMANDS)
def test_offline_command(command: str) -> None:
    arguments, status, expected = OFFLINE_COMMANDS[command]
    result = crdkit(*shlex.split(f"{command} {arguments}"))
    assert (result.exit_code, expected in result.output) == (status, True), result.output


def test_serve_and_storage() -> None:
    with server_process(Path("first"), "--http") as server:
        assert get(server, "/api/v1/namespaces/default")[0] == 200
    assert crdkit("storage", "backup", "backup.db", "--data-dir=first").exit_code == 0
    assert crdkit("storage", "restore", "backup.db", "--data-dir=second").exit_code == 0
    assert crdkit("storage", "repair", "--data-dir=second").exit_code == 0


def test_run_and_migrate_storage() -> None:
    command = [sys.executable, "-m", "crdkit", "versions", "migrate-storage", "kites.example.com", "--save-dir=saved"]
    assert "kites.example.com" in output_of("run", "old.yaml", "valid.yaml", "--", *command)


def test_versions_serve(tmp_path: Path) -> None:
    with webhook_process(tmp_path) as webhook, closing(webhook.connect()) as connection:
        connection.request("GET", "/healthz")
        assert connection.getresponse().read() == b"ok\n"


@pytest.mark.skipif(sys.platform == "win32", reason="envtest needs Unix")
def test_envtest(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    with ExitStack() as cleanup:
        plane = ControlPlane(tmp_path, cleanup)
        plane.assets = Path(crdkit("envtest", "--path", "--kube-version=1.35").stdout.strip())
        plane.start_etcd()
        plane.start_apiserver()
        assert plane.admin.get("/version").json()["minor"] == "35"


def test_ui() -> None:
    with ui_process("old.yaml") as ui:
        assert "/app.js" in ui.http.get("/").text


def test_pytest_fixture(apiserver: Server) -> None:
    apiserver.apply([ROOT / "examples/shirts.yaml", ROOT / "examples/blue-shirt.yaml"])
    assert apiserver.get("Shirt", "blue")["spec"]["size"] == "M"
