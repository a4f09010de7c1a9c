"""The VolumeAttributesClass of a claim."""

from crdkit.testing import Server
from tests.support.simulation.cluster import start, status

GOLD = {"accessModes": ["ReadWriteOnce"], "volumeAttributesClassName": "gold"}
CLAIM = GOLD | {"resources": {"requests": {"storage": "1Gi"}}}


def test_claim_is_bound_only_to_a_volume_of_its_attributes_class(cluster: Server) -> None:
    start(cluster, "PersistentVolumeClaim/data", spec=CLAIM | {"storageClassName": ""})
    for name in ("silver", "gold"):
        spec = GOLD | {"capacity": {"storage": "1Gi"}, "csi": {"driver": "example.com", "volumeHandle": name}}
        spec["volumeAttributesClassName"] = name
        cluster.apply({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": spec})
        cluster.simulation.advance(0)
    claim = cluster.get("PersistentVolumeClaim", "data")
    assert claim["spec"]["volumeName"] == "gold"
    assert claim["status"]["currentVolumeAttributesClassName"] == "gold"


def test_provisioned_claim_keeps_its_first_attributes_class(cluster: Server) -> None:
    start(cluster, "PersistentVolumeClaim/data", spec=CLAIM)
    assert cluster.simulation.gaps() == []
    cluster.patch("PersistentVolumeClaim", "data", {"spec": {"volumeAttributesClassName": "silver"}})
    cluster.simulation.advance(0)
    assert status(cluster, "PersistentVolumeClaim/data")["currentVolumeAttributesClassName"] == "gold"
    assert "VolumeAttributesClass" in cluster.simulation.gaps()[0]
