"""Which fields of PersistentVolumes and their claims can change."""

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from tests.support.apiserver.resources import update_errors


def claim(size: str = "2Gi", phase: str = "Pending", **spec: str) -> JsonObject:
    return {
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}, **spec},
        "status": {"phase": phase, "capacity": {"storage": "1Gi"}},
    }


def volume(label: str = "beta.kubernetes.io/os", **csi: object) -> JsonObject:
    term = {"matchExpressions": [{"key": label, "operator": "Exists"}]}
    spec = {
        "accessModes": ["ReadWriteOnce"],
        "capacity": {"storage": "1Gi"},
        "csi": {"driver": "a", "volumeHandle": "a", **csi},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
    }
    return {"spec": spec}


@pytest.mark.parametrize(
    ("old", "new", "fields"),
    [
        (claim(), claim("2048Mi", volumeName="a", storageClassName="a"), []),
        (claim(), claim("3Gi"), ["spec"]),
        (claim(storageClassName=""), claim(storageClassName="a"), ["spec"]),
        (claim(phase="Bound"), claim("1500Mi", volumeAttributesClassName="a"), []),
        (claim(phase="Bound"), claim("1Gi"), ["spec.resources.requests.storage"]),
    ],
)
def test_claim_update(old: JsonObject, new: JsonObject, fields: list[str]) -> None:
    assert [error.partition(":")[0] for error in update_errors("PersistentVolumeClaim", old, new)] == fields


@pytest.mark.parametrize(
    ("new", "fields"),
    [
        (volume("kubernetes.io/os", controllerExpandSecretRef={"name": "a", "namespace": "a"}), []),
        (volume("kubernetes.io/arch", volumeHandle="b"), ["spec.persistentvolumesource", "nodeAffinity"]),
    ],
)
def test_volume_update(new: JsonObject, fields: list[str]) -> None:
    assert [error.partition(":")[0] for error in update_errors("PersistentVolume", volume(), new)] == fields
