"""Runs ``crdkit explore`` with short periods, since the operators of these tests have no timers."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

HURRIED = """
import sys
from crdkit.cli.main import main
from crdkit.explore import edits, reference, run

reference.QUIET_SECONDS = edits.QUIET_SECONDS = run.QUIET_SECONDS
reference.RUNS, reference.STAGGER_SECONDS = 2, 0
if "hot-loop" in sys.argv or "burst" in sys.argv:
    run.BUSY_SECONDS /= 2
main(prog_name="crdkit")
"""
CRDKIT = (sys.executable, "-c", HURRIED)
KITE_OPERATOR = (sys.executable, "-S", str(Path(__file__).with_name("kite_operator.py")))
CRD = """\
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: kites.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: kites, kind: Kite}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
          spec:
            type: object
            required: [lines]
            properties:
              lines: {type: integer}
              color: {type: string}
              annotations: {type: object, additionalProperties: {type: string}}
              nodeSelector: {type: object, additionalProperties: {type: string}}
"""
KITE = "{apiVersion: example.com/v1, kind: Kite, metadata: {name: a}, spec: {lines: 1, color: red}}"


@pytest.fixture
def kites(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Change to a directory with the Kite CRD and a scenario that applies a Kite, and return the scenario."""
    monkeypatch.chdir(tmp_path)
    Path("crd.yaml").write_text(CRD)
    Path("kite.yaml").write_text(KITE)
    Path("scenario.yaml").write_text("setup: [crd.yaml]\nsteps:\n- apply: kite.yaml\n")
    return Path("scenario.yaml")


def run_explore(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*CRDKIT, "explore", *arguments], capture_output=True, text=True, check=False)


def explore_kites(only: str, *bugs: str, options: tuple[str, ...] = ()) -> dict[str, Any]:
    """Return the JSON report about the Kite operator, with the standard error as ``summary``."""
    arguments = "scenario.yaml", "--recovery-timeout=2s", f"--only={only}", "-o", "json", *options
    result = run_explore(*arguments, "--", *KITE_OPERATOR, *bugs)
    assert result.stdout, result.stderr
    report = json.loads(result.stdout) | {"summary": result.stderr}
    assert result.returncode == bool(report["groups"]), result.stderr
    return report


def differences(report: dict[str, Any]) -> list[list[str]]:
    return [group["differences"] for group in report["groups"]]
