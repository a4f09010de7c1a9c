"""Runs the API server in a background thread of the test process."""

from __future__ import annotations

import asyncio
import threading
from collections import deque
from collections.abc import Awaitable, Callable, Coroutine
from concurrent.futures import Future
from contextlib import nullcontext, suppress
from dataclasses import replace
from functools import partial
from queue import Empty, SimpleQueue
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apiserver.endpoints import target
from crdkit.apiserver.endpoints.messages import JSON, Handler, Headers, HttpRequest, HttpResponse
from crdkit.apiserver.registry.chunked_body import ChunkedBody
from crdkit.apiserver.run import Address, Server, Snapshot
from crdkit.apiserver.settings import Settings
from crdkit.apiserver.trace.trace import Trace
from crdkit.system import SYSTEM
from crdkit.testing.errors import NotReady
from crdkit.testing.traces.endpoint import SummaryHandler
from crdkit.testing.webhook_router import Route, WebhookRouter

if TYPE_CHECKING:
    from crdkit.simulation.simulation import Simulation

type CallBack = Callable[[Callable[[], Any]], Awaitable[Any]]

TIMEOUT_SECONDS: Final = 90.0
"""Longer than the server's own limit on a request, so that the server reports timeouts."""
SHUTDOWN_SECONDS: Final = 0.2
USER_AGENT: Final = b"crdkit-testing"
_POLL_SECONDS: Final = 0.125
_CONVERSION_SECONDS: Final = 2.0


class Response(NamedTuple):
    """An HTTP status code and the body: decoded JSON, or a string for other content types."""

    code: int
    body: Any


class _Checkpoint(NamedTuple):
    snapshot: Snapshot
    webhook_routes: dict[str, Route]
    last_applied: dict[str, bytes]


async def wait_for_programs(simulation: Simulation | None, *, skip_delays: bool = False) -> None:
    """Wait until the programs in pods are ready, if there are any. Raises the `NotReady` of the testing API."""
    if simulation is None:
        return
    from crdkit.simulation.simulation import NotReady as SimulationNotReady  # noqa: PLC0415 (off by default)

    try:
        await simulation.wait_until_ready(skip_delays=skip_delays)
    except SimulationNotReady as error:
        raise NotReady(str(error)) from None


def _complete[T](future: Future[T], function: Callable[[], T]) -> None:
    """Give a future the result or the exception of a function, unless it has been cancelled."""
    if future.set_running_or_notify_cancel():
        try:
            future.set_result(function())
        except Exception as error:  # noqa: BLE001 (raised where the future is awaited)
            future.set_exception(error)


class Backend:
    """Runs the API server of a `crdkit.testing.Server` in a background thread, and resets it between tests.

    The ``async`` methods must run in that thread, so call them through `run`.
    """

    def __init__(self, settings: Settings, simulation: Simulation | None) -> None:
        self.settings = settings
        self.simulation = simulation
        self.webhook_routes: dict[str, Route] = {}
        self.trace = Trace()
        self.handler_errors: deque[BaseException] = deque(maxlen=1)
        """The last failure in a function of the test that the server has called, until `raise_handler_error`."""
        self.last_applied: dict[str, bytes] = {}
        """The last applied JSON by UID. kubectl uses an annotation, which is too small for large CRDs."""
        self.in_flight: set[asyncio.Timeout] = set()
        router = partial(WebhookRouter, self.webhook_routes, self.trace, self.handler_errors.append)
        traced = replace(settings, trace=self.trace, handlers=[partial(SummaryHandler, simulation)])
        self.server = Server(traced, filters=[self._track], wrap_caller=router)
        assert self.server.hooks is not None
        self.injector = self.server.hooks.injector
        started: Future[Address] = Future()
        self._thread = threading.Thread(target=self._main, args=(started,), name="crdkit server", daemon=True)
        self._thread.start()
        self.address = started.result(TIMEOUT_SECONDS)

    def stop(self) -> None:
        """Stop the server and wait for its thread."""
        self._loop.call_soon_threadsafe(self._stop.set)
        self._thread.join(TIMEOUT_SECONDS)

    def finish_conversions(self) -> None:
        """Let the test's functions convert what it has written, so that their failures do not hit a later test."""
        if self._thread.is_alive() and any(map(callable, self.webhook_routes.values())):
            self.run(self.server.registry.crds.finish_conversions(_CONVERSION_SECONDS))

    def raise_handler_error(self) -> None:
        """Raise the exception with which an exec or webhook function of the test has failed in its thread, if any."""
        self.finish_conversions()
        if self.handler_errors:
            raise self.handler_errors.pop()

    def run[T](self, coroutine: Coroutine[Any, Any, T], timeout: float | None = TIMEOUT_SECONDS) -> T:
        """Run a coroutine in the server's thread and return its result, or raise `TimeoutError` after some seconds."""
        return self._submit(coroutine).result(timeout)

    def run_with_callbacks[T](
        self, work: Callable[[CallBack], Coroutine[Any, Any, T]], poll: Callable[[], object] = lambda: None
    ) -> T:
        """Run a coroutine in the server's thread, at the time of its simulation, and return its result.

        ``work`` gets a function through which it calls blocking functions in this thread. While this thread has none to
        call, it regularly calls ``poll``. An exception from that cancels the coroutine, as does Ctrl-C.
        """
        calls: SimpleQueue[Callable[[], object]] = SimpleQueue()

        async def call_back(function: Callable[[], Any]) -> Any:
            result: Future[Any] = Future()
            calls.put(partial(_complete, result, function))
            return await asyncio.wrap_future(result)

        with self.simulation.clock.active() if self.simulation else nullcontext():
            task = self._submit(work(call_back))
        task.add_done_callback(lambda _: calls.put(lambda: None))  # This ends the wait for a call.
        try:
            while not task.done():
                try:
                    call = calls.get(timeout=_POLL_SECONDS)
                except Empty:
                    call = poll
                call()
            return task.result()
        finally:
            task.cancel()

    def _submit[T](self, coroutine: Coroutine[Any, Any, T]) -> Future[T]:
        if not self._thread.is_alive():
            coroutine.close()
            raise RuntimeError("the server has stopped")
        return asyncio.run_coroutine_threadsafe(coroutine, self._loop)

    def call[**P, T](self, function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
        """Call a function in the server's thread, where it may use the server's state, and return its result."""

        async def call() -> T:
            return function(*args, **kwargs)

        return self.run(call())

    def call_soon(self, function: Callable[[], object]) -> None:
        """Call a function in the server's thread before any later call, without waiting, unless the server stopped."""
        with suppress(RuntimeError):  # The event loop is closed.
            self._loop.call_soon_threadsafe(function)

    async def request(
        self, method: str, path: str, content: bytes, content_type: str, *, is_poll: bool = False
    ) -> Response:
        """Handle a request as the administrator, without going through the network. Raises `ValueError` for a watch."""
        headers = [
            (b"authorization", f"Bearer {self.address.token}".encode()),
            (b"content-type", content_type.encode()),
            (b"user-agent", USER_AGENT),
        ]
        request = HttpRequest(method, *target.split(path.encode()), Headers(headers), content, is_poll=is_poll)
        response = await self.server.application.handle(request)
        body = response.body.joined() if isinstance(response.body, ChunkedBody) else response.body
        if isinstance(body, bytes):
            is_json = body and response.content_type.startswith(JSON)
            return Response(response.code, json.decode(body) if is_json else body.decode())
        await body.aclose()
        raise ValueError(f"{path} is a watch: use a Kubernetes client to open it")

    async def checkpoint(self) -> None:
        """Make the current state the one that `reset` returns to, once programs are ready. Raises `NotReady`."""
        await wait_for_programs(self.simulation)
        await self._save_checkpoint()
        self.trace.checkpoint()

    async def _save_checkpoint(self) -> None:
        snapshot = await self.server.snapshot()
        if self.simulation and (programs := self.simulation.cluster().programs):
            snapshot = snapshot._replace(entries=programs.locks.released(snapshot.entries))
        self._checkpoint = _Checkpoint(snapshot, dict(self.webhook_routes), dict(self.last_applied))

    async def reset(self) -> None:
        """Restore the test server to the state saved by `checkpoint`, so that the next test starts clean.

        This also cancels unfinished requests, and clears injected faults and the trace.
        """
        self.injector.clear()
        unfinished = set(self.in_flight)
        for timeout in unfinished:
            timeout.reschedule(0)
        while unfinished & self.in_flight:  # noqa: ASYNC110 (cancellation takes a few turns of the event loop)
            await asyncio.sleep(0.001)
        await self.server.roll_back(self._checkpoint.snapshot)
        self.webhook_routes.clear()
        self.webhook_routes.update(self._checkpoint.webhook_routes)
        self.last_applied = dict(self._checkpoint.last_applied)
        self.trace.reset(self.server.registry.cache)
        # What the programs write at their first start is in the checkpoint, so no delay has to cover that.
        await wait_for_programs(self.simulation, skip_delays=True)

    async def _track(self, call_next: Handler, request: HttpRequest) -> HttpResponse:
        """Handle a request in such a way that a reset of the server cancels it with a 503.

        Otherwise a slow write from one test could be committed during the next.
        """
        timeout = asyncio.timeout(None)
        self.in_flight.add(timeout)
        try:
            async with timeout:
                return await call_next(request)
        except TimeoutError:
            if not timeout.expired():
                raise
            raise StatusError(failure(503, "ServiceUnavailable", "the test server was reset")) from None
        finally:
            self.in_flight.remove(timeout)

    def _main(self, started: Future[Address]) -> None:
        with asyncio.Runner(loop_factory=SYSTEM.new_event_loop) as runner:
            runner.run(self._serve(started))

    async def _serve(self, started: Future[Address]) -> None:
        self._loop, self._stop = asyncio.get_running_loop(), asyncio.Event()
        try:
            address = await self.server.start()
        except Exception as error:  # noqa: BLE001 (re-raised by the constructor)
            started.set_exception(error)
            return
        await self._save_checkpoint()
        started.set_result(address)
        await self._stop.wait()
        await self.server.stop(seconds=SHUTDOWN_SECONDS)
