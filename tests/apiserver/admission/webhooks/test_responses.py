"""Webhook denials and failed calls."""

import base64
import json
from typing import Any

import pytest

from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.webhooks.caller import CallFailed
from tests.support.apiserver.admission import AdmissionApi
from tests.support.apiserver.admission_doubles import Handler, add, allow, configuration, deny, patch, respond, webhook
from tests.support.apiserver.registry import kiln

Json = Any
DENIED = 'admission webhook "check.example.com" denied the request'
FAILED = 'failed calling webhook "check.example.com": '
INVALID = f"{FAILED}received invalid webhook response: "


async def test_denial_keeps_the_webhook_status(api: AdmissionApi) -> None:
    await api.install_webhook(deny("too hot", code=418, reason="Teapot", details={"retryAfterSeconds": 3}))
    assert (await api.create()).body == {
        "kind": "Status",
        "apiVersion": "v1",
        "metadata": {},
        "status": "Failure",
        "message": f"{DENIED}: too hot",
        "reason": "Teapot",
        "details": {"retryAfterSeconds": 3},
        "code": 418,
    }
    assert (await api.request("get", "a")).code == 404


@pytest.mark.parametrize(
    ("status", "code", "expected"),
    [
        (None, 400, f"{DENIED} without explanation"),
        ({}, 400, f"{DENIED} without explanation"),
        ({"reason": "Because"}, 400, f"{DENIED}: Because"),
        ({"message": "m", "reason": "r"}, 400, f"{DENIED}: m"),
        ({"code": 200, "status": "Success"}, 400, f"{DENIED} without explanation"),
        ({"code": 999}, 599, f"{DENIED} without explanation"),
    ],
)
async def test_a_denial_always_has_a_code_and_a_message(
    api: AdmissionApi, status: Json, code: int, expected: str
) -> None:
    await api.install_webhook(lambda _: {"allowed": False, **({} if status is None else {"status": status})})
    response = await api.create()
    assert (response.code, response.body["code"], response.message, response.body["status"]) == (
        code,
        code,
        expected,
        "Failure",
    )


FAILURES = [
    (lambda _: CallFailed("EOF"), f"{FAILED}failed to call webhook: EOF"),
    (lambda _: None, f"{INVALID}webhook response was absent"),
    (
        lambda _: b'{"apiVersion":"admission.k8s.io/v1beta1","kind":"AdmissionReview","response":{}}',
        f"{FAILED}failed to call webhook: converting (v1beta1.AdmissionReview) to (v1.AdmissionReview): unknown conversion",
    ),
    (
        respond(allowed="yes"),
        f"{FAILED}failed to call webhook: json: cannot unmarshal string into Go struct field AdmissionResponse.response.allowed of type bool",
    ),
    (respond(patch="W10="), f"{INVALID}validating webhook may not return response.patch"),
    (respond(patchType="JSONPatch"), f"{INVALID}validating webhook may not return response.patchType"),
]


@pytest.mark.parametrize(("handler", "expected"), FAILURES)
async def test_failed_call_rejects_the_request(api: AdmissionApi, handler: Handler, expected: str) -> None:
    await api.install_webhook(handler)
    response = await api.create()
    assert response.body == {
        "kind": "Status",
        "apiVersion": "v1",
        "metadata": {},
        "status": "Failure",
        "message": f"Internal error occurred: {expected}",
        "reason": "InternalError",
        "details": {"causes": [{"message": expected}]},
        "code": 500,
    }


@pytest.mark.parametrize("handler", [handler for handler, _ in FAILURES])
async def test_failure_policy_ignore(api: AdmissionApi, handler: Handler) -> None:
    await api.install_webhook(handler, failurePolicy="Ignore")
    assert (await api.create()).code == 201


async def test_wrong_uid(api: AdmissionApi) -> None:
    await api.install_webhook(respond(uid="other"))
    message = (await api.create()).message
    uid = api.hooks.requests[0]["uid"]
    assert message == f'Internal error occurred: {INVALID}expected response.uid="{uid}", got "other"'


@pytest.mark.parametrize(
    ("handler", "expected"),
    [
        (respond(patch="W10="), f"{INVALID}webhook returned response.patch but not response.patchType"),
        (respond(patchType="JSONPatch"), f"{INVALID}webhook returned response.patchType but not response.patch"),
        (respond(patch="W10=", patchType=""), f'{INVALID}webhook returned invalid response.patchType of ""'),
        (patch(add("/spec", {}), patchType="MergePatch"), f'{FAILED}unsupported patch type "MergePatch"'),
        (
            respond(patch=base64.b64encode(b'{"op":"add"}').decode(), patchType="JSONPatch"),
            f"{FAILED}received undecodable patch in webhook response: json: cannot unmarshal object into Go value of type jsonpatch.Patch",
        ),
    ],
)
async def test_invalid_patch_fields(api: AdmissionApi, handler: Handler, expected: str) -> None:
    await api.install_webhook(handler, kind="Mutating")
    assert (await api.create()).message == f"Internal error occurred: {expected}"


async def test_undecodable_patch_cannot_be_ignored_before_1_34(old_api: AdmissionApi) -> None:
    encoded = base64.b64encode(b'{"op":"add"}').decode()
    await old_api.install_webhook(
        respond(patch=encoded, patchType="JSONPatch"), kind="Mutating", failurePolicy="Ignore"
    )
    expected = "Internal error occurred: json: cannot unmarshal object into Go value of type jsonpatch.Patch"
    assert (await old_api.create()).message == expected


@pytest.mark.parametrize(
    ("operation", "expected"),
    [
        (
            {"op": "remove", "path": "/spec/no"},
            "error in remove for path: '/spec/no': Unable to remove nonexistent key: no: missing value",
        ),
        ({"op": "test", "path": "/spec/heat", "value": 9}, "testing value /spec/heat failed: test failed"),
        ({"op": "jump"}, "Unexpected kind: jump"),
        ({"op": "replace", "path": "", "value": "x"}, "replace operation value must be object or array: %!w(<nil>)"),
    ],
)
async def test_inapplicable_patch_ignores_failure_policy(api: AdmissionApi, operation: Json, expected: str) -> None:
    await api.install_webhook(patch(operation), kind="Mutating", failurePolicy="Ignore")
    response = await api.create(spec={"heat": 1})
    assert (response.code, response.message) == (500, f"Internal error occurred: {expected}")


async def test_delete_cannot_be_patched(api: AdmissionApi) -> None:
    await api.create()
    await api.install_webhook(patch(add("/spec/heat", 1)), kind="Mutating")
    expected = 'admission webhook "check.example.com" attempted to modify the object, which is not supported for this operation'
    assert (await api.request("delete", "a")).message == f"Internal error occurred: {expected}"


async def test_side_effects_reject_dry_run(api: AdmissionApi) -> None:
    await api.install_webhook(allow)
    key = "/registry/validatingwebhookconfigurations/c"
    entry = api.registry.cache.get(key)
    assert entry is not None
    await api.registry.cache.put(
        key, entry.value.replace(b'"sideEffects":"None"', b'"sideEffects":"Some"'), expected=entry.revision
    )
    response = await api.create(query="dryRun=All")
    assert (response.code, response.message) == (400, 'admission webhook "check.example.com" does not support dry run')
    assert (await api.create()).code == 201


async def test_invalid_ca_bundle(api: AdmissionApi) -> None:
    bundle = base64.b64encode(b"garbage").decode()
    await api.install_webhook(allow, clientConfig={"url": "https://hooks.example/check", "caBundle": bundle})
    reason = "could not get REST client: unable to load root certificates: unable to parse bytes as PEM block"
    assert (await api.create()).message == f"Internal error occurred: {FAILED}{reason}"


async def test_warning_order(api: AdmissionApi) -> None:
    api.hooks.handlers |= {
        "/one": respond(warnings=["first"]),
        "/two": lambda _: {"allowed": False, "warnings": ["second"]},
    }
    await api.install(configuration(webhook("/one", "one.example.com"), webhook("/two", "two.example.com")))
    response = await api.create()
    assert (response.code, response.warnings) == (400, ["first", "second"])


async def test_schema_validation_runs_first(api: AdmissionApi) -> None:
    await api.install_webhook(deny("called"))
    assert (await api.create(spec={"heat": "high"})).code == 422
    assert api.hooks.reviews == []


async def test_admission_runs_before_the_name_conflict_check(api: AdmissionApi) -> None:
    await api.create()
    await api.install_webhook(deny("called"))
    assert (await api.create()).message == f"{DENIED}: called"


async def test_audit_annotations(api: AdmissionApi) -> None:
    await api.install_webhook(respond(auditAnnotations={"seen": "yes"}))
    request = Request("create", "example.com", "v1", "kilns", namespace="default", content_type="application/json")
    request.body = json.dumps(kiln()).encode()
    await api.registry.handle(request)
    assert request.annotations == {"check.example.com/seen": "yes"}
