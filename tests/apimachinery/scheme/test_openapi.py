"""OpenAPI schemas derived from the type table."""

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_37
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apimachinery.scheme.openapi import META, openapi_schema, reference
from tests.support.apimachinery.samples import VERSIONS

CORE = "io.k8s.api.core.v1."


@pytest.mark.parametrize("kube", VERSIONS, ids=str)
def test_every_kind_and_list_has_a_group_version_kind(kube):
    for kind in all_kinds(kube):
        for suffix in ("", "List") if "list" in kind.verbs else ("",):
            expected = {"group": kind.group, "version": kind.version, "kind": kind.kind + suffix}
            assert openapi_schema(kind.openapi_name + suffix, kube)["x-kubernetes-group-version-kind"] == [expected]


def test_lists_have_their_merge_extensions():
    assert openapi_schema(f"{CORE}Container", V1_37)["properties"]["ports"] == {
        "type": "array",
        "items": reference(f"{CORE}ContainerPort"),
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["containerPort", "protocol"],
        "x-kubernetes-patch-strategy": "merge",
        "x-kubernetes-patch-merge-key": "containerPort",
    }


def test_defaults_are_explicit_or_the_zero_value_of_a_field_without_omitempty():
    properties = openapi_schema(f"{CORE}ContainerPort", V1_37)["properties"]
    defaults = {name: schema["default"] for name, schema in properties.items() if "default" in schema}
    assert defaults == {"containerPort": 0, "protocol": "TCP"}


def test_list_items_have_defaults_only_in_older_versions():
    old, new = (openapi_schema(f"{META}ObjectMeta", kube)["properties"] for kube in (V1_33, V1_37))
    assert old["finalizers"]["items"] == {**new["finalizers"]["items"], "default": ""}
    assert old["ownerReferences"]["items"] == {"allOf": [new["ownerReferences"]["items"]], "default": {}}
