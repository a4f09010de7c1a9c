"""The line about skipped tests, and the second run that `make test-all` makes."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from scripts.support.programs import version_of

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[2]
SUITE = """
import os, pytest
from tests.support.requirements import Requirement

def test_plain(): pass

@pytest.mark.slow
def test_slow(): pass

@Requirement.HELM.skip_unless(os.getenv("HAS_HELM"))
def test_helm(): pass

def test_cluster(): Requirement.REAL_CLUSTER.skip()
"""


def run(directory: Path, *arguments: str, **variables: str) -> tuple[int, list[str]]:
    (directory / "test_suite.py").write_text(SUITE)
    command = [sys.executable, "-m", "pytest", "-q", "-p", "tests.support.skips", "-o", "markers=slow", *arguments]
    environment = {**os.environ, "PYTHONPATH": str(ROOT), "PYTEST_ADDOPTS": "", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    result = subprocess.run(
        command, cwd=directory, env=environment | variables, capture_output=True, text=True, check=False
    )
    return result.returncode, result.stdout.splitlines()


def test_second_run_has_the_slow_and_the_skipped_tests(tmp_path: Path) -> None:
    status, lines = run(tmp_path, "-m", "not slow", "--write-passed=passed.txt")
    assert status == 0
    assert lines[-1] == (
        "Skipped: 1 for Helm, the slow tests (make test-all installs the programs and runs these); "
        "1 for a real cluster (see CONTRIBUTING.md)"
    )
    status, lines = run(tmp_path, "--deselect-passed=passed.txt", "--require-programs", HAS_HELM="1")
    assert status == 0
    assert lines[-2].startswith("2 passed, 1 skipped, 1 deselected")
    assert lines[-1] == "Skipped: 1 for a real cluster (see CONTRIBUTING.md)"


def test_missing_program_fails_the_run_if_programs_are_required(tmp_path: Path) -> None:
    status, lines = run(tmp_path, "--require-programs")
    assert (status, lines[-1]) == (1, "Failed, because --require-programs is set and this machine lacks Helm.")


@pytest.mark.parametrize(
    ("code", "version"),
    [
        ("print('Client Version: v1.32.4-dispatcher\\nKustomize Version: v5.5.0')", (1, 32)),
        ("print('etcd Version: 3.4.23')", (3, 4)),
        ("print('(devel)')", (0, 0)),
        ("print('no version is set for helm; try 3.19.0'); exit(126)", (0, 0)),
    ],
)
def test_version_of_a_program(code: str, version: tuple[int, int]) -> None:
    assert version_of(sys.executable, "-c", code) == version
