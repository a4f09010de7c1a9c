"""``crdkit run --exec``, with and without user namespaces."""

import json
import os
import socket
import subprocess
import sys
from pathlib import Path

import psutil
import pytest

from scripts.support.waiting import TIMEOUT, wait_until
from tests.support.programs import needs_kubectl, require_user_namespaces
from tests.support.requirements import Requirement
from tests.support.simulation.programs import (
    ADMINISTRATOR,
    CHECKED,
    FOREVER,
    SCRATCH,
    WEBHOOK,
    Object,
    operator,
    operator_with_sample,
    pod,
    shell,
)

pytestmark = needs_kubectl
CRDKIT = (sys.executable, "-m", "crdkit")
FORBID = 'echo 0 > /proc/sys/user/max_user_namespaces; exec setpriv --bounding-set=-all --inh-caps=-all "$@"'
WITHOUT_NAMESPACES = ("unshare", "-Ur", "sh", "-c", FORBID, "sh")
MISSING_SECRET = 'MountVolume.SetUp failed for volume "certs" : secret "hook" not found'
SHELL = "--exec=shell:*=sh -c"


@pytest.fixture(autouse=True)
def isolated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    require_user_namespaces()
    monkeypatch.chdir(tmp_path)
    (tmp_path / "tmp").mkdir()
    monkeypatch.setenv("TMPDIR", str(tmp_path / "tmp"))


def write(name: str, *objects: Object) -> str:
    Path(name).write_text("\n---\n".join(map(json.dumps, objects)))
    return name


def run(*arguments: str, script: str, prefix: tuple[str, ...] = ()) -> subprocess.CompletedProcess[str]:
    command = [*prefix, *CRDKIT, "run", *arguments, "--", "sh", "-c", script]
    result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=2 * TIMEOUT)
    assert list(Path("tmp").iterdir()) == []
    return result


@pytest.mark.parametrize("manifests", [operator_with_sample(), [*operator(), CHECKED]], ids=["custom", "built-in"])
def test_objects_wait_for_their_webhook(manifests: list[Object]) -> None:
    file = write("in.yaml", *manifests)
    result = run(f"--exec=webhook:*={WEBHOOK}", file, script="echo ran")
    assert (result.returncode, result.stdout) == (2, "")
    assert "rejected with --port=9443" in result.stderr


def saved_trace(stderr: str) -> str:
    """Return the trace that a summary names. It has all that is not simulated, of which the summary has one line."""
    return Path(stderr.rpartition("Trace: crdkit ui ")[2].strip()).read_text()


def test_program_that_needs_a_custom_resource_gets_it_with_a_warning() -> None:
    sample, crd, *_ = operator_with_sample()
    program = pod(shell(f"kubectl get --raw /apis/example.com/v1/kites/checked && {FOREVER}"), restartPolicy="Always")
    result = run(SHELL, write("in.yaml", sample, crd, ADMINISTRATOR, program), script="echo ran")
    assert (result.returncode, result.stdout) == (0, "ran\n")
    assert "so those were applied first" in result.stderr


def test_port_forward_reaches_the_program() -> None:
    server = f"exec {sys.executable} -m http.server -b 127.0.0.1 8080"
    get = f"{sys.executable} -c \"import sys, urllib.request as r; print(r.urlopen('http://' + sys.argv[1]).status)\""
    script = f"""until kubectl logs app | grep -q Serving; do sleep 0.1; done
        kubectl port-forward app :8080 > out & until grep -q Forwarding out; do sleep 0.1; done
        {get} $(awk '{{print $3; exit}}' out)"""
    assert run(SHELL, write("in.yaml", pod(shell(server))), script=script).stdout == "200\n"


def test_summary_shows_crashes_and_unused_programs() -> None:
    file = write("in.yaml", pod(shell("echo broken; exit 1"), initContainers=[shell("true", "first", image="shell:2")]))
    result = run(SHELL, "--exec=typo=sh", file, script="kubectl wait pod app --for jsonpath={.status.phase}=Failed")
    assert result.stderr.splitlines() == [
        "crdkit run: no pod matched the --exec rule for image=typo; pods have the images shell:1, shell:2",
        "crdkit run: pod default/app container main exited with 1",
    ]
    result = run(SHELL, file, script="kubectl wait pod app --for jsonpath={.status.phase}=Failed; false")
    assert " pod default/app container main exited with 1\n    | broken\n" in result.stderr


def test_run_fails_if_no_container_has_matched_any_program() -> None:
    result = run("--exec=typo=sh", write("in.yaml", pod(shell("exit 0"))), script="echo ran")
    assert (result.returncode, result.stdout) == (1, "ran\n")
    assert "none of the programs was run" in result.stderr


def test_command_does_not_run_if_a_program_cannot_start() -> None:
    result = run(f"--exec=webhook:*={WEBHOOK}", write("in.yaml", *operator()[2:]), script="echo ran")
    assert (result.returncode, result.stdout) == (2, "")
    assert f"has not started: {MISSING_SECRET}\n    Add what is missing" in result.stderr


def test_summary_says_why_a_later_program_has_not_started() -> None:
    file = write("in.yaml", *operator()[2:4])
    result = run(f"--exec=webhook:*={WEBHOOK}", script=f"kubectl apply -f {file}; kubectl get pods")
    assert f"has not started: {MISSING_SECRET}" in result.stderr


def test_exec_and_cp() -> None:
    variables = [{"name": "COLOR", "value": "red"}]
    file = write("in.yaml", pod(shell(FOREVER, env=variables)))
    Path("data").write_bytes(os.urandom(3_000_000))
    script = """kubectl cp data app:/tmp/copy && kubectl cp app:/tmp/copy back > /dev/null && cmp data back && test ! -e /tmp/copy
        echo input | kubectl exec -i app -- sh -c 'cat; echo $COLOR; hostname; echo error >&2; exit 3'; echo $?
        kubectl exec app -- sh -c 'sleep 600 & echo background'
        kubectl exec app -- no-such-program"""
    result = run(SHELL, file, script=script)
    assert result.stdout == "input\nred\napp\n3\nbackground\n"
    assert "error\n" in result.stderr
    assert "cannot run 'no-such-program' from this machine" in result.stderr


def test_commands_and_the_proxy_fail_clearly_without_user_namespaces() -> None:
    fields = {"readinessProbe": {"exec": {"command": ["false"]}}, "securityContext": {"readOnlyRootFilesystem": True}}
    script = "kubectl exec app -- touch ran; kubectl get --raw /api/v1/namespaces/default/pods/app/proxy/"
    result = run(SHELL, write("in.yaml", pod(shell(FOREVER, **fields))), script=script, prefix=WITHOUT_NAMESPACES)
    assert not Path("ran").exists()
    assert result.stderr.count("only with Linux user namespaces") >= 2
    trace = saved_trace(result.stderr)
    assert "An exec probe or hook without namespaces is not simulated" in trace
    assert "A read-only root without namespaces is not simulated" in trace


def test_another_process_cannot_pass_a_probe_without_user_namespaces() -> None:
    with socket.create_server(("127.0.0.1", 0)) as other:
        port = other.getsockname()[1]
        file = write("in.yaml", pod(shell(FOREVER, readinessProbe={"tcpSocket": {"port": port}})))
        result = run(SHELL, file, script="echo ran", prefix=WITHOUT_NAMESPACES)
    assert (result.returncode, f"the port {port} is in use" in result.stderr) == (2, True)


def test_renamed_route_is_an_error_without_user_namespaces() -> None:
    result = run(SHELL, "--exec-allow=db:1=localhost:2", script="echo ran", prefix=WITHOUT_NAMESPACES)
    assert (result.returncode, result.stdout) == (2, "")
    assert "--exec-allow db:1 cannot lead to another address" in result.stderr


def test_one_copy_runs_without_user_namespaces() -> None:
    with socket.create_server(("", 0)) as probe:
        port = probe.getsockname()[1]
    Path("in.yaml").write_text(Path(write("in.yaml", *operator(replicas=2))).read_text().replace("9443", str(port)))
    check = f"kubectl rollout status deploy/hook > /dev/null; kubectl create -f {write('checked.yaml', CHECKED)} 2>&1"
    script = f"{check}; kubectl rollout restart deploy/hook; {check}"
    result = run(f"--exec=webhook:*={WEBHOOK}", "in.yaml", script=script, prefix=WITHOUT_NAMESPACES)
    assert result.stdout.count(f"rejected with --port={port}.") == 2, result
    assert result.stderr.count("user namespaces are unavailable") == 1
    assert "only the newest pod runs the program" in saved_trace(result.stderr)
    assert "exited with" not in result.stderr


def test_program_finds_its_files_without_user_namespaces() -> None:
    fields = {"volumeMounts": [{"name": "a", "mountPath": "/tmp/certs"}], "env": [{"name": "A", "value": "/tmp/certs"}]}
    container = shell("cat $A/name $TMPDIR/certs/name; kubectl auth whoami -o jsonpath={..username}", **fields)
    volume = {"name": "a", "downwardAPI": {"items": [{"path": "name", "fieldRef": {"fieldPath": "metadata.name"}}]}}
    script = "kubectl wait pod app --for jsonpath={.status.phase}=Succeeded > /dev/null; kubectl logs app"
    result = run(SHELL, write("in.yaml", pod(container, volumes=[volume])), script=script, prefix=WITHOUT_NAMESPACES)
    assert result.stdout == "appappsystem:serviceaccount:default:default"


@pytest.mark.parametrize(("directory", "files"), [("/data", "key\n"), ("/data/new", ""), ("/usr", "")])
def test_working_directory_without_user_namespaces(directory: str, files: str) -> None:
    Path("list.sh").write_text("ls; echo done\n")
    container = shell("", workingDir=directory, volumeMounts=[{"name": "scratch", "mountPath": "/data"}])
    first = container | {"name": "first", "image": "touch:1", "args": ["/data/key"]}
    file = write("in.yaml", pod(container, initContainers=[first], volumes=[SCRATCH]))
    script = "kubectl wait pod app --for jsonpath={.status.phase}=Succeeded > /dev/null; kubectl logs app -c main"
    result = run("--exec=shell:*=sh list.sh", "--exec=touch:*=touch", file, script=script, prefix=WITHOUT_NAMESPACES)
    assert result.stdout == f"{files}done\n"


@pytest.mark.parametrize("prefix", [(), WITHOUT_NAMESPACES], ids=["isolated", "shared"])
def test_no_process_outlives_a_killed_crdkit(prefix: tuple[str, ...]) -> None:
    file = write("in.yaml", pod(shell(f"mkdir -p ~/a/b; chmod 555 ~/a; setsid sleep 600 & echo started; {FOREVER}")))
    script = "until kubectl logs app | grep -q started; do sleep 0.1; done; touch ran; sleep 600"
    with subprocess.Popen([*prefix, *CRDKIT, "run", SHELL, file, "--", "sh", "-c", script]) as process:
        wait_until(Path("ran").exists)
        descendants = psutil.Process(process.pid).children(recursive=True)
        process.kill()
    wait_until(lambda: not any(each.is_running() and each.status() != "zombie" for each in descendants))
    assert os.listdir("tmp") == []  # noqa: PTH208


def test_nothing_of_a_pod_runs_without_exec(tmp_path: Path) -> None:
    action = {"exec": {"command": ["touch", str(tmp_path / "ran")]}}
    fields = {"readinessProbe": action, "lifecycle": {"postStart": action}}
    file = write("in.yaml", pod(shell("", **action["exec"], **fields), restartPolicy="Always"))
    script = f"kubectl wait pod app --for condition=Ready && ! kubectl exec app -- touch {tmp_path}/ran"
    assert run("--simulate", file, script=script).returncode == 0
    assert run("--exec=other:*=sh", file, script=f"{script} && echo passed").stdout.endswith("passed\n")
    assert subprocess.run([*CRDKIT, "validate", file], capture_output=True, check=False).returncode == 0
    assert not Path("ran").exists()


def test_only_the_command_line_names_programs() -> None:
    Path(".crdkit.yaml").write_text("run: {exec: ['*=touch ran']}")
    result = run("--simulate", write("in.yaml", pod(shell("touch ran"))), script="true")
    assert (result.returncode, "unknown key 'run'" in result.stderr) == (2, True)
    serve = subprocess.run([*CRDKIT, "serve", SHELL], capture_output=True, text=True, check=False)
    assert "No such option" in serve.stderr


@pytest.mark.parametrize("is_privileged", [True, False])
def test_privileged_container_does_not_run_as_root_without_user_namespaces(*, is_privileged: bool) -> None:
    if not os.access("/proc/sys/vm/max_map_count", os.W_OK):
        Requirement.ROOT.skip()
    file = write("in.yaml", pod(shell(FOREVER, securityContext={"privileged": is_privileged}), restartPolicy="Always"))
    result = run(SHELL, file, script="echo ran", prefix=WITHOUT_NAMESPACES)
    assert ("could change this machine's sysctls" in result.stderr) == is_privileged
    assert (result.stdout == "") == is_privileged


def test_ordinary_user_gets_the_identity_and_one_warning() -> None:
    context = {"runAsUser": 101, "runAsGroup": 103, "fsGroup": 103}
    container = shell(FOREVER, securityContext={"capabilities": {"drop": ["ALL"]}, "readOnlyRootFilesystem": True})
    file = write("in.yaml", pod(container, securityContext=context))
    script = "kubectl exec app -- sh -c 'id -u; id -g; grep CapBnd /proc/self/status; test -w /proc/sys/vm/swappiness'"
    result = run(SHELL, file, script=script, prefix=("unshare", "-U", "--map-user=1000", "--map-group=1000"))
    assert (result.returncode, result.stdout.split()) == (1, ["101", "103", "CapBnd:", "0" * 16])
    (warning,) = [line for line in result.stderr.splitlines() if "is not simulated" in line]
    assert "File ownership without root" in warning
