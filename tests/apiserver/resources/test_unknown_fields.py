"""The fields of a stored object that a release would drop."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import SUPPORTED, V1_33, V1_36, V1_38, KubeVersion
from crdkit.apimachinery.scheme.kinds import all_kinds, find_kind
from crdkit.apiserver.resources.bootstrap.objects import bootstrap_objects
from crdkit.apiserver.resources.builtin.unknown_fields import find_unknown_field
from crdkit.options.values import DEFAULT_OPTIONS


@pytest.mark.parametrize(
    ("kube", "content", "expected"),
    [
        (V1_33, {"spec": {"containers": [{}, {"restartPolicyRules": [{}]}]}}, "spec.containers[1].restartPolicyRules"),
        (V1_38, {"spec": {"containers": [{}, {"restartPolicyRules": [{}]}]}}, None),
        (V1_36, {"spec": {"workloadRef": {"name": "removed in 1.36"}}}, "spec.workloadRef"),
        (V1_33, {"spec": {"hostnameOverride": None, "nodeSelector": {"any": "key"}}}, None),
        (V1_33, {"metadata": {"managedFields": [{"fieldsV1": {"f:any": {}}}]}}, None),
    ],
)
def test_field_of_a_pod(kube: KubeVersion, content: dict[str, Any], expected: str | None) -> None:
    assert find_unknown_field({"apiVersion": "v1", "kind": "Pod", **content}, "core.v1.Pod", kube) == expected


@pytest.mark.slow
def test_initial_objects_of_each_release_can_be_written_by_every_other() -> None:
    for writer in SUPPORTED:
        for obj in bootstrap_objects(writer, all_kinds(writer), DEFAULT_OPTIONS):
            type_name = find_kind(obj["apiVersion"], obj["kind"], writer).type_name
            assert [find_unknown_field(obj, type_name, kube) for kube in SUPPORTED] == [None] * len(SUPPORTED)
