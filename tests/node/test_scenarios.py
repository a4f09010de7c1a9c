"""Replay the scenarios that were recorded from a real kubelet, with programs in place of the containers."""

from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

import pytest

from crdkit.testing import Server
from scripts.node.run import Scenario, difference, load, play
from scripts.support import ROOT
from scripts.workloads.client import ObjectClient
from tests.support.programs import require_user_namespaces

SCENARIOS = list(load())
JOBS = 14
"""The scenarios mostly wait, and together they stay below the limit on programs."""
ATTEMPTS = 3
"""Scenarios run in real time. On a busy machine, a probe can time out, or a pod be deleted before it has started."""
DIFFERENCES = {
    "pods/working-directory": "without a workingDir, a program starts in crdkit's directory instead of /",
    "starts/probe-with-a-long-period": "a failure before a probe's first period is not reported",
    "starts/rejected-and-deleted": "the status of a rejected pod does not change when the pod is deleted",
}
pytestmark = [pytest.mark.slow, pytest.mark.xdist_group("node"), pytest.mark.timeout(600)]


def replay(client: ObjectClient, scenario: Scenario) -> str:
    """Run a scenario, and return how it differs from its recording."""
    for _ in range(1 if scenario.name in DIFFERENCES else ATTEMPTS):
        lines = difference(scenario.recording, play(client, scenario))
        if not lines:
            break
    return lines


@pytest.fixture(scope="module")
def runs(request: pytest.FixtureRequest) -> Iterator[dict[str, Future[str]]]:
    """Start the scenarios that have been selected, and provide their differences by name."""
    require_user_namespaces()
    selected = [item.callspec.params["scenario"] for item in request.session.items if item.module is request.module]
    entrypoint = [str(ROOT / "scripts/node/entrypoint.sh")]
    programs = {"busybox:*": entrypoint, "app:*": entrypoint}
    with Server(kube_version="1.34.3", exec=programs) as server, ThreadPoolExecutor(JOBS) as pool:
        client = ObjectClient(Path(server.kubeconfig))
        yield {scenario.name: pool.submit(replay, client, scenario) for scenario in selected}
        pool.shutdown(cancel_futures=True)


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda scenario: scenario.name)
def test_scenario(scenario: Scenario, runs: dict[str, Future[str]]) -> None:
    lines = runs[scenario.name].result()
    if scenario.name in DIFFERENCES:
        assert lines, "the scenario matches, so remove it from DIFFERENCES"
        pytest.xfail(DIFFERENCES[scenario.name])
    assert not lines, lines
