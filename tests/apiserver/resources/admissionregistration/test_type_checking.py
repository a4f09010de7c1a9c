"""The type errors that ``crdkit validate`` reports. Those in a policy's status are covered by recordings."""

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apiserver.resources.admissionregistration.type_checking import TypeChecker

CONTAINERS = "object.spec.template.spec.containers"


def mistakes(resources: str, expression: str, groups: str = ",apps", **spec) -> list[str]:
    rule = {"apiGroups": groups.split(","), "apiVersions": ["v1"], "resources": resources.split()}
    spec |= {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": expression}]}
    return [message for _, message in TypeChecker(all_kinds(DEFAULT), [], DEFAULT).mistakes(spec)]


@pytest.mark.parametrize(
    ("resources", "expression"),
    [
        ("deployments", f"{CONTAINERS}.all(c, quantity(c.resources.limits.cpu).isInteger())"),
        ("deployments pods", f"(object.kind == 'Pod' ? object.spec.containers : {CONTAINERS}).size() > 0"),
        ("deployments", "object['spec'].replicas == 1 && 'paused' in object.spec && object.spec.replicas != null"),
        ("deployments", "object.metadata.creationTimestamp.startsWith('2')"),
        ("deployments", "authorizer.requestResource.check('get').allowed()"),
        ("secrets", "object.data.a == 'YQ=='"),
        ("pods pods/exec", "has(object.command)"),
        ("*", "has(object.anything)"),
    ],
)
def test_valid_expressions_get_no_warning(resources, expression):
    assert mistakes(resources, expression) == []


def test_kinds_without_a_schema_are_not_checked():
    assert mistakes("deployments rollouts", "has(object.spec.steps)", "apps,argoproj.io") == []
    assert mistakes("pods", "params.size == 1", paramKind={"apiVersion": "example.com/v1", "kind": "Limit"}) == []


@pytest.mark.slow
def test_mistakes_are_found():
    assert mistakes("deployments pods", "has(object.spec.template.spec.contaners)") == ["undefined field 'contaners'"]
    assert mistakes("deployments", "object.spec.replicas > '1'") == [
        "found no matching overload for '_>_' applied to '(int, string)'"
    ]
    config_map = {"apiVersion": "v1", "kind": "ConfigMap"}
    assert mistakes("pods", "params.date.a == ''", paramKind=config_map) == ["undefined field 'date'"]
    assert mistakes("pods", "true", variables=[{"name": "a", "expression": "object.spek"}]) == [
        "undefined field 'spek'"
    ]
