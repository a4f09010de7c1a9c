"""Before Kubernetes 1.36, a write to a ServiceCIDR itself can set its status."""

import pytest

from crdkit.apimachinery.meta.version import V1_35, V1_37
from tests.support.apiserver.registry import MERGE


def status(reason):
    condition = {"type": "A", "status": "True", "lastTransitionTime": "2020-01-01T00:00:00Z", "message": ""}
    return {"conditions": [condition | {"reason": reason}]}


@pytest.mark.parametrize(("kube", "is_kept"), [(V1_35, True), (V1_37, False)])
async def test_status_in_the_main_resource(objects, is_kept):
    created = await objects.create("ServiceCIDR", spec={"cidrs": ["10.9.0.0/24"]}, status=status("Created"))
    assert created["status"] == (status("Created") if is_kept else {})
    assert ("f:status" in created["metadata"]["managedFields"][0]["fieldsV1"]) == is_kept
    patched = await objects.request("patch", "ServiceCIDR", "a", {"status": status("Patched")}, type=MERGE)
    assert patched.body["status"] == (status("Patched") if is_kept else {})
