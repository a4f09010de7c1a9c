"""The application also runs on an unmodified ASGI server."""

import asyncio
import json
import socket
from collections.abc import AsyncIterator

import pytest
import uvicorn

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.app import Application
from crdkit.apiserver.auth.authentication import Authenticator
from crdkit.apiserver.auth.authorization import AlwaysAllow
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from scripts.support.client import Client
from scripts.support.waiting import eventually


@pytest.fixture
async def url() -> AsyncIterator[str]:
    cache = Cache(MemoryDriver())
    await cache.start()
    registry = Registry(cache, DEFAULT)
    await registry.start(CRDControllers(registry))
    application = Application(registry, Authenticator({"t": User("admin", ("system:masters",))}), AlwaysAllow())
    listening = socket.create_server(("127.0.0.1", 0))
    server = uvicorn.Server(uvicorn.Config(application, ws="none", log_level="error"))
    serving = asyncio.create_task(server.serve([listening]))
    await eventually(lambda: server.started)
    yield f"http://127.0.0.1:{listening.getsockname()[1]}"
    server.should_exit = True
    await serving
    await registry.stop()
    await cache.close()


def get(url: str, path: str) -> tuple[int, bytes]:
    with Client(url, "t", headers={}).stream(path) as response:
        return response.status, response.read()


async def test_stock_uvicorn_serves_objects_and_errors(url: str) -> None:
    assert await asyncio.to_thread(get, url, "/healthz") == (200, b"ok")
    code, body = await asyncio.to_thread(get, url, "/api/v1/namespaces/default")
    assert (code, json.loads(body)["metadata"]["name"]) == (200, "default")
    assert (await asyncio.to_thread(get, url, "/api/v1/namespaces/%20"))[0] == 404
    code, body = await asyncio.to_thread(get, url, "/nope")
    assert (code, json.loads(body)["message"]) == (404, "404 page not found")


@pytest.mark.slow
async def test_stock_uvicorn_streams_a_watch(url: str) -> None:
    code, body = await asyncio.to_thread(
        get, url, "/api/v1/namespaces?watch=1&timeoutSeconds=1&fieldSelector=metadata.name%3Ddefault"
    )
    assert code == 200
    assert [json.loads(line)["type"] for line in body.splitlines()] == ["ADDED"]
