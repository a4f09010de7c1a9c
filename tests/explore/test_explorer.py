"""``crdkit explore`` with processes: references, scenarios with commands, errors and signals."""

import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import psutil
import pytest

from scripts.support.waiting import wait_until
from tests.support.checkers.hooks import chart, hook, job
from tests.support.checkers.repository import write
from tests.support.cli.commands import crdkit
from tests.support.explore.kites import CRDKIT, PROGRAM, run_explore, write_files
from tests.support.programs import needs_helm, require_user_namespaces
from tests.support.simulation.programs import shell

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans"),
    pytest.mark.timeout(600),
]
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
"""
EXEC = """
from kubernetes import client, config, stream, watch

config.load_kube_config()
api = client.CoreV1Api()
for event in watch.Watch().stream(api.list_namespaced_pod, "default"):
    if event["object"].status.phase == "Running" and not event["object"].metadata.labels:
        reply = stream.stream(api.connect_get_namespaced_pod_exec, "a", "default", command=["greet"], stdout=True)
        api.patch_namespaced_pod("a", "default", {"metadata": {"labels": {"reply": reply}}})
"""
POD_STEPS = """
steps:
- apply: {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a}]}}
- {wait: pod/a, for: metadata.labels.reply=hello}
"""


@pytest.fixture(autouse=True)
def scenario(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    Path("scenario.yaml").write_text(SCENARIO + WAIT)
    return Path("scenario.yaml")


def arguments(bug: str, *options: str) -> list[str]:
    return ["scenario.yaml", "--recovery-timeout=1s", *options, "--", *OPERATOR, *bug.split()]


def explore(bug: str, *options: str) -> subprocess.CompletedProcess[str]:
    return run_explore(*arguments(bug, *options))


def test_a_scenario_can_wait_for_a_label_with_a_dot(scenario: Path) -> None:
    patch = "- {patch: configmap/a, with: {metadata: {labels: {example.com/tier: web}}}}\n"
    wait = "- {wait: configmap/a, for: 'metadata.labels[example.com/tier]=web'}\n"
    scenario.write_text(SCENARIO + WAIT + patch + wait)
    result = explore("none", "--only=reference")
    assert result.returncode == 0, result.stdout + result.stderr


def test_a_step_that_a_webhook_denies_at_first_is_tried_again(scenario: Path) -> None:
    script = 'test -e "$KUBECONFIG.seen" || { touch "$KUBECONFIG.seen" denied; echo denied the request; exit 1; }'
    scenario.write_text(f"{SCENARIO}{WAIT}- run: '{script}'\n")
    result = explore("none", "--only=reference")
    assert (result.returncode, Path("denied").exists()) == (0, True), result.stdout + result.stderr


def test_a_forbidden_event_is_an_error(scenario: Path) -> None:
    rbac = "apiVersion: rbac.authorization.k8s.io/v1, metadata: {name: toy}"
    rule = "{apiGroups: [''], resources: [configmaps, secrets], verbs: ['*']}"
    role = "{apiGroup: rbac.authorization.k8s.io, kind: Role, name: toy}"
    setup = [
        "{apiVersion: v1, kind: ServiceAccount, metadata: {name: toy}}",
        f"{{{rbac}, kind: Role, rules: [{rule}]}}",
        f"{{{rbac}, kind: RoleBinding, roleRef: {role}, subjects: [{{kind: ServiceAccount, name: toy}}]}}",
    ]
    scenario.write_text(f"serviceAccount: toy\nsetup: [{', '.join(setup)}]\n{SCENARIO}{WAIT}")
    result = explore("no-events", "--only=reference")
    assert result.returncode == 1, result.stdout + result.stderr
    assert 'cannot create resource "events"' in result.stdout


def test_a_correct_operator_passes(scenario: Path) -> None:
    scenario.write_text(f"{SCENARIO}{WAIT}- run: test -f scenario.yaml\n")
    result = explore("none", "--only=faults:kill")
    assert result.returncode == 0, result.stdout + result.stderr
    assert "created ConfigMap default/a, Secret default/a" in result.stderr
    assert "Varies between runs: Secret default/a: data.password" in result.stderr
    assert "The operator logged 1 error. The most frequent: ERROR: no license" in result.stderr
    assert result.stderr.endswith("faults: 2 passed\n0 errors, 0 warnings\n")


def test_an_error_is_printed_when_it_is_confirmed_and_ctrl_c_keeps_it() -> None:
    command = [*CRDKIT, "explore", *arguments("panics", "--only=faults", "--jobs=1")]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        announcement = next(line for line in process.stderr if line.startswith("Found"))
        process.send_signal(signal.SIGINT)
        report, summary = process.communicate()
    title = r"After [a-z ]+, the operator crashes\.\n"  # Which fault is confirmed first depends on timing.
    assert re.fullmatch(f"Found an error: {title}", announcement)
    assert re.search(f"Error 1: {title}", report)
    assert (process.returncode, "not tried" in summary) == (130, True)
    assert "--time-limit" not in summary


def test_a_hot_loop_is_a_finding_without_a_fault(scenario: Path) -> None:
    Path("a.yaml").write_text("{apiVersion: v1, kind: ConfigMap, metadata: {name: '${NAME}', labels: {copy: 'yes'}}}")
    scenario.write_text("steps: [{apply: a.yaml}]")
    options = "--substitute NAME=given --no-render --no-config"
    result = explore("hot-loop", *options.split(), "--only=reference")
    assert result.returncode == 1
    assert "Error 1: In a fresh install, the operator never stops writing ConfigMap default/given." in result.stdout
    assert f"Replay: crdkit explore scenario.yaml --recovery-timeout 1s {options} --only reference:1 " in result.stdout


def test_the_time_limit_ends_a_run_that_is_waiting(scenario: Path) -> None:
    scenario.write_text(SCENARIO + WAIT.replace("yes", "never"))
    result = explore("none", "--recovery-timeout=1h", "--time-limit=1us")
    assert (result.returncode, result.stderr) == (2, "crdkit: the reference runs did not end within the --time-limit\n")


def test_a_finite_burst_is_no_hot_loop() -> None:
    result = explore("burst", "--only=reference", "--recovery-timeout=10s")
    assert (result.returncode, result.stderr.splitlines()[-1]) == (
        0,
        "Only the reference runs were made, without a finding",
    )


def test_a_killed_operator_is_restarted_during_a_command(scenario: Path) -> None:
    Path("delete.py").write_text(DELETE)
    scenario.write_text(f"{SCENARIO}{WAIT}- run: [{sys.executable}, delete.py]\n")
    result = explore("finalizer 0", "--only=faults:down:1:create", "--only=faults:kill:2", "--recovery-timeout=5s")
    assert result.returncode == 0, result.stdout + result.stderr
    assert "the next step needs the operator" in result.stdout
    assert "faults: 1 passed, 1 inconclusive" in result.stderr


def test_the_reference_waits_for_a_slow_finalizer(scenario: Path) -> None:
    scenario.write_text(f"{SCENARIO}{WAIT}- delete: configmap/a\n")
    result = explore("finalizer 3", "--only=reference", "--recovery-timeout=20s")
    assert "Step 2 (delete configmap/a): 1 write by the operator\n    deleted ConfigMap default/a" in result.stderr


@pytest.mark.parametrize(
    ("bug", "status", "message"),
    [
        ("failing", 1, "Warning 1: In a fresh install, the operator keeps logging an error."),
        ("rejected", 1, '"create secrets default/Invalid" gets 422: Secret "Invalid" is invalid'),
        ("idle", 2, "Not checked:\n  All histories"),
    ],
)
def test_without_a_write_there_is_nothing_to_explore(scenario: Path, bug: str, status: int, message: str) -> None:
    scenario.write_text(SCENARIO)
    result = explore(bug, "--recovery-timeout=30s")
    assert (result.returncode, message in result.stdout) == (status, True), result.stdout + result.stderr
    problem = "has done nothing for the samples" if bug == "idle" else "creates no object for the samples, and fails"
    assert problem in result.stderr


def test_an_exec_needs_a_rule(scenario: Path) -> None:
    command = str(scenario), "--only=reference", "--", sys.executable, "-c", EXEC
    scenario.write_text(POD_STEPS)
    result = run_explore(*command)
    assert result.returncode == 2
    assert "Add a rule with the command's output" in result.stderr
    scenario.write_text(f"rules: [{{command: [greet], stdout: hello}}]{POD_STEPS}")
    result = run_explore(*command)
    assert result.returncode == 0, result.stderr


def test_the_death_of_a_worker_keeps_the_other_results(scenario: Path) -> None:
    """The command is a grandchild of its worker. It kills that in the first run after the two references."""
    script = 'echo >> runs; if [ $(wc -l < runs) = 3 ]; then kill -9 $(cut -d" " -f4 /proc/$PPID/stat); fi'
    scenario.write_text(f"{SCENARIO}{WAIT}- run: '{script}'\n")
    result = explore("none", "--only=faults:kill", "--jobs=1")
    assert result.returncode == 2
    assert "faults: 1 passed, 1 inconclusive" in result.stderr
    assert "internal error: a worker process ended" in result.stderr


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--exec=a=true"], "remove those"),
        (["--upgrade-from-program=a", "--upgrade-from-program=b", "--", "c"], "only once"),
        (["--write-baseline=absent/known", "--", "c"], "No such file"),
    ],
)
def test_settings_that_cannot_work_are_rejected(scenario: Path, options: list[str], message: str) -> None:
    scenario.write_text(f"inCluster: true\n{SCENARIO}")
    result = crdkit("explore", scenario, *options)
    assert (result.exit_code, message in result.stderr) == (2, True)


def test_the_service_account_limits_the_operator(scenario: Path) -> None:
    setup = "setup: [{apiVersion: v1, kind: ServiceAccount, metadata: {name: weak}}]\nserviceAccount: weak\n"
    scenario.write_text(setup + SCENARIO)
    result = explore("none")
    assert result.returncode == 2
    assert "step 0 (start the operator) failed: the operator exited with status 1" in result.stderr
    assert "HTTP Error 403" in result.stderr


def test_a_step_does_not_wait_for_a_grace_period(scenario: Path) -> None:
    require_user_namespaces()
    write_files(Path())
    spec = "{terminationGracePeriodSeconds: 3600, containers: [{name: a, image: sleeper}]}"
    pod = f"{{apiVersion: v1, kind: Pod, metadata: {{name: a}}, spec: {spec}}}"
    scenario.write_text(f"{{setup: [install.yaml], steps: [apply: kite.yaml, apply: {pod}, delete: pod/a]}}")
    programs = [f"--exec=operator:*={PROGRAM} none", "--exec=sleeper=sleep 600"]
    result = run_explore("scenario.yaml", *programs, "--only=reference")
    assert result.returncode == 0, result.stdout + result.stderr
    assert "still terminating" not in result.stdout + result.stderr


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_no_process_or_temporary_directory_survives(number: int) -> None:
    script = 'setsid sleep 600 & echo "$TMPDIR" > directory; echo $! $$ >> pids; exec sleep 600'
    command = [*CRDKIT, "explore", "scenario.yaml", "-j", "1", "--", "sh", "-c", script]
    with subprocess.Popen(command, stderr=subprocess.DEVNULL) as process:
        wait_until(lambda: Path("pids").exists() and Path("pids").read_text(), seconds=60)
        descendants = psutil.Process(process.pid).children(recursive=True)
        directory = Path(Path("directory").read_text().strip())
        assert directory.is_dir()
        process.send_signal(number)
    wait_until(lambda: not any(map(is_alive, descendants)))
    assert not directory.exists()
    assert process.returncode == (130 if number == signal.SIGINT else -number)


@needs_helm
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_during_a_hanging_hook_leaves_nothing_behind(
    number: int, tmp_path_factory: pytest.TempPathFactory
) -> None:
    require_user_namespaces()
    write_files(Path())
    write(chart("chart", hook(job(container=shell("touch started; sleep 600")))))
    temporary = tmp_path_factory.mktemp("temporary")
    command = [*CRDKIT, "explore", "chart", "install.yaml", "kite.yaml", "--jobs=1", "--exec=shell:*=sh -c"]
    environment = os.environ | {"TMPDIR": str(temporary)}
    with subprocess.Popen(command, stderr=subprocess.PIPE, env=environment, start_new_session=True) as process:
        wait_until(Path("started").exists, seconds=120)
        descendants = psutil.Process(process.pid).children(recursive=True)
        os.killpg(process.pid, number)
        process.wait()
        wait_until(lambda: not any(map(is_alive, descendants)), seconds=30)
        _, errors = process.communicate()
    assert (process.returncode, errors, list(temporary.iterdir())) == (130, b"", [])


@pytest.mark.parametrize("has_worker", [False, True])
def test_ctrl_c_during_the_start_of_the_workers_prints_no_traceback(has_worker: bool) -> None:
    def has_started() -> bool:
        descendants = psutil.Process(process.pid).children(recursive=True)
        try:
            return sum("forkserver" in " ".join(child.cmdline()) for child in descendants) > int(has_worker)
        except psutil.NoSuchProcess:  # The check for user namespaces starts short-lived processes.
            return False

    command = [*CRDKIT, "explore", *arguments("none")]
    with subprocess.Popen(command, stderr=subprocess.PIPE, start_new_session=True) as process:
        wait_until(has_started, seconds=60)
        os.killpg(process.pid, signal.SIGINT)
        _, errors = process.communicate()
    assert (process.returncode, errors) == (130, b"")


def is_alive(process: psutil.Process) -> bool:
    try:
        return process.status() != psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return False
