"""``crdkit explore`` on a small operator."""

from __future__ import annotations

import json
import shlex
import signal
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree as ET

import psutil
import pytest

from tests.support.waiting import wait_until

pytestmark = [pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans"), pytest.mark.timeout(300)]
HURRIED = """
import sys
from crdkit.cli.main import main
from crdkit.explore import run

run.REFERENCE_QUIET_SECONDS = run.QUIET_SECONDS
if "hot-loop" in sys.argv:
    run.BUSY_SECONDS /= 2
main(prog_name="crdkit")
"""
"""The command line with shorter periods, since the toy operator has no timers."""
CRDKIT = (sys.executable, "-c", HURRIED)
EXPLORE = (*CRDKIT, "explore", "scenario.yaml", "--patience", "0.1")
OPERATOR = (sys.executable, "-S", str(Path(__file__).with_name("toy_operator.py")))
SCENARIO = """\
steps:
- apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {copy: "yes"}}}
"""
WAIT = "- {wait: configmap/a, for: data.done=yes}\n"


@pytest.fixture(autouse=True)
def scenario(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    Path("scenario.yaml").write_text(SCENARIO + WAIT)
    return Path("scenario.yaml")


def explore(bug: str, *options: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*EXPLORE, *options, "--", *OPERATOR, bug], capture_output=True, text=True, check=False)


@pytest.mark.slow
def test_a_correct_operator_passes_every_run(scenario: Path) -> None:
    scenario.write_text(f"{SCENARIO}{WAIT}- run: test -f scenario.yaml\n")
    result = explore("none", "-o", "junit")
    assert result.returncode == 0, result.stdout + result.stderr
    assert "created ConfigMap default/a, Secret default/a" in result.stderr
    assert "varies between runs: Secret default/a: data.password" in result.stderr
    assert "Warning: the operator logged 1 error. The last: ERROR: no license" in result.stderr
    assert result.stderr.endswith("0 findings in 8 runs: 8 passed\n")
    assert ET.fromstring(result.stdout).attrib == {"tests": "8", "failures": "0"}


def test_a_finding_can_be_replayed_and_accepted() -> None:
    result = explore("flag-first", "-o", "json", "--html", "report.html")
    assert result.returncode == 1, result.stderr
    (group,) = json.loads(result.stdout)["groups"]
    assert (group["differences"], group["recurred"]) == (["Secret default/a: is missing"], 2)
    assert sorted(run["status"] for run in json.loads(result.stdout)["runs"]) == ["failed"] * 3 + ["passed"] * 3
    assert "500 create secrets default/a  &lt;- injected error</mark>" in Path("report.html").read_text()

    Path("known.json").write_text(result.stdout)
    replay = shlex.split(group["replay"])
    assert replay[:2] == ["crdkit", "explore"]
    command = [*CRDKIT, "explore", "--baseline", "known.json", *replay[2:]]
    accepted = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (accepted.returncode, accepted.stderr.splitlines()[-1]) == (0, "0 findings in 1 run: 0 passed, 1 accepted")


@pytest.mark.slow
def test_a_hot_loop_is_a_finding_without_a_fault() -> None:
    result = explore("hot-loop", "--budget", "0.000001")
    assert result.returncode == 1
    assert (
        "No fault was injected.\n  After step 1 (apply ConfigMap/a):\n    the operator: never stops writing"
        in result.stdout
    )
    assert "3 more runs not made: the time budget ran out" in result.stderr


def test_an_operator_that_does_nothing_is_not_a_pass(scenario: Path) -> None:
    scenario.write_text(SCENARIO)
    result = explore("idle")
    assert result.returncode == 2
    assert result.stderr.startswith("crdkit: the operator changed nothing in response to the steps")


def test_the_service_account_limits_the_operator(scenario: Path) -> None:
    setup = "setup: [{apiVersion: v1, kind: ServiceAccount, metadata: {name: weak}}]\nserviceAccount: weak\n"
    scenario.write_text(setup + SCENARIO)
    result = explore("none")
    assert result.returncode == 2
    assert result.stderr.startswith("crdkit: the operator exited with status 1")
    assert "HTTP Error 403" in result.stderr


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_no_process_survives(number: int) -> None:
    script = "setsid sleep 600 & echo $! $$ >> pids; exec sleep 600"
    with subprocess.Popen([*EXPLORE, "-j", "1", "--", "sh", "-c", script], stderr=subprocess.DEVNULL) as process:
        wait_until(lambda: Path("pids").exists() and Path("pids").read_text())
        process.send_signal(number)
    wait_until(lambda: not any(psutil.pid_exists(int(pid)) for pid in Path("pids").read_text().split()))
    assert process.returncode == (130 if number == signal.SIGINT else -number)
