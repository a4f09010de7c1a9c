"""The queue of objects that a controller has to reconcile, with deduplication and retries as in client-go."""

import asyncio
import logging
from collections import OrderedDict
from collections.abc import Awaitable, Callable
from contextvars import Context, copy_context
from typing import Final

from crdkit.apimachinery.meta.status import StatusError
from crdkit.apiserver.resources.registry import KindNotServed
from crdkit.apiserver.storage.errors import StorageError

logger = logging.getLogger(__name__)

INITIAL_BACKOFF: Final = 0.25
MAX_BACKOFF: Final = 1000.0
MAX_STORAGE_BACKOFF: Final = 5.0
"""Seconds. Lower than `MAX_BACKOFF`, so that controllers resume soon after a storage outage."""


class WorkQueue:
    """A controller's work queue, which calls ``reconcile`` for each added key in up to ``workers`` concurrent tasks.

    A key is queued at most once and never processed by two tasks at a time. Failures are retried with backoff.
    """

    def __init__(self, reconcile: Callable[[str], Awaitable[None]], *, name: str, workers: int) -> None:
        self._reconcile, self._name, self._max_workers = reconcile, name, workers
        self._ready: OrderedDict[str, None] = OrderedDict()
        self._processing: set[str] = set()
        self._dirty: set[str] = set()
        self._reported: set[str] = set()
        self._backoff: dict[str, float] = {}
        self._timers: dict[str, asyncio.TimerHandle] = {}
        self._workers: set[asyncio.Task[None]] = set()
        self._context: Context | None = None

    def __len__(self) -> int:
        """Return the number of keys that are ready, being processed or delayed."""
        return len(self._ready) + len(self._processing) + len(self._timers)

    @property
    def is_busy(self) -> bool:
        """Whether any key is ready or being processed."""
        return bool(self._workers)

    def start(self) -> None:
        """Start processing the queued keys.

        The workers run with this caller's context variables. If it is inside a `storage.fencing.fence` block,
        their writes therefore succeed only while this server is the leader.
        """
        self._context = copy_context()
        self._spawn_workers()

    async def stop(self) -> None:
        """Cancel all running and delayed work."""
        self._context = None
        for worker in self._workers:
            worker.cancel()
        await asyncio.gather(*self._workers, return_exceptions=True)
        self._workers.clear()
        for key in list(self._timers):
            self._cancel_timer(key)

    def add(self, *keys: str) -> None:
        """Queue keys for reconciliation now, even if they were scheduled for later.

        A key that is being reconciled at the moment is reconciled again afterwards.
        """
        for key in keys:
            self._cancel_timer(key)
            if key in self._processing:
                self._dirty.add(key)
            else:
                self._ready[key] = None
        self._spawn_workers()

    def add_after(self, key: str, seconds: float) -> None:
        """Schedule a key to be queued in ``seconds``. If it is already scheduled, the new time replaces the old one."""
        self._cancel_timer(key)
        self._timers[key] = asyncio.get_running_loop().call_later(seconds, self.add, key)

    async def drain(self) -> None:
        """Wait until no key is ready or being processed. Delayed keys, including failed ones, are not waited for."""
        while self._workers:
            await asyncio.wait(self._workers)

    def _cancel_timer(self, key: str) -> None:
        if timer := self._timers.pop(key, None):
            timer.cancel()

    def _spawn_workers(self) -> None:
        needed = min(self._max_workers, len(self._processing) + len(self._ready))
        while self._context is not None and len(self._workers) < needed:
            self._workers.add(asyncio.create_task(self._work(), name=self._name, context=self._context.copy()))

    async def _work(self) -> None:
        task = asyncio.current_task()
        assert task is not None
        try:
            while self._ready:
                await self._process(self._ready.popitem(last=False)[0])
                await asyncio.sleep(0)  # a reconcile with nothing to do never yields
        finally:
            self._workers.discard(task)  # not in a done callback: the next add must already spawn a worker

    async def _process(self, key: str) -> None:
        self._processing.add(key)
        try:
            await self._reconcile(key)
            self._backoff.pop(key, None)
        except KindNotServed as error:  # That lasts as long as the server, so a retry cannot help.
            if str(error) not in self._reported:
                self._reported.add(str(error))
                logger.warning("%s: cannot finish its work, since %s", self._name, error)
        except Exception as error:  # noqa: BLE001 (logged and retried)
            self._retry(key, error)
        finally:
            self._processing.discard(key)
        if key in self._dirty:
            self._dirty.discard(key)
            self.add(key)

    def _retry(self, key: str, error: Exception) -> None:
        previous = self._backoff.get(key)
        limit = MAX_STORAGE_BACKOFF if isinstance(error, StorageError) else MAX_BACKOFF
        delay = self._backoff[key] = min(2 * previous, limit) if previous else INITIAL_BACKOFF
        with_traceback = not previous and not isinstance(error, StorageError | StatusError)
        logger.warning("%s: retrying %s in %g seconds: %s", self._name, key, delay, error, exc_info=with_traceback)
        self.add_after(key, delay)
