"""Unaggregated and aggregated discovery documents."""

from crdkit.apiextensions.crd.model import CRD
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import V1_33, V1_36
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION, NAMESPACE, storage_version_hash
from crdkit.apiserver.discovery import documents
from crdkit.apiserver.discovery.catalog import Catalog, build_catalog
from tests.support.apiserver.kites import kite, version

STATUS: JsonObject = {"status": {}}
SCALE: JsonObject = {"scale": {"specReplicasPath": ".spec.lines", "statusReplicasPath": ".status.lines"}}
READ_AND_WRITE = ["get", "patch", "update"]


def catalog(*crds: CRD) -> Catalog:
    return build_catalog((NAMESPACE, CUSTOM_RESOURCE_DEFINITION), crds)


def test_versions_are_sorted_by_priority() -> None:
    names = ("v1alpha1", "foo", "v2beta1", "v2", "v10", "bar", "v10beta3")
    served = [version(name, storage=name == "foo") for name in names]
    document = documents.api_group(catalog(kite(*served, version("v3", served=False))), "example.com")
    assert document is not None
    assert [each["version"] for each in document["versions"]] == [
        "v10",
        "v2",
        "v10beta3",
        "v2beta1",
        "v1alpha1",
        "bar",
        "foo",
    ]
    assert document["preferredVersion"] == {"groupVersion": "example.com/v10", "version": "v10"}


def test_unestablished_crd_adds_a_group_but_no_resources() -> None:
    found = catalog(kite(conditions=()))
    assert documents.api_group(found, "example.com") is not None
    assert documents.resource_list(found, "example.com", "v1") is None
    assert documents.aggregated(found, V1_36, core=False)["items"][1:] == []


def test_group_without_served_versions_is_omitted() -> None:
    found = catalog(kite(version(served=False)))
    assert documents.api_group(found, "example.com") is None
    assert [each["name"] for each in documents.group_list(found)["groups"]] == ["apiextensions.k8s.io"]


def test_built_in_groups_come_first() -> None:
    found = catalog(kite(group="b.example.com"), kite(group="a.example.com"))
    names = [each["name"] for each in documents.group_list(found)["groups"]]
    assert names == ["apiextensions.k8s.io", "a.example.com", "b.example.com"]


def test_a_resource_and_its_subresources() -> None:
    crd = kite(version(subresources={**STATUS, **SCALE}), shortNames=["kt"], categories=["toys"])
    document = documents.resource_list(catalog(crd), "example.com", "v1")
    assert document == {
        "kind": "APIResourceList",
        "apiVersion": "v1",
        "groupVersion": "example.com/v1",
        "resources": [
            {
                "name": "kites",
                "singularName": "kite",
                "namespaced": True,
                "kind": "Kite",
                "verbs": ["delete", "deletecollection", "get", "list", "patch", "create", "update", "watch"],
                "shortNames": ["kt"],
                "categories": ["toys"],
                "storageVersionHash": storage_version_hash("example.com", "v1", "Kite"),
            },
            {"name": "kites/status", "singularName": "", "namespaced": True, "kind": "Kite", "verbs": READ_AND_WRITE},
            {
                "name": "kites/scale",
                "singularName": "",
                "namespaced": True,
                "group": "autoscaling",
                "version": "v1",
                "kind": "Scale",
                "verbs": READ_AND_WRITE,
            },
        ],
    }


def test_a_terminating_resource_cannot_be_written() -> None:
    crd = kite(conditions=("Established", "Terminating"))
    document = documents.resource_list(catalog(crd), "example.com", "v1")
    assert document is not None
    assert document["resources"][0]["verbs"] == ["delete", "deletecollection", "get", "list", "watch"]


def test_core_resource_list_has_no_api_version() -> None:
    document = documents.resource_list(catalog(), "", "v1")
    assert document is not None
    assert list(document) == ["kind", "groupVersion", "resources"]
    assert [each["name"] for each in document["resources"]] == [
        "namespaces",
        "namespaces/finalize",
        "namespaces/status",
    ]


def test_aggregated_discovery_lists_every_resource() -> None:
    crd = kite(version(subresources=SCALE), scope="Cluster")
    items = documents.aggregated(catalog(crd), V1_36, core=False)["items"]
    assert [each["metadata"] for each in items] == [{"name": "apiextensions.k8s.io"}, {"name": "example.com"}]
    assert items[1]["versions"] == [
        {
            "version": "v1",
            "resources": [
                {
                    "resource": "kites",
                    "responseKind": {"group": "example.com", "version": "v1", "kind": "Kite"},
                    "scope": "Cluster",
                    "singularResource": "kite",
                    "verbs": ["delete", "deletecollection", "get", "list", "patch", "create", "update", "watch"],
                    "subresources": [
                        {
                            "subresource": "scale",
                            "responseKind": {"group": "autoscaling", "version": "v1", "kind": "Scale"},
                            "verbs": READ_AND_WRITE,
                        }
                    ],
                }
            ],
            "freshness": "Current",
        }
    ]


def test_aggregated_metadata_has_a_null_timestamp_in_1_33() -> None:
    assert documents.aggregated(catalog(), V1_33, core=True)["items"][0]["metadata"] == {"creationTimestamp": None}
