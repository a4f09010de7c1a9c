"""Pod groups and Workloads beyond the recorded cases: deep trees, disabled fields and the controller."""

import pytest

from crdkit.apimachinery.meta.version import V1_37, V1_38
from crdkit.apiserver.controllers.manager import ControllerManager
from crdkit.apiserver.resources.registry import Registry
from tests.support.apiserver.objects import Objects
from tests.support.apiserver.pod_groups import BASIC, with_pod_groups
from tests.support.apiserver.registry import Json

OLD, NEW = map(with_pod_groups, (V1_37, V1_38))
REFERENCE = {"workloadRef": {"workloadName": "a", "templateName": "a"}}


def tree(composites: int, **leaf: Json) -> Json:
    """Return the spec of a Workload with a chain of composite templates above one template of a pod group."""
    spec = {"podGroupTemplates": [{"name": "leaf", **BASIC, **leaf}]}
    for level in range(composites):
        spec = {"compositePodGroupTemplates": [{"name": f"level-{level}", **BASIC, **spec}]}
    return spec


@pytest.mark.parametrize(("kube", "limit"), [(OLD, 4), (NEW, 5)])
async def test_depth_of_a_workload(objects: Objects, limit: int) -> None:
    assert (await objects.dry_run("Workload", spec=tree(limit - 1))).code == 201
    response = await objects.dry_run("Workload", spec=tree(limit))
    assert response.message.endswith(f"maximum template hierarchy depth is {limit}")


@pytest.mark.parametrize("kube", [NEW])
async def test_a_disabled_field_is_dropped_at_any_depth(objects: Objects) -> None:
    claims = [{"name": "a", "resourceClaimName": "a"}]
    with_claims = await objects.dry_run("Workload", spec=tree(3, resourceClaims=claims))
    assert with_claims.body["spec"] == (await objects.dry_run("Workload", spec=tree(3))).body["spec"]


@pytest.mark.parametrize("kube", [NEW])
async def test_groups_are_protected_while_they_have_members(objects: Objects, registry: Registry) -> None:
    controllers = ControllerManager(registry)
    await controllers.start()
    kinds = {"CompositePodGroup": REFERENCE, "PodGroup": REFERENCE | {"parentCompositePodGroupName": "a"}}
    await objects.create("ServiceAccount", "member")
    member = {"schedulingGroup": {"podGroupName": "a"}, "serviceAccountName": "member"}
    await objects.create("Pod", spec=member | {"containers": [{"name": "a", "image": "a"}]})
    for kind, spec in kinds.items():
        metadata = {"name": "a", "finalizers": [f"scheduling.k8s.io/{kind.lower()}-protection"]}
        await objects.create(kind, metadata=metadata, spec=BASIC | spec)
    for kind in kinds:
        await objects.delete(kind)
    await controllers.drain()
    assert None not in [await objects.get(kind) for kind in kinds]
    await objects.patch("Pod", status={"phase": "Succeeded"})
    await controllers.drain()
    assert [await objects.get(kind) for kind in kinds] == [None, None]
    await controllers.stop()
