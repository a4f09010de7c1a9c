"""The pytest fixtures, used from a separate project."""

import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.apimachinery.meta.version import SUPPORTED
from tests.support.pytest_process import run_pytest
from tests.support.testing.kites import CRD, KITE

pytestmark = pytest.mark.slow

PROGRAM_TESTS = """
def test_program(apiserver):
    spec = {"restartPolicy": "Never", "containers": [{"name": "a", "image": "app:1", "args": ["echo bye; exit 3"]}]}
    apiserver.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": spec})
    phase = apiserver.wait_for("Pod", "a", lambda pod: pod["status"]["phase"] not in ("Pending", "Running"), timeout=60)
    assert phase["status"]["phase"] == "Succeeded"
"""
TESTS = """
import os
import sys

import pytest

import crdkit.testing

ENVIRONMENT, RECURSION_LIMIT = os.environ.get("KUBECONFIG"), sys.getrecursionlimit()

@pytest.fixture(scope="module")
def operator():
    kubeconfig = os.environ["KUBECONFIG"]
    yield kubeconfig
    assert os.environ.get("KUBECONFIG") == kubeconfig  # although the last test does not use the server

@pytest.fixture(scope="session", autouse=True)
def unrelated():
    yield
    assert os.environ.get("KUBECONFIG") == ENVIRONMENT

def test_server_is_not_imported_unless_used():
    assert "crdkit.apiserver" not in sys.modules
    assert RECURSION_LIMIT == 1000

def test_earlier_fixtures_are_redirected(operator, apiserver):
    assert operator == apiserver.kubeconfig

@pytest.mark.parametrize("attempt", range(2))
def test_starts_with_the_configured_manifests(apiserver, attempt):
    apiserver.delete("Kite", "a")
    with pytest.raises(crdkit.testing.Rejected):
        apiserver.get("Kite", "a")

def test_options(apiserver_session):
    assert apiserver_session.request("GET", "/version").body["minor"] == "33"
    assert apiserver_session.timeout == 3

def test_dynamic_use_is_redirected(request):
    assert request.getfixturevalue("apiserver").kubeconfig == os.environ["KUBECONFIG"]

def test_other_tests_are_not_redirected():
    assert os.environ.get("KUBECONFIG") == ENVIRONMENT
"""
IMPORT_TESTS = """
import sys

def test_passes(apiserver):
    pass

def test_imports():
    modules = {name: module for name, module in sys.modules.items() if name.startswith("crdkit")}
    rewritten = {name for name, module in modules.items() if module.__spec__.loader is __spec__.loader}
    assert rewritten <= {"crdkit", "crdkit.testing", "crdkit.testing.plugin_entry"}
    assert "crdkit.testing.traces.summary" not in modules

def test_fails():
    assert len("ab") == 3
"""


def test_fixtures_work_without_a_conftest(tmp_path: Path) -> None:
    (tmp_path / "kites.yaml").write_text(f"{CRD}---{KITE}")
    (tmp_path / "pytest.ini").write_text(
        "[pytest]\ncrdkit_crds = kites.yaml\ncrdkit_kube_version = 1.33\ncrdkit_timeout = 3"
    )
    (tmp_path / "test_kites.py").write_text(TESTS)
    output = run_pytest(tmp_path).stdout
    assert "\n7 passed in" in output, output


def test_a_passing_test_loads_crdkit_from_its_bytecode_and_no_summary(tmp_path: Path) -> None:
    (tmp_path / "test_imports.py").write_text(IMPORT_TESTS)
    output = run_pytest(tmp_path).stdout
    assert "1 failed, 2 passed" in output, output
    assert "assert 2 == 3" in output  # The user's own asserts are rewritten.


def test_a_second_run_in_one_process_gives_no_warning(tmp_path: Path) -> None:
    (tmp_path / "test_a.py").write_text("def test_a():\n    pass\n")
    code = "import pytest\nfor _ in range(2):\n    assert pytest.main([]) == 0"
    output = subprocess.check_output([sys.executable, "-c", code], cwd=tmp_path, text=True)
    assert "cannot be rewritten; crdkit" not in output


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("crdkit_crds = kits.yaml", "kits.yaml does not exist"),
        ("crdkit_kube_version = new", "crdkit_kube_version: 'new' is not a Kubernetes version"),
        ("crdkit_feature_gates = Kites=true", "unrecognized feature gate: Kites"),
    ],
)
def test_reports_invalid_ini_options(tmp_path: Path, line: str, message: str) -> None:
    (tmp_path / "pytest.ini").write_text(f"[pytest]\n{line}\n")
    process = run_pytest(tmp_path)
    assert process.returncode == pytest.ExitCode.USAGE_ERROR
    assert message in process.stdout


def test_failure_report_shows_the_test_and_the_requests(tmp_path: Path) -> None:
    (tmp_path / "test_rejected.py").write_text('def test_it(apiserver):\n    apiserver.delete("Node", "a")\n')
    output = run_pytest(tmp_path).stdout
    assert "test_rejected.py:2: Rejected" in output
    assert ".py:" not in output.replace("test_rejected.py:", "")
    assert " 404 delete Node a by crdkit-testing: nobody has created it" in output


def test_what_is_not_simulated_appears_in_the_report(tmp_path: Path) -> None:
    (tmp_path / "pytest.ini").write_text("[pytest]\ncrdkit_simulate = true\n")
    (tmp_path / "test_ingress.py").write_text(
        "def test_ingress(apiserver):\n"
        "    spec = {'defaultBackend': {'service': {'name': 'web', 'port': {'number': 80}}}}\n"
        "    header = {'apiVersion': 'networking.k8s.io/v1', 'kind': 'Ingress', 'metadata': {'name': 'web'}}\n"
        "    apiserver.apply(header | {'spec': spec})\n"
    )
    output = run_pytest(tmp_path).stdout
    assert "SimulationWarning: Ingress default/web: An ingress controller is not simulated" in output
    assert "1 passed, 1 warning" in output


def test_a_fault_that_no_request_met_appears_in_the_report(tmp_path: Path) -> None:
    (tmp_path / "test_fault.py").write_text("def test_fault(apiserver):\n    apiserver.faults.fail(500, kind='Pod')\n")
    output = run_pytest(tmp_path).stdout
    assert "UnusedFaultWarning: no request met the injected error for resource=pods" in output
    assert "1 passed, 1 warning" in output


def test_programs_and_rules(tmp_path: Path) -> None:
    (tmp_path / "pytest.ini").write_text("[pytest]\ncrdkit_exec = app:*=sh -c\ncrdkit_simulation_rules = rules.yaml")
    (tmp_path / "rules.yaml").write_text("[{behavior: fail, image: typo}]")
    (tmp_path / "test_it.py").write_text(PROGRAM_TESTS)
    output = run_pytest(tmp_path).stdout
    assert "pod default/a container a exited with 3\n    | bye" in output
    assert "no pod matched the behavior rule for image=typo" in output
    assert "--exec rule" not in output


def test_programs_that_cannot_become_ready_fail_only_the_tests_that_need_them(tmp_path: Path) -> None:
    (tmp_path / "pytest.ini").write_text("[pytest]\ncrdkit_exec = app:*#main=false\ncrdkit_crds = pod.yaml")
    pod = "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: main, image: 'app:1'}]}}"
    (tmp_path / "pod.yaml").write_text(pod)
    tests = "def test_a(apiserver): pass\ndef test_b(apiserver): pass\ndef test_c(): pass\n"
    (tmp_path / "test_it.py").write_text(tests)
    output = run_pytest(tmp_path).stdout
    assert "cannot become ready:\npod default/a container main keeps restarting" in output
    assert "1 passed, 2 errors" in output


def test_an_unknown_release_causes_one_warning(tmp_path: Path) -> None:
    (tmp_path / "pytest.ini").write_text("[pytest]\ncrdkit_kube_version = 1.99\nfilterwarnings = error")
    test = (
        f"def test_a(apiserver): assert apiserver.request('GET', '/version').body['minor'] == '{SUPPORTED[-1].minor}'"
    )
    (tmp_path / "test_version.py").write_text(test)
    output = run_pytest(tmp_path).stdout
    assert "\n1 passed in" in output, output
    assert output.count(f"crdkit does not know Kubernetes 1.99, and emulates {SUPPORTED[-1].release} instead") == 1
