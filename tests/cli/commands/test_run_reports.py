"""What ``crdkit run`` prints and saves about a command that fails or passes."""

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.apiserver.trace.lines import ChangeLine
from crdkit.testing.traces import files, reading
from scripts.support.waiting import wait_until
from tests.support.programs import require_user_namespaces

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="needs setsid and adoption of orphans"),
]
RUN = (sys.executable, "-m", "crdkit", "run")
POD = "{apiVersion: v1, kind: Pod, metadata: {name: op}, spec: {containers: [{name: op, image: %s}]}}"
SECRET = "{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {password: hunter2-xyzzy}}"
OPERATOR = """
import os, pathlib, ssl, sys, time, urllib.error, urllib.request
account = pathlib.Path("/var/run/secrets/kubernetes.io/serviceaccount")
server = "https://{KUBERNETES_SERVICE_HOST}:{KUBERNETES_SERVICE_PORT}".format(**os.environ)
headers = {"Authorization": "Bearer " + (account / "token").read_text()}
request = urllib.request.Request(server + "/apis/events.k8s.io/v1/namespaces/default/events", b"{}", headers)
try:
    urllib.request.urlopen(request, context=ssl.create_default_context(cafile=account / "ca.crt"))
except urllib.error.HTTPError as error:
    print(error, "hunter2-xyzzy", headers, *["reconciled"] * 200, sep="\\n", flush=True)
pathlib.Path(sys.argv[1]).touch()
time.sleep(300)
"""


@pytest.fixture(autouse=True)
def isolated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    Path("in.yaml").write_text(SECRET)


def run(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*RUN, *arguments], capture_output=True, text=True, check=False)


def run_operator(status: int, *options: str) -> subprocess.CompletedProcess[str]:
    require_user_namespaces()
    Path("pod.yaml").write_text(POD % "'op:1', resources: {limits: {cpu: 1}}")
    Path("operator_.py").write_text(OPERATOR)
    program = f"op:*={sys.executable} operator_.py {Path.cwd()}/done"
    script = f"until test -e done; do sleep 0.1; done; sleep 0.5; exit {status}"
    return run(*options, "--exec", program, "in.yaml", "pod.yaml", "--", "sh", "-c", script)


def test_failure_shows_an_early_rejection_and_saves_the_log_without_secrets() -> None:
    result = run_operator(3)
    title, heading, rejection, *_, log, trace = result.stderr.splitlines()
    assert (result.returncode, title) == (3, "crdkit run: what the API server saw")
    assert heading == "Facts:"
    assert "{apiGroups: [events.k8s.io], resources: [events], verbs: [create]}" in rejection
    assert "reconciled" not in result.stderr
    text = Path(log.removeprefix("Log: ")).read_text()
    assert re.match(r"HTTP Error 403: Forbidden\n\(hidden \w+\)\n\{'Authorization': 'Bearer \(hidden \w+\)'\}", text)
    (section,) = reading.read(Path(trace.removeprefix("Trace: crdkit ui ")))
    assert section.is_complete
    assert section.logs[0].lines == text.splitlines()
    assert all(section.time <= time <= section.end for time in section.logs[0].times)


def test_last_lines_of_a_crash_have_no_part_of_a_secret() -> None:
    require_user_namespaces()
    lines = "\n".join(f"line-{number}-xyzzy" for number in range(30))
    variables = "envFrom: [{secretRef: {name: a}}], args: ['echo \"$password\"; echo bye; exit 1']"
    Path("in.yaml").write_text(SECRET.replace("hunter2-xyzzy", json.dumps(lines)))
    Path("pod.yaml").write_text((POD % f"'op:1', {variables}").replace("spec: {", "spec: {restartPolicy: Never, "))
    result = run("--exec=op:*=sh -c", "in.yaml", "pod.yaml", "--", "sh", "-c", "sleep 2; false")
    assert "| bye" in result.stderr
    assert "xyzzy" not in result.stderr


def test_pass_shows_only_what_stayed_forbidden() -> None:
    result = run_operator(0)
    line = (
        "crdkit run: requests of a ServiceAccount stayed forbidden: default/default may not create events.events.k8s.io"
    )
    assert (result.returncode, result.stderr.splitlines()) == (0, [line])
    assert not Path("cache/crdkit/traces").exists()


def test_pass_reports_logs_that_cannot_be_written() -> None:
    Path("trace.logs").touch()
    result = run_operator(0, "--trace-file=trace")
    assert result.returncode == 0
    assert result.stderr.splitlines()[-1].startswith("crdkit run: The logs of the programs could not be written to ")


def test_invalid_image_is_reported_while_the_command_runs() -> None:
    Path("in.yaml").write_text(POD % "UPPER")
    command = [*RUN, "--simulate", "in.yaml", "--", "cat"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        line = process.stderr.readline()
        process.communicate()
    assert line.startswith("crdkit run: warning: Pod default/op: the container op cannot start: ")


def test_killed_server_leaves_a_usable_trace() -> None:
    trace = Path("trace.jsonl")
    files.save_logs(files.log_directory(trace), {"a.log": b"earlier"})
    with subprocess.Popen([*RUN, f"--trace-file={trace}", "in.yaml", "--", "cat"], stdin=subprocess.PIPE) as process:
        wait_until(lambda: trace.exists() and '"kind":"Secret"' in trace.read_text())
        process.kill()
    (section,) = reading.read(trace)
    assert not section.is_complete
    assert not files.log_directory(trace).exists()
    assert [change.user for change in section.of_type(ChangeLine) if change.kind == "Secret"] == ["admin"]
    assert "aHVudGVyMi14eXp6eQ" not in trace.read_text()
    assert trace.stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize("status", [0, 3])
def test_full_disk_changes_no_exit_status(status: int) -> None:
    require_user_namespaces()
    Path("full").mkdir()
    script = 'mount -t tmpfs -o size=4k tmpfs full && head -c 4096 /dev/zero > full/other && exec "$@"'
    command = [*RUN, "--trace-file=full/trace", "in.yaml", "--", "sh", "-c", f"exit {status}"]
    result = subprocess.run(["unshare", "-rm", "sh", "-c", script, "-", *command], capture_output=True, check=False)
    assert result.returncode == status
    assert b"No space left on device" in result.stderr
    assert b"Traceback" not in result.stderr


def test_full_disk_keeps_the_earlier_trace_with_its_logs() -> None:
    require_user_namespaces()
    files.append(Path("trace"), [])
    files.save_logs(Path("trace.logs"), {"a.log": b"earlier"})
    Path("full").mkdir()
    script = 'mount -t tmpfs -o size=12k tmpfs full && cp -a trace trace.logs full && "$@" && cat full/trace.logs/a.log'
    command = [*RUN, "--trace-file=full/trace", "--", "true"]
    result = subprocess.run(["unshare", "-rm", "sh", "-c", script, "-", *command], capture_output=True, check=False)
    assert b"No space left on device" in result.stderr
    assert result.stdout == b"earlier"


@pytest.mark.parametrize("status", [0, 3])
def test_output_on_a_full_disk_changes_no_exit_status(status: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("PYTHONUNBUFFERED", raising=False)
    command = [*RUN, "--trace-file=/proc/absent/trace", "--", "sh", "-c", f"exit {status}"]
    with Path("/dev/full").open("wb") as full:
        assert subprocess.run(command, stderr=full, check=False).returncode == status


def test_file_that_is_no_trace_is_not_replaced() -> None:
    result = run("--trace-file", "in.yaml", "--", "true")
    assert (result.returncode, Path("in.yaml").read_text()) == (2, SECRET)
    assert "in.yaml: it exists, and crdkit did not create it" in result.stderr
