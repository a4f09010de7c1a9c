"""Health checks when storage fails and during shutdown."""

import asyncio
from typing import cast

import pytest

from crdkit.apiserver.endpoints.messages import Headers, HttpRequest
from crdkit.apiserver.observability import health
from crdkit.apiserver.observability.health import BASIC_CHECKS, HOOKS, HealthHandler
from crdkit.apiserver.registry.request import Query
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.errors import Unavailable


class FakeCache:
    """The part of a cache that health checks use."""

    live = True

    def __init__(self, *, failure: Unavailable | None = None, hangs: bool = False) -> None:
        self._failure, self._hangs = failure, hangs

    async def catch_up(self) -> None:
        if self._hangs:
            await asyncio.Event().wait()
        if self._failure is not None:
            raise self._failure


async def send_request(
    path: str, query: str = "", *, stopping: bool = False, store: FakeCache | None = None
) -> tuple[int, str] | None:
    handler = HealthHandler(cast("Cache", store or FakeCache()))
    handler.stopping = stopping
    response = await handler.handle(HttpRequest("GET", path, Query.parse(query), Headers(())))
    return None if response is None else (response.code, response.body.decode())


async def test_healthy_server() -> None:
    assert await send_request("/readyz") == (200, "ok")
    assert await send_request("/readyz/etcd-readiness") == (200, "ok")
    assert await send_request("/livez/etcd") == (200, "ok")
    assert await send_request("/livez/etcd-readiness") is None
    assert await send_request("/livez", "verbose") == (
        200,
        "".join(f"[+]{check} ok\n" for check in BASIC_CHECKS + HOOKS) + "livez check passed\n",
    )


async def test_storage_failure_withholds_the_reason() -> None:
    gone = FakeCache(failure=Unavailable("etcd at a:1 does not response: Deadline Exceeded"))
    hooks = "".join(f"[+]{check} ok\n" for check in HOOKS)
    expected = f"[+]ping ok\n[+]log ok\n[-]etcd failed: reason withheld\n{hooks}livez check failed\n"
    assert await send_request("/livez", store=gone) == (500, expected)
    expected = f"[+]ping ok\n[+]log ok\n[-]etcd failed: reason withheld\n[-]etcd-readiness failed: reason withheld\n[+]informer-sync ok\n{hooks}"
    assert await send_request("/readyz", store=gone) == (500, f"{expected}[+]shutdown ok\nreadyz check failed\n")
    assert await send_request("/healthz/etcd", store=gone) == (
        500,
        "internal server error: etcd at a:1 does not response: Deadline Exceeded\n",
    )
    assert await send_request("/healthz/ping", store=gone) == (200, "ok")


async def test_storage_check_times_out(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(health, "STORAGE_TIMEOUT", 0.01)
    assert await send_request("/readyz/etcd", store=FakeCache(hangs=True)) == (
        500,
        "internal server error: context deadline exceeded\n",
    )


async def test_excluded_checks_are_skipped() -> None:
    gone = FakeCache(failure=Unavailable("gone"))
    assert await send_request("/livez", "exclude=etcd", store=gone) == (200, "ok")
    response = await send_request("/livez", "verbose&exclude=etcd&exclude=b&exclude=a", store=gone)
    assert response is not None
    assert response[0] == 200
    assert "[+]etcd excluded: ok\n" in response[1]
    assert response[1].endswith(
        'warn: some health checks cannot be excluded: no matches for "a","b"\nlivez check passed\n'
    )


async def test_stopping_server_is_live_but_not_ready() -> None:
    assert await send_request("/livez", stopping=True) == (200, "ok")
    response = await send_request("/readyz", stopping=True)
    assert response is not None
    assert response[0] == 500
    assert response[1].endswith("[-]shutdown failed: reason withheld\nreadyz check failed\n")
