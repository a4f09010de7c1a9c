"""A registry that takes requests without HTTP, and a CRD for kilns."""

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Any

import pytest

from crdkit.apimachinery.meta.status import PlainTextError, StatusError
from crdkit.apimachinery.meta.version import V1_36, KubeVersion
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.registry.chunked_body import ListBody
from crdkit.apiserver.registry.request import Query, Request, Response, ResponseFormat, WatchResponse
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.options.declarations import Options
from crdkit.options.values import DEFAULT_OPTIONS
from scripts.support.waiting import TIMEOUT, eventually

Json = Any
GROUP = "example.com"
MERGE = "application/merge-patch+json"
JSON_PATCH = "application/json-patch+json"
CRDS = ("apiextensions.k8s.io", "v1", "customresourcedefinitions")


def kiln_crd(*, schema: Json | None = None, versions: list[Json] | None = None, **spec: Json) -> Json:
    """Return the CRD kilns.example.com, by default with a status subresource and a small schema."""
    properties = {
        "spec": {
            "type": "object",
            "properties": {"heat": {"type": "integer", "maximum": 2000}, "glaze": {"type": "string"}},
        },
        "status": {"type": "object", "properties": {"phase": {"type": "string"}}},
    }
    one = {
        "name": "v1",
        "served": True,
        "storage": True,
        "subresources": {"status": {}},
        "schema": {"openAPIV3Schema": schema or {"type": "object", "properties": properties}},
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"kilns.{GROUP}"},
        "spec": {
            "group": GROUP,
            "scope": "Namespaced",
            "names": {"plural": "kilns", "singular": "kiln", "kind": "Kiln", "listKind": "KilnList"},
            "versions": versions or [one],
            **spec,
        },
    }


def kiln(name: str = "a", *, version: str = "v1", **fields: Json) -> Json:
    metadata = {"name": name, **fields.pop("metadata", {})}
    return {"apiVersion": f"{GROUP}/{version}", "kind": "Kiln", "metadata": metadata, **fields}


@dataclass
class ApiResponse:
    code: int
    body: Json
    warnings: list[str] = field(default_factory=list)

    @property
    def message(self) -> str:
        return self.body["message"]

    @property
    def causes(self) -> list[str]:
        return [f"{cause.get('field')}: {cause['message']}" for cause in self.body["details"]["causes"]]


@dataclass
class Api:
    """Sends requests to a registry. Errors are returned as responses."""

    registry: Registry

    async def request(self, verb: str, name: str = "", body: Json = None, **options: Json) -> ApiResponse:
        group, version, resource = options.pop("of", (GROUP, options.pop("version", "v1"), "kilns"))
        raw = body if isinstance(body, bytes) else b"" if body is None else json.dumps(body).encode()
        request = Request(
            verb=verb,
            group=group,
            version=version,
            resource=resource,
            subresource=options.pop("subresource", ""),
            namespace=options.pop("namespace", "default" if group == GROUP else ""),
            name=name,
            query=Query.parse(options.pop("query", "")),
            content_type=options.pop("type", "application/json"),
            body=raw,
            response_format=ResponseFormat(*options.pop("form", ("", "v1"))),
        )
        assert not options
        try:
            result = await self.registry.handle(request)
        except StatusError as error:
            return ApiResponse(error.code, error.status, request.warnings)
        except PlainTextError as error:
            return ApiResponse(error.code, error.body, request.warnings)
        assert isinstance(result, Response)
        data = result.body.joined() if isinstance(result.body, ListBody) else result.body
        return ApiResponse(result.code, json.loads(data), request.warnings)

    async def create_crd(self, **kwargs: Json) -> ApiResponse:
        response = await self.request("create", body=kiln_crd(**kwargs), of=CRDS)
        assert response.code == 201, response.body
        return response

    async def wait_for_code(self, code: int, verb: str, name: str = "", **options: Json) -> None:
        """Repeat a request until the response has the given code."""

        async def has_code() -> bool:
            return (await self.request(verb, name, **options)).code == code

        await eventually(has_code)

    async def watch(
        self, query: str = "", *, count: int, form: tuple[str, str] = ("", "v1"), **options: Json
    ) -> list[Json]:
        """Return the first ``count`` events of a watch, or fewer if it ends."""
        request = Request(
            verb="watch",
            group=GROUP,
            version=options.pop("version", "v1"),
            resource="kilns",
            namespace=options.pop("namespace", "default"),
            query=Query.parse(f"watch=1&{query}"),
            response_format=ResponseFormat(*form),
        )
        result = await self.registry.handle(request)
        assert isinstance(result, WatchResponse)
        return await take(result.events, count)


async def take(events: AsyncIterator[bytes], count: int) -> list[Json]:
    taken: list[Json] = []
    async with asyncio.timeout(TIMEOUT):
        async for chunk in events:
            taken += [json.loads(line) for line in chunk.splitlines()]
            if len(taken) >= count:
                break
    await events.aclose()
    return taken


@pytest.fixture
def kube() -> KubeVersion:
    return V1_36


@asynccontextmanager
async def running(kube: KubeVersion, options: Options = DEFAULT_OPTIONS) -> AsyncIterator[Registry]:
    """Start an empty registry."""
    cache = Cache(MemoryDriver())
    await cache.start()
    registry = Registry(cache, kube, controllers=False, options=options)
    await registry.start(CRDControllers(registry))
    yield registry
    await registry.stop()
    await cache.close()


@asynccontextmanager
async def two_running(kube: KubeVersion, version: Json, **spec: Json) -> AsyncIterator[list[Api]]:
    """Start two registries that serve the same CRD version."""
    async with running(kube) as one, running(kube) as other:
        apis = [Api(one), Api(other)]
        for api in apis:
            await api.create_crd(versions=[version], **spec)
        yield apis


@pytest.fixture
async def registry(kube: KubeVersion) -> AsyncIterator[Registry]:
    async with running(kube) as registry:
        yield registry


@pytest.fixture
def api(registry: Registry) -> Api:
    return Api(registry)
