"""Makes the Python clients forget a server's APIs. They would otherwise find a CRD that a reset has removed."""

import hashlib
import inspect
import os
import sys
import tempfile
from contextlib import suppress
from functools import wraps
from typing import Any, Final
from weakref import WeakSet

from crdkit.isolation.python_site.sitecustomize import OFFICIAL_CLIENTS, ImportHook

_CURRENT: Final[WeakSet[Any]] = WeakSet()
"""The official clients' ``Discoverer`` objects that have read their APIs since the last reset."""


def forget(url: str) -> None:
    """Make the clients of this process, and new ones in other processes, ask a server for its APIs again."""
    _HOOK.install()
    _CURRENT.clear()
    remove_discovery_file(url)
    # kr8s has one cache for all its clients, and no way to clear it.
    method = getattr(getattr(sys.modules.get("kr8s.asyncio"), "Api", None), "async_api_resources", None)
    if inspect.isfunction(method):
        cells = dict(zip(method.__code__.co_freevars, method.__closure__ or (), strict=True))
        if "cache" in cells:
            cells["cache"].cell_contents.clear()


def remove_discovery_file(url: str) -> None:
    """Delete the file in which the official Python clients keep the APIs of the server at an address."""
    digest = hashlib.md5(url.encode(), usedforsecurity=False).hexdigest()
    with suppress(FileNotFoundError, PermissionError):  # There is none, or it is another user's.
        os.unlink(f"{tempfile.gettempdir()}/osrcp-{digest}.json")  # noqa: PTH108 (a test may have mocked Path)


def _refresh_after_reset(module: Any) -> None:
    """Make a ``DynamicClient`` that has outlived a reset read the APIs again, at its next search."""
    constructor = module.Discoverer.__init__

    @wraps(constructor)
    def construct(discoverer: Any, *args: Any, **kwargs: Any) -> None:
        _CURRENT.add(discoverer)
        constructor(discoverer, *args, **kwargs)

    module.Discoverer.__init__ = construct
    for discoverer_class in (module.LazyDiscoverer, module.EagerDiscoverer):
        discoverer_class.search = _refreshing(discoverer_class.search)


def _refreshing(search: Any) -> Any:
    def refresh_and_search(discoverer: Any, **kwargs: Any) -> Any:
        if discoverer not in _CURRENT:
            discoverer.invalidate_cache()
            _CURRENT.add(discoverer)
        return search(discoverer, **kwargs)

    async def refresh_and_search_async(discoverer: Any, **kwargs: Any) -> Any:
        if discoverer not in _CURRENT:
            await discoverer.invalidate_cache()
            _CURRENT.add(discoverer)
        return await search(discoverer, **kwargs)

    return wraps(search)(refresh_and_search_async if inspect.iscoroutinefunction(search) else refresh_and_search)


_HOOK: Final = ImportHook({f"{package}.dynamic.discovery": _refresh_after_reset for package in OFFICIAL_CLIENTS})
