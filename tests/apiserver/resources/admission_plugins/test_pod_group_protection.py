"""The PodGroupProtection plugin."""

from crdkit.apimachinery.meta.version import V1_38
from tests.support.apiserver.objects import Objects
from tests.support.apiserver.pod_groups import BASIC, with_pod_groups
from tests.support.apiserver.registry import running


async def test_a_new_pod_group_gets_the_finalizer():
    async with running(with_pod_groups(V1_38)) as registry:
        group = await Objects(registry).create("PodGroup", spec=BASIC)
    assert group["metadata"]["finalizers"] == ["scheduling.k8s.io/podgroup-protection"]
