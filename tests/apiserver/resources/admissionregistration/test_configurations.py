"""Webhook configurations and admission policies."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_36, V1_37, KubeVersion
from crdkit.apiserver.admission.configurations import KINDS
from tests.support.apiserver.objects import Objects
from tests.support.apiserver.resources import create_errors, decoded, resource_of, update_errors

RULE = {"operations": ["*"], "apiGroups": ["g"], "apiVersions": ["v1"], "resources": ["parcels"]}
WEBHOOK = {
    "name": "check.example.com",
    "clientConfig": {"url": "https://h.example.org/x"},
    "sideEffects": "None",
    "admissionReviewVersions": ["v1"],
}
HOOKS = "ValidatingWebhookConfiguration"
POLICY = {"matchConstraints": {"resourceRules": [RULE]}, "validations": [{"expression": "true"}]}


def webhook_errors(kube: KubeVersion = V1_36, **fields: Any) -> list[str]:
    return create_errors(HOOKS, {"webhooks": [{**WEBHOOK, **fields}]}, kube)


def policy_errors(kube: KubeVersion = V1_36, **fields: Any) -> list[str]:
    return create_errors("ValidatingAdmissionPolicy", {"spec": {**POLICY, **fields}}, kube)


def test_webhook_defaults() -> None:
    obj = {"webhooks": [{**WEBHOOK, "clientConfig": {"service": {"namespace": "n", "name": "s"}}, "rules": [RULE]}]}
    (webhook,) = decoded("MutatingWebhookConfiguration", obj)["webhooks"]
    assert webhook == {
        **WEBHOOK,
        "clientConfig": {"service": {"namespace": "n", "name": "s", "port": 443}},
        "rules": [{**RULE, "scope": "*"}],
        "failurePolicy": "Fail",
        "matchPolicy": "Equivalent",
        "namespaceSelector": {},
        "objectSelector": {},
        "timeoutSeconds": 10,
        "reinvocationPolicy": "Never",
    }


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({}, []),
        ({"name": ""}, ["webhooks[0].name: Required value"]),
        (
            {"name": "two.parts"},
            [
                'webhooks[0].name: Invalid value: "two.parts": should be a domain with at least three segments separated by dots'
            ],
        ),
        (
            {"sideEffects": "Some"},
            ['webhooks[0].sideEffects: Unsupported value: "Some": supported values: "None", "NoneOnDryRun"'],
        ),
        ({"sideEffects": None}, ["webhooks[0].sideEffects: Required value: must specify one of None, NoneOnDryRun"]),
        (
            {"failurePolicy": "Maybe"},
            ['webhooks[0].failurePolicy: Unsupported value: "Maybe": supported values: "Fail", "Ignore"'],
        ),
        (
            {"timeoutSeconds": 31},
            ["webhooks[0].timeoutSeconds: Invalid value: 31: the timeout value must be between 1 and 30 seconds"],
        ),
        ({"clientConfig": {}}, ["webhooks[0].clientConfig: Required value: exactly one of url or service is required"]),
        (
            {"admissionReviewVersions": []},
            ["webhooks[0].admissionReviewVersions: Required value: must specify one of v1, v1beta1"],
        ),
        (
            {"admissionReviewVersions": ["v2"]},
            ['webhooks[0].admissionReviewVersions: Invalid value: ["v2"]: must include at least one of v1, v1beta1'],
        ),
        ({"rules": [{**RULE, "operations": []}]}, ["webhooks[0].rules[0].operations: Required value"]),
        (
            {"rules": [{**RULE, "resources": ["pods/*", "pods/status"]}]},
            [
                "webhooks[0].rules[0].resources[1]: Invalid value: \"pods/status\": if 'pods/*' is present, must not specify pods/status"
            ],
        ),
        (
            {"matchConditions": [{"name": "a", "expression": "true"}, {"name": "a", "expression": ""}]},
            [
                "webhooks[0].matchConditions[1].expression: Required value",
                'webhooks[0].matchConditions[1].name: Duplicate value: "a"',
            ],
        ),
    ],
)
def test_webhooks(fields: dict[str, Any], expected: list[str]) -> None:
    assert webhook_errors(**fields) == expected


@pytest.mark.parametrize(
    ("kube", "value"), [(V1_36, '["*","CREATE"]'), (V1_33, '[]admissionregistration.OperationType{"*", "CREATE"}')]
)
def test_wildcard_excludes_other_values(kube: KubeVersion, value: str) -> None:
    errors = webhook_errors(kube, rules=[{**RULE, "operations": ["*", "CREATE"]}])
    assert errors == [
        f"webhooks[0].rules[0].operations: Invalid value: {value}: if '*' is present, must not specify other operations"
    ]


def test_update_may_keep_legacy_values() -> None:
    old = {"webhooks": [{**WEBHOOK, "sideEffects": "Some"}]}
    assert update_errors(HOOKS, old, old) == []
    assert update_errors(HOOKS, {"webhooks": [WEBHOOK]}, old) != []


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({}, []),
        ({"matchConstraints": None}, ["spec.matchConstraints: Required value"]),
        ({"matchConstraints": {}}, ["spec.matchConstraints.resourceRules: Required value"]),
        (
            {"validations": []},
            [
                "spec.validations: Required value: validations or auditAnnotations must contain at least one item",
                "spec.auditAnnotations: Required value: validations or auditAnnotations must contain at least one item",
            ],
        ),
        (
            {"paramKind": {"apiVersion": "a/b/c"}},
            [
                'spec.paramKind.apiVersion: Invalid value: "a/b/c": unexpected GroupVersion string: a/b/c',
                "spec.paramKind.kind: Required value",
            ],
        ),
        (
            {"variables": [{"name": "1a", "expression": "1"}]},
            ['spec.variables[0].name: Invalid value: "1a": must be a valid CEL identifier'],
        ),
        (
            {"auditAnnotations": [{"key": "k", "valueExpression": ""}]},
            ["spec.auditAnnotations[0].valueExpression: Required value: valueExpression is not specified"],
        ),
    ],
)
def test_policies(fields: dict[str, Any], expected: list[str]) -> None:
    assert policy_errors(**fields) == expected


@pytest.mark.parametrize(("kube", "prefix"), [(V1_36, ""), (V1_33, "message ")])
def test_message_must_be_one_non_empty_line(kube: KubeVersion, prefix: str) -> None:
    validations = [{"expression": "true", "message": " "}, {"expression": "true", "message": "a\nb"}]
    assert policy_errors(kube, validations=validations) == [
        f'spec.validations[0].message: Invalid value: " ": {prefix}must be non-empty if specified',
        f'spec.validations[1].message: Invalid value: "a\\nb": {prefix}must not contain line breaks',
    ]


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        ({"policyName": "p", "validationActions": ["Deny"]}, []),
        (
            {"policyName": "", "validationActions": []},
            [
                "spec.policyName: Required value",
                "spec.validationActions: Required value: at least one validation action is required",
            ],
        ),
        (
            {"policyName": "p", "validationActions": ["Deny"], "paramRef": {"name": "x", "selector": {}}},
            [
                "spec.paramRef.name: Forbidden: name and selector are mutually exclusive",
                "spec.paramRef.selector: Forbidden: name and selector are mutually exclusive",
                "spec.paramRef.parameterNotFoundAction: Required value",
            ],
        ),
    ],
)
def test_bindings(spec: dict[str, Any], expected: list[str]) -> None:
    assert create_errors("ValidatingAdmissionPolicyBinding", {"spec": spec}) == expected


def mutation_errors(*mutations: Any, rule: dict[str, Any] = RULE) -> list[str]:
    spec = {"matchConstraints": {"resourceRules": [rule]}, "reinvocationPolicy": "Never", "mutations": list(mutations)}
    return create_errors("MutatingAdmissionPolicy", {"spec": spec})


@pytest.mark.parametrize(
    ("mutation", "expected"),
    [
        ({"patchType": "JSONPatch"}, ["jsonPatch: Required value: must be specified when patchType is JSONPatch"]),
        ({"patchType": ""}, ["patchType: Required value"]),
        (
            {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": " "}},
            ["applyConfiguration.expression: Required value"],
        ),
        (
            {"patchType": "ApplyConfiguration", "jsonPatch": {"expression": "[]"}},
            [
                "applyConfiguration: Required value: must be specified when patchType is ApplyConfiguration",
                'jsonPatch: Invalid value: "{jsonPatch}": must not be specified when patchType is ApplyConfiguration',
            ],
        ),
    ],
)
def test_mutation_must_match_its_patch_type(mutation: dict[str, Any], expected: list[str]) -> None:
    assert mutation_errors(mutation) == [f"spec.mutations[0].{message}" for message in expected]


def test_mutating_rules_exclude_delete() -> None:
    choice = 'Unsupported value: "DELETE": supported values: "*", "CONNECT", "CREATE", "UPDATE"'
    rule = {**RULE, "operations": ["CREATE", "DELETE"]}
    mutation = {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": "Object{}"}}
    assert mutation_errors(mutation, rule=rule) == [f"spec.matchConstraints.resourceRules.operations: {choice}"]
    spec = {"policyName": "p", "matchResources": {"resourceRules": [rule]}}
    assert create_errors("MutatingAdmissionPolicyBinding", {"spec": spec}) == [
        f"spec.matchResources.resourceRules.operations: {choice}"
    ]


def test_variables_is_undeclared_without_variables() -> None:
    (message,) = policy_errors(validations=[{"expression": "variables.a"}])
    assert "undeclared reference to 'variables' (in container '')" in message


def test_annotation_error_shows_the_untrimmed_expression() -> None:
    (message,) = policy_errors(auditAnnotations=[{"key": "k", "valueExpression": " 1 "}])
    assert (
        message
        == 'spec.auditAnnotations[0].valueExpression: Invalid value: " 1 ": must evaluate to one of [string null_type] but got int'
    )


def test_removing_param_kind_revalidates_conditions() -> None:
    conditions = [{"name": "a", "expression": "params.a == 1"}]
    kind, spec = (
        "ValidatingAdmissionPolicy",
        {"matchConstraints": {"resourceRules": [RULE]}, "validations": [{"expression": "true"}]},
    )
    old = {"spec": {**spec, "matchConditions": conditions, "paramKind": {"apiVersion": "v1", "kind": "ConfigMap"}}}
    assert create_errors(kind, old) == []
    (message,) = update_errors(kind, old, {"spec": {**spec, "matchConditions": conditions}})
    assert "undeclared reference to 'params'" in message


@pytest.mark.parametrize("kind", [kind.kind for kind in KINDS])
def test_reserved_name_warning(kind: str) -> None:
    reserved, free = {"metadata": {"name": "a.static.k8s.io"}}, {"metadata": {"name": "static.k8s.io"}}
    reason = "are reserved for static manifest-based configurations and cannot be managed via the API"
    assert resource_of(kind, V1_36).strategy.warnings(reserved, reserved) == [
        f'metadata.name: names ending with ".static.k8s.io" {reason}'
    ]
    assert (
        resource_of(kind, V1_36).strategy.warnings(free, None)
        == resource_of(HOOKS, V1_33).strategy.warnings(reserved, None)
        == []
    )


@pytest.mark.parametrize(
    ("reference", "code"),
    [
        *((valid, 200) for valid in ("spec.validations[0].expression", ".spec", "1", "'a'")),
        *((invalid, 422) for invalid in ("*", "/a", "../a", "10.1.0.1", "spec[0", " ")),
    ],
)
async def test_field_ref_is_a_json_path(objects: Objects, reference: str, code: int) -> None:
    rule = {"operations": ["CREATE"], "apiGroups": ["a"], "apiVersions": ["v1"], "resources": ["a"]}
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "true"}]}
    await objects.create("ValidatingAdmissionPolicy", spec=spec)
    status = {"typeChecking": {"expressionWarnings": [{"fieldRef": reference, "warning": "a"}]}}
    assert (await objects.patch("ValidatingAdmissionPolicy", status=status)).code == code


REVIEW_WARNING = (
    "webhooks[0].rules[1]: tokenreviews.authentication.k8s.io is excluded from admission webhooks; "
    "this rule will have no effect"
)


@pytest.mark.parametrize(("kube", "warnings"), [(V1_36, []), (V1_37, [REVIEW_WARNING])])
@pytest.mark.parametrize("kind", [HOOKS, "MutatingWebhookConfiguration"])
async def test_rule_for_a_review_causes_a_warning(objects: Objects, kind: str, warnings: list[str]) -> None:
    reviews = RULE | {"apiGroups": ["authentication.k8s.io"]}
    rules = [reviews | {"resources": ["*"]}, reviews | {"resources": ["tokenreviews", "parcels"]}]
    response = await objects.dry_run(kind, webhooks=[WEBHOOK | {"rules": rules}])
    assert (response.code, response.warnings) == (201, warnings)
