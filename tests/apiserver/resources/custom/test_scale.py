"""The /scale subresource of custom resources."""

from typing import Any

import pytest

from tests.support.apiserver.registry import MERGE, Api, kiln

PATHS = {"specReplicasPath": ".spec.pots", "statusReplicasPath": ".status.pots", "labelSelectorPath": ".status.chooser"}


@pytest.fixture
async def scaled(api: Api) -> Api:
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    subresources: dict[str, Any] = {"status": {}, "scale": PATHS}
    await api.create_crd(
        versions=[
            {
                "name": "v1",
                "served": True,
                "storage": True,
                "subresources": subresources,
                "schema": {"openAPIV3Schema": schema},
            }
        ]
    )
    return api


async def test_reads_replicas_from_crd_paths(scaled: Api) -> None:
    await scaled.request("create", body=kiln(spec={"pots": 3}))
    scale = (await scaled.request("get", "a", subresource="scale")).body
    assert (scale["apiVersion"], scale["kind"]) == ("autoscaling/v1", "Scale")
    assert (scale["spec"], scale["status"]) == ({"replicas": 3}, {"replicas": 0})


async def test_writes_desired_replicas(scaled: Api) -> None:
    await scaled.request("create", body=kiln(spec={"pots": 3}))
    await scaled.request("patch", "a", {"spec": {"replicas": 5}}, type=MERGE, subresource="scale")
    kept = (await scaled.request("get", "a")).body
    assert (kept["spec"], kept["metadata"]["generation"]) == ({"pots": 5}, 2)


async def test_rejects_negative_replicas_on_every_endpoint(scaled: Api) -> None:
    await scaled.request("create", body=kiln(spec={"pots": 3}))
    wrong = [".spec.pots: Invalid value: -1: should be a non-negative integer"]
    assert (
        await scaled.request("patch", "a", {"spec": {"replicas": -1}}, type=MERGE, subresource="scale")
    ).causes == wrong
    assert (await scaled.request("create", body=kiln("b", spec={"pots": -1}))).causes == wrong


async def test_missing_replicas_field_is_an_error(scaled: Api) -> None:
    await scaled.request("create", body=kiln())
    response = await scaled.request("get", "a", subresource="scale")
    assert (response.code, response.message) == (
        500,
        'Internal error occurred: the spec replicas field ".spec.pots" does not exist',
    )


@pytest.mark.parametrize(
    "body", [b"", b"[]", b'{"kind": 5}', b'{"spec": {"replicas": "x"}}', b'{"kind": "Scale", "apiVersion": "a/b/c"}']
)
async def test_all_decode_errors_share_one_message(scaled: Api, body: bytes) -> None:
    await scaled.request("create", body=kiln(spec={"pots": 3}))
    response = await scaled.request("update", "a", body, subresource="scale")
    assert response.code == 400
    assert response.message.startswith("no kind is registered for the type v1.Scale in scheme ")


@pytest.mark.parametrize(
    ("patch", "expected"),
    [
        (
            {"kind": "Foo"},
            'no kind "Foo" is registered for version "autoscaling/v1" in scheme "k8s.io/client-go/scale/util.go:146"',
        ),
        (
            {"apiVersion": "x/y"},
            'no kind "Scale" is registered for version "x/y" in scheme "k8s.io/client-go/scale/util.go:146"',
        ),
        ({"apiVersion": "a/b/c"}, "unexpected GroupVersion string: a/b/c"),
        ({"spec": []}, "json: cannot unmarshal array into Go struct field Scale.spec of type v1.ScaleSpec"),
    ],
)
async def test_patch_errors_use_struct_field_order(scaled: Api, patch: object, expected: str) -> None:
    await scaled.request("create", body=kiln(spec={"pots": 3}))
    response = await scaled.request("patch", "a", patch, type=MERGE, subresource="scale")
    assert (response.code, response.message.endswith(f": {expected}")) == (422, True)
    assert '\\"metadata\\":{\\"name\\":\\"a\\",\\"namespace\\":\\"default\\",\\"uid\\"' in response.message
    assert '{\\"apiVersion\\":' in response.message


@pytest.mark.parametrize("field", ["apiVersion", "kind"])
async def test_scale_may_omit_its_kind(scaled: Api, field: str) -> None:
    await scaled.request("create", body=kiln(spec={"pots": 3}))
    assert (
        await scaled.request("patch", "a", {field: None, "spec": {"replicas": 5}}, type=MERGE, subresource="scale")
    ).code == 200
