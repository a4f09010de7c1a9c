"""Requests to conversion webhooks, and the errors for invalid responses."""

import json
from contextlib import suppress
from typing import Any

import pytest

from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.offload import SMALL_JSON
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.conversion import review as review_module
from crdkit.apiserver.conversion.factory import ConverterFactory
from tests.support.apiserver.conversion_doubles import V1, V1BETA1, FakeWebhook, conversion, converter, ferry
from tests.support.threads import threads_of

Json = Any
FAILED = "conversion webhook for example.com/v1beta1, Kind=Ferry failed: "
RETURNED = "conversion webhook for example.com/v1beta1, Kind=Ferry returned "


async def error_message(change: Any, *reviews: str) -> str:
    with pytest.raises(ConversionFailed) as failed:
        await converter(FakeWebhook(change), *reviews).convert(ferry(hostPort="a:1", labels={"old": "1"}), V1)
    return str(failed.value)


async def test_round_trip():
    webhook_converter = converter(FakeWebhook())
    forward = await webhook_converter.convert(ferry(hostPort="a:1"), V1)
    assert forward == ferry(version=V1, host="a", port="1")
    assert await webhook_converter.convert(forward, V1BETA1) == ferry(hostPort="a:1")


async def test_request_body():
    webhook = FakeWebhook()
    obj = ferry(hostPort="a:1")
    await converter(webhook).convert(obj, V1)
    (review,) = webhook.reviews
    assert review["request"].pop("uid")
    assert review == {
        "kind": "ConversionReview",
        "apiVersion": "apiextensions.k8s.io/v1",
        "request": {"desiredAPIVersion": V1, "objects": [obj]},
        "response": {"uid": "", "convertedObjects": None, "result": {"metadata": {}}},
    }


@pytest.mark.parametrize(
    ("reviews", "sent"),
    [(["v1", "v1beta1"], "v1"), (["v1beta1", "v1"], "v1beta1"), (["v9", "v1beta1"], "v1beta1"), (["v2", "v1"], "v1")],
)
async def test_first_supported_review_version_is_used(reviews, sent):
    webhook = FakeWebhook()
    await converter(webhook, *reviews).convert(ferry(), V1)
    assert webhook.reviews[0]["apiVersion"] == f"apiextensions.k8s.io/{sent}"


def response(**fields: Json) -> Any:
    """Return a change that sets fields of the review's response; None removes a field."""

    def change(review: Json) -> Json:
        for name, value in fields.items():
            if value is None:
                del review["response"][name]
            else:
                review["response"][name] = value
        return review

    return change


def review(**fields: Json) -> Any:
    """Return a change that sets fields of the review; None removes a field."""
    return lambda original: {name: value for name, value in {**original, **fields}.items() if value is not None}


def converted(change: Any) -> Any:
    """Return a change that applies a function to each converted object."""

    def changed(original: Json) -> Json:
        original["response"]["convertedObjects"] = [change(obj) for obj in original["response"]["convertedObjects"]]
        return original

    return changed


def metadata(**fields: Json) -> Any:
    return converted(lambda obj: {**obj, "metadata": {**obj["metadata"], **fields}})


@pytest.mark.parametrize(
    ("change", "message"),
    [
        (response(result={"status": "Failed", "message": "no way"}), "no way"),
        (response(result={"status": "Failed"}), "response.result.status was 'Failed', not 'Success'"),
        (response(result={}), "response.result.status was '', not 'Success'"),
        (response(result=None), "response.result.status was '', not 'Success'"),
        (response(uid="x"), 'expected response.uid="{uid}", got "x"'),
        (response(uid=None), 'expected response.uid="{uid}", got ""'),
        (review(response=None), "no response provided"),
        (
            review(response=[]),
            "json: cannot unmarshal array into Go struct field ConversionReview.response of type v1.ConversionResponse",
        ),
        (
            review(apiVersion=None),
            "expected webhook response of apiextensions.k8s.io/v1, Kind=ConversionReview, got /, Kind=ConversionReview",
        ),
        (
            review(kind=None),
            "expected webhook response of apiextensions.k8s.io/v1, Kind=ConversionReview, got apiextensions.k8s.io/v1, Kind=",
        ),
        (
            review(apiVersion="apiextensions.k8s.io/v1beta1"),
            "converting (v1beta1.ConversionReview) to (v1.ConversionReview): unknown conversion",
        ),
        (
            review(apiVersion="apiextensions.k8s.io/v7"),
            (
                'no kind "ConversionReview" is registered for version "apiextensions.k8s.io/v7" in scheme'
                ' "pkg/util/webhook/client.go:71"'
            ),
        ),
        (
            review(kind="Pod"),
            'no kind "Pod" is registered for version "apiextensions.k8s.io/v1" in scheme "pkg/util/webhook/client.go:71"',
        ),
        (review(kind="Status"), "converting (v1.Status) to (v1.ConversionReview): unknown conversion"),
        (
            review(kind="APIGroup", apiVersion="any/v9"),
            "converting (v1.APIGroup) to (v1.ConversionReview): unknown conversion",
        ),
        (
            review(kind="ListOptions", apiVersion="apiextensions.k8s.io/v1beta1"),
            "converting (v1.ListOptions) to (v1.ConversionReview): unknown conversion",
        ),
        (
            review(apiVersion="apiextensions.k8s.io/__internal"),
            (
                'no kind "ConversionReview" is registered for the internal version of group "apiextensions.k8s.io" in scheme'
                ' "pkg/util/webhook/client.go:71"'
            ),
        ),
        (
            review(apiVersion="apiextensions.k8s.io/v1beta1", response="x"),
            "json: cannot unmarshal string into Go struct field ConversionReview.response of type v1beta1.ConversionResponse",
        ),
        (
            response(result={"status": "Success", "details": True}),
            "json: cannot unmarshal bool into Go struct field Status.response.result.details of type v1.StatusDetails",
        ),
        (review(apiVersion="a/b/c"), "unexpected GroupVersion string: a/b/c"),
        (lambda _: b"", "0-length response with status code: 200 and content type: application/json"),
        (lambda _: b"{", "couldn't get version/kind; json parse error: unexpected end of JSON input"),
        (
            lambda _: b"<html>",
            (
                "couldn't get version/kind; json parse error: json: cannot unmarshal string into Go value of type"
                ' struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }'
            ),
        ),
    ],
)
async def test_unsuccessful_review(change, message):
    seen = await error_message(change)
    uid = seen.partition('expected response.uid="')[2].partition('"')[0]
    assert seen == FAILED + message.replace("{uid}", uid)


@pytest.mark.parametrize(
    ("change", "message"),
    [
        (response(convertedObjects=[]), "0 objects, expected 1"),
        (response(convertedObjects=None), "0 objects, expected 1"),
        (response(convertedObjects=[1, 2]), "2 objects, expected 1"),
        (
            converted(lambda obj: {**obj, "apiVersion": "example.com/v7"}),
            "invalid object at index 0: invalid groupVersion (expected example.com/v1, received example.com/v7)",
        ),
        (
            converted(lambda obj: {name: obj[name] for name in obj if name != "apiVersion"}),
            "invalid object at index 0: invalid groupVersion (expected example.com/v1, received )",
        ),
        (
            converted(lambda obj: {**obj, "apiVersion": 7}),
            "invalid object at index 0: invalid groupVersion (expected example.com/v1, received )",
        ),
        (
            converted(lambda obj: {**obj, "apiVersion": "/v1"}),
            "invalid object at index 0: invalid groupVersion (expected example.com/v1, received v1)",
        ),
        (
            converted(lambda obj: {**obj, "kind": "Canoe"}),
            "invalid object at index 0: invalid kind (expected Ferry, received Canoe)",
        ),
        (metadata(name="z"), "invalid object: must have the same name: a != z"),
        (metadata(namespace="z"), "invalid object: must have the same namespace: default != z"),
        (metadata(uid="z"), "invalid object: must have the same UID: uid-of-a != z"),
        (converted(lambda obj: {**obj, "metadata": "a"}), "invalid object: must have the same name: a != "),
        (
            metadata(labels={"a": 1}),
            "invalid metadata: metadata.labels[a] must be a string, but is int64 in converted object",
        ),
        (
            metadata(labels={"a": 1.5}),
            "invalid metadata: metadata.labels[a] must be a string, but is float64 in converted object",
        ),
        (metadata(labels="a"), "invalid metadata: invalid metadata.labels of type string in converted object"),
        (
            metadata(annotations=[]),
            "invalid metadata: invalid metadata.annotations of type []interface {} in converted object",
        ),
        (
            metadata(annotations={"-": ""}),
            (
                'invalid metadata: metadata.annotation: Invalid value: "-": name part must consist of alphanumeric characters,'
                " '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyName',  or 'my.name',  or '123-abc',"
                " regex used for validation is '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')"
            ),
        ),
    ],
)
async def test_invalid_converted_objects(change, message):
    assert await error_message(change) == RETURNED + message


@pytest.mark.parametrize(
    ("value", "message"),
    [
        (b"null", "unexpected end of JSON input"),
        (b'"x"', "json: cannot unmarshal string into Go value of type map[string]interface {}"),
        (b"[ ]", "json: cannot unmarshal array into Go value of type map[string]interface {}"),
        (b'{ "a": [1, {"b": "}"}] }', """Object 'Kind' is missing in '{ "a": [1, {"b": "}"}] }'"""),
        (
            b'{"kind":"Ferry","apiVersion":"a/b/c"}',
            """Object 'Kind' is missing in '{"kind":"Ferry","apiVersion":"a/b/c"}'""",
        ),
    ],
)
async def test_undecodable_object_is_quoted_verbatim(value, message):
    def change(original: Json) -> bytes:
        original["response"]["convertedObjects"] = ["HERE"]
        return json.dumps(original).encode().replace(b'"HERE"', value)

    assert await error_message(change) == message


async def test_v1beta1_responses_are_not_verified():
    def change(original: Json) -> Json:
        del original["apiVersion"], original["kind"], original["response"]["uid"]
        return original

    assert await converter(FakeWebhook(change), "v1beta1").convert(ferry(hostPort="a:1"), V1) == ferry(
        version=V1, host="a", port="1"
    )
    assert await error_message(review(response=None), "v1beta1") == FAILED + "no response provided"


async def test_only_labels_and_annotations_may_change():
    change = metadata(
        labels={"new": "1"}, annotations=None, finalizers=["x/y"], generation=9, creationTimestamp="never"
    )
    obj = ferry(labels={"old": "1"})
    obj["metadata"]["annotations"] = {"old": "1"}
    after = await converter(FakeWebhook(change)).convert(obj, V1)
    assert after["metadata"] == {
        "name": "a",
        "namespace": "default",
        "uid": "uid-of-a",
        "generation": 1,
        "labels": {"new": "1"},
    }


async def test_unchanged_invalid_labels_are_accepted():
    after = await converter(FakeWebhook()).convert(ferry(labels={"bad label": "!"}), V1)
    assert after["metadata"]["labels"] == {"bad label": "!"}


async def test_inputs_are_not_modified():
    obj = ferry(hostPort="a:1", labels={"a": "b"})
    before = json.dumps(obj)
    await converter(FakeWebhook(metadata(labels=None))).convert(obj, V1)
    assert json.dumps(obj) == before


async def test_yaml_response():
    def change(original: Json) -> bytes:
        (obj,) = original["response"]["convertedObjects"]
        prefix = f"apiVersion: {original['apiVersion']}\nkind: ConversionReview\nresponse: {{uid: {original['response']['uid']}, "
        return f"{prefix}result: {{status: Success}}, convertedObjects: [{json.dumps(obj)}]}}\n".encode()

    assert await converter(FakeWebhook(change)).convert(ferry(hostPort="a:1"), V1) == ferry(
        version=V1, host="a", port="1"
    )


@pytest.mark.parametrize(
    ("change", "failure"),
    [
        (lambda original: original, ""),
        (lambda _: b"{", "conversion_webhook_call_failure"),
        (review(kind="Pod"), "conversion_webhook_call_failure"),
        (response(uid="x"), "conversion_webhook_malformed_response_failure"),
        (response(result={"status": "Failed"}), "conversion_webhook_malformed_response_failure"),
        (response(convertedObjects=[]), "conversion_webhook_partial_response_failure"),
        (metadata(name="z"), "conversion_webhook_invalid_converted_object_failure"),
    ],
)
async def test_metrics_record_the_failure_type(change, failure):
    factory = ConverterFactory(FakeWebhook(change))
    with suppress(ConversionFailed):
        await factory.converter("ferries.example.com", conversion(), V1_36).convert(ferry(), V1)
    ((key, series),) = factory.metrics.series().items()
    assert key == ("ferries.example.com", "v1beta1", "v1", failure)
    assert series.count == sum(series.buckets) == 1


async def test_none_strategy():
    none = ConverterFactory(FakeWebhook()).converter("ferries.example.com", {"strategy": "None"}, V1_36)
    assert await none.convert(ferry(hostPort="a:1"), V1) == ferry(version=V1, hostPort="a:1")


async def test_large_response_is_decoded_in_a_thread(monkeypatch: pytest.MonkeyPatch) -> None:
    threads = threads_of(monkeypatch, review_module, "decode_document")
    for host in ("a", "a" * SMALL_JSON):
        obj = ferry(hostPort=f"{host}:1")
        assert await converter(FakeWebhook()).convert(obj, V1) == ferry(version=V1, host=host, port="1")
    assert threads == [True, False]
