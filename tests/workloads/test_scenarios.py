"""Replay the scenarios that were recorded from the real controllers and scheduler against the simulation.

The simulation's clock stands in for the time that the real ones needed, so no result depends on timing.
"""

import json
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest

from crdkit.apiserver.storage.types import Event
from crdkit.simulation.gaps import COMPLETION
from crdkit.simulation.objects import POD
from crdkit.testing import Server
from scripts.support.waiting import wait_until
from scripts.workloads.client import ApiError, Object, ObjectClient
from scripts.workloads.projection import Snapshot
from scripts.workloads.run import Scenario, load
from scripts.workloads.steps import Stage

SCENARIOS = list(load(Path(__file__).with_name("scenarios")))
SETTLING_SECONDS = 2


class InProcessClient(ObjectClient):
    """Sends a scenario's requests to a test server without the network, and keeps the history of its pods."""

    def __init__(self, server: Server) -> None:
        self._server = server
        self.pod_events: list[Event] = []
        cache = server._backend.server.registry.cache
        server._backend.call(cache.subscribe, POD.prefix, self.pod_events.append)

    def request(self, method: str, path: str, body: Any = None, content_type: str = "application/json") -> Object:
        code, response = self._server.request(method, path, body, content_type=content_type)
        if code >= 400:
            raise ApiError(code, response["message"])
        return response

    def watch(self, kind: str, namespace: str, after: str, seconds: int) -> Iterator[tuple[str, Object]]:
        for event in [event for event in self.pod_events if event.revision > int(after)]:
            change = "DELETED" if not event.value else "MODIFIED" if event.previous else "ADDED"
            yield change, json.loads(event.value or event.previous.value)


@pytest.fixture(scope="module")
def cluster() -> Iterator[tuple[Server, InProcessClient]]:
    with Server(kube_version="1.38.0", simulate=True, tls=False) as server:
        yield server, InProcessClient(server)


def reach(stage: Stage, checkpoint: Object, last: Snapshot, expected: list[str]) -> Snapshot:
    """Wait until the state is the recorded one. Only the retry of a rejected request can take real time."""

    def project() -> tuple[Snapshot, list[str]]:
        snapshot = Snapshot(stage.client, stage.namespace, stage.created, last.uids())
        return snapshot, snapshot.project(checkpoint, last.resource_version)

    with suppress(AssertionError):  # The comparison below shows the difference.
        wait_until(lambda: project()[1] == expected)
    snapshot, lines = project()
    assert lines == expected, checkpoint["check"]
    return snapshot


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda scenario: scenario.name)
def test_scenario(scenario: Scenario, cluster: tuple[Server, InProcessClient]) -> None:
    server, client = cluster
    server.reset()
    client.pod_events.clear()
    stage = Stage(client)
    stage.open()
    defaults = {key: scenario.document[key] for key in ("compare", "fields") if key in scenario.document}
    last = Snapshot(client, stage.namespace, stage.created, set())
    for step in scenario.document["steps"]:
        if title := step.get("check"):
            server.simulation.advance(step.get("takes", 0) + SETTLING_SECONDS)
            last = reach(stage, defaults | step, last, scenario.recording[title])
        elif "sleep" in step:
            server.simulation.advance(step["sleep"])
        else:
            stage.perform(step)
    revision = server.request("GET", "/api/v1/pods").body["metadata"]["resourceVersion"]
    server.simulation.advance(SETTLING_SECONDS)
    assert server.request("GET", "/api/v1/pods").body["metadata"]["resourceVersion"] == revision, "it has not settled"
    unavoidable = (COMPLETION.feature, "Scaling by metrics")  # The recorded cluster had no programs or metrics either.
    assert [gap for gap in server.simulation.gaps() if not any(feature in gap for feature in unavoidable)] == []
