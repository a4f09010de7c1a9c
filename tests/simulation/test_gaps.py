"""The simulation reports what it does not simulate, and stays within its limits."""

import re
from pathlib import Path

import pytest

from crdkit.simulation import reconciler
from crdkit.simulation.gaps import GAPS
from crdkit.testing import Server
from tests.support.simulation.cluster import conditions, messages, start

pytestmark = pytest.mark.slow

REFERENCE = Path(__file__).parents[2] / "docs/reference/simulation.md"
SPREAD = {"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "DoNotSchedule"}


def test_reference_lists_exactly_the_gaps() -> None:
    section = REFERENCE.read_text().partition("## What is not simulated")[2].partition("\n## ")[0]
    rows = re.findall(r"^\| (.+?) \| (.+?) \|$", section, re.MULTILINE)[1:]
    assert [(feature, consequence.lower()) for feature, consequence in rows] == [
        (gap.feature, gap.consequence.lower()) for gap in GAPS
    ]


def test_workload_gets_one_event_for_all_its_pods(cluster: Server) -> None:
    start(cluster, "Deployment/web", {"topologySpreadConstraints": [SPREAD]}, spec={"replicas": 3})
    message = "A hard topology spread constraint is not simulated: the scheduler ignores it"
    assert messages(cluster, "NotSimulated") == [message]
    assert cluster.simulation.gaps() == [f"Deployment web: {message}"]
    cluster.reset()
    assert cluster.simulation.gaps() == []


def test_pod_that_would_preempt_others_is_reported(cluster: Server) -> None:
    pod = {"priorityClassName": "system-node-critical", "container": {"resources": {"requests": {"cpu": "99"}}}}
    start(cluster, "Pod/urgent", pod)
    assert "Preemption is not simulated" in cluster.simulation.gaps()[0]


def test_objects_stop_at_the_size_limit_and_with_their_owner(cluster: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(reconciler, "MAX_BYTES_PER_KIND", 20_000)
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "storageClassName": ""}
    templates = [{"metadata": {"name": f"c{number}"}, "spec": claim} for number in range(100)]
    spec = {"replicas": 2**31 - 1, "podManagementPolicy": "Parallel", "volumeClaimTemplates": templates}
    start(cluster, "StatefulSet/db", spec=spec)
    start(cluster, "ReplicaSet/web", spec={"replicas": 2**31 - 1})
    assert len(cluster.list("PersistentVolumeClaim")) < 64
    assert len(cluster.list("Pod")) < 64
    assert conditions(cluster, "ReplicaSet/web")["ReplicaFailure"] == "True/NotSimulated"
    (too_many,) = (gap for gap in cluster.simulation.gaps() if "more than 2,000 pods" in gap)
    assert too_many.startswith("StatefulSet db, ReplicaSet web: ")
    assert any("creates no more persistentvolumeclaims" in gap for gap in cluster.simulation.gaps())
