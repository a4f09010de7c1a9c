"""The admission plugins for PersistentVolumeClaims."""

import pytest

from tests.support.apiserver.registry import MERGE, Api

CLAIMS = {"of": ("", "v1", "persistentvolumeclaims"), "namespace": "default"}


@pytest.mark.parametrize(("expandable", "code"), [(True, 200), (False, 403)])
async def test_default_class_decides_whether_a_claim_can_grow(api: Api, expandable: bool, code: int) -> None:
    metadata = {"name": "standard", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
    storage_class = {"metadata": metadata, "provisioner": "a", "allowVolumeExpansion": expandable}
    await api.request("create", body=storage_class, of=("storage.k8s.io", "v1", "storageclasses"))
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    created = (await api.request("create", body={"metadata": {"name": "a"}, "spec": spec}, **CLAIMS)).body
    assert created["spec"]["storageClassName"] == "standard"
    assert created["metadata"]["finalizers"] == ["kubernetes.io/pvc-protection"]

    await api.request("patch", "a", {"status": {"phase": "Bound"}}, type=MERGE, subresource="status", **CLAIMS)
    growth = {"spec": {"resources": {"requests": {"storage": "2Gi"}}}}
    assert (await api.request("patch", "a", growth, type=MERGE, **CLAIMS)).code == code
