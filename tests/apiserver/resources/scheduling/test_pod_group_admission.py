"""The admission plugins that act on pod groups."""

import pytest

from crdkit.apimachinery.meta.version import V1_37, V1_38
from tests.support.apiserver.objects import Objects
from tests.support.apiserver.pod_groups import BASIC, with_pod_groups


@pytest.mark.parametrize(
    ("kube", "preemption"), [(with_pod_groups(V1_37), None), (with_pod_groups(V1_38), "PreemptLowerPriority")]
)
async def test_a_group_gets_a_priority_and_a_finalizer(objects: Objects, preemption: str | None) -> None:
    group = await objects.create("PodGroup", spec=BASIC)
    assert (group["spec"]["priority"], group["spec"].get("preemptionPolicy")) == (0, preemption)
    assert group["metadata"]["finalizers"] == ["scheduling.k8s.io/podgroup-protection"]
    response = await objects.dry_run("PodGroup", spec=BASIC | {"priority": 1})
    assert "priority set in the pod group (1) must match the priority computed (0)" in response.message
