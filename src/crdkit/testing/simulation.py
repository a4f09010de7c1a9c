"""The methods of a test server that control its simulated cluster: the clock, and the behavior of pods."""

import asyncio
import logging
import threading
from collections.abc import Callable, Coroutine, Mapping, Sequence
from concurrent.futures import CancelledError, Future
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any, TypedDict, Unpack

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.simulation.control_api import add_rules
from crdkit.simulation.kubelet.script import ExecSession, PodMatcher, Stream
from crdkit.testing.backend import Backend, wait_for_programs

logger = logging.getLogger(__name__)


class PodMatch(TypedDict, total=False):
    """The keyword arguments that select pods and their containers, including those that do not exist yet.

    A container must match all that are given. ``pod`` is a pod's name. It and ``image`` may be shell-style patterns
    such as ``web-*``. A pod must have all of ``labels``.
    """

    namespace: str
    pod: str
    labels: Mapping[str, str]
    container: str
    image: str


class ExecRequest:
    """A command that a client runs in a container, as passed to a function registered with `Simulation.exec`.

    The methods raise `ConnectionError` once the client has disconnected.
    """

    pod: JsonObject
    """The pod."""
    container: str
    """The name of the container."""
    command: list[str]
    """The command and its arguments."""

    def __init__(self, session: ExecSession, loop: asyncio.AbstractEventLoop) -> None:
        self.pod, self.container, self.command = deep_copy(session.pod), session.container, list(session.command)
        self._session, self._loop = session, loop

    def read(self) -> bytes:
        """Wait for the next bytes of standard input, and return them. The result is empty at the end of the input."""
        return self._run(self._session.stdin.read()) if self._session.stdin else b""

    def write(self, data: str | bytes) -> None:
        """Write to standard output."""
        self._write(self._session.stdout, data)

    def write_error(self, data: str | bytes) -> None:
        """Write to standard error."""
        self._write(self._session.stderr, data)

    def _write(self, stream: Stream | None, data: str | bytes) -> None:
        if stream is not None:
            self._run(stream.write(data.encode() if isinstance(data, str) else data))

    def _run[T](self, coroutine: Coroutine[Any, Any, T]) -> T:
        try:
            return asyncio.run_coroutine_threadsafe(coroutine, self._loop).result()
        except (CancelledError, RuntimeError) as error:
            coroutine.close()
            raise ConnectionResetError("the server has stopped") from error


async def _run_in_thread(
    function: Callable[[ExecRequest], int | None], on_error: Callable[[BaseException], object], session: ExecSession
) -> int:
    """Call a test's exec function in a thread of its own, since it may block for as long as the client stays."""
    request, result = ExecRequest(session, asyncio.get_running_loop()), Future[int]()
    result.set_running_or_notify_cancel()

    def run() -> None:
        code = 1
        try:
            code = int(function(request) or 0)
        except ConnectionError as error:
            logger.debug("the client of %s has disconnected: %s", request.command, error)
        except BaseException as error:
            on_error(error)
            logger.exception("the exec function for %s failed", request.command)
        result.set_result(code)

    threading.Thread(target=run, name="crdkit exec", daemon=True).start()
    return await asyncio.wrap_future(result)


class Simulation:
    """Controls the clock and the pods of a simulated cluster. Use it as ``server.simulation``.

    Keyword arguments select pods, as in ``behave("fail", image="db:*")``; see `PodMatch`. If several rules match,
    the newest applies. A reset restores the clock and the rules.
    """

    def __init__(self, backend: Backend) -> None:
        assert backend.simulation is not None
        self._backend, self._simulation = backend, backend.simulation

    def now(self) -> datetime:
        """Return the time on the server's clock, in UTC."""
        return datetime.fromtimestamp(self._simulation.clock.now(), UTC)

    def advance(self, duration: timedelta | float) -> None:
        """Move the server's clock forward by a duration or some seconds, and wait for everything that falls due.

        Raises `ValueError` if the duration is negative, or if more than 2,000 timers expire during it.
        """
        seconds = duration.total_seconds() if isinstance(duration, timedelta) else duration
        self._backend.run(self._simulation.advance(seconds))

    def gaps(self) -> list[str]:
        """Return a line for each object that has relied on something which is not simulated, since the last reset.

        There is also a line for each rule that was added since the checkpoint and has matched no pod.
        """
        return self._backend.run(self._simulation.cluster().gaps())

    def setup_warnings(self) -> list[str]:
        """Return the warnings that hold for all tests.

        They name the rules of the checkpoint that have matched no pod, and what its programs do not get.
        """
        lines = self._backend.call(lambda: [*self._simulation.setup_problems(), *self._simulation.setup_gaps])
        programs = self._simulation.programs
        return [programs.limitation, *lines] if programs and programs.limitation else lines

    def wait_until_ready(self) -> None:
        """Wait until programs pass their probes, serve their webhooks and have ended their start-up work.

        Call this after installing an operator in a test. Raises `NotReady` if a program cannot become ready.
        """
        self._backend.run(wait_for_programs(self._backend.simulation), timeout=None)

    def last_output(self, *, running: bool = True) -> list[str]:
        """Return the last lines of each program that has crashed since the reset or, with ``running``, is running."""
        return self._backend.call(self._simulation.last_output, running=running)

    def add_rules(self, rules: Sequence[JsonObject]) -> None:
        """Add rules in the form of the entries of a ``--simulation-rules`` file. Raises `ValueError`."""
        self._backend.call(add_rules, self._simulation, list(rules))

    def behave(self, behavior: str, **match: Unpack[PodMatch]) -> None:
        """Make the matching pods behave as if ``behavior`` were their ``crdkit/simulate`` annotation.

        An example is ``pending,reason=ImagePullBackOff``. Raises `ValueError` if the value is invalid.
        """
        self._backend.call(self._simulation.add_behavior, PodMatcher(**match), behavior)

    def log(self, text: str, *, previous: bool = False, **match: Unpack[PodMatch]) -> None:
        """Append lines to the log of the matching containers, or with ``previous`` to that of their previous run."""
        self._backend.call(self._simulation.add_log, PodMatcher(**match), text, previous=previous)

    def exec(
        self, function: Callable[[ExecRequest], int | None], *, command: Sequence[str] = (), **match: Unpack[PodMatch]
    ) -> None:
        """Register a function that stands in for the commands in the matching containers which begin with ``command``.

        It runs in a thread, receives an `ExecRequest`, and returns the exit code, or None for 0. If it raises an
        exception, the exit code is 1, and the exception is raised again at the end of the test, or of the ``with``
        block of the server.
        """
        handler = partial(_run_in_thread, function, self._backend.handler_errors.append)
        self._backend.call(self._simulation.add_command, PodMatcher(**match), command, handler)

    def forward(self, port: int, local_port: int, **match: Unpack[PodMatch]) -> None:
        """Connect clients that port-forward to ``port`` of the matching pods to ``local_port`` on 127.0.0.1."""
        self._backend.call(self._simulation.add_port, PodMatcher(**match), port, local_port)
