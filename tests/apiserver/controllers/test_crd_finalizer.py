"""Deletion of a CRD whose custom resources have finalizers."""

import asyncio

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.controllers import crd_finalizer
from scripts.support.waiting import eventually
from tests.support.apiserver.registry import CRDS, MERGE, Api, kiln, running


async def test_remaining_instances_are_reported_and_awaited(monkeypatch):
    monkeypatch.setattr(crd_finalizer, "WAIT_SECONDS", 0.01)
    async with running(DEFAULT) as registry:
        api, events = Api(registry), []
        registry.cache.subscribe(crd_finalizer.CRDFinalizer.prefix, events.append)
        await api.create_crd()
        await api.request("create", body=kiln(metadata={"finalizers": ["example.com/hold"]}))
        await api.request("delete", "kilns.example.com", of=CRDS)
        await eventually(lambda: any(b"InstanceDeletionCheck" in event.value for event in events))
        assert (await api.request("patch", "a", {"metadata": {"finalizers": None}}, type=MERGE)).code == 200
        await eventually(lambda: not registry.crds.all())


async def test_crd_outlasts_the_next_request_but_its_instances_go_at_once(monkeypatch):
    monkeypatch.setattr(crd_finalizer, "MIN_CLEANUP_SECONDS", 600)
    async with running(DEFAULT) as registry:
        api = Api(registry)
        await api.create_crd()
        assert (await api.request("create", body=kiln())).code == 201
        await api.request("delete", "kilns.example.com", of=CRDS)
        await eventually(lambda: not registry.cache.list("/registry/example.com/kilns/").entries)
        for _ in range(1000):  # Without a delay, the controller needs only turns of the event loop.
            await asyncio.sleep(0)
        assert (await api.request("get", "kilns.example.com", of=CRDS)).code == 200
