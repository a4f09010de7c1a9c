"""Reading existing objects from a cluster."""

from __future__ import annotations

import pytest

from crdkit.checkers.manifests.documents import NoInput
from crdkit.checkers.validate import live
from crdkit.testing import Server
from tests.support.checkers.manifests import placed, policy
from tests.support.checkers.repository import config_map, namespace, obj

pytestmark = pytest.mark.slow

IN_SHOP = {"namespace": "shop"}
CLASSES = [
    obj("IngressClass", "a", "networking.k8s.io/v1", spec={"controller": "a.b/c"}),
    obj("RuntimeClass", "a", "node.k8s.io/v1", handler="a"),
    obj("PriorityClass", "a", "scheduling.k8s.io/v1", value=1),
    obj("StorageClass", "a", "storage.k8s.io/v1", provisioner="a.b/c"),
]


@pytest.fixture(autouse=True)
def kubeconfig(apiserver: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KUBECONFIG", str(apiserver.kubeconfig))


def test_only_the_objects_that_matter_are_read(apiserver: Server) -> None:
    wanted = obj("ConfigMap", "a", metadata=IN_SHOP)
    limits = [obj("LimitRange", "a", metadata=metadata, spec={"limits": []}) for metadata in ({}, IN_SHOP)]
    rules = policy({"expression": "true"}, paramKind={"apiVersion": "v1", "kind": "Secret"})
    apiserver.apply([namespace("baseline"), wanted, config_map("a"), obj("Secret", "a"), *limits, *CLASSES, *rules])
    absent = [obj("ConfigMap", name, metadata=IN_SHOP) for name in ("", "..", "../secrets", "b")] + [
        obj("A", "a", "a.b/v1", metadata=IN_SHOP)
    ]
    found = [
        file.removeprefix("cluster:/")
        for file, _ in live.read_existing("cluster:", placed("a.yaml", wanted, wanted, *absent))
    ]
    assert [name for name in found if "/system-" not in name] == [
        "ConfigMap/shop/a",
        "Namespace/default/shop",
        "LimitRange/shop/a",
        "ValidatingAdmissionPolicy.admissionregistration.k8s.io/default/p",
        "Secret/default/a",
        "ValidatingAdmissionPolicyBinding.admissionregistration.k8s.io/default/p",
        *(f"{it['kind']}.{it['apiVersion'].partition('/')[0]}/default/a" for it in CLASSES),
    ]


def test_cluster_scoped_object_is_found(apiserver: Server) -> None:
    apiserver.apply(node := obj("Node", "a"))
    assert live.read_existing("cluster:", placed("a.yaml", node))[0].document.value["kind"] == "Node"


def test_object_that_cannot_be_read_is_not_taken_for_a_missing_one(apiserver: Server) -> None:
    apiserver.faults.fail(403, verb="get", kind="ConfigMap")
    with pytest.raises(NoInput, match="cannot list the cluster's objects"):
        live.read_existing("cluster:", placed("a.yaml", config_map("a")))
