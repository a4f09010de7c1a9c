"""Simulated containers take the steps, and get the statuses and Events, that tests/node shows for programs."""

from typing import Any

import pytest

from crdkit.simulation.kubelet import lifecycle
from crdkit.testing import Server
from scripts.node.projection import project_events
from tests.support.simulation.cluster import conditions, start, status

pytestmark = pytest.mark.slow

KEPT = {"finalizers": ["example.com/keep"]}
INIT = {"initContainers": [{"name": "init", "image": "init:1"}]}


def events(cluster: Server) -> set[str]:
    return {line for line in project_events(cluster.list("Event")) if "Scheduled" not in line}


def states(cluster: Server, field: str = "containerStatuses") -> list[dict[str, Any]]:
    return [container["state"] for container in status(cluster, "Pod/web")[field]]


def delete(cluster: Server) -> None:
    cluster.delete("Pod", "web")
    cluster.simulation.advance(0)


def test_events_name_their_container_and_node(cluster: Server) -> None:
    start(cluster, "Pod/web", KEPT, spec={"containers": [{"name": "main", "image": "app"}]})
    delete(cluster)
    assert events(cluster) == {
        'Normal Pulling spec.containers{main} Pulling image "app"',
        (
            'Normal Pulled spec.containers{main} Successfully pulled image "app" in 0s (0s including waiting). '
            "Image size: 0 bytes."
        ),
        "Normal Created spec.containers{main} Created container: main",
        "Normal Started spec.containers{main} Started container main",
        "Normal Killing spec.containers{main} Stopping container main",
    }
    (killing,) = [event for event in cluster.list("Event") if event["reason"] == "Killing"]
    assert killing["source"] == {"component": "kubelet", "host": "crdkit"}


def test_container_that_never_started_has_not_crashed(cluster: Server) -> None:
    start(cluster, "Pod/web", KEPT | {"fate": "pending"})
    delete(cluster)
    message = "The container could not be located when the pod was terminated"
    assert states(cluster) == [{"terminated": {
        "exitCode": 137, "reason": "ContainerStatusUnknown", "message": message, "startedAt": None, "finishedAt": None,
    }}]  # fmt: skip
    assert (status(cluster, "Pod/web")["phase"], events(cluster)) == ("Failed", set())


def test_pod_whose_image_cannot_be_pulled_has_a_sandbox(cluster: Server) -> None:
    start(cluster, "Pod/web", INIT | {"fate": "pending,reason=ImagePullBackOff"})
    assert states(cluster) == [{"waiting": {"reason": "ImagePullBackOff"}}]
    assert conditions(cluster, "Pod/web")["Initialized"] == "True/"
    assert "podIP" in status(cluster, "Pod/web")
    response = cluster.request("GET", "/api/v1/namespaces/default/pods/web/log")
    assert response.body["message"].endswith("is waiting to start: trying and failing to pull image")


def test_sidecar_outlasts_a_container_that_shuts_down_slowly(cluster: Server) -> None:
    sidecar = {"name": "proxy", "image": "proxy:1", "restartPolicy": "Always"}
    start(cluster, "Pod/web", KEPT | {"fate": "running,shutdown=20s", "initContainers": [sidecar]})
    delete(cluster)
    assert [list(state) for state in states(cluster, "initContainerStatuses")] == [["running"]]
    cluster.simulation.advance(21)
    assert states(cluster, "initContainerStatuses")[0]["terminated"]["exitCode"] == 0
    assert status(cluster, "Pod/web")["phase"] == "Succeeded"


def test_each_run_has_its_own_id(cluster: Server) -> None:
    start(cluster, "Pod/web")
    (first,) = status(cluster, "Pod/web")["containerStatuses"]
    cluster.patch("Pod", "web", [{"op": "replace", "path": "/spec/containers/0/image", "value": "app:2"}])
    cluster.simulation.advance(0)
    (second,) = status(cluster, "Pod/web")["containerStatuses"]
    assert second["lastState"]["terminated"]["containerID"] == first["containerID"] != second["containerID"]
    assert second["imageID"] != first["imageID"]


def test_statuses_are_sorted_and_messages_are_not(cluster: Server) -> None:
    start(
        cluster, "Pod/web", {"fate": "unready"}, spec={"containers": [{"name": name, "image": "a:1"} for name in "ba"]}
    )
    found = status(cluster, "Pod/web")
    assert [container["name"] for container in found["containerStatuses"]] == ["a", "b"]
    assert found["conditions"][2]["message"] == "containers with unready status: [b a]"


def test_malformed_image_stops_a_running_container_until_it_is_corrected(cluster: Server) -> None:
    start(cluster, "Pod/web")
    seen = []
    for image in ("App:2", "app:2"):
        cluster.patch("Pod", "web", [{"op": "replace", "path": "/spec/containers/0/image", "value": image}])
        cluster.simulation.advance(0)
        (container,) = status(cluster, "Pod/web")["containerStatuses"]
        seen.append(
            (container["state"].get("waiting", {}).get("reason"), container["ready"], container["restartCount"])
        )
    assert seen == [("InvalidImageName", False, 0), (None, True, 1)]


def test_deadline_takes_effect_one_second_late() -> None:
    pod = {"metadata": {}, "spec": {"activeDeadlineSeconds": 1}, "status": {"startTime": "1970-01-01T00:01:40Z"}}
    assert [lifecycle.is_interrupted(pod, now) for now in (101, 101.9, 102)] == [False, False, True]
