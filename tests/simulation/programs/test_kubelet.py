"""The lifecycle of pods whose containers are programs."""

from __future__ import annotations

import psutil
import pytest

from crdkit.testing import Rejected, Server
from tests.simulation.programs.conftest import (
    FOREVER,
    WEBHOOK,
    container_status,
    log,
    operator_with_sample,
    output,
    pod,
    resource,
    shell,
    wait_for_log,
)
from tests.support.waiting import wait_until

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
    cluster.apply(pod(shell("echo $$$$; exit 1"), restartPolicy="Always"))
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
    assert (found["phase"], found["initContainerStatuses"][0]["state"]["terminated"]["exitCode"]) == ("Succeeded", 143)
    assert (found["initContainerStatuses"][0]["restartCount"], cluster.simulation.last_output()) == (0, [])


def test_many_short_programs(cluster: Server) -> None:
    spec = {"template": {"spec": pod(shell("true"))["spec"]}, "completions": 25, "parallelism": 25, "backoffLimit": 0}
    cluster.apply(resource("Job", "many", "batch/v1", spec=spec))
    cluster.wait_for("Job", "many", "Complete")


def test_waiting_for_webhooks_outlasts_exits_on_purpose(cluster: Server) -> None:
    manifests = operator_with_sample()
    spec = manifests[4]["spec"]["template"]["spec"]
    script = f"echo >> $HOME/runs; [ $(wc -l < $HOME/runs) -lt 3 ] || exec {WEBHOOK} --certificates=/certs --port=9443"
    spec["containers"][0] |= {"image": "shell:1", "command": ["sh"], "args": [script]}
    with pytest.raises(Rejected, match="rejected with"):
        cluster.apply(manifests)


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
    cluster.apply(pod(shell(f"echo $$$$; {FOREVER}"), restartPolicy="Always"))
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
    wait_until(lambda: message in [event["message"] for event in cluster.list("Event")])


def test_exec_probe_runs_nothing(cluster: Server, tmp_path) -> None:
    action = {"exec": {"command": ["touch", str(tmp_path / "ran")]}}
    cluster.apply(pod(shell(FOREVER, readinessProbe=action, lifecycle={"postStart": action})))
    cluster.wait_for("Pod", "app", "Ready")
    assert "exec probe" in cluster.simulation.gaps()[0]
    assert not (tmp_path / "ran").exists()


def test_log_is_bounded(cluster: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.simulation.programs.process.MAX_LOG_BYTES", 200_000)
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
    assert running() == 2
    assert "programs is not simulated" in cluster.simulation.gaps()[0]
    cluster.delete("Pod", "a")
    cluster.wait_for_deletion("Pod", "a")
    wait_until(lambda: running() == 2)


def test_reset_stops_every_process(cluster: Server) -> None:
    cluster.apply(pod(shell(f"trap '' TERM; (trap - TERM; setsid sleep 600 & echo $!); {FOREVER}")))
    daemon = int(wait_until(lambda: log(cluster)))
    cluster.reset()
    assert not psutil.pid_exists(daemon)
    assert not [child for child in psutil.Process().children() if "supervision" in " ".join(child.cmdline())]


def test_other_pods_are_simulated_on_a_whole_cluster(cluster: Server) -> None:
    cluster.apply(pod(shell("exit 1", image="other:1"), restartPolicy="Always"))
    cluster.wait_for("Pod", "app", "Ready")
    assert cluster.get("StorageClass", "standard")["provisioner"] == "disk.crdkit.io"
