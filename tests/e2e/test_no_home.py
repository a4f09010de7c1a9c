"""A user without a home directory, or with one that cannot be written, as is common in containers."""

import os
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from scripts.support import ROOT
from tests.support.checkers.hooks import ACCOUNT, chart
from tests.support.checkers.repository import write
from tests.support.programs import needs_helm, require_user_namespaces

pytestmark = [pytest.mark.slow, pytest.mark.skipif(sys.platform != "linux", reason="needs user namespaces")]

PYTHON = shlex.quote(sys.executable)
CRDKIT = f"{PYTHON} -m crdkit"
STRANGER = ["unshare", "--user", "--map-user=54321", "--map-group=54321"]
Shell = Callable[[str], tuple[int, str]]


@pytest.fixture(params=["none", "read-only", "absent"])
def shell(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Shell:
    """Return a function that runs a command as a user who is not in passwd, and returns its status and its output."""
    require_user_namespaces()
    monkeypatch.chdir(shutil.copytree(ROOT / "tests/stability/inputs", tmp_path / "inputs"))
    (tmp_path / "read-only").mkdir(0o555)
    homes = {"none": {}, "read-only": {"HOME": f"{tmp_path}/read-only"}, "absent": {"HOME": f"{tmp_path}/read-only/a"}}
    variables = {"PATH": os.environ["PATH"], **homes[request.param]}

    def run(command: str) -> tuple[int, str]:
        arguments = [*STRANGER, "sh", "-c", f"exec 2>&1; {command}"]
        result = subprocess.run(arguments, env=variables, stdout=subprocess.PIPE, text=True, check=False, timeout=60)
        assert "Traceback" not in result.stdout, result.stdout
        assert not Path("~").exists()
        return result.returncode, result.stdout

    return run


@pytest.mark.parametrize(
    "arguments", ["validate old.yaml valid.yaml", "serve --help", "run --fake-kind old.yaml -- kind version"]
)
def test_a_command_works(arguments: str, shell: Shell) -> None:
    status, output = shell(f"{CRDKIT} {arguments}")
    assert status == 0, output


@needs_helm
def test_a_chart_is_rendered(shell: Shell) -> None:
    write(chart("c", ACCOUNT))
    assert shell(f"{CRDKIT} validate c") == (0, "1 object checked, 0 errors, 0 warnings\n")


def test_a_failed_command_is_summarized_without_a_trace(shell: Shell) -> None:
    status, output = shell(f"{CRDKIT} run -- sh -c 'exit 3'")
    assert (status, "Trace: not kept" in output or "The trace could not be written" in output) == (3, True), output


def test_a_server_in_memory_works(shell: Shell) -> None:
    serve = f"{CRDKIT} serve --memory --port 0 --ready-file ready"
    status, output = shell(f"mkfifo ready; {serve} & cat ready; kill $!; wait $!")
    assert (status, '"kubeconfig":' in output) == (0, True), output


@pytest.mark.parametrize("arguments", ["serve --port 0", "storage backup a.db", "envtest --path", "validate cluster:"])
def test_a_command_that_needs_the_directory_says_so(arguments: str, shell: Shell) -> None:
    status, output = shell(f"{CRDKIT} {arguments}")
    (line,) = (line for line in output.splitlines() if "serving Kubernetes" not in line)
    assert (status != 0, "no home directory" in line or "read-only" in line) == (True, True), output


def test_the_fixture_works(shell: Shell) -> None:
    Path("test_it.py").write_text("def test_a(apiserver): pass\ndef test_b(apiserver): assert apiserver.list('Pod')")
    status, output = shell(f"{PYTHON} -m pytest -q -p no:cacheprovider -p no:asyncio --basetemp=temporary test_it.py")
    assert (status, "1 failed, 1 passed" in output) == (1, True), output
