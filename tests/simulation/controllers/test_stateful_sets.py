"""The decisions of the StatefulSet controller."""

import pytest

from crdkit.apimachinery.meta.version import V1_36, V1_37, KubeVersion
from crdkit.simulation.controllers.pod_groups import PodGroups
from crdkit.simulation.controllers.stateful_sets import PodChanges, build_claims, membership, next_changes, status_of


def stateful_set(**spec):
    spec = {"selector": {}, "template": {"metadata": {}}} | spec
    return {"metadata": {"name": "db", "generation": 2}, "spec": spec, "status": {}}


def pod(ordinal, revision, *, is_ready=False, **metadata):
    ready = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": "2020-01-01T00:00:00Z"}
    metadata |= {"name": f"db-{ordinal}", "resourceVersion": "1", "labels": {"controller-revision-hash": revision}}
    return {"metadata": metadata, "status": {"phase": "Running", "conditions": [ready]}}


def changes(owner, *pods):
    return next_changes(owner, PodGroups(owner, pods, membership), "new", 0)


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
    owner = stateful_set(replicas=1, updateStrategy={"type": "OnDelete"})
    status = status_of(owner, PodGroups(owner, [pod(0, "new", is_ready=True)], membership), "old", "new", 0, kube=kube)
    assert (status["currentRevision"], status["updateRevision"]) == (current, "new")


def test_recreate_creates_no_pod_until_the_old_ones_are_gone() -> None:
    owner = stateful_set(replicas=3, podManagementPolicy="Parallel", updateStrategy={"type": "Recreate"})
    running, stopping = pod(0, "old"), pod(1, "old", deletionTimestamp="2020-01-01T00:00:00Z")
    assert changes(owner, running, stopping) == PodChanges(delete=[running])
    assert not any(changes(owner, stopping))
    assert list(changes(owner).create) == [0, 1, 2]
