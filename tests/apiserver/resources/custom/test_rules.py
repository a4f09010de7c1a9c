"""CEL validation rules in the write pipeline."""

import asyncio
import threading
from typing import Any

import pytest

from crdkit.apiextensions.schema.rules.rule_set import SchemaRules
from crdkit.apiserver.registry import context
from scripts.support.waiting import TIMEOUT, eventually
from tests.support.apiserver.registry import CRDS, MERGE, Api, kiln, kiln_crd

Json = Any
PAIRS = "self.all(a, self.all(b, a + b >= 0))"


def schema(*rules: Json, **heats: Json) -> Json:
    spec = {
        "type": "object",
        "x-kubernetes-validations": list(rules),
        "properties": {
            "heat": {"type": "integer"},
            "glaze": {"type": "string"},
            "heats": {"type": "array", "items": {"type": "integer"}, **heats},
        },
    }
    status = {
        "type": "object",
        "properties": {"phase": {"type": "string", "x-kubernetes-validations": [{"rule": "self != 'lost'"}]}},
    }
    return {"type": "object", "properties": {"spec": spec, "status": status}}


COOL = {"rule": "!has(self.heat) || self.heat < 2000", "message": "too hot"}
RISING = {"rule": "self.heat >= oldSelf.heat", "message": "never cooler"}


async def test_rejects_crd_with_uncompilable_rule(api: Api) -> None:
    response = await api.request("create", body=kiln_crd(schema=schema({"rule": "self.nope"})), of=CRDS)
    (cause,) = response.causes
    assert response.code == 422
    assert cause.startswith(
        "spec.validation.openAPIV3Schema.properties[spec].x-kubernetes-validations[0].rule: Invalid value: "
    )
    assert "undefined field 'nope'" in cause


async def test_rules_apply_to_creates_and_updates(api: Api) -> None:
    await api.create_crd(schema=schema(COOL, RISING))
    assert (await api.request("create", body=kiln(spec={"heat": 3000}))).causes == ["spec: Invalid value: too hot"]
    assert (await api.request("create", body=kiln(spec={"heat": 100}))).code == 201
    response = await api.request("patch", "a", {"spec": {"heat": 90}}, type=MERGE)
    assert (response.code, response.causes) == (422, ["spec: Invalid value: never cooler"])
    assert (await api.request("patch", "a", {"spec": {"heat": 110}}, type=MERGE)).code == 200


async def test_rules_apply_to_status(api: Api) -> None:
    await api.create_crd(schema=schema(COOL))
    await api.request("create", body=kiln(spec={}))
    response = await api.request("patch", "a", {"status": {"phase": "lost"}}, type=MERGE, subresource="status")
    assert response.causes == ["status.phase: Invalid value: \"lost\": failed rule: self != 'lost'"]


async def test_ratcheted_errors_become_warnings(api: Api) -> None:
    await api.create_crd(schema=schema())
    await api.request("create", body=kiln(spec={"heats": [1, 2]}, status={}))
    changed = kiln_crd(schema=schema(**{"x-kubernetes-validations": [{"rule": "self.size() < 2"}]}))
    stored = (await api.request("get", "kilns.example.com", of=CRDS)).body
    changed["metadata"]["resourceVersion"] = stored["metadata"]["resourceVersion"]
    assert (await api.request("update", "kilns.example.com", changed, of=CRDS)).code == 200
    response = await api.request("patch", "a", {"spec": {"glaze": "red"}}, type=MERGE)
    assert (response.code, response.warnings) == (200, ["spec.heats: Invalid value: failed rule: self.size() < 2"])


async def test_type_errors_skip_rules(api: Api) -> None:
    await api.create_crd(schema=schema(COOL))
    response = await api.request("create", body=kiln(spec={"heat": "warm"}))
    assert response.causes[-1] == (
        "<nil>: Invalid value: null: some validation rules were not checked because the object was invalid;"
        " correct the existing errors to complete validation"
    )


@pytest.mark.slow
async def test_expensive_rules_run_in_a_thread(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    await api.create_crd(schema=schema(**{"maxItems": 500, "x-kubernetes-validations": [{"rule": PAIRS}]}))
    await api.request("create", body=kiln("first", spec={"heats": [1]}))
    offloaded = []
    offload = context.run_by_size

    async def recording(*arguments: Any) -> Any:
        offloaded.append(arguments[2].__name__)
        return await offload(*arguments)

    monkeypatch.setattr(context, "run_by_size", recording)
    assert (await api.request("create", body=kiln("small", spec={"heats": [1] * 10}))).code == 201
    assert offloaded == []
    large = asyncio.create_task(api.request("create", body=kiln("large", spec={"heats": [1] * 300})))
    assert (await large).code == 201
    assert offloaded[0] == "_validate"


async def test_slow_rules_do_not_delay_another_crd(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    await api.create_crd(schema=schema(COOL))
    ovens = kiln_crd(schema=schema(COOL), names={"plural": "ovens", "kind": "Oven"})
    await api.request("create", body=ovens | {"metadata": {"name": "ovens.example.com"}}, of=CRDS)
    started, release, validate = threading.Event(), threading.Event(), SchemaRules.validate

    def slow_for_kilns(rules: SchemaRules, new: Json, *arguments: Any, **options: Any) -> Any:
        if new["kind"] == "Kiln" and options["inline_budget"] is None:
            started.set()
            release.wait()
        return validate(rules, new, *arguments, **options)

    monkeypatch.setattr(SchemaRules, "validate", slow_for_kilns)
    slow = asyncio.gather(*(api.request("create", body=kiln(f"k{n}", spec={"heat": 1})) for n in range(20)))
    try:
        await eventually(started.is_set)
        oven = api.request("create", body=kiln(kind="Oven", spec={"heat": 1}), of=("example.com", "v1", "ovens"))
        assert (await asyncio.wait_for(oven, TIMEOUT)).code == 201
    finally:
        release.set()
    assert {response.code for response in await slow} == {201}


@pytest.mark.parametrize(("metadata", "code"), [({"name": "a"}, 200), ({"name": "a", "labels": {}}, 422)])
async def test_rule_sees_empty_metadata_applied_to_an_embedded_resource(api: Api, metadata: Json, code: int) -> None:
    embedded = {"type": "object", "x-kubernetes-embedded-resource": True, "x-kubernetes-preserve-unknown-fields": True}
    embedded["x-kubernetes-validations"] = [{"rule": "self == oldSelf"}]
    await api.create_crd(schema={"type": "object", "properties": {"spec": embedded}})
    config = kiln("a", spec={"apiVersion": "a/v1", "kind": "A", "metadata": metadata})
    options = {"type": "application/apply-patch+yaml", "query": "fieldManager=ann"}
    assert [(await api.request("patch", "a", config, **options)).code for _ in range(2)] == [201, code]
