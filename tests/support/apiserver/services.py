"""Requests for Services, and registries that share a store."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import LocalDriver, SharedDriver
from crdkit.options.values import DEFAULT_OPTIONS
from tests.support.apiserver.registry import MERGE, Api, ApiResponse, Json

SERVICES = {"of": ("", "v1", "services"), "namespace": "default"}


async def create(api: Api, name: str, query: str = "", **spec: Json) -> ApiResponse:
    body = {"metadata": {"name": name}, "spec": {"ports": [{"port": 80}], **spec}}
    return await api.request("create", body=body, query=query, **SERVICES)


async def patch(api: Api, name: str, **spec: Json) -> ApiResponse:
    return await api.request("patch", name, {"spec": spec}, type=MERGE, **SERVICES)


@asynccontextmanager
async def serving(driver: LocalDriver | SharedDriver, **options: Json) -> AsyncIterator[Api]:
    cache = Cache(driver)
    await cache.start()
    registry = Registry(cache, V1_36, controllers=False, options=DEFAULT_OPTIONS | options)
    await registry.start(CRDControllers(registry))
    try:
        yield Api(registry)
    finally:
        await registry.stop()
        await cache.close()
