"""Tracks what failed conversions would do to kube-apiserver's watch cache for one version of a CRD.

That cache holds converted objects, so a single unreadable object affects every list and watch:

- The cache is *unavailable* while it cannot be filled, after a start of the server or a change to the CRD's spec.
- It is *stalled* while it cannot convert a later write, and keeps the state before that write. After
  `MAX_STALL_SECONDS` it ends its watches and must be filled again.
- It is merely behind while the webhook has not responded. That causes no errors.

The conversions that follow a write only fill the cache, so each list and watch first brings this state up to date.
"""

import asyncio
import math
import time
from collections.abc import Sequence
from typing import Final, Protocol

from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apiserver.registry import unreadable
from crdkit.apiserver.registry.encoding.serialization import SerializationCache
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.unreadable import UnreadableObject
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Entry, Revision

MAX_STALL_SECONDS: Final = 30.0
MAX_WAIT_SECONDS: Final = 3.0
"""How long a request waits for conversions that it may not need. It then continues with the last known state."""
_MAX_RETRY_AFTER: Final = 30
_RETRY_AFTER_GROWTH: Final = 0.06
"""The exponential rate per second at which Retry-After grows during an outage."""


class _Source(Protocol):
    """The part of a `Resource` that `CacheHealth` uses."""

    info: ResourceInfo
    serializations: SerializationCache
    uses_webhook: bool

    def may_be_unreadable(self, entry: Entry) -> bool: ...

    async def find_unreadable(self, entries: Sequence[Entry], *, refresh: bool) -> Sequence[UnreadableObject]: ...

    def end_watches(self) -> None: ...


class CacheHealth:
    """The state of the watch cache of a ``resource`` that has been served since the revision ``served_since``."""

    def __init__(self, resource: _Source, served_since: int) -> None:
        self._resource = resource
        self._served_since = served_since
        info = resource.info
        self.converts_writes = resource.uses_webhook and info.api_version != info.stored_api_version
        """Whether a write needs the webhook to enter the cache."""
        self._scan: asyncio.Task[None] | None = None
        self._scanned = 0
        """The revision at which the objects were last scanned."""
        self._converted = 0
        """The last revision at which all objects were readable, or 0 if the cache has to be filled."""
        self._errors: Sequence[UnreadableObject] = ()
        self._failing_since = 0.0
        self.stalled_at: Revision | None = None
        """The revision whose state the cache serves, if it is stalled."""
        self.oldest_watchable = 0
        """The oldest revision from which a watch can resume, since an outage discards the history of events."""

    @property
    def is_unavailable(self) -> bool:
        """Whether the last attempt to fill the cache has failed."""
        return bool(self._errors) and self.stalled_at is None

    @property
    def checked_revision(self) -> int:
        """The revision up to which no write holds the cache back, as of the last `update`."""
        return self.stalled_at or self._converted or self._served_since

    def unavailable_error(self) -> StatusError:
        """Return the error (429) for a request that needs the cache while it is unavailable."""
        exponent = (time.monotonic() - self._failing_since) * _RETRY_AFTER_GROWTH
        retry_after = int(math.exp(exponent)) if exponent < math.log(_MAX_RETRY_AFTER) else _MAX_RETRY_AFTER
        return unreadable.initializing_error(self._resource.info, self._errors, retry_after)

    async def update(self, cache: Cache) -> None:
        """Convert the objects that are not known to be readable, and update the state. Requests share this work."""
        revision = cache.revision
        if self._converted == revision or (self._converted and not self.converts_writes):
            return
        await self._wait_for_scan(cache, revision)
        if self.stalled_at is not None and self.stalled_at < cache.oldest_revision:
            self.restart(cache.revision)  # The state before the stall can no longer be served.

    def reached_revision(self, cache: Cache) -> Revision:
        """Return the revision before the first write whose conversion has failed or not finished, or the latest one."""
        if self.stalled_at is not None:
            return self.stalled_at
        resource = self._resource
        if self.converts_writes:
            for entry in cache.recent_writes(resource.info.prefix, after=self.checked_revision):
                if resource.may_be_unreadable(entry) and not resource.serializations.get(entry):
                    return Revision(entry.revision - 1)
        return cache.revision

    async def _wait_for_scan(self, cache: Cache, revision: Revision) -> None:
        while True:
            if self._scan is None or self._scan.done():
                self._scan = asyncio.create_task(self._scan_objects(cache))
            scan = self._scan
            await asyncio.wait([scan], timeout=MAX_WAIT_SECONDS)
            if not scan.done() or scan.cancelled():
                return
            scan.result()
            if self._scanned >= revision:  # Another request's scan may have started before the latest writes.
                return

    def restart(self, revision: Revision) -> None:
        """Give up a stalled cache at the current ``revision``: end its watches, and require it to be filled again."""
        self._served_since = revision
        self._converted = 0
        self._failing_since = time.monotonic()
        self.stalled_at = None
        self.oldest_watchable = revision
        self._resource.end_watches()

    def close(self) -> None:
        """Stop converting objects, because the resource is no longer served."""
        if self._scan is not None:
            self._scan.cancel()

    async def _scan_objects(self, cache: Cache) -> None:
        resource = self._resource
        revision = cache.revision
        written = self._unchecked_objects(cache)
        pending = [entry async for entry in time_sliced(written) if resource.may_be_unreadable(entry)]
        if self._converted:
            pending.sort(key=lambda entry: entry.revision)  # A running cache stops at the earliest write that fails.
        is_refill = self.oldest_watchable > 0 and not self._converted
        errors = await resource.find_unreadable(pending, refresh=is_refill)
        if errors:
            failed = await self._first_failed_write(cache, errors)
            self._on_failure(failed, revision)
        else:
            self._converted = revision
            self.stalled_at = None
        self._errors = errors
        self._scanned = revision

    def _unchecked_objects(self, cache: Cache) -> list[Entry]:
        """Return the stored objects that were written since all objects were last readable."""
        prefix = self._resource.info.prefix
        if self._converted and self._converted >= cache.oldest_revision:
            latest = {entry.key: entry for entry in cache.recent_writes(prefix, after=self._converted)}
            deleted = cache.missing(latest)
            return [entry for entry in latest.values() if entry.key not in deleted]
        return [entry for entry in cache.list(prefix).entries if entry.revision > self._converted]

    async def _first_failed_write(self, cache: Cache, current: Sequence[UnreadableObject]) -> Revision:
        """Return the revision of the first failed write of some unreadable objects, even if it has been overwritten."""
        failed = min(error.revision for error in current)
        if self.is_unavailable:
            return failed
        if self.stalled_at is not None and self.stalled_at < cache.oldest_revision:
            return Revision(self.stalled_at + 1)
        writes = cache.recent_writes(self._resource.info.prefix, after=self.checked_revision)
        keys = {error.key for error in current}
        if len(current) >= unreadable.max_reported(self._resource.info.kube):  # The scan gave up before later writes.
            keys |= {entry.key for entry in writes if entry.revision > failed}
        earlier = [entry for entry in writes if entry.revision < failed and entry.key in keys]
        errors = await self._resource.find_unreadable(earlier, refresh=False)
        return errors[0].revision if errors else failed

    def _on_failure(self, failed: Revision, current: Revision) -> None:
        """Change the state because the object that was written at the revision ``failed`` is unreadable."""
        if self.is_unavailable:
            self.oldest_watchable = current
        elif failed <= self._served_since:
            self.restart(current)
        elif self.stalled_at != failed - 1:
            self.stalled_at = Revision(failed - 1)
            self._failing_since = time.monotonic()
        elif time.monotonic() - self._failing_since >= MAX_STALL_SECONDS:
            self.restart(current)
