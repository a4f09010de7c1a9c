"""CRDs as API objects: establishment, name conflicts, status and patches."""

import asyncio

import pytest

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apimachinery.meta.version import V1_33, V1_36
from crdkit.apimachinery.scheme.protobuf import envelope
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.resources.apiextensions.crd_resource import decode_crd
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.types import Event, EventKind
from tests.support.apiserver.registry import CRDS, GROUP, JSON_PATCH, MERGE, Api, kiln, kiln_crd

APPLY = "application/apply-patch+yaml"
STRATEGIC = "application/strategic-merge-patch+json"
NAME = f"kilns.{GROUP}"


async def test_crd_is_served_when_create_returns(api: Api) -> None:
    response = await api.create_crd()
    assert response.body["status"] == {
        "conditions": None,
        "acceptedNames": {"plural": "", "kind": ""},
        "storedVersions": ["v1"],
    }
    assert (await api.request("list")).code == 200


async def test_cached_crd_equals_the_stored_one(api: Api, registry: Registry) -> None:
    schema = {
        "type": "object",
        "properties": {
            "spec": {
                "type": "object",
                "required": [],
                "properties": {"heat": {"type": "number", "maximum": 9.0, "default": 1.0}},
            }
        },
    }
    await api.create_crd(schema=schema, conversion={"strategy": "None", "webhook": None})
    resource = registry.crd_resource
    entry = registry.cache.get(f"{resource.info.prefix}{NAME}")
    cached, decoded = resource.decode_shared(entry), decode_crd(json.decode(entry.value), V1_36)
    assert cached["spec"] is registry.crds.get(NAME).spec
    assert json.encode(cached) == json.encode(decoded)
    assert deep_equal(cached, decoded)
    assert (await resource.encode(decoded)).data == entry.value
    assert [condition["type"] for condition in decoded["status"]["conditions"]] == ["NamesAccepted", "Established"]


async def test_each_establishment_step_is_a_revision(api: Api, registry: Registry) -> None:
    prefix = registry.crd_resource.info.prefix
    with registry.cache.watch(prefix) as subscription:
        response = await api.create_crd()
        events = [(event.revision, json.decode(event.value)) for event in await subscription.next()]
    first = int(response.body["metadata"]["resourceVersion"])
    assert [revision for revision, _ in events] == [first, first + 1, first + 2]
    states = [stored["status"]["conditions"] for _, stored in events]
    assert [states[0], *([condition["reason"] for condition in state] for state in states[1:])] == [
        None,
        ["NoConflicts", "Installing"],
        ["NoConflicts", "InitialNamesAccepted"],
    ]
    assert [stored["status"]["acceptedNames"]["kind"] for _, stored in events] == ["", "Kiln", "Kiln"]
    # The order of managedFields depends on whether the writes fall into the same second.
    managers = [sorted(entry["manager"] for entry in stored["metadata"]["managedFields"]) for _, stored in events]
    assert managers == [["unknown"], ["kube-apiserver", "unknown"], ["kube-apiserver", "unknown"]]
    assert {stored["metadata"]["generation"] for _, stored in events} == {1}


async def test_concurrent_crds_cannot_share_a_name(api: Api) -> None:
    rivals = [f"{kind}ovens" for kind in "abc"]
    bodies = [kiln_crd(names={"plural": name, "kind": "Oven"}) for name in rivals]
    for name, body in zip(rivals, bodies, strict=True):
        body["metadata"]["name"] = f"{name}.{GROUP}"
    await asyncio.gather(*(api.request("create", body=body, of=CRDS) for body in bodies))
    stored = [(await api.request("get", f"{name}.{GROUP}", of=CRDS)).body["status"] for name in rivals]
    assert sorted(status["acceptedNames"]["kind"] for status in stored) == ["", "", "Oven"]
    assert sorted(status["conditions"][0]["status"] for status in stored) == ["False", "False", "True"]


async def test_freed_names_go_to_a_waiting_crd(api: Api) -> None:
    await api.create_crd()
    rival = kiln_crd()
    rival["metadata"]["name"] = f"ovens.{GROUP}"
    rival["spec"]["names"] = {"plural": "ovens", "kind": "Kiln", "listKind": "OvenList"}
    await api.request("create", body=rival, of=CRDS)
    waiting = (await api.request("get", f"ovens.{GROUP}", of=CRDS)).body["status"]
    assert [condition["status"] for condition in waiting["conditions"]] == ["False", "False"]
    await api.request("delete", NAME, of=CRDS)
    await api.wait_for_code(200, "list", of=(GROUP, "v1", "ovens"), namespace="default")


async def test_unestablished_crd_is_finalized_normally(api: Api, registry: Registry) -> None:
    await api.create_crd()
    rival = kiln_crd()
    rival["metadata"]["name"] = f"ovens.{GROUP}"
    rival["spec"]["names"] = {"plural": "ovens", "kind": "Kiln"}
    await api.request("create", body=rival, of=CRDS)
    with registry.cache.watch(registry.crd_resource.info.prefix) as subscription:
        await api.request("delete", f"ovens.{GROUP}", of=CRDS)
        events: list[Event] = []
        while not events or events[-1].kind is not EventKind.DELETE:
            events += await subscription.next(deadline=asyncio.get_running_loop().time() + 5)
    reasons = [json.decode(event.value)["status"]["conditions"][-1]["reason"] for event in events[:-1]]
    assert reasons == ["InstanceDeletionPending", "InstanceDeletionInProgress"]


async def test_established_crd_without_accepted_names_is_not_served(api: Api) -> None:
    await api.create_crd()
    rival = kiln_crd()
    rival["metadata"]["name"] = f"ovens.{GROUP}"
    rival["spec"]["names"] = {"plural": "ovens", "kind": "Kiln", "listKind": "OvenList"}
    await api.request("create", body=rival, of=CRDS)
    by_hand = {
        "status": {
            "conditions": [
                {"type": "Established", "status": "True", "reason": "Mine", "message": "", "lastTransitionTime": None}
            ]
        }
    }
    await api.request("patch", f"ovens.{GROUP}", by_hand, type=MERGE, subresource="status", of=CRDS)
    response = await api.request("list", of=(GROUP, "v1", "ovens"), namespace="default")
    assert (response.code, response.body["message"]) == (500, "Internal error occurred: error resolving resource")


async def test_list_items_have_no_kind(api: Api) -> None:
    await api.create_crd()
    listed = (await api.request("list", of=CRDS)).body
    assert listed["kind"] == "CustomResourceDefinitionList"
    assert "kind" not in listed["items"][0]


async def test_status_update_ignores_spec(api: Api) -> None:
    await api.create_crd()
    change = {"spec": {"scope": "Cluster"}, "status": {"storedVersions": ["v0", "v1"]}}
    response = await api.request("patch", NAME, change, type=MERGE, subresource="status", of=CRDS)
    assert (response.body["spec"]["scope"], response.body["status"]["storedVersions"]) == ("Namespaced", ["v0", "v1"])


@pytest.mark.parametrize(
    ("field", "message"),
    [
        (
            {"items": {"items": {"type": 5}}},
            "json: cannot unmarshal number into Go struct field JSONSchemaProps.items.type of type string",
        ),
        ({"items": [5]}, "json: cannot unmarshal number into Go value of type v1.JSONSchemaProps"),
        ({"additionalProperties": 5}, "boolean or JSON schema expected"),
        ({"maxLength": 1.5}, "cannot convert float64 to int64"),
    ],
)
async def test_rejects_undecodable_apply(api: Api, field: JsonObject, message: str) -> None:
    body = kiln_crd(schema={"type": "object", "properties": {"spec": field}})
    response = await api.request("patch", NAME, body, type=APPLY, query="fieldManager=me", of=CRDS)
    kind = "apiextensions.k8s.io/v1, Kind=CustomResourceDefinition"
    where = f"failed to convert new object (/{NAME}; {kind}) to proper version: unable to convert unstructured object to {kind}"
    assert (response.code, response.message) == (500, f"{where}: {message}")


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"versions": {"a": 1}}, "cannot restore slice from map"),
        ({"names": "x"}, "cannot restore struct from: string"),
        ({"names": {"shortNames": 5}}, "cannot restore slice from int64"),
        ({"scope": 5}, "cannot convert int64 to v1.ResourceScope"),
        ({"scope": 1.5}, "unrecognized type: string"),
        ({"scope": ["x"]}, "unrecognized type: string"),
        (
            {"conversion": {"strategy": "Webhook", "webhook": {"clientConfig": {"caBundle": "!"}}}},
            "error decoding from json: illegal base64 data at input byte 0",
        ),
        ({"b": 1, "names": {"a": 2}}, 'strict decoding error: unknown field "spec.b", unknown field "spec.names.a"'),
    ],
)
async def test_strategic_patch_error_shows_a_go_map(api: Api, change: JsonObject, message: str) -> None:
    await api.create_crd()
    response = await api.request(
        "patch", NAME, {"spec": change}, type=STRATEGIC, query="fieldValidation=Strict", of=CRDS
    )
    assert (response.code, response.message.rpartition('": ')[2]) == (422, message)


async def test_strategic_patch_warnings_omit_map_keys(api: Api) -> None:
    await api.create_crd()
    schema = {
        "type": "object",
        "properties": {"spec": {"type": "object", "properties": {"a": {"type": "string", "odd": 1}}}},
    }
    change = {
        "spec": {"versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]}
    }
    response = await api.request("patch", NAME, change, type=STRATEGIC, of=CRDS)
    assert response.warnings == ['unknown field "spec.versions[0].schema.openAPIV3Schema.properties.properties.odd"']


async def test_apply_create_rejects_a_malformed_resource_version(api: Api) -> None:
    await api.create_crd()
    for version, code, message in (("abc", 500, 'strconv.ParseUint: parsing "abc": invalid syntax'), ("5", 201, "")):
        body = kiln("new", metadata={"resourceVersion": version})
        response = await api.request("patch", "new", body, type=APPLY, query="fieldManager=me")
        assert (response.code, response.body.get("message", "")) == (code, message)


@pytest.mark.parametrize(
    ("kube", "code", "message"),
    [(V1_36, 200, ""), (V1_33, 500, ".status.observedGeneration: field not declared in schema")],
)
async def test_observed_generation_depends_on_release(api: Api, code: int, message: str) -> None:
    await api.create_crd()
    body = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "status": {"observedGeneration": 1},
    }
    response = await api.request("patch", NAME, body, type=APPLY, query="fieldManager=me", of=CRDS)
    about = "failed to create typed patch object (/; apiextensions.k8s.io/v1, Kind=CustomResourceDefinition): "
    assert (response.code, response.body.get("message", "")) == (code, message and about + message)


async def test_empty_conversion_webhook_is_dropped(api: Api) -> None:
    response = await api.create_crd(conversion={"strategy": "None", "webhook": {"conversionReviewVersions": []}})
    assert response.body["spec"]["conversion"] == {"strategy": "None"}


async def test_rules_are_accepted_and_enforced(api: Api) -> None:
    schema = {
        "type": "object",
        "x-kubernetes-validations": [{"rule": "self.metadata.name != 'bad'", "message": "not so"}],
    }
    response = await api.create_crd(schema=schema)
    assert response.warnings == []
    rejected = await api.request("create", body=kiln("bad"))
    assert rejected.body["details"]["causes"] == [
        {"reason": "FieldValueInvalid", "message": "Invalid value: not so", "field": "<nil>"}
    ]


async def test_write_is_retried_when_the_crd_changes_before_commit(api: Api, registry: Registry) -> None:
    await api.create_crd()
    resource = registry.crds.resource(GROUP, "v1", "kilns")
    assert resource is not None
    original, changed = resource.encode, []

    async def encode(obj: dict[str, object]) -> object:
        if not changed:
            changed.append(True)
            tight = kiln_crd()["spec"]["versions"]
            tight[0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]["heat"]["maximum"] = 10
            await api.request("patch", NAME, {"spec": {"versions": tight}}, type=MERGE, of=CRDS)
        return await original(obj)

    resource.encode = encode  # type: ignore[method-assign, assignment]
    response = await api.request("create", body=kiln(spec={"heat": 900}))
    assert (response.code, changed) == (422, [True])


async def test_startup_establishes_pending_crds() -> None:
    driver = MemoryDriver()
    cache = Cache(driver)
    await cache.start()
    first = Registry(cache, V1_36)
    first.crds.start()
    api = Api(first)
    await api.request("create", body=kiln_crd(), of=CRDS)
    assert (await api.request("list")).code == 404
    await first.stop()
    second = Registry(cache, V1_36)
    await second.start(CRDControllers(second))
    assert (await Api(second).request("list")).code == 200
    await second.stop()
    await cache.close()


async def test_unknown_protobuf_fields_are_ignored() -> None:
    cache = Cache(MemoryDriver())
    await cache.start()
    registry = Registry(cache, V1_33, controllers=False)
    await registry.start(CRDControllers(registry))
    newer = {**kiln_crd(), "status": {"observedGeneration": 0, "conditions": []}}
    message = {"type": "application/vnd.kubernetes.protobuf", "query": "fieldValidation=Strict", "of": CRDS}
    created = await Api(registry).request("create", body=envelope.encode(newer), **message)
    assert (created.code, created.warnings, "observedGeneration" in created.body["status"]) == (201, [], False)
    response = await Api(registry).request("create", body=newer, query="fieldValidation=Strict", of=CRDS)
    assert (response.code, 'unknown field "status.observedGeneration"' in response.message) == (400, True)
    await registry.stop()
    await cache.close()


async def test_patch_error_uses_struct_field_order(api: Api) -> None:
    await api.create_crd()
    response = await api.request("patch", NAME, {"spec": {"scope": 5}}, type=MERGE, of=CRDS)
    assert response.code == 422
    served = response.message.replace("\\", "")
    assert (
        '{"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","metadata":{"name":"kilns.example.com","uid":"'
        in served
    )
    operations = [{"op": "replace", "path": "/spec/scope", "value": 5}]
    assert (await api.request("patch", NAME, operations, type=JSON_PATCH, of=CRDS)).message == response.message


@pytest.mark.parametrize(
    ("patch", "how"), [({"kind": None}, MERGE), ({"kind": "Foo"}, STRATEGIC), ({"apiVersion": "x/y"}, STRATEGIC)]
)
async def test_patch_keeps_kind_and_managed_fields(api: Api, patch: object, how: str) -> None:
    await api.create_crd()
    before = (await api.request("get", NAME, of=CRDS)).body
    response = await api.request("patch", NAME, patch, type=how, of=CRDS)
    assert (response.code, response.body["kind"], response.body["apiVersion"]) == (
        200,
        "CustomResourceDefinition",
        "apiextensions.k8s.io/v1",
    )
    assert response.body["metadata"]["managedFields"] == before["metadata"]["managedFields"]


async def test_established_crd_is_served_from_its_stored_bytes(api: Api) -> None:
    await api.create_crd()
    resource = api.registry.crd_resource
    entry = api.registry.cache.get(resource.info.key("", "kilns.example.com"))
    assert b'"Established"' in entry.value
    assert resource.serializations.is_canonical(entry)
    assert (await resource.reencode(entry.value)).data == entry.value
