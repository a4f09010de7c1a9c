"""A registry with the simulation running, and builders for workloads."""

from __future__ import annotations

from collections.abc import AsyncIterator
from dataclasses import dataclass

import pytest

from crdkit.controllers.manager import ControllerManager
from crdkit.meta.version import V1_33, V1_36
from tests.registry.conftest import MERGE, Api, Json, running
from tests.support.waiting import eventually

LABELS = {"app": "web"}


def outcome(value: str | None) -> Json:
    return {"annotations": {"crdkit/simulate": value}}


def template(image: str = "web:1", **spec: Json) -> Json:
    container = {"name": "web", "image": image, "ports": [{"name": "http", "containerPort": 8080}]}
    return {"metadata": {"labels": LABELS}, "spec": {"containers": [container], **spec}}


def workload(**spec: Json) -> Json:
    return {"selector": {"matchLabels": LABELS}, "template": template(), **spec}


def conditions(obj: Json) -> dict[str, str]:
    return {item["type"]: item["status"] for item in obj["status"].get("conditions", ())}


@dataclass
class Cluster:
    """Every write waits until the controllers have stopped writing, so a write loop fails the test."""

    api: Api
    manager: ControllerManager

    async def create(self, kind: str, spec: Json, name: str = "web", **metadata: Json) -> None:
        await self._request("create", kind, "", {"metadata": {"name": name, **metadata}, "spec": spec})

    async def patch(self, kind: str, name: str = "web", **patch: Json) -> None:
        await self._request("patch", kind, name, patch, type=MERGE)

    async def delete(self, kind: str, name: str = "web", **options: Json) -> None:
        await self._request("delete", kind, name, options)

    async def get(self, kind: str, name: str = "web") -> Json:
        return await self._request("get", kind, name)

    async def all(self, kind: str) -> list[Json]:
        return (await self._request("list", kind))["items"]

    async def ready_images(self) -> list[str]:
        pods = await self.all("Pod")
        return [pod["spec"]["containers"][0]["image"] for pod in pods if conditions(pod).get("Ready") == "True"]

    async def is_quiet(self) -> bool:
        revision = self.api.registry.cache.revision
        for controller in self.manager.controllers:
            await controller.sync()
        return revision == self.api.registry.cache.revision

    async def _request(self, verb: str, kind: str, name: str = "", body: Json = None, **options: Json) -> Json:
        info = next(info for info in self.api.registry.kinds() if info.kind == kind)
        options.update(of=(info.group, info.version, info.plural), namespace="default" if info.namespaced else "")
        response = await self.api.request(verb, name, body, **options)
        assert response.code < 300, response.body
        await eventually(self.is_quiet)
        return response.body


@pytest.fixture(params=[V1_33, V1_36], ids=str)
async def cluster(request: pytest.FixtureRequest, caplog: pytest.LogCaptureFixture) -> AsyncIterator[Cluster]:
    async with running(request.param) as registry:
        cluster = Cluster(Api(registry), ControllerManager(registry, grace=0, simulate=True))
        await cluster.manager.start()
        await eventually(cluster.is_quiet)
        yield cluster
        events = await cluster.all("Event")
        await cluster.manager.stop()
    assert [event["message"] for event in events if event["reason"] == "FailedSync"] == []
    assert caplog.get_records("call") == []
