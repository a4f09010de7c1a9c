"""The decisions of the StatefulSet controller."""

import pytest

from crdkit.apimachinery.meta.version import V1_36, V1_37, KubeVersion
from crdkit.simulation.controllers.stateful_sets import PodChanges, build_claims, next_changes, status_of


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


def test_recreate_creates_no_pod_until_the_old_ones_are_gone() -> None:
    spec = {"replicas": 3, "podManagementPolicy": "Parallel", "updateStrategy": {"type": "Recreate"}}
    running = {"metadata": {"labels": {"controller-revision-hash": "old"}}, "status": {"phase": "Running"}}
    stopping = running | {"metadata": running["metadata"] | {"deletionTimestamp": "2020-01-01T00:00:00Z"}}
    assert next_changes({"spec": spec}, {0: running, 1: stopping}, "new", 0) == PodChanges(delete=[running])
    assert not any(next_changes({"spec": spec}, {1: stopping}, "new", 0))
    assert list(next_changes({"spec": spec}, {}, "new", 0).create) == [0, 1, 2]
