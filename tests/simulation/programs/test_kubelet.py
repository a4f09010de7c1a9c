"""The lifecycle of pods whose containers are programs."""

import os
from contextlib import suppress

import psutil
import pytest

from crdkit.testing import Server
from scripts.support.waiting import wait_until
from tests.support.simulation.programs import (
    FOREVER,
    SCRATCH,
    container_status,
    log,
    output,
    pod,
    resource,
    shell,
    wait_for_log,
)

pytestmark = pytest.mark.slow
SERVE = """
import http.server, os
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(302 if self.path == "/" else int(open("/config/code").read()))
        self.send_header("Location", "/health")
        self.end_headers()
http.server.HTTPServer(("", 80), Handler).serve_forever()
"""


def test_program_replaces_the_first_word_of_the_command(cluster: Server) -> None:
    container = shell("second", command=["/not/run", 'echo "$0 $1"; echo error >&2; exit 3', "first"])
    assert output(cluster, pod(container)) == "first second\nerror\n"
    found = cluster.get("Pod", "app")["status"]
    assert (found["phase"], found["containerStatuses"][0]["state"]["terminated"]["exitCode"]) == ("Failed", 3)
    assert cluster.simulation.last_output() == [
        "pod default/app container main exited with 3\n    first second\n    error"
    ]


def test_crash_loop_backs_off_on_the_clock(cluster: Server) -> None:
    cluster.apply(pod(shell("cat /proc/sys/kernel/random/uuid; exit 1"), restartPolicy="Always"))
    for restarts in (1, 2):
        found = container_status(cluster, lambda it, n=restarts: "waiting" in it["state"] and it["restartCount"] == n)
        assert (found["state"]["waiting"]["reason"], found["ready"]) == ("CrashLoopBackOff", False)
        assert log(cluster, query="previous=true") == log(cluster) != ""
        cluster.simulation.advance(10)


def test_job_fails_or_completes_with_its_program(cluster: Server) -> None:
    for name, script in (("good", "true"), ("bad", "false")):
        template = {"spec": pod(shell(script), restartPolicy="OnFailure")["spec"]}
        cluster.apply(resource("Job", name, "batch/v1", spec={"template": template, "backoffLimit": 1}))
    cluster.wait_for("Job", "good", "Complete")
    cluster.wait_for("Job", "bad", "Failed")
    assert cluster.simulation.gaps() == []


def test_failed_init_container_stops_the_pod(cluster: Server) -> None:
    assert output(cluster, pod(shell("echo ran"), initContainers=[shell("exit 4", "first")])) == ""
    assert cluster.get("Pod", "app")["status"]["phase"] == "Failed"


def test_sidecar_is_stopped_after_the_job(cluster: Server) -> None:
    output(cluster, pod(shell("true"), initContainers=[shell(FOREVER, "side", restartPolicy="Always")]))
    found = cluster.get("Pod", "app")["status"]
    assert (found["phase"], found["initContainerStatuses"][0]["state"]["terminated"]["exitCode"]) == ("Succeeded", 137)
    assert (found["initContainerStatuses"][0]["restartCount"], cluster.simulation.last_output()) == (0, [])


def test_many_short_programs(cluster: Server) -> None:
    spec = {"template": {"spec": pod(shell("true"))["spec"]}, "completions": 25, "parallelism": 25, "backoffLimit": 0}
    cluster.apply(resource("Job", "many", "batch/v1", spec=spec))
    cluster.wait_for("Job", "many", "Complete")


@pytest.mark.parametrize(("trap", "grace", "exit_code"), [("echo bye; exit 0", 600, 0), ("echo bye", 2, 137)])
def test_graceful_termination(cluster: Server, trap: str, grace: int, exit_code: int) -> None:
    obj = pod(shell(f"trap '{trap}' TERM; echo up; {FOREVER}"), terminationGracePeriodSeconds=grace)
    obj["metadata"]["finalizers"] = ["example.com/keep"]
    cluster.apply(obj)
    wait_for_log(cluster, "up")
    cluster.delete("Pod", "app")
    assert (
        container_status(cluster, lambda it: it["state"]["terminated"])["state"]["terminated"]["exitCode"] == exit_code
    )
    assert log(cluster) == "up\nbye\n"


def test_new_image_restarts_the_program(cluster: Server) -> None:
    cluster.apply(pod(shell(f"cat /proc/sys/kernel/random/uuid; {FOREVER}"), restartPolicy="Always"))
    first = wait_until(lambda: log(cluster))
    cluster.patch("Pod", "app", [{"op": "replace", "path": "/spec/containers/0/image", "value": "shell:2"}])
    container_status(cluster, lambda status: status["restartCount"] == 1 and status["ready"])
    assert log(cluster, query="previous=true") == first != wait_until(lambda: log(cluster))


@pytest.mark.parametrize("sort", ["readiness", "liveness"])
def test_probes(cluster: Server, sort: str) -> None:
    probe = {"httpGet": {"port": 80}, "periodSeconds": 1, "failureThreshold": 1, "timeoutSeconds": 60}
    container = shell(SERVE, image="python:3", volumeMounts=[{"name": "a", "mountPath": "/config"}])
    container |= {f"{sort}Probe": probe, "startupProbe": {"tcpSocket": {"port": 80}, "failureThreshold": 60}}
    cluster.apply(resource("ConfigMap", "a", data={"code": "200"}))
    cluster.apply(pod(container, restartPolicy="Always", volumes=[{"name": "a", "configMap": {"name": "a"}}]))
    assert container_status(cluster, lambda status: status["ready"])["restartCount"] == 0
    cluster.apply(resource("ConfigMap", "a", data={"code": "500"}))
    container_status(cluster, lambda status: status["restartCount"] if sort == "liveness" else not status["ready"])
    message = f"{sort.title()} probe failed: HTTP probe failed with statuscode: 500"
    wait_until(lambda: message in event_messages(cluster))


def test_exec_probe_runs_in_the_container(cluster: Server) -> None:
    probe = {"exec": {"command": ["/image/bin/sh", "-c", "test -e /tmp/$FILE -a -e /tmp/$(FILE)"]}, "periodSeconds": 1}
    hook = {"postStart": {"exec": {"command": ["sh", "-c", "sleep 0.3; touch /tmp/hooked"]}}}
    variables = [{"name": "FILE", "value": "hooked"}]
    cluster.apply(pod(shell(FOREVER, readinessProbe=probe, lifecycle=hook, env=variables), "good"))
    cluster.apply(pod(shell(FOREVER, readinessProbe=probe, env=variables), "bad"))
    cluster.wait_for("Pod", "good", "Ready")
    wait_until(lambda: "Readiness probe failed: " in event_messages(cluster))
    cluster.wait_for("Pod", "bad", "Ready=False")
    assert cluster.simulation.gaps() == []


def test_rule_takes_precedence_over_the_command_of_a_probe(cluster: Server) -> None:
    cluster.simulation.exec(lambda _: 0, command=["pg_isready"])
    cluster.apply(pod(shell(FOREVER, readinessProbe={"exec": {"command": ["pg_isready", "--no-such-option"]}})))
    assert cluster.wait_for("Pod", "app", "Ready")["status"]["phase"] == "Running"


def test_unexpected_error_in_a_probe_is_logged(
    cluster: Server, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    async def perform(*_: object) -> None:
        raise KeyError("planted")

    monkeypatch.setattr("crdkit.simulation.programs.containers.actions.perform", perform)
    cluster.apply(pod(shell(FOREVER, readinessProbe={"tcpSocket": {"port": 80}})))
    wait_until(lambda: "planted" in caplog.text)
    assert container_status(cluster, bool)["ready"] is False


def test_failed_post_start_hook_stops_the_program(cluster: Server) -> None:
    cluster.apply(pod(shell(FOREVER, lifecycle={"postStart": {"exec": {"command": ["false"]}}})))
    found = container_status(cluster, lambda status: status["state"]["terminated"])
    assert found["state"]["terminated"]["exitCode"] == 137
    wait_until(lambda: "PostStartHook failed" in event_messages(cluster))


def test_post_start_hook_holds_back_the_next_container(cluster: Server) -> None:
    mounts = [{"name": "scratch", "mountPath": "/data"}]
    hook = {"postStart": {"exec": {"command": ["sh", "-c", "sleep 0.3; echo hook > /data/file"]}}}
    containers = [
        shell(FOREVER, "proxy", lifecycle=hook, volumeMounts=mounts),
        shell("cat /data/file", volumeMounts=mounts),
    ]
    cluster.apply(pod({}, containers=containers, volumes=[SCRATCH]))
    assert wait_until(lambda: log(cluster, query="container=main")) == "hook\n"


def test_status_of_the_response_to_a_hook_is_ignored(cluster: Server) -> None:
    server = shell("import http.server as s; s.HTTPServer(('', 80), s.BaseHTTPRequestHandler).serve_forever()", "side")
    server |= {"image": "python:3", "restartPolicy": "Always", "startupProbe": {"tcpSocket": {"port": 80}}}
    cluster.apply(pod(shell(FOREVER, lifecycle={"postStart": {"httpGet": {"port": 80}}}), initContainers=[server]))
    cluster.wait_for("Pod", "app", "Ready")
    assert "501" in log(cluster, query="container=side")


def test_ephemeral_container_is_not_restarted(cluster: Server) -> None:
    cluster.apply(pod(shell(FOREVER), restartPolicy="Always"))
    patch = {"spec": {"ephemeralContainers": [shell("exit 1", "debug")]}}
    cluster.request("PATCH", "/api/v1/namespaces/default/pods/app/ephemeralcontainers", patch)
    found = cluster.wait_for(
        "Pod", "app", lambda obj: obj["status"]["ephemeralContainerStatuses"][0]["state"]["terminated"]
    )
    assert found["status"]["ephemeralContainerStatuses"][0]["restartCount"] == 0


def test_pre_stop_hook_runs_before_the_signal(cluster: Server) -> None:
    hook = {"preStop": {"exec": {"command": ["sh", "-c", "sleep 0.2; echo hook > /tmp/file"]}}}
    obj = pod(
        shell(f"trap 'cat /tmp/file; exit' TERM; echo up; {FOREVER}", lifecycle=hook), terminationGracePeriodSeconds=60
    )
    obj["metadata"]["finalizers"] = ["example.com/keep"]
    cluster.apply(obj)
    wait_for_log(cluster, "up")
    cluster.delete("Pod", "app")
    wait_for_log(cluster, "up\nhook\n")


@pytest.mark.parametrize(
    ("script", "policy", "message"),
    [
        ("echo why > /dev/termination-log; echo log", "FallbackToLogsOnError", "why\n"),
        ("echo log; exit 1", "FallbackToLogsOnError", "log\n"),
        ("echo log; exit 1", "File", None),
    ],
)
def test_termination_message(cluster: Server, script: str, policy: str, message: str | None) -> None:
    output(cluster, pod(shell(script, terminationMessagePolicy=policy)))
    assert container_status(cluster, bool)["state"]["terminated"].get("message") == message


def test_init_container_runs_before_a_later_one_needs_its_secret(cluster: Server) -> None:
    variable = {"name": "A", "valueFrom": {"secretKeyRef": {"name": "later", "key": "a"}}}
    cluster.apply(pod(shell("echo $A", env=[variable]), initContainers=[shell("echo first", "first")]))
    wait_until(lambda: log(cluster, query="container=first") == "first\n")
    cluster.apply(resource("Secret", "later", stringData={"a": "value"}))
    wait_until(lambda: log(cluster, query="container=main") == "value\n")


@pytest.mark.parametrize(
    ("image", "reason"),
    [
        ("ko://example.com/cmd/Main", None),
        ("ko://example.org/cmd/other", "InvalidImageName"),
        ("shell:", "InvalidImageName"),
    ],
)
def test_only_a_ko_image_with_a_program_may_be_malformed(cluster: Server, image: str, reason: str | None) -> None:
    cluster.apply(pod(shell(FOREVER, image=image)))
    container_status(cluster, lambda status: status["state"].get("waiting", {}).get("reason") == reason)


def test_pattern_can_select_a_container(cluster: Server) -> None:
    container = shell("echo ran", "chosen", image="shared:1")
    first = container | {"name": "first", "args": ["exit 1"]}
    cluster.apply(pod(container, initContainers=[first]))
    wait_until(lambda: log(cluster, query="container=chosen") == "ran\n")


def test_only_a_rule_that_names_a_container_replaces_its_program(cluster: Server) -> None:
    cluster.simulation.behave("succeed", container="first")
    cluster.simulation.behave("succeed", image="shell:*")
    cluster.apply(pod(shell("echo ran"), initContainers=[shell("exit 1", "first")]))
    wait_until(lambda: log(cluster, query="container=main") == "ran\n")


def event_messages(cluster: Server) -> list[str]:
    return [event["message"] for event in cluster.list("Event")]


def test_log_is_bounded(cluster: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.simulation.programs.containers.output.MAX_LOG_BYTES", 200_000)
    found = output(cluster, pod(shell("seq 200000")))
    assert len(found) < 200_000
    assert found.endswith("\n200000\n")
    assert log(cluster, query="tailLines=2") == "199999\n200000\n"


@pytest.mark.parametrize("shape", ["pods", "containers"])
def test_number_of_programs_is_bounded(cluster: Server, monkeypatch: pytest.MonkeyPatch, shape: str) -> None:
    def running() -> int:
        cluster.simulation.advance(0)
        statuses = [each for found in cluster.list("Pod") for each in found["status"]["containerStatuses"]]
        return sum("running" in each["state"] for each in statuses)

    monkeypatch.setattr("crdkit.simulation.programs.kubelet.MAX_PROGRAMS", 2)
    if shape == "pods":
        cluster.apply([pod(shell(FOREVER), name) for name in "abc"])
    else:
        cluster.apply([pod(shell(FOREVER), "a"), pod({}, "b", containers=[shell(FOREVER, name) for name in "bc"])])
    wait_until(lambda: running() == 2)
    assert "programs is not simulated" in cluster.simulation.gaps()[0]
    cluster.delete("Pod", "a")
    cluster.wait_for_deletion("Pod", "a")
    wait_until(lambda: running() == 2)


def is_daemon(process: psutil.Process) -> bool:
    with suppress(psutil.NoSuchProcess):
        return process.cmdline() == ["sleep", "601"]
    return False


def test_program_cannot_signal_other_processes(cluster: Server) -> None:
    assert "No such process" in output(cluster, pod(shell(f"kill -0 {os.getpid()}")))


def test_reset_stops_every_process(cluster: Server) -> None:
    cluster.apply(pod(shell(f"trap '' TERM; (trap - TERM; setsid sleep 601 &); {FOREVER}")))
    (daemon,) = wait_until(lambda: [child for child in psutil.Process().children(recursive=True) if is_daemon(child)])
    cluster.reset()
    assert not daemon.is_running()
    assert not [child for child in psutil.Process().children() if "supervision" in " ".join(child.cmdline())]


def test_other_pods_are_simulated_on_a_whole_cluster(cluster: Server) -> None:
    cluster.apply(pod(shell("exit 1", image="other:1"), restartPolicy="Always"))
    cluster.wait_for("Pod", "app", "Ready")
    assert cluster.get("StorageClass", "standard")["provisioner"] == "disk.crdkit.io"


def test_advancing_the_clock_ends_a_grace_period(cluster: Server) -> None:
    cluster.apply(pod(shell(FOREVER), terminationGracePeriodSeconds=3600))
    container_status(cluster, lambda status: status["ready"])
    cluster.delete("Pod", "app")
    cluster.simulation.advance(3600)
    cluster.wait_for_deletion("Pod", "app")


@pytest.mark.parametrize("cause", ["deletion", "deadline"])
def test_exit_of_a_stopped_program_is_reported_after_the_startup_time(
    cluster: Server, monkeypatch: pytest.MonkeyPatch, cause: str
) -> None:
    kubelet = cluster._backend.simulation.cluster().kubelet
    monkeypatch.setattr(kubelet, "startup_seconds", 600)
    obj = pod(shell(f"trap 'exit 2' TERM; echo up; {FOREVER}"), activeDeadlineSeconds=3600)
    obj["metadata"]["finalizers"] = ["example.com/keep"]
    cluster.apply(obj)
    wait_for_log(cluster, "up")
    container_status(cluster, lambda status: status["ready"])
    running = cluster.get("Pod", "app")["status"]
    if cause == "deletion":
        cluster.delete("Pod", "app")
    else:
        cluster.simulation.advance(3601)
    wait_until(lambda: not cluster._backend.call(kubelet.sandboxes.running))
    cluster.simulation.advance(300)
    assert cluster.get("Pod", "app")["status"] == running
    cluster.simulation.advance(300)
    found = container_status(cluster, lambda status: "terminated" in status["state"])
    assert found["state"]["terminated"]["exitCode"] == 2


def test_failed_hook_is_reported_before_the_program_has_exited(cluster: Server) -> None:
    container = shell(FOREVER, lifecycle={"postStart": {"exec": {"command": ["false"]}}})
    cluster.apply(pod(container, terminationGracePeriodSeconds=3600))
    report = "pod default/app container main was stopped. The postStart hook failed: the command exited with 1"
    wait_until(lambda: report in cluster.simulation.last_output(running=False))
