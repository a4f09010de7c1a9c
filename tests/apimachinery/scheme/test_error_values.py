"""Values of built-in types in field errors."""

import pytest

from crdkit.apimachinery.meta.errors import format_value
from crdkit.apimachinery.meta.version import V1_33, V1_36
from crdkit.apimachinery.scheme.error_values import error_value


@pytest.mark.parametrize(
    ("expression", "value", "as_go", "as_json"),
    [
        ("map[string]string", {"b": "", "a": "x"}, 'map[string]string{"a":"x", "b":""}', '{"a":"x","b":""}'),
        ("core.v1.ResourceList", None, "core.ResourceList(nil)", "null"),
        ("[]core.v1.ResourceQuotaScope", ["Big"], '[]core.ResourceQuotaScope{"Big"}', '["Big"]'),
        ("[]byte", "aGk=", "[]byte{0x68, 0x69}", '"aGk="'),
        ("intstr.IntOrString", "1", 'intstr.IntOrString{Type:1, IntVal:0, StrVal:"1"}', '"1"'),
        ("*meta.v1.LabelSelector", None, '"null"', "null"),
        (
            "*meta.v1.LabelSelector",
            {},
            "v1.LabelSelector{MatchLabels:map[string]string(nil), MatchExpressions:[]v1.LabelSelectorRequirement(nil)}",
            "{}",
        ),
        (
            "apps.v1.DeploymentStrategy",
            {"type": "Rolling"},
            'apps.DeploymentStrategy{Type:"Rolling", RollingUpdate:(*apps.RollingUpdateDeployment)(nil)}',
            '{"Type":"Rolling","RollingUpdate":null}',
        ),
    ],
)
def test_each_version_has_its_own_format(expression: str, value: object, as_go: str, as_json: str) -> None:
    assert [format_value(error_value(expression, value, kube), kube) for kube in (V1_33, V1_36)] == [as_go, as_json]
