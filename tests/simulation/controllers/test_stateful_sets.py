"""The decisions of the StatefulSet controller."""

from __future__ import annotations

import pytest

from crdkit.apimachinery.meta.version import V1_36, V1_37, KubeVersion
from crdkit.simulation.controllers.stateful_sets import build_claims, status_of


def test_a_claim_has_the_owners_and_finalizers_of_its_template() -> None:
    inherited = {
        "ownerReferences": [{"kind": "Database", "name": "db", "uid": "1"}],
        "finalizers": ["example.com/keep"],
    }
    spec = {"selector": {}, "volumeClaimTemplates": [{"metadata": {"name": "data"} | inherited, "spec": {}}]}
    (claim,) = build_claims({"metadata": {"name": "db", "namespace": "default"}, "spec": spec}, 0)
    assert inherited.items() <= claim["metadata"].items()


@pytest.mark.parametrize(("kube", "current"), [(V1_36, "old"), (V1_37, "new")])
def test_current_revision_after_an_update_on_delete(kube: KubeVersion, current: str) -> None:
    spec = {"replicas": 1, "updateStrategy": {"type": "OnDelete"}}
    ready = {"type": "Ready", "status": "True", "lastTransitionTime": "2020-01-01T00:00:00Z"}
    pod = {
        "metadata": {"labels": {"controller-revision-hash": "new"}},
        "status": {"phase": "Running", "conditions": [ready]},
    }
    status = status_of({"metadata": {"generation": 2}, "spec": spec, "status": {}}, [pod], "old", "new", 0, kube=kube)
    assert (status["currentRevision"], status["updateRevision"]) == (current, "new")
