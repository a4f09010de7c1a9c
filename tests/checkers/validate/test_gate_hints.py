"""Naming the feature gates that an object needs."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_34, KubeVersion
from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.validator import validate
from tests.support.checkers.manifests import placed
from tests.support.checkers.repository import deployment, obj

pytestmark = pytest.mark.slow

SERVICE = obj("Service", "1a", spec={"ports": [{"port": 80}]})


def pod(**spec: Any) -> dict[str, Any]:
    return obj("Pod", "a", spec={"containers": [{"name": "a", "image": "a"}], **spec})


def hints(value: dict[str, Any], kube: KubeVersion = V1_34, old: Any = None) -> list[tuple[str, str, str]]:
    against = placed("old.yaml", old) if old else ()
    found = []
    for finding in validate(placed("a.yaml", value), Settings(kube), against=against).findings:
        _, flag, gates = finding.message.partition("--feature-gates=")
        if flag:
            found.append((str(finding.severity), finding.field, gates.removesuffix(")")))
    return found


def test_invalid_field_gets_a_note() -> None:
    value = SERVICE | {"spec": {"ports": [{"port": 100_000}]}}
    assert hints(value) == [("note", "metadata.name", "RelaxedServiceNameValidation=true")]


def test_each_dropped_field_gets_a_warning() -> None:
    value = pod(hostnameOverride="b", volumes=[{"name": "a", "image": {"reference": "a"}}])
    assert hints(value) == [
        ("warning", "spec.hostnameOverride", "HostnameOverride=true"),
        ("warning", "spec.volumes", "ImageVolume=true"),
    ]


def test_field_may_need_several_gates() -> None:
    kube = V1_34._replace(flipped_gates=frozenset({"DRAResourceClaimDeviceStatus"}))
    device = {"name": "a", "bindsToNode": True}
    spec = {"driver": "example.com", "nodeName": "a", "pool": {"name": "a", "resourceSliceCount": 1}}
    value = obj("ResourceSlice", "a", "resource.k8s.io/v1", spec=spec | {"devices": [device]})
    gates = "DRADeviceBindingConditions=true,DRAResourceClaimDeviceStatus=true"
    assert hints(value, kube) == [("warning", "spec.devices[0].bindsToNode", gates)]


def test_no_hint_if_the_gate_is_on() -> None:
    assert hints(pod(hostnameOverride="b"), V1_34._replace(flipped_gates=frozenset({"HostnameOverride"}))) == []


@pytest.mark.parametrize(
    "value", [deployment(-1), deployment(unknown="a"), obj("Service", "A", spec=SERVICE["spec"]), pod(priority=1)]
)
def test_no_hint_for_other_faults(value: dict[str, Any]) -> None:
    assert hints(value) == []


def test_no_hint_for_a_forbidden_update() -> None:
    assert hints(deployment(app="b"), old=deployment()) == []
