"""The pytest fixtures, used from a separate project."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from tests.testing.test_server import MANIFEST

INI = """
[pytest]
crdkit_crds = kites.yaml
crdkit_kube_version = 1.33
"""
TESTS = """
KITES = "/apis/example.com/v1/namespaces/default/kites"
KITE = {"apiVersion": "example.com/v1", "kind": "Kite", "metadata": {"name": "b"}}

def test_configured_manifests_are_applied(crdkit):
    assert [item["metadata"]["name"] for item in crdkit.request("GET", KITES).body["items"]] == ["a"]
    crdkit.apply(KITE)

def test_tests_are_isolated(crdkit):
    assert crdkit.request("GET", f"{KITES}/b").code == 404

def test_server_is_shared_by_the_session(crdkit_server, crdkit):
    assert crdkit is crdkit_server
    assert crdkit.request("GET", "/version").body["minor"] == "33"
    assert crdkit.kubeconfig.exists()
"""


def test_fixtures_work_without_a_conftest(tmp_path: Path) -> None:
    (tmp_path / "kites.yaml").write_text(MANIFEST)
    (tmp_path / "pytest.ini").write_text(INI)
    (tmp_path / "test_kites.py").write_text(TESTS)
    process = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider"],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert process.returncode == 0, process.stdout + process.stderr
    assert "3 passed" in process.stdout


def test_server_is_not_imported_unless_used(tmp_path: Path) -> None:
    (tmp_path / "test_nothing.py").write_text(
        "import sys\ndef test_nothing():\n    assert 'crdkit.server' not in sys.modules\n"
    )
    process = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider"],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert process.returncode == 0, process.stdout + process.stderr


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("crdkit_crds = kits.yaml", "crdkit_crds: {here}/kits.yaml does not exist"),
        (
            "crdkit_kube_version = 1.2",
            "crdkit_kube_version: unsupported Kubernetes version '1.2': supported versions are 1.33, 1.34, 1.35, 1.36, 1.37",
        ),
    ],
)
def test_reports_invalid_ini_options(tmp_path: Path, line: str, message: str) -> None:
    (tmp_path / "pytest.ini").write_text(f"[pytest]\n{line}\n")
    process = subprocess.run(
        [sys.executable, "-m", "pytest"], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert process.returncode == 4
    assert f"ERROR: {message.format(here=tmp_path)}" in process.stderr.splitlines()


def test_rejection_traceback_shows_only_the_test(tmp_path: Path) -> None:
    (tmp_path / "test_rejected.py").write_text(
        'def test_it(crdkit_server):\n    crdkit_server.apply({"apiVersion": "v1", "kind": "Nothing"})\n'
    )
    process = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider"],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert "test_rejected.py:2: Rejected" in process.stdout
    assert ".py:" not in process.stdout.replace("test_rejected.py:", "")
