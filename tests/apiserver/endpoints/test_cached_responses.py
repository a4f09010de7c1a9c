"""Lists and watches that use the read caches must be the same as those of a server that has cached nothing."""

import json
import random
from contextlib import aclosing

import pytest

from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apimachinery.scheme.protobuf import envelope, memo
from crdkit.apiserver.endpoints import protobuf
from crdkit.apiserver.registry.chunked_body import ChunkedBody, ListBody
from crdkit.apiserver.registry.encoding import selectable
from crdkit.apiserver.registry.request import Query, Request, ResponseFormat
from crdkit.apiserver.resources.registry import Registry
from tests.support.apiserver.registry import CRDS, GROUP, MERGE, Api, kiln, kiln_crd, running

PODS, KILNS = ("", "v1", "pods"), (GROUP, "v1", "kilns")
NAMES = [f"n{number}" for number in range(24)]
WHOLE, METADATA = ResponseFormat(), ResponseFormat("PartialObjectMetadataList")
SELECTORS = {
    PODS: {
        "": lambda _: True,
        "labelSelector=tier%3Da": lambda pod: labels(pod).get("tier") == "a",
        "labelSelector=!tier": lambda pod: "tier" not in labels(pod),
        "fieldSelector=status.phase%3DRunning": lambda pod: pod["status"]["phase"] == "Running",
        "fieldSelector=spec.hostNetwork%3Dfalse,metadata.name!%3Dn1&labelSelector=tier": lambda pod: (
            not pod["spec"].get("hostNetwork") and pod["metadata"]["name"] != "n1" and "tier" in labels(pod)
        ),
        "fieldSelector=metadata.name%3Dn1": lambda pod: pod["metadata"]["name"] == "n1",
    },
    KILNS: {
        "": lambda _: True,
        "labelSelector=tier!%3Da": lambda obj: labels(obj).get("tier") != "a",
        "fieldSelector=spec.glaze%3Dash": lambda obj: obj["spec"].get("glaze") == "ash",
        "fieldSelector=spec.heat%3D1": lambda obj: obj["spec"].get("heat") == 1,
    },
}


def labels(obj):
    return obj["metadata"].get("labels") or {}


def versions(default_glaze):
    (version,) = kiln_crd()["spec"]["versions"]
    version["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]["glaze"]["default"] = default_glaze
    return [version | {"selectableFields": [{"jsonPath": ".spec.glaze"}, {"jsonPath": ".spec.heat"}]}]


async def create(api, of, name, rng):
    metadata = {"name": name, "labels": rng.choice([{}, {"tier": "a"}, {"tier": "b"}])}
    if of == PODS:
        container = {"name": "c", "image": rng.choice(["a", "<b>"]), "env": [{"name": "A", "value": rng.choice("ab")}]}
        obj = {"metadata": metadata, "spec": {"containers": [container], "hostNetwork": rng.random() < 0.5}}
    else:
        obj = kiln(metadata=metadata, spec={"heat": rng.choice([1, 1.0, 2])})
    assert (await api.request("create", body=obj, of=of, namespace="default")).code in (201, 409)


async def change(api, rng):
    of, name = rng.choice([PODS, KILNS]), rng.choice(NAMES[:6])
    target = {"of": of, "namespace": "default"}
    match rng.choice(["create", "label", "field", "delete", "crd"]):
        case "create":
            await create(api, of, name, rng)
            return
        case "label":
            patch = {"metadata": {"labels": {"tier": rng.choice(["a", "b", None])}}}
            response = await api.request("patch", name, patch, type=MERGE, **target)
        case "field" if of == PODS:
            patch = {"status": {"phase": rng.choice(["Running", "Pending"])}}
            response = await api.request("patch", name, patch, type=MERGE, subresource="status", **target)
        case "field":
            patch = {"spec": {"glaze": rng.choice(["ash", "salt"]), "heat": rng.choice([1, 2, None])}}
            response = await api.request("patch", name, patch, type=MERGE, **target)
        case "delete":
            response = await api.request("delete", name, **target)
        case _:
            patch = {"spec": {"versions": versions(rng.choice(["ash", "salt"]))}}
            response = await api.request("patch", f"kilns.{GROUP}", patch, type=MERGE, of=CRDS)
    assert response.code in (200, 404), response.body


async def read(registry, verb, of, query, form):
    request = Request(verb, *of, namespace="default", query=Query.parse(query), response_format=form)
    return await registry.handle(request)


def joined(body):
    return body.joined() if isinstance(body, ChunkedBody | ListBody) else body


async def uncached_list(cache, of):
    """Return the unfiltered list that a new server on the same storage gives."""
    fresh = Registry(cache, DEFAULT, controllers=False)
    fresh.crds.start()
    try:
        listed = json.loads(joined((await read(fresh, "list", of, "", WHOLE)).body))
    finally:
        fresh.crds.stop()
    return listed


def uncached_protobuf(obj):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(memo, "_MAX_ENTRY_BYTES", 0)
        kept = dict(memo._memo.encoded)
        memo._memo.encoded.clear()
        encoded = envelope.encode(obj)
        memo._memo.encoded.update(kept)
    return encoded


async def check_list(registry, of, query, expected):
    for form in (WHOLE, METADATA):
        body = (await read(registry, "list", of, query, form)).body
        document = joined(body)
        listed = json.loads(document)
        assert len(body) == len(document)
        if form is METADATA:
            assert [item["metadata"] for item in listed["items"] or ()] == [item["metadata"] for item in expected]
        else:
            assert listed["items"] == expected
        if isinstance(body, ListBody) and (of == PODS or form is METADATA):
            assert joined(await protobuf.render_list(DEFAULT, body)) == uncached_protobuf(listed)


async def check_watch(registry, of, query, expected):
    response = await read(registry, "watch", of, f"watch=1&{query}", WHOLE)
    async with aclosing(response.events) as events:
        lines = await anext(events)
    objects = [json.loads(line)["object"] for line in lines.splitlines()]
    assert objects == [{"kind": objects[0]["kind"], "apiVersion": objects[0]["apiVersion"]} | obj for obj in expected]
    if of == PODS:
        frames = [envelope.encode_watch_event("ADDED", uncached_protobuf(obj)) for obj in objects]
        assert await protobuf.render_events(DEFAULT, lines) == b"".join(frames)


@pytest.mark.slow
@pytest.mark.parametrize(("seed", "limit"), [(1, 1 << 20), (2, 1 << 20), (3, 6000)])
async def test_caches_do_not_change_responses(seed, limit, monkeypatch):
    monkeypatch.setattr(protobuf, "listed", LRUCache(limit))
    monkeypatch.setattr(selectable, "MAX_BYTES", limit)
    monkeypatch.setattr(memo, "MAX_BYTES", limit)
    rng = random.Random(seed)
    async with running(DEFAULT) as registry:
        api = Api(registry)
        await api.create_crd(versions=versions("ash"))
        for name in NAMES:
            await create(api, PODS, name, rng)
            await create(api, KILNS, name, rng)
        for _ in range(40):
            await change(api, rng)
            of = rng.choice([PODS, KILNS])
            everything = (await uncached_list(registry.cache, of))["items"]
            for query in rng.sample(sorted(SELECTORS[of]), 3):
                expected = list(filter(SELECTORS[of][query], everything))
                await check_list(registry, of, query, expected)
                if expected:
                    await check_watch(registry, of, query, expected)
        assert 0 < protobuf.listed.used_bytes <= limit
        assert 0 < registry.find(*PODS).fields._bytes <= limit


async def test_list_that_is_larger_than_its_cache_finds_its_first_items_there(monkeypatch):
    monkeypatch.setattr(protobuf, "listed", LRUCache(4000))
    async with running(DEFAULT) as registry:
        for name in NAMES:
            await create(Api(registry), PODS, name, random.Random(1))
        body = (await read(registry, "list", PODS, "", WHOLE)).body
        first = joined(await protobuf.render_list(DEFAULT, body))
        cached = dict(protobuf.listed._entries)
        assert joined(await protobuf.render_list(DEFAULT, body)) == first
        assert 0 < len(cached) < len(NAMES)
        assert all(protobuf.listed._entries[key] is entry for key, entry in cached.items())


@pytest.mark.parametrize("version", ["v1", "v1beta1"])
@pytest.mark.parametrize("count", [1, 300])
async def test_metadata_list_is_the_same_item_by_item_as_whole(version, count):
    async with running(DEFAULT) as registry:
        of = ("", "v1", "configmaps")
        for number in range(count):
            obj = {"metadata": {"name": f"c{number}", "annotations": {"a": "é" * 300}}}
            await Api(registry).request("create", body=obj, of=of, namespace="default")
        body = (await read(registry, "list", of, "", ResponseFormat("PartialObjectMetadataList", version))).body
        converted = await protobuf.render_list(DEFAULT, body)
        size, data = len(converted), joined(converted)
        assert (size, data) == (len(data), uncached_protobuf(json.loads(body.joined())))
