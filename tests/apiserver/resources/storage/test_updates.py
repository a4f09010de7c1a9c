"""The immutable fields of the storage.k8s.io kinds."""

from crdkit.apimachinery.meta.version import V1_34, V1_36
from tests.support.apiserver.resources import update_errors


def test_csi_node_allocatable_count_is_mutable_in_later_releases() -> None:
    old, new = (
        {"spec": {"drivers": [{"name": "a", "nodeID": "n", "allocatable": {"count": count}}]}} for count in (1, 2)
    )
    assert update_errors("CSINode", old, new, V1_34)[0].endswith("field is immutable")
    assert not update_errors("CSINode", old, new, V1_36)


def test_csi_driver_attachment_is_immutable() -> None:
    new = {"spec": {"attachRequired": False, "podInfoOnMount": True}}
    assert update_errors("CSIDriver", {}, new) == ["spec.attachedRequired: Invalid value: false: field is immutable"]


def test_csi_storage_capacity_can_change_its_capacity_but_not_its_class() -> None:
    old = {"storageClassName": "a", "capacity": "1Gi"}
    assert not update_errors("CSIStorageCapacity", old, old | {"capacity": "2Gi"})
    assert update_errors("CSIStorageCapacity", old, old | {"storageClassName": "b"}) == [
        'storageClassName: Invalid value: "b": field is immutable'
    ]


def test_volume_attachment_spec_is_immutable() -> None:
    spec = {"attacher": "a", "nodeName": "n", "source": {"persistentVolumeName": "v"}}
    [error] = update_errors("VolumeAttachment", {"spec": spec}, {"spec": spec | {"nodeName": "m"}})
    assert error.endswith("field is immutable")
