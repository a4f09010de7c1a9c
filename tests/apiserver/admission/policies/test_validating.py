"""ValidatingAdmissionPolicy: variables, parameters, messages and validation actions."""

import json
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_36, V1_37, KubeVersion
from crdkit.apiserver.admission.cel.authorizer import BoundAuthorizer
from crdkit.apiserver.auth.access_control import AccessControl
from crdkit.apiserver.auth.authorization import Decision
from crdkit.apiserver.auth.user import ANONYMOUS
from crdkit.apiserver.registry.request import Request
from tests.support.apiserver.admission import AdmissionApi, admission_api, version
from tests.support.apiserver.admission_doubles import KILNS, binding, policy
from tests.support.apiserver.registry import MERGE, kiln

Json = Any
DENIED = "ValidatingAdmissionPolicy 'p' with binding 'b' denied request: "
CONFIG_MAPS = ("", "v1", "configmaps")


def forbidden(reason: str, name: str = "a") -> str:
    return f'kilns.example.com "{name}" is forbidden: {reason}'


async def install_policy(api: AdmissionApi, *validations: Json, **spec: Json) -> None:
    await api.install(policy(*validations, **spec), binding())


async def test_false_validation_denies_the_request(api: AdmissionApi) -> None:
    await install_policy(api, {"expression": "object.spec.heat < 10", "message": " too hot "})
    assert (await api.create(spec={"heat": 1})).code == 201
    assert (await api.create("b", spec={"heat": 20})).body == {
        "kind": "Status",
        "apiVersion": "v1",
        "metadata": {},
        "status": "Failure",
        "message": forbidden(f"{DENIED}too hot", "b"),
        "reason": "Invalid",
        "details": {"name": "b", "group": "example.com", "kind": "kilns", "causes": [{"message": f"{DENIED}too hot"}]},
        "code": 422,
    }


@pytest.mark.parametrize(
    ("validation", "expected"),
    [
        ({}, "failed expression: object.spec.heat < 10"),
        ({"messageExpression": "'heat is ' + string(object.spec.heat)", "message": "m"}, "heat is 20"),
        ({"messageExpression": "string(object.spec.none)", "message": "m"}, "m"),
        ({"messageExpression": "' '", "message": "m"}, "m"),
        ({"messageExpression": "'two\\nlines'"}, "failed expression: object.spec.heat < 10"),
    ],
)
async def test_message_fallbacks(api: AdmissionApi, validation: Json, expected: str) -> None:
    await install_policy(api, {"expression": " object.spec.heat < 10 ", **validation})
    assert (await api.create(spec={"heat": 20})).message == forbidden(DENIED + expected)


@pytest.mark.parametrize(("reason", "code"), [("Forbidden", 403), ("Invalid", 422), ("RequestEntityTooLarge", 413)])
async def test_reason_determines_the_code(api: AdmissionApi, reason: str, code: int) -> None:
    await install_policy(api, {"expression": "false", "reason": reason})
    response = await api.create()
    assert (response.code, response.body["reason"]) == (code, reason)


async def test_evaluation_error_follows_failure_policy(api: AdmissionApi) -> None:
    await install_policy(api, "object.spec.heat < 10")
    expected = "expression 'object.spec.heat < 10' resulted in error: no such key: heat"
    assert (await api.create(spec={})).message == forbidden(DENIED + expected)
    ignoring = {"spec": {"failurePolicy": "Ignore"}}
    await api.request(
        "patch", "p", ignoring, type=MERGE, of=("admissionregistration.k8s.io", "v1", "validatingadmissionpolicies")
    )
    assert (await api.create(spec={})).code == 201


async def test_variables_are_lazy(api: AdmissionApi) -> None:
    variables = [
        {"name": "heat", "expression": "object.spec.heat"},
        {"name": "double", "expression": "variables.heat * 2"},
        {"name": "boom", "expression": "1 / (variables.heat - variables.heat)"},
    ]
    validation = {"expression": "variables.double < 20", "messageExpression": "'double is ' + string(variables.double)"}
    await install_policy(api, validation, variables=variables)
    assert (await api.create(spec={"heat": 20})).message == forbidden(f"{DENIED}double is 40")
    assert (await api.create(spec={"heat": 2})).code == 201


async def test_variable_error_names_the_variable(api: AdmissionApi) -> None:
    await install_policy(
        api, "variables.boom > 1", variables=[{"name": "boom", "expression": "1 / int(object.spec.glaze)"}]
    )
    expected = """expression 'variables.boom > 1' resulted in error: composited variable "boom" fails to evaluate: division by zero"""
    assert (await api.create(spec={"glaze": "0"})).message == forbidden(DENIED + expected)


async def test_expressions_see_the_request_and_the_namespace(api: AdmissionApi) -> None:
    seen = (
        "[request.operation, request.name, request.namespace, request.kind.kind, request.resource.resource, request.userInfo.username,"
        " string(request.dryRun), namespaceObject.metadata.name, string(oldObject == null), string(has(request.subResource))].join('|')"
    )
    await install_policy(api, {"expression": "false", "messageExpression": seen})
    expected = "CREATE|a|default|Kiln|kilns|system:anonymous|true|default|true|false"
    assert (await api.create(query="dryRun=All")).message == forbidden(DENIED + expected)


async def test_a_delete_has_no_object(api: AdmissionApi) -> None:
    await api.create(spec={"heat": 1})
    await install_policy(api, {"expression": "object != null || oldObject.spec.heat > 5", "message": "keep it"})
    assert (await api.request("delete", "a")).message == forbidden(f"{DENIED}keep it")


async def test_warn_action(api: AdmissionApi) -> None:
    await api.install(
        policy({"expression": "false", "message": "one"}, "object.spec.none == 1"),
        binding(validationActions=["Warn", "Audit"]),
    )
    response = await api.create(spec={})
    prefix = "Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': "
    failed = "expression 'object.spec.none == 1' resulted in error: no such key: none"
    assert (response.code, response.warnings) == (201, [f"{prefix}one", f"{prefix}{failed}"])


async def test_binding_narrows_the_policy(api: AdmissionApi) -> None:
    await api.install(policy("false"), binding(matchResources={"objectSelector": {"matchLabels": {"check": "yes"}}}))
    assert (await api.create()).code == 201
    assert (await api.create("b", metadata={"labels": {"check": "yes"}})).code == 422


async def test_a_policy_without_a_binding_does_nothing(api: AdmissionApi) -> None:
    await api.install(policy("false"))
    assert (await api.create()).code == 201


@pytest.mark.parametrize(
    ("constraints", "code"),
    [
        ({"excludeResourceRules": [{**KILNS, "operations": ["CREATE"]}]}, 201),
        ({"resourceRules": [{**KILNS, "resourceNames": ["b"]}]}, 201),
        ({"resourceRules": [{**KILNS, "resourceNames": ["a"]}]}, 422),
        ({"matchPolicy": "Exact", "resourceRules": [{**KILNS, "apiVersions": ["v2"]}]}, 201),
        ({"resourceRules": [{**KILNS, "apiVersions": ["v2"]}]}, 422),
    ],
)
async def test_constraints(api: AdmissionApi, constraints: Json, code: int) -> None:
    await install_policy(api, "false", matchConstraints={"resourceRules": [KILNS], **constraints})
    assert (await api.create()).code == code


async def test_match_conditions(api: AdmissionApi) -> None:
    await install_policy(api, "false", matchConditions=[{"name": "hot", "expression": "object.spec.heat > 5"}])
    assert (await api.create(spec={"heat": 1})).code == 201
    expected = "expression 'object.spec.heat > 5' resulted in error: no such key: heat"
    assert (await api.create(spec={})).message == forbidden(DENIED + expected)


async def test_audit_annotation_error_denies(api: AdmissionApi) -> None:
    await install_policy(api, auditAnnotations=[{"key": "k", "valueExpression": "string(object.spec.none)"}])
    expected = "expression 'string(object.spec.none)' resulted in error: no such key: none"
    assert (await api.create(spec={})).message == forbidden(DENIED + expected)


@pytest.mark.slow
async def test_cost_limit(api: AdmissionApi) -> None:
    squares = "object.spec.trace.all(a, object.spec.trace.all(b, object.spec.trace.all(c, a + b + c != 'x')))"
    await install_policy(api, squares)
    expected = f"expression '{squares}' resulted in error: operation cancelled: actual cost limit exceeded"
    assert (await api.create(spec={"trace": ["a"] * 100})).message == forbidden(DENIED + expected)


class GuestAuthorizer:
    """An authorizer that allows only get and create."""

    async def authorize(self, user: object, action: Any) -> Decision:
        return Decision(action.verb in ("get", "create"), "guests may look")

    def permissions(self, user: object, namespace: str) -> Any:
        raise NotImplementedError


async def test_authorizer() -> None:
    async for api in admission_api(
        V1_36, [version("v1", storage=True)], access_control=AccessControl(GuestAuthorizer())
    ):
        await install_policy(
            api,
            "authorizer.group('').resource('pods').check('get').allowed()",
            "!authorizer.requestResource.check('delete').allowed()",
            "authorizer.path('/healthz').check('get').reason() == 'guests may look'",
            "!authorizer.serviceAccount('default', 'x').group('').resource('pods').check('delete').errored()",
        )
        assert (await api.create()).code == 201


# Parameters


async def create_limit(api: AdmissionApi, name: str, maximum: int, namespace: str = "default") -> None:
    body = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": name, "labels": {"limits": "yes"}},
        "data": {"most": str(maximum)},
    }
    assert (await api.request("create", body=body, of=CONFIG_MAPS, namespace=namespace)).code == 201


async def install_limit_policy(api: AdmissionApi, **ref: Json) -> None:
    validation = {
        "expression": "object.spec.heat <= int(params.data.most)",
        "messageExpression": "'at most ' + params.data.most",
    }
    await api.install(
        policy(validation, paramKind={"apiVersion": "v1", "kind": "ConfigMap"}),
        binding(paramRef={"parameterNotFoundAction": "Deny", **ref}),
    )


async def test_param_namespace_defaults_to_the_request(api: AdmissionApi) -> None:
    await create_limit(api, "m", 5)
    await install_limit_policy(api, name="m")
    assert (await api.create(spec={"heat": 6})).message == forbidden(f"{DENIED}at most 5")
    assert (await api.create(spec={"heat": 5})).code == 201


async def test_every_param_must_pass(api: AdmissionApi) -> None:
    await create_limit(api, "one", 5)
    await create_limit(api, "two", 50)
    await install_limit_policy(api, selector={"matchLabels": {"limits": "yes"}}, namespace="default")
    assert (await api.create(spec={"heat": 6})).message == forbidden(f"{DENIED}at most 5")
    assert (await api.create(spec={"heat": 5})).code == 201


async def test_missing_param_denies(api: AdmissionApi) -> None:
    await install_limit_policy(api, name="gone")
    reason = "failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction"
    assert (await api.create()).message == forbidden(DENIED + reason)


async def test_missing_param_allows(api: AdmissionApi) -> None:
    await install_limit_policy(api, name="gone", parameterNotFoundAction="Allow")
    assert (await api.create()).code == 201


async def test_params_is_null_without_param_ref(api: AdmissionApi) -> None:
    await install_policy(api, "params == null", paramKind={"apiVersion": "v1", "kind": "ConfigMap"})
    assert (await api.create()).code == 201


async def test_param_kind_must_exist(api: AdmissionApi) -> None:
    await install_policy(api, "true", paramKind={"apiVersion": "example.com/v1", "kind": "Nothing"})
    reason = (
        "failed to configure policy: failed to find resource referenced by paramKind: 'example.com/v1, Kind=Nothing'"
    )
    assert (await api.create()).message == forbidden(f"ValidatingAdmissionPolicy 'p' denied request: {reason}")


async def test_custom_resource_params(api: AdmissionApi) -> None:
    await api.create("most", spec={"heat": 3})
    await api.install(
        policy("object.spec.heat <= params.spec.heat", paramKind={"apiVersion": "example.com/v1", "kind": "Kiln"}),
        binding(paramRef={"name": "most", "parameterNotFoundAction": "Deny"}),
    )
    assert (await api.create(spec={"heat": 4})).code == 422
    assert (await api.create(spec={"heat": 3})).code == 201


# Validation of the policy object


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        (
            {"validations": [{"expression": "object.spec.heat"}]},
            'spec.validations[0].expression: Invalid value: "object.spec.heat": must evaluate to bool but got dyn',
        ),
        (
            {"validations": [{"expression": "true", "messageExpression": "authorizer.path('/')"}]},
            (
                "spec.validations[0].messageExpression: Invalid value: \"authorizer.path('/')\": compilation failed: "
                "ERROR: <input>:1:1: undeclared reference to 'authorizer' (in container '')\n | authorizer.path('/')\n | ^"
            ),
        ),
        (
            {"validations": [{"expression": "params == null"}]},
            (
                'spec.validations[0].expression: Invalid value: "params == null": compilation failed: '
                "ERROR: <input>:1:1: undeclared reference to 'params' (in container '')\n | params == null\n | ^"
            ),
        ),
        (
            {"validations": [{"expression": "true"}], "variables": [{"name": "a", "expression": "variables.b"}]},
            (
                'spec.variables[0].expression: Invalid value: "variables.b": compilation failed: '
                "ERROR: <input>:1:10: undefined field 'b'\n | variables.b\n | .........^"
            ),
        ),
        (
            {"auditAnnotations": [{"key": "k", "valueExpression": "1"}]},
            'spec.auditAnnotations[0].valueExpression: Invalid value: "1": must evaluate to one of [string null_type] but got int',
        ),
    ],
)
async def test_expressions_are_type_checked(api: AdmissionApi, spec: Json, expected: str) -> None:
    response = await api.configure(policy(**spec))
    assert response.message == f'ValidatingAdmissionPolicy.admissionregistration.k8s.io "p" is invalid: {expected}'


async def test_unchanged_conditions_are_not_revalidated(api: AdmissionApi) -> None:
    await api.install(policy("true", matchConditions=[{"name": "c", "expression": "true"}]))
    key = "/registry/validatingadmissionpolicies/p"
    entry = api.registry.cache.get(key)
    assert entry is not None
    invalid = entry.value.replace(b'"name":"c","expression":"true"', b'"name":"c","expression":"nobody"')
    await api.registry.cache.put(key, invalid, expected=entry.revision)
    policies = ("admissionregistration.k8s.io", "v1", "validatingadmissionpolicies")
    assert (await api.request("patch", "p", {"spec": {"failurePolicy": "Ignore"}}, type=MERGE, of=policies)).code == 200
    more = {"spec": {"matchConditions": [{"name": "c", "expression": "nobody"}, {"name": "d", "expression": "true"}]}}
    assert (await api.request("patch", "p", more, type=MERGE, of=policies)).code == 422


async def test_audit_annotations(api: AdmissionApi) -> None:
    annotations = [
        {"key": "heat", "valueExpression": "string(object.spec.heat)"},
        {"key": "none", "valueExpression": "null"},
    ]
    await api.install(
        policy({"expression": "false", "message": "no"}, auditAnnotations=annotations),
        binding(validationActions=["Audit"]),
    )
    request = Request("create", "example.com", "v1", "kilns", namespace="default", content_type="application/json")
    request.body = json.dumps(kiln(spec={"heat": 5})).encode()
    await api.registry.handle(request)
    failures = request.annotations.pop("validation.policy.admission.k8s.io/validation_failure")
    assert request.annotations == {"p/heat": "5"}
    assert json.loads(failures) == [
        {"message": "no", "policy": "p", "binding": "b", "expressionIndex": 0, "validationActions": ["Audit"]}
    ]


async def test_self_referencing_variable_fails_cleanly(api: AdmissionApi) -> None:
    await install_policy(api, "variables.a == 1", variables=[{"name": "a", "expression": "dyn(variables).a"}])
    response = await api.create()
    assert response.code == 422
    assert response.message.endswith("variables are nested too deeply")


def test_service_account_authorizer_is_not_in_the_authenticated_group() -> None:
    authorizer = BoundAuthorizer({}, ANONYMOUS).as_service_account("a", "b")
    assert isinstance(authorizer, BoundAuthorizer)
    assert authorizer.user.groups == ("system:serviceaccounts", "system:serviceaccounts:a")


@pytest.mark.parametrize(("kube", "indexes"), [(V1_36, [0]), (V1_37, [0, 1])])
async def test_audit_annotation_lists_all_failures_from_1_37(kube: KubeVersion, indexes: list[int]) -> None:
    request = Request("create", "example.com", "v1", "kilns", namespace="default", content_type="application/json")
    request.body = json.dumps(kiln()).encode()
    async for api in admission_api(kube, [version("v1", storage=True)]):
        await api.install(
            policy({"expression": "false"}, {"expression": "1 == 2"}), binding(validationActions=["Audit"])
        )
        await api.registry.handle(request)
    failures = json.loads(request.annotations["validation.policy.admission.k8s.io/validation_failure"])
    assert [failure["expressionIndex"] for failure in failures] == indexes
