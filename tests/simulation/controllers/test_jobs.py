"""The differences between the Job controllers of Kubernetes releases. The recorded scenarios cover the rest."""

import pytest

from crdkit.testing import Server

pytestmark = pytest.mark.slow

JOB = """
apiVersion: batch/v1
kind: Job
metadata: {name: work}
spec:
  suspend: %s
  template:
    spec: {restartPolicy: Never, nodeSelector: {absent: label}, containers: [{name: work, image: work}]}
"""


@pytest.mark.parametrize(("kube", "keeps_start_time"), [("1.35", True), ("1.36", False)])
def test_suspending_a_job_clears_its_start_time(kube: str, keeps_start_time: bool) -> None:
    with Server(kube_version=kube, simulate=True) as server:
        for suspend in ("false", "true"):
            server.apply(JOB % suspend)
            server.simulation.advance(2)
        status = server.get("Job", "work")["status"]
    assert [condition["type"] for condition in status["conditions"]] == ["Suspended"]
    assert ("startTime" in status) == keeps_start_time
