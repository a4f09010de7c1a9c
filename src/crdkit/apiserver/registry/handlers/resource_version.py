"""Parses the resourceVersion parameter of get, list and watch requests, and waits for storage to reach it."""

import asyncio
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.registry.cache_health import CacheHealth
from crdkit.apiserver.registry.metadata import parse_revision
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Revision

FUTURE_WAIT: Final = 3.0
"""Seconds that a read waits for the store to reach a requested resourceVersion."""


class InvalidResourceVersion(ValueError):
    """A resourceVersion is not a number. The message is that of kube-apiserver's field ``error``."""

    def __init__(self, error: FieldError, kube: KubeVersion) -> None:
        super().__init__(error.text(kube))
        self.error = error


def parse(version: str, kube: KubeVersion) -> Revision:
    """Convert a non-empty resourceVersion to a storage revision. Raises `InvalidResourceVersion`."""
    try:
        return Revision(parse_revision(version))
    except ValueError as error:
        raise InvalidResourceVersion(errors.invalid(ROOT / "resourceVersion", version, str(error)), kube) from error


async def wait_for(cache: Cache, revision: Revision) -> None:
    """Wait until the cache is at least at ``revision``. Raises `StatusError` (504) after `FUTURE_WAIT` seconds."""
    if cache.revision >= revision:
        return
    try:
        await asyncio.wait_for(cache.wait_for_revision(revision), FUTURE_WAIT)
    except TimeoutError as error:
        raise _too_large(revision, cache.revision) from error


async def wait_for_conversions(cache: Cache, health: CacheHealth, revision: Revision) -> None:
    """Give a watch cache that is stalled before ``revision`` time to recover. Raises `StatusError` (504) otherwise."""
    if health.stalled_at is None or revision <= health.stalled_at:
        return
    stalled_at = health.stalled_at
    await asyncio.sleep(FUTURE_WAIT)  # client-go repeats a watch after this error without any delay of its own.
    await health.update(cache)
    if health.is_unavailable or (health.stalled_at is not None and revision > health.stalled_at):
        raise _too_large(revision, stalled_at)


def _too_large(revision: int, current: int) -> StatusError:
    cause = {"reason": "ResourceVersionTooLarge", "message": "Too large resource version"}
    message = f"Timeout: Too large resource version: {revision}, current: {current}"
    return StatusError(failure(504, "Timeout", message, {"causes": [cause], "retryAfterSeconds": 1}))


def expired(message: str) -> StatusError:
    """Return the 410 error that makes a client list again."""
    return StatusError(failure(410, "Expired", message))
