"""The permissions for the parts of a ResourceClaim's status."""

import pytest

from crdkit.apimachinery.meta.version import V1_35, V1_36
from crdkit.apiserver.auth.access_control import AccessControl
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.resources.resource.status_permissions import missing_permissions
from tests.support.apiserver.permissions import AllowOnly

DEVICE = {"driver": "gpu", "pool": "p", "device": "d"}
ON_NODE = {"nodeSelectorTerms": [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["n"]}]}]}
ALLOCATED = {"allocation": {"devices": {"results": [DEVICE | {"request": "r"}]}, "nodeSelector": ON_NODE}}
BINDING = "patch resourceclaims/binding"


@pytest.mark.parametrize(
    ("kube", "allowed", "rejected"),
    [
        (V1_35, [], []),
        (V1_36, [], ["status.allocation", "status.devices"]),
        (V1_36, [BINDING, "arbitrary-node:patch resourceclaims/driver other"], ["status.devices"]),
        (V1_36, [BINDING, "arbitrary-node:patch resourceclaims/driver gpu"], []),
    ],
)
async def test_each_part_needs_its_permission(objects, registry, allowed, rejected):
    await objects.create(
        "ResourceClaim", spec={"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": "c"}}]}}
    )
    registry.access_control = AccessControl(AllowOnly(*allowed))
    response = await objects.patch("ResourceClaim", status=ALLOCATED | {"devices": [DEVICE]})
    assert response.code == (422 if rejected else 200)
    assert [cause["field"] for cause in response.body.get("details", {}).get("causes", ())] == rejected


@pytest.mark.parametrize(
    ("name", "node", "count"),
    [("system:serviceaccount:a:b", "n", 0), ("system:serviceaccount:a:b", "other", 1), ("alice", "n", 1)],
)
async def test_a_node_permission_needs_a_service_account_on_that_node(name, node, count):
    user = User(name, extra={"authentication.kubernetes.io/node-name": (node,)})
    request = Request("update", "resource.k8s.io", "v1", "resourceclaims", user=user)
    authorizer = AllowOnly("associated-node:update resourceclaims/driver gpu")
    found = await missing_permissions(authorizer, request, ALLOCATED, ALLOCATED | {"devices": [DEVICE]})
    assert len(found) == count
    assert all('"gpu" is forbidden: User' in error.detail for error in found)
