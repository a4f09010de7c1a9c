"""Runs the commands of the GitHub Action and the pre-commit hook."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest
import yaml
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from tests.support.checkers.repository import write
from tests.support.cli.commands import crdkit

ROOT = Path(__file__).parents[2]
STEPS = yaml.safe_load((ROOT / "action.yml").read_text())["runs"]["steps"]


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    write({"examples/shirts.yaml": (ROOT / "examples/shirts.yaml").read_text()})


def test_pre_commit_hook_uses_the_configuration_file() -> None:
    (hook,) = yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())
    write({".crdkit.yaml": "validate: {paths: examples}"})
    assert crdkit(*hook["entry"].split()[1:]).output == "1 object checked, 0 errors, 0 warnings\n"


@pytest.mark.skipif(os.name != "posix" or not shutil.which("bash"), reason="needs bash")
def test_action_annotates_errors(tmp_path: Path) -> None:
    script = STEPS[-1]["run"]
    write({"a $(b).yaml": "kind: A", "crdkit/bin/python": f'#!/bin/sh\nexec {shlex.quote(sys.executable)} "$@"'})
    Path("crdkit/bin/python").chmod(0o700)
    env = os.environ | {"RUNNER_TEMP": str(tmp_path), "ARGS": '"a $(b).yaml"'}
    result = subprocess.run(["bash", "-ec", script], env=env, capture_output=True, text=True, check=False)
    assert result.returncode == 1
    assert result.stdout.startswith("::error file=a $(b).yaml,line=1")


def test_pre_commit_hook_runs_whichever_file_changes() -> None:
    """A filter of names would miss deleted files, and the files that a kustomization or a chart reads."""
    (hook,) = yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())
    assert (hook["always_run"], hook["pass_filenames"]) == (True, False)


def test_action_names_other_actions_by_commit() -> None:
    used = [step["uses"] for step in STEPS if "uses" in step]
    assert used
    assert all(re.fullmatch(r"[\w./-]+@[0-9a-f]{40}", name) for name in used)


@pytest.mark.skipif(os.name != "posix" or not shutil.which("bash"), reason="needs bash")
def test_action_downloads_only_the_lock_file(tmp_path: Path) -> None:
    write({"crdkit/bin/pip": '#!/bin/sh\necho "$@"'})
    Path("crdkit/bin/pip").chmod(0o700)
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
