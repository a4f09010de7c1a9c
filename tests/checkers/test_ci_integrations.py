"""Runs the commands of the GitHub Action and the pre-commit hook."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from tests.support.checkers.repository import write
from tests.support.checkers.sandbox import needs_sandbox

ROOT = Path(__file__).parents[2]
ACTION = yaml.safe_load((ROOT / "action.yml").read_text())
STEPS = ACTION["runs"]["steps"]
needs_bash = pytest.mark.skipif(os.name != "posix" or not shutil.which("bash"), reason="needs bash")


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "checkout").mkdir()
    monkeypatch.chdir(tmp_path / "checkout")
    write({"examples/shirts.yaml": (ROOT / "examples/shirts.yaml").read_text()})


@pytest.fixture
def hostile_modules(tmp_path: Path) -> Iterator[dict[str, str]]:
    """Put modules in the checkout that must not be imported, and provide variables that would let Python find them."""
    names = ("venv", "pip", "ensurepip", "sitecustomize", "shlex", "click", "crdkit")
    write({f"{name}.py": f"open({str(tmp_path / 'imported')!r}, 'w')" for name in names})
    yield os.environ | {"PYTHONPATH": f".{os.pathsep}{Path.cwd()}", "RUNNER_TEMP": str(tmp_path), "SANDBOX": "auto"}
    assert not (tmp_path / "imported").exists()


def script(path: Path, text: str) -> None:
    write({str(path): f"#!/bin/sh\n{text}"})
    path.chmod(0o700)


@pytest.mark.slow
def test_pre_commit_hook_imports_nothing_from_the_checkout(hostile_modules: dict[str, str]) -> None:
    (hook,) = yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())
    write({".crdkit.yaml": "validate: {paths: examples}"})
    program, *arguments = hook["entry"].split()
    command = [shutil.which(program, path=Path(sys.executable).parent), *arguments]
    result = subprocess.run(command, env=hostile_modules, capture_output=True, text=True, check=False)
    assert result.stderr.startswith("1 object checked, 0 errors, 0 warnings\n")


def run_validation(tmp_path: Path, variables: dict[str, str]) -> subprocess.CompletedProcess[str]:
    script(tmp_path / "crdkit/bin/python", f'exec {shlex.quote(sys.executable)} "$@"')
    return subprocess.run(["bash", "-ec", STEPS[-1]["run"]], env=variables, capture_output=True, text=True, check=False)


@pytest.mark.slow
@needs_bash
def test_action_annotates_errors(tmp_path: Path, hostile_modules: dict[str, str]) -> None:
    write({"a $(b).yaml": "kind: A"})
    result = run_validation(tmp_path, hostile_modules | {"ARGS": '"a $(b).yaml"'})
    assert result.returncode == 1
    assert result.stdout.startswith("::error file=a $(b).yaml,line=1")


@pytest.mark.slow
@needs_bash
@needs_sandbox
def test_action_fails_without_a_sandbox_unless_that_is_accepted(
    tmp_path: Path, hostile_modules: dict[str, str]
) -> None:
    variables = hostile_modules | {"ARGS": "examples", "SANDBOX": ACTION["inputs"]["sandbox"]["default"]}
    assert STEPS[-1]["env"]["SANDBOX"] == "${{ inputs.sandbox }}"
    assert run_validation(tmp_path, variables).returncode == 0
    # Python reports this processor, for which crdkit has no seccomp filter.
    command = ["setarch", "linux32", "bash", "-ec", STEPS[-1]["run"]]
    result = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
    assert (result.returncode, "sandbox: auto" in result.stderr) == (2, True)
    assert (
        subprocess.run(command, env=variables | {"SANDBOX": "auto"}, capture_output=True, check=False).returncode == 0
    )


@pytest.mark.slow
@needs_bash
def test_action_imports_nothing_from_the_checkout(tmp_path: Path, hostile_modules: dict[str, str]) -> None:
    """With --help, the real venv and pip are imported, and install nothing."""
    for name in ("python", "crdkit/bin/python"):
        script(tmp_path / name, f'exec {shlex.quote(sys.executable)} "$@" --help')
    variables = hostile_modules | {"PYTHON": str(tmp_path / "python"), "GITHUB_ACTION_PATH": "action"}
    result = subprocess.run(
        ["bash", "-ec", STEPS[1]["run"]], env=variables, capture_output=True, text=True, check=False
    )
    assert not (tmp_path / "imported").exists()
    assert ("virtual Python environments" in result.stdout, "pip install" in result.stdout) == (True, True)


def test_pre_commit_hook_runs_whichever_file_changes() -> None:
    """A filter of names would miss deleted files, and the files that a kustomization or a chart reads."""
    (hook,) = yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())
    assert (hook["always_run"], hook["pass_filenames"]) == (True, False)


def test_action_names_other_actions_by_commit() -> None:
    used = [step["uses"] for step in STEPS if "uses" in step]
    assert used
    assert all(re.fullmatch(r"[\w./-]+@[0-9a-f]{40}", name) for name in used)


@pytest.mark.slow
@needs_bash
def test_action_downloads_only_the_lock_file(tmp_path: Path) -> None:
    script(tmp_path / "crdkit/bin/python", 'echo "$@"')
    env = os.environ | {"RUNNER_TEMP": str(tmp_path), "PYTHON": "true", "GITHUB_ACTION_PATH": "action"}
    output = subprocess.check_output(["bash", "-ec", STEPS[1]["run"]], env=env, text=True)
    dependencies, project = output.splitlines()
    assert dependencies.endswith("--no-deps --only-binary :all: --requirement action/requirements-action.lock")
    assert project.endswith("--no-deps --no-index --no-build-isolation action")


def pins_of(name: str) -> dict[str, str]:
    """Return the versions in a lock file that apply to the action on Linux, by package."""
    pins = {}
    for line in (ROOT / name).read_text().splitlines():
        if not line.startswith("#") and applies(requirement := Requirement(line)):
            (specifier,) = requirement.specifier
            assert specifier.operator == "==", line
            pins[canonicalize_name(requirement.name)] = specifier.version
    return pins


def applies(requirement: Requirement) -> bool:
    python = STEPS[0]["with"]["python-version"]
    runner = {"python_version": python, "python_full_version": f"{python}.0", "sys_platform": "linux", "extra": ""}
    return requirement.marker is None or requirement.marker.evaluate(runner)


def test_lock_file_of_the_action_satisfies_the_project() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())
    assert project["dependency-groups"]["build"] == project["build-system"]["requires"]
    pins = pins_of("requirements-action.lock")
    wanted = [*project["project"]["dependencies"], *project["build-system"]["requires"]]
    for requirement in filter(applies, map(Requirement, wanted)):
        version = pins.get(canonicalize_name(requirement.name))
        assert version, f"{requirement} is not pinned: run make lock"
        assert requirement.specifier.contains(version), f"{requirement} excludes {version}: run make lock"


def test_lock_file_of_the_action_has_the_versions_that_are_tested() -> None:
    action = pins_of("requirements-action.lock")
    tested = pins_of("requirements-dev.lock")
    assert {name: version for name, version in action.items() if tested.get(name, version) != version} == {}
