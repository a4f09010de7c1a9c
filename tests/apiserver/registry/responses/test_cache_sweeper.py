"""Eviction of deleted objects from the read caches."""

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.registry.responses import cache_sweeper
from scripts.support.waiting import eventually
from tests.support.apiserver.registry import Api, kiln, running


async def test_objects_encoded_after_their_deletion_are_evicted(monkeypatch):
    monkeypatch.setattr(cache_sweeper, "INTERVAL_SECONDS", 0.001)
    async with running(DEFAULT) as registry:
        api = Api(registry)
        await api.create_crd()
        resource = registry.find("example.com", "v1", "kilns")
        for name in ("a", "b", "kept"):
            await api.request("create", body=kiln(name, metadata={"labels": {"name": name}}))
        snapshot = f"resourceVersion={registry.cache.revision}&resourceVersionMatch=Exact&labelSelector=name"
        for verb, query, count in (("deletecollection", "labelSelector=name+in+(a,b)", 2), ("list", snapshot, 3)):
            assert len((await api.request(verb, query=query)).body["items"]) == count
            await eventually(lambda: set(resource.cached_keys()) == {"/registry/example.com/kilns/default/kept"})
