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

from tests.explore.conftest import CRDKIT, KITE_OPERATOR, differences, explore_kites, run_explore
from tests.support.programs import require_user_namespaces
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans"), pytest.mark.timeout(300)]
EXPLORE = (*CRDKIT, "explore", "scenario.yaml", "--recovery-timeout", "0.1s")
OPERATOR = (sys.executable, "-S", str(Path(__file__).with_name("toy_operator.py")))
SCENARIO = """\
steps:
- apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {copy: "yes"}}}
"""
WAIT = "- {wait: configmap/a, for: data.done=yes}\n"
DELETE = """
import time
from kubernetes import client, config

config.load_kube_config()
api = client.CoreV1Api()
api.delete_namespaced_config_map("a", "default")
for _ in range(50):
    if not api.list_namespaced_config_map("default", label_selector="copy").items:
        break
    time.sleep(0.1)
else:
    raise SystemExit("timed out")
api.create_namespaced_config_map("default", {"metadata": {"name": "b"}})
"""
FAILING = """
from crdkit.explore import faults
from crdkit.simulation.simulation import StillBusy

finish = faults._Trial.finish
def fail_once(self):
    if self.fault.lag:
        raise {}
    return finish(self)
faults._Trial.finish = fail_once
"""


@pytest.fixture(autouse=True)
def scenario(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    Path("scenario.yaml").write_text(SCENARIO + WAIT)
    return Path("scenario.yaml")


def explore(bug: str, *options: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [*EXPLORE, *options, "--", *OPERATOR, *bug.split()], capture_output=True, text=True, check=False
    )


@pytest.mark.slow
def test_a_correct_operator_passes_every_run(scenario: Path) -> None:
    scenario.write_text(f"{SCENARIO}{WAIT}- run: test -f scenario.yaml\n")
    result = explore("none", "-o", "junit")
    assert result.returncode == 0, result.stdout + result.stderr
    assert "created ConfigMap default/a, Secret default/a" in result.stderr
    assert "Varies between runs: Secret default/a: data.password" in result.stderr
    assert "Warning: the operator logged 1 error. The most frequent: ERROR: no license" in result.stderr
    assert result.stderr.endswith("faults: 9 of 9 tried: 9 passed\n0 findings\n")
    assert ET.fromstring(result.stdout).attrib == {"tests": "9", "failures": "0"}


@pytest.mark.slow
def test_a_finding_can_be_replayed_and_accepted() -> None:
    result = explore("flag-first", "-o", "json", "--html", "report.html")
    assert result.returncode == 1, result.stderr
    (group,) = json.loads(result.stdout)["groups"]
    assert (group["differences"], group["recurred"]) == (["Secret default/a: is missing"], 2)
    assert sorted(run["status"] for run in json.loads(result.stdout)["histories"]) == ["failed"] * 3 + ["passed"] * 4
    assert group["decisiveWrite"] == "Missing write: create secrets default/a"
    assert "500 create secrets default/a  &lt;- the injected fault</mark>" in Path("report.html").read_text()

    Path("known.json").write_text(result.stdout)
    replay = shlex.split(group["replay"])
    assert replay[:2] == ["crdkit", "explore"]
    command = [*CRDKIT, "explore", "--baseline", "known.json", *replay[2:]]
    accepted = subprocess.run(command, capture_output=True, text=True, check=False)
    assert accepted.returncode == 0
    assert accepted.stderr.endswith("faults: 1 of 1 tried: 1 accepted\n0 findings\n")


@pytest.mark.slow
def test_a_hot_loop_is_a_finding_without_a_fault() -> None:
    result = explore("hot-loop", "--time-limit", "1us")
    assert result.returncode == 1
    assert (
        "Nothing disturbs the operator.\n  After step 1 (apply ConfigMap/a):\n    the operator: never stops writing"
        in result.stdout
    )
    assert result.stderr.endswith("1 finding, but less than half of the faults could be tried: raise --time-limit\n")


@pytest.mark.slow
def test_inconclusive_history_fails_only_on_request() -> None:
    options = ("--fail-on=unchecked", "--output=junit")
    assert explore("none", *options, "--only=faults:lag").returncode == 0
    script = FAILING.format("StillBusy('busy')") + CRDKIT[2]
    command = [sys.executable, "-c", script, *EXPLORE[3:], "--only=faults"]
    assert subprocess.run([*command, "--", *OPERATOR, "none"], capture_output=True, check=False).returncode == 0
    result = subprocess.run([*command, *options, "--", *OPERATOR, "none"], capture_output=True, text=True, check=False)
    assert result.returncode == 1
    assert "crdkit: not checked: faults:lag" in result.stderr
    assert ["busy" in case.attrib["message"] for case in ET.fromstring(result.stdout).iter("skipped")] == [True]


@pytest.mark.slow
def test_options_for_reading_apply_and_are_part_of_the_replay(scenario: Path) -> None:
    Path("a.yaml").write_text("{apiVersion: v1, kind: ConfigMap, metadata: {name: '${NAME}', labels: {copy: 'yes'}}}")
    scenario.write_text("steps: [{apply: a.yaml}]")
    options = "--substitute NAME=given --no-render --no-config"
    result = explore("hot-loop", *options.split(), "--time-limit=1us")
    assert "ConfigMap default/given" in result.stderr
    assert f"Replay: crdkit explore scenario.yaml --recovery-timeout 0.1s {options} --only " in result.stdout


@pytest.mark.slow
def test_a_finite_burst_is_no_hot_loop() -> None:
    result = explore("burst", "--only=reference", "--recovery-timeout=10s")
    assert (result.returncode, result.stderr.splitlines()[-1]) == (0, "Only the undisturbed runs were made")


@pytest.mark.slow
def test_a_killed_operator_is_restarted_during_a_command(scenario: Path) -> None:
    Path("delete.py").write_text(DELETE)
    scenario.write_text(f"{SCENARIO}{WAIT}- run: [{sys.executable}, delete.py]\n")
    result = explore("finalizer 0", "--only=faults:down:1", "--only=faults:kill:2", "--recovery-timeout=2s")
    assert result.returncode == 0, result.stdout + result.stderr


@pytest.mark.slow
def test_the_reference_waits_for_a_slow_finalizer(scenario: Path) -> None:
    scenario.write_text(f"{SCENARIO}{WAIT}- delete: configmap/a\n")
    result = explore("finalizer 3", "--only=reference", "--recovery-timeout=20s")
    assert "2. delete configmap/a: 1 write\n     deleted ConfigMap default/a" in result.stderr
    result = explore("finalizer 30", "--only=reference")
    assert result.returncode == 2
    assert 'ConfigMap default/a is still terminating, with the finalizers ["example.com/slow"]' in result.stderr


def test_an_error_that_is_logged_again_and_again_stops_the_reference() -> None:
    result = explore("failing", "--recovery-timeout=20s")
    assert result.returncode == 2
    assert "the operator keeps failing: ERROR: no database" in result.stderr


@pytest.mark.slow
def test_a_request_that_is_rejected_again_and_again_stops_the_reference() -> None:
    result = explore("rejected", "--recovery-timeout=20s")
    assert result.returncode == 2
    assert 'the server keeps rejecting "create secrets default/Invalid": Secret "Invalid" is invalid' in result.stderr


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "bug", "difference"),
    [
        ("lag", "cache", "ConfigMap default/a-* (2): should not exist"),
        ("discovery", "discovery", "ConfigMap default/a: is missing"),
    ],
)
@pytest.mark.usefixtures("kites")
def test_faults_without_a_restart(fault: str, bug: str, difference: str) -> None:
    assert [found[0] for found in differences(explore_kites(f"faults:{fault}", bug))] == [difference]


@pytest.mark.usefixtures("kites")
@pytest.mark.slow
def test_copies_of_a_command_can_use_the_same_port() -> None:
    require_user_namespaces()
    result = run_explore("scenario.yaml", "--only=reference", "--", *KITE_OPERATOR, "port")
    assert result.returncode == 0, result.stderr


@pytest.mark.slow
@pytest.mark.parametrize(("error", "status"), [("KeyError('x')", 2), ("StillBusy('for 30 seconds')", 0)])
def test_an_error_in_one_run_keeps_the_other_results(error: str, status: int) -> None:
    script = FAILING.format(error) + CRDKIT[2]
    command = [
        sys.executable,
        "-c",
        script,
        *EXPLORE[3:],
        "--only=faults:kill",
        "--only=faults:lag",
        "--",
        *OPERATOR,
        "none",
    ]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == status, result.stderr
    assert "faults: 2 of 3 tried: 2 passed, 1 inconclusive" in result.stderr


@pytest.mark.slow
def test_an_error_in_the_plan_of_one_kind_keeps_the_other_results() -> None:
    script = "from crdkit.explore import drift\ndrift.plan = lambda _: 1 / 0" + CRDKIT[2]
    arguments = *EXPLORE[3:], "--only=drift", "--only=faults:lag", "--", *OPERATOR, "none"
    result = subprocess.run([sys.executable, "-c", script, *arguments], capture_output=True, text=True, check=False)
    assert result.returncode == 2
    assert "faults: 1 of 1 tried" in result.stderr
    assert "internal error: ZeroDivisionError" in result.stderr


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--exec=a=true"], "remove those"),
        (["--against-program=a", "--against-program=b", "--", "c"], "only once"),
    ],
)
def test_settings_that_would_be_ignored_are_rejected(scenario: Path, arguments: list[str], message: str) -> None:
    scenario.write_text(f"inCluster: true\n{SCENARIO}")
    result = run_explore(str(scenario), *arguments)
    assert (result.returncode, message in result.stderr) == (2, True)


def test_an_operator_that_does_nothing_is_not_a_pass(scenario: Path) -> None:
    scenario.write_text(SCENARIO)
    result = explore("idle")
    assert result.returncode == 2
    assert result.stderr.startswith("crdkit: the operator changed nothing in response to the steps")


@pytest.mark.slow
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
