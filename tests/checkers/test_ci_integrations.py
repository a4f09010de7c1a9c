"""Runs the commands of the GitHub Action and the pre-commit hook."""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.support.checkers.repository import write
from tests.support.cli.commands import crdkit

ROOT = Path(__file__).parents[2]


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
    script = yaml.safe_load((ROOT / "action.yml").read_text())["runs"]["steps"][-1]["run"]
    write({"a $(b).yaml": "kind: A", "crdkit/bin/python": f'#!/bin/sh\nexec {shlex.quote(sys.executable)} "$@"'})
    Path("crdkit/bin/python").chmod(0o700)
    env = os.environ | {"RUNNER_TEMP": str(tmp_path), "ARGS": '"a $(b).yaml"'}
    result = subprocess.run(["bash", "-ec", script], env=env, capture_output=True, text=True, check=False)
    assert result.returncode == 1
    assert result.stdout.startswith("::error file=a $(b).yaml,line=1")
