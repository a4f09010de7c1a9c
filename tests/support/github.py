"""Runs the shell steps of a GitHub Actions job, and those of crdkit's actions."""

import os
import re
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Final

import yaml

from scripts.support import ROOT

SETUP: Final = "OWNER/crdkit/setup@COMMIT"
_ACTIONS: Final = {SETUP: ROOT / "setup", "OWNER/crdkit@COMMIT": ROOT}


class Job:
    """A job in the current directory. Of other projects' actions, it imitates setup-python and skips the rest."""

    def __init__(self, temp: Path, variables: Mapping[str, str], inputs: Mapping[str, str] | None = None) -> None:
        self.temp = temp
        self.path: list[str] = []
        """The directories that steps have added to PATH, the newest first."""
        self.outputs: dict[str | None, dict[str, str]] = {}
        self._variables = {**variables, "RUNNER_TEMP": str(temp), "PIP_COMPILE": "0"}
        self._inputs = inputs or {}

    def run(self, steps: list[dict[str, Any]]) -> str:
        """Return what the steps print. Each must succeed."""
        return "".join(self._use(step) if "uses" in step else self._run_script(step) for step in steps)

    def _use(self, step: dict[str, Any]) -> str:
        if directory := _ACTIONS.get(step["uses"]):
            action = yaml.safe_load((directory / "action.yml").read_text())
            inner = Job(self.temp, self._variables | {"GITHUB_ACTION_PATH": str(directory)}, step.get("with"))
            inner.path = self.path
            printed = inner.run(action["runs"]["steps"])
            outputs = action.get("outputs", {})
            self.outputs[step.get("id")] = {name: inner._expand(output["value"]) for name, output in outputs.items()}
            return printed
        if step["uses"].startswith("actions/setup-python@"):
            self.outputs[step.get("id")] = {"python-path": sys.executable}
            if step["with"].get("update-environment", True):
                subprocess.run([sys.executable, "-m", "venv", self.temp / "python"], check=True)
                self.path.insert(0, str(self.temp / "python/bin"))
        return ""

    def _run_script(self, step: dict[str, Any]) -> str:
        outputs, path = self.temp / "outputs", self.temp / "path"
        outputs.write_text("")
        path.write_text("")
        variables = self._variables | {name: self._expand(value) for name, value in step.get("env", {}).items()}
        variables |= {"GITHUB_OUTPUT": str(outputs), "GITHUB_PATH": str(path)}
        variables["PATH"] = os.pathsep.join([*self.path, variables["PATH"]])
        command = ["bash", "-ec", self._expand(step["run"])]
        result = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
        assert result.returncode == 0, result.stdout + result.stderr
        self.outputs[step.get("id")] = dict(line.split("=", 1) for line in outputs.read_text().splitlines())
        self.path[:0] = reversed(path.read_text().splitlines())
        return result.stdout + result.stderr

    def _expand(self, text: str) -> str:
        text = re.sub(r"\$\{\{ inputs\.(\S+) }}", lambda match: self._inputs[match[1]], text)
        return re.sub(r"\$\{\{ steps\.(\S+)\.outputs\.(\S+) }}", lambda match: self.outputs[match[1]][match[2]], text)
