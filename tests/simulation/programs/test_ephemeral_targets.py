"""An ephemeral container with ``targetContainerName`` shares the PID namespace of its target."""

import pytest

from crdkit.testing import Server
from tests.support.simulation.programs import Object, log, pod, shell, wait_for_log

pytestmark = pytest.mark.slow

TARGET = "echo private > /tmp/marker; trap exit TERM; echo started; sleep 600 & wait"


def debug(cluster: Server, script: str, **fields: object) -> None:
    patch = {"spec": {"ephemeralContainers": [shell(script, "debug", **fields)]}}
    cluster.request("PATCH", "/api/v1/namespaces/default/pods/app/ephemeralcontainers", patch)


def state_of(obj: Object) -> Object:
    return obj["status"]["ephemeralContainerStatuses"][0]["state"]


def exit_code(cluster: Server) -> int:
    return state_of(cluster.wait_for("Pod", "app", lambda obj: state_of(obj)["terminated"]))["terminated"]["exitCode"]


@pytest.mark.parametrize(
    ("user", "target", "expected"), [(0, "main", "private\n"), (7, "main", "private\n"), (0, "", "")]
)
def test_only_a_target_is_visible(cluster: Server, user: int, target: str, expected: str) -> None:
    cluster.apply(pod(shell(TARGET), securityContext={"runAsUser": user}))
    wait_for_log(cluster, "started")
    debug(cluster, "cat /tmp/marker /proc/1/root/tmp/marker 2> /dev/null; exit 3", targetContainerName=target)
    assert (exit_code(cluster), log(cluster, query="container=debug")) == (3, expected)


def test_background_processes_end_with_the_container_and_the_target_does_not(cluster: Server) -> None:
    cluster.apply(pod(shell(TARGET)))
    wait_for_log(cluster, "started")
    script = "setsid sleep 600 & grep -q 'start[e]d' /proc/1/cmdline"
    debug(cluster, script, targetContainerName="main", securityContext={"runAsUser": 7})
    assert exit_code(cluster) == 0
    assert "running" in cluster.get("Pod", "app")["status"]["containerStatuses"][0]["state"]


def test_container_can_signal_its_target_and_ends_with_it(cluster: Server) -> None:
    cluster.apply(pod(shell(TARGET), restartPolicy="Always"))
    wait_for_log(cluster, "started")
    debug(cluster, "kill 1; exec sleep 600", targetContainerName="main")
    assert exit_code(cluster) == 137


def test_container_waits_for_its_target(cluster: Server) -> None:
    cluster.apply(pod(shell(TARGET), initContainers=[shell("sleep 600", "first")]))
    debug(cluster, "true", targetContainerName="main")
    found = cluster.wait_for("Pod", "app", lambda obj: state_of(obj)["waiting"]["message"])
    assert state_of(found)["waiting"]["message"] == "unable to find target container main"
