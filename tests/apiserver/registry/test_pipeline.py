"""The write pipeline and the store around it: stage order, retries, limits and use of worker threads."""

import asyncio
import threading

import pytest

from crdkit.apimachinery.meta.version import V1_36, V1_37
from crdkit.apiserver.registry import metadata
from crdkit.apiserver.registry.encoding.patch_types import STRATEGIC_PATCH
from crdkit.apiserver.registry.handlers.patchers import PATCHERS
from crdkit.apiserver.resources.custom.codec import CustomCodec
from crdkit.apiserver.resources.custom.resource import CustomResource
from crdkit.apiserver.resources.custom.strategy import CustomStrategy
from crdkit.apiserver.storage.types import ABSENT, Entry, Event, EventKind
from scripts.support.waiting import eventually
from tests.support.apiserver.registry import CRDS, GROUP, MERGE, Api, kiln, kiln_crd

APPLY = "application/apply-patch+yaml"
CONFIG_MAPS = {"of": ("", "v1", "configmaps"), "namespace": "default"}
OPEN_SCHEMA = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
STAGES = ["authorize", "begin_write", "prepare", "validate", "validate_references", "warnings"]


def spy(monkeypatch: pytest.MonkeyPatch, cls: type, *methods: str) -> list[tuple[str, bool]]:
    """Record the name of each call and whether it ran on the event loop's thread."""
    calls, loop_thread = [], threading.get_ident()

    def wrap(name, original):
        def recording(*args, **kwargs):
            calls.append((name, threading.get_ident() == loop_thread))
            return original(*args, **kwargs)

        return recording

    for name in methods:
        monkeypatch.setattr(cls, name, wrap(name, getattr(cls, name)))
    return calls


async def test_every_verb_runs_the_same_stages(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    await api.create_crd()
    calls = spy(monkeypatch, CustomStrategy, *STAGES)
    created = await api.request("create", body=kiln())
    await api.request("update", "a", created.body)
    await api.request("patch", "a", {"spec": {"heat": 1}}, type=MERGE)
    await api.request("patch", "a", kiln(), type=APPLY, query="fieldManager=m")
    await api.request("patch", "b", kiln("b"), type=APPLY, query="fieldManager=m")
    assert calls == [(stage, True) for stage in STAGES] * 5


async def test_written_objects_are_not_decoded_for_responses_or_watches(
    api: Api, monkeypatch: pytest.MonkeyPatch
) -> None:
    await api.create_crd()
    calls = spy(monkeypatch, CustomResource, "decode")
    resource, cached_for_watches = api.registry.crds.resource(GROUP, "v1", "kilns"), []
    assert resource is not None

    def on_event(event: Event) -> None:
        if event.kind is not EventKind.DELETE:
            cached_for_watches.append(
                resource.serializations.is_canonical(Entry(event.key, event.value, event.revision))
            )

    api.registry.cache.subscribe(resource.info.prefix, on_event)
    await api.request("create", body=kiln(metadata={"finalizers": ["example.com/f"]}))
    await api.request("patch", "a", kiln(spec={"heat": 1}), type=APPLY, query="fieldManager=m")
    await api.request("delete", "a")
    await api.request("patch", "a", {"metadata": {"finalizers": None}}, type=MERGE)
    assert cached_for_watches == [True] * 3
    assert calls == []


@pytest.mark.parametrize("string", ['}],"name":"', ',"managedFields":[{', '\\","uid":', ',"uid":', "\N{SNOWMAN}"])
async def test_strings_containing_json_syntax_are_preserved(api: Api, string: str) -> None:
    await api.create_crd(schema=OPEN_SCHEMA)
    annotations, spec = {"a": string, "uid": string}, {string: [1e20, 0.25, None], "uid": string}
    created = (await api.request("create", body=kiln(spec=spec, metadata={"annotations": annotations}))).body
    assert (created["spec"], created["metadata"]["annotations"]) == (spec, annotations)
    assert (await api.request("list")).body["items"] == [created]


async def test_generated_name_collisions_are_retried(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    await api.create_crd()
    suffixes = iter("aab")
    monkeypatch.setattr(metadata, "generate_name", lambda prefix: prefix + next(suffixes, "a"))
    body = kiln("", metadata={"generateName": "k-"}, junk=1)
    first, second, third = [await api.request("create", body=body) for _ in range(3)]
    assert (first.body["metadata"]["name"], second.body["metadata"]["name"]) == ("k-a", "k-b")
    assert second.warnings == ['unknown field "junk"']
    assert third.message.endswith("the server was not able to generate a unique name for the object")


async def test_patch_is_applied_again_after_a_conflict(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    put, rival_patches = api.registry.cache.put, [{"spec": {"glaze": "red"}}]

    async def put_after_rival(*args, **kwargs):
        if rival_patches:
            await api.request("patch", "a", rival_patches.pop(), type=MERGE)
        return await put(*args, **kwargs)

    monkeypatch.setattr(api.registry.cache, "put", put_after_rival)
    assert (await api.request("patch", "a", {"spec": {"heat": 2}}, type=MERGE)).body["spec"] == {
        "glaze": "red",
        "heat": 2,
    }


@pytest.mark.parametrize("timestamp", [None, "2001-01-01T00:00:00Z"])
async def test_update_of_deletion_timestamp_is_ignored(api: Api, timestamp: str | None) -> None:
    await api.create_crd()
    await api.request("create", body=kiln(metadata={"finalizers": ["example.com/f"]}))
    deleted = await api.request("delete", "a")
    response = await api.request("patch", "a", {"metadata": {"deletionTimestamp": timestamp}}, type=MERGE)
    assert response.body["metadata"]["deletionTimestamp"] == deleted.body["metadata"]["deletionTimestamp"]
    assert (await api.request("patch", "a", {"metadata": {"deletionGracePeriodSeconds": 5}}, type=MERGE)).code == 422


@pytest.mark.slow
@pytest.mark.parametrize(("kube", "code"), [(V1_36, 201), (V1_37, 403)])
async def test_create_under_a_deleted_crd_that_a_finalizer_holds(api: Api, code: int) -> None:
    name = (await api.create_crd()).body["metadata"]["name"]
    await api.request("patch", name, {"metadata": {"finalizers": ["example.com/f"]}}, type=MERGE, of=CRDS)
    await api.request("delete", name, of=CRDS)
    assert (await api.request("create", body=kiln())).code == 403
    await eventually(lambda: api.registry.crds.get(name).raw["metadata"]["finalizers"] == ["example.com/f"])
    assert (await api.request("create", body=kiln())).code == code


@pytest.mark.slow
@pytest.mark.parametrize(
    ("size", "message"),
    [
        (1_700_000, "etcdserver: request is too large"),
        (
            2_300_000,
            "rpc error: code = ResourceExhausted desc = trying to send message larger than max (2300239 vs. 2097152)",
        ),
    ],
)
async def test_oversized_object(api: Api, size: int, message: str) -> None:
    crd = kiln_crd(schema=OPEN_SCHEMA, group="pl.io", scope="Cluster", names={"plural": "pls", "kind": "Pl"})
    await api.request("create", body=crd | {"metadata": {"name": "pls.pl.io"}}, of=CRDS)
    body = {"apiVersion": "pl.io/v1", "kind": "Pl", "metadata": {"name": "a"}, "x": "a" * size}
    response = await api.request("create", body=body, of=("pl.io", "v1", "pls"))
    assert (response.code, response.message) == (500, message)


@pytest.mark.slow
async def test_short_body_with_many_values_is_validated_in_a_thread(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    await api.create_crd(
        schema={"type": "object", "properties": {"spec": {"type": "array", "items": {"type": "string"}}}}
    )
    calls = spy(monkeypatch, CustomStrategy, "validate")
    assert (await api.request("create", body=kiln(spec=[1] * 3000))).code == 422
    assert calls == [("validate", False)]


async def test_patch_of_an_object_with_many_values_runs_in_a_thread(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    finalizers = [f"a.io/f{index}" for index in range(1500)]
    await api.request("create", body={"metadata": {"name": "a", "finalizers": finalizers}}, **CONFIG_MAPS)
    calls = spy(monkeypatch, PATCHERS[STRATEGIC_PATCH], "apply")
    response = await api.request(
        "patch", "a", {"metadata": {"finalizers": ["b.io/f"]}}, type=STRATEGIC_PATCH, **CONFIG_MAPS
    )
    assert (len(response.body["metadata"]["finalizers"]), calls) == (1501, [("apply", False)])


@pytest.mark.slow
async def test_delete_collection_yields_to_other_requests(api: Api) -> None:
    prefix = "/registry/configmaps/"
    for index in range(3000):
        await api.registry.cache.put(f"{prefix}default/c{index}", b'{"metadata":{"name":"c"}}', expected=ABSENT)
    deletion = asyncio.create_task(api.request("deletecollection", **CONFIG_MAPS))
    await eventually(lambda: 0 < len(api.registry.cache.list(prefix).entries) < 3000)
    assert len((await deletion).body["items"]) == 3000


@pytest.mark.slow
async def test_body_that_defaults_expand_is_decoded_in_a_thread(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    numbers = {"type": "array", "items": {"type": "integer"}, "default": [1] * 200}
    spec = {"type": "array", "items": {"type": "object", "properties": {"numbers": numbers}}}
    await api.create_crd(schema={"type": "object", "properties": {"spec": spec}})
    calls = spy(monkeypatch, CustomCodec, "decode")
    assert (await api.request("create", body=kiln("few", spec=[{}]))).code == 201
    assert (await api.request("create", body=kiln("many", spec=[{}] * 200))).code == 201
    assert calls == [("decode", True), ("decode", False)]
