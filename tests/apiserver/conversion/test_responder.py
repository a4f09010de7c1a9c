"""The responses of a conversion webhook that is a Python function."""

import json
import sys
import threading
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.conversion.responder import MalformedReview, Responder
from crdkit.apiserver.conversion.review import encode_request
from crdkit.apiserver.webhooks.caller import CallFailed
from crdkit.apiserver.webhooks.client_config import ClientConfig
from tests.support.apiserver.conversion_doubles import conversion, ferry, hostport

V1 = "example.com/v1"
SECRET = "hunter2"
REQUEST = encode_request("v1", "7", ferry(hostPort=f"{SECRET}:1"), V1)


async def asynchronous(obj: Any, api_version: str) -> Any:
    return hostport(obj, api_version)


@pytest.mark.parametrize("function", [hostport, asynchronous])
@pytest.mark.parametrize("version", ["v1", "v1beta1"])
async def test_converts_a_list_in_order(function: Any, version: str) -> None:
    review = json.loads(encode_request(version, "7", ferry(hostPort="a:1"), V1))
    review["request"]["objects"].append(done := ferry("b", version=V1, hostPort="is left alone"))
    objects = [ferry(version=V1, host="a", port="1"), done]
    assert json.loads(await Responder(function).respond(json.dumps(review).encode())) == {
        "kind": "ConversionReview",
        "apiVersion": f"apiextensions.k8s.io/{version}",
        "response": {"uid": "7", "result": {"status": "Success"}, "convertedObjects": objects},
    }


async def fails_later(obj: Any, _version: str) -> Any:
    raise KeyError(obj)


@pytest.mark.safety
@pytest.mark.parametrize(
    ("function", "kind"),
    [
        (lambda obj, _: int(obj["spec"]["hostPort"]), "ValueError"),
        (lambda obj, _: sys.exit(str(obj)), "SystemExit"),
        (fails_later, "KeyError"),
    ],
)
async def test_a_failure_is_reported_but_no_object_is_logged(function: Any, kind: str) -> None:
    log: list[str] = []
    response = json.loads(await Responder(function, log.append).respond(REQUEST))["response"]
    assert (response["uid"], response["result"]["status"], "convertedObjects" in response) == ("7", "Failure", False)
    assert SECRET in response["result"]["message"]
    [line] = log
    assert line.startswith(f"the conversion function failed: {kind} ({__file__}:")
    assert SECRET not in line


async def test_a_result_that_is_no_json_is_a_failure() -> None:
    log: list[str] = []
    response = json.loads(await Responder(lambda obj, _: obj | {"spec": {SECRET}}, log.append).respond(REQUEST))
    assert (response["response"]["result"]["status"], len(log), SECRET in log[0]) == ("Failure", 1, False)


@pytest.mark.parametrize(
    "body",
    [
        *(b"", b"[]", b"{}", SECRET.encode(), b"[" * 20_000),
        REQUEST.replace(b"ConversionReview", b"AdmissionReview"),
        REQUEST.replace(b"k8s.io/v1", b"k8s.io/v2"),
        REQUEST.replace(b'"objects":[', b'"objects":[1,'),
    ],
    ids=range(8),
)
async def test_rejects_what_is_no_review(body: bytes) -> None:
    with pytest.raises(MalformedReview, match=r"^the body is not") as raised:
        await Responder(hostport).respond(body)
    assert SECRET not in str(raised.value)


async def test_stands_in_only_for_webhooks() -> None:
    factory, obj = ConverterFactory(stand_in=Responder(hostport)), ferry(hostPort="a:1")
    assert (await factory.converter("a", conversion(), DEFAULT).convert(obj, V1))["spec"] == {"host": "a", "port": "1"}
    assert (await factory.converter("a", {"strategy": "None"}, DEFAULT).convert(obj, V1))["spec"] == obj["spec"]


async def test_a_function_that_hangs_times_out() -> None:
    release = threading.Event()
    with pytest.raises(CallFailed, match="context deadline exceeded"):
        await Responder(lambda *_: release.wait()).post(ClientConfig("hooks"), REQUEST, timeout_seconds=0.01)
    release.set()
