"""`Process`, one run of a container's program, with its output, probes and lifecycle hooks.

The kubelet computes a pod's status in short passes, and must not wait for a program. But a program's start, probes,
hooks and grace period all take time, and overlap. So they run in background tasks, which keep their results in the
attributes of a `Process`, and call ``on_change`` to ask the kubelet for another pass.
"""

import asyncio
import logging
import os
import signal
from collections.abc import Awaitable, Callable, Coroutine
from functools import partial
from typing import Any, Final, NamedTuple, Protocol

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.clock import Clock
from crdkit.simulation.kubelet.containers import stopping_message
from crdkit.simulation.kubelet.events import PodEvent
from crdkit.simulation.kubelet.script import ExecSession
from crdkit.simulation.programs.containers import actions
from crdkit.simulation.programs.containers.commands import run_command
from crdkit.simulation.programs.containers.output import Output
from crdkit.simulation.programs.containers.probes import Prober
from crdkit.simulation.supervision import pipes
from crdkit.simulation.supervision.runtime import KILLED, RunningContainer

logger = logging.getLogger(__name__)

_MAX_TERMINATION_MESSAGE_BYTES: Final = 4096
MAX_COMMANDS: Final = 32
"""The most commands that run beside one program at a time."""
_START_ERROR: Final = 128
"""The exit code of a container whose program could not be started."""
_LEAST_GRACE_SECONDS: Final = 2
"""The time that a program has after its stop signal, even if its grace period is over."""
_READ_PAUSE: Final = 0.005
"""Seconds between reads of the output, so that a program cannot keep the server busy."""


class RunningProgram(Protocol):
    """A program that has been started, with all of its descendants."""

    @property
    def pid(self) -> int:
        """The ID of the process from which all of the program's processes descend."""

    def send_signal(self, number: int) -> None:
        """Send a signal to the program, unless it has exited."""

    async def wait(self) -> int:
        """Wait until all processes are gone, and return the program's exit status."""


class Launch(NamedTuple):
    """The means to run a program once."""

    start: Callable[[int], Awaitable[RunningProgram]]
    """Starts the program with its output on a file descriptor. Raises `OSError`."""
    read_termination_message: Callable[[], bytes]


class Context(NamedTuple):
    """The parts of a kubelet that a process uses."""

    target: actions.ActionTarget
    grace_seconds: float
    """The time that the program has to exit after a failed probe or hook."""
    restarts_after_failure: bool
    clock: Clock
    skip_delays: asyncio.Event
    """Set while readiness and startup probes need not wait for their initial delay."""
    on_change: Callable[[Process], None]
    report: Callable[[PodEvent], None]


class Process:
    """Starts a program in the background, and follows it until the task ``finished`` is done."""

    def __init__(self, launch: Launch, context: Context) -> None:
        self._context = context
        self.container: JsonObject = context.target.container
        self.output = Output()
        self.has_passed_post_start = False
        """Whether the program has been launched, and has passed its postStart hook if it has one."""
        self.is_started = False
        self.is_ready = False
        self.is_stopping = False
        self.must_restart = False
        """Whether the program was stopped in order to restart it, whatever its exit code is."""
        self.stop_message = ""
        """Why the program was asked to stop, in the kubelet's words."""
        self.exit_code: int | None = None
        self.start_time = context.clock.now()
        self.exit_time = 0.0
        self.message = ""
        """The termination message, or the reason why the program could not be started."""
        self.stop_reason = ""
        """The failure of the probe or hook for which the program was stopped."""
        self.probers: dict[str, Prober] = {}
        """The probes that have begun, by the name of their field."""
        self._program: RunningProgram | None = None
        self._has_launched = asyncio.Event()
        self._should_terminate = asyncio.Event()
        self._has_turn = asyncio.Event()
        self._is_grace_over = asyncio.Event()
        self._should_die = asyncio.Event()
        self._pre_stop: asyncio.Task[object] | None = None
        self._helpers: list[asyncio.Task[object]] = []
        self._commands = 0
        self.finished = asyncio.create_task(self._run(launch))

    @property
    def pids(self) -> list[int]:
        """The ID of the process from which all of the program's processes descend, as long as there is one."""
        return [self._program.pid] if self._program and self.exit_code is None else []

    @property
    def running_container(self) -> RunningContainer | None:
        """The container of the program, if the program has one of its own and is running."""
        return self._program if isinstance(self._program, RunningContainer) and self.exit_code is None else None

    @property
    def has_run(self) -> bool:
        """Whether the program has started. This is false during its launch, and after a failed one."""
        return self._program is not None

    @property
    def awaits_post_start(self) -> bool:
        """Whether the container has a postStart hook that has not succeeded yet."""
        return not self.has_passed_post_start and "postStart" in self.container.get("lifecycle", {})

    def stop(self, grace_seconds: float, message: str, *, has_turn: bool = True) -> None:
        """Run the preStop hook, send the stop signal once the program ``has_turn``, and kill it after its grace period.

        As with a kubelet, the first call decides the ``message`` and the grace period.
        """
        if self.exit_code is not None:
            return
        if not self._should_terminate.is_set():
            self.is_stopping = True
            self.stop_message = message
            self._should_terminate.set()
            clock = self._context.clock
            clock.call_at(self, clock.now() + grace_seconds, self._is_grace_over.set)
        if has_turn:
            self._has_turn.set()

    def restart(self, grace_seconds: float, message: str) -> None:
        """Stop the program as `stop` does, and mark it to be restarted even if it exits with 0."""
        if self.exit_code is None:
            self.must_restart = True
            self.stop(grace_seconds, message)

    def kill(self) -> None:
        """Send SIGKILL at once, without a hook or a grace period."""
        if self.exit_code is None:
            self.is_stopping = True
            self._should_die.set()

    async def execute(self, session: ExecSession) -> int:
        """Run a command beside a program that has a container of its own, and return its exit status."""
        await self._has_launched.wait()
        self._commands += 1
        try:
            if self._commands > MAX_COMMANDS:
                return await _reject(session, f"at most {MAX_COMMANDS} commands may run in a container at a time")
            if self.running_container is None:
                return await _reject(session, "the container is not running")
            return await run_command(self.running_container, session)
        except OSError as error:
            return await _reject(session, f"cannot run the command: {error}")
        finally:
            self._commands -= 1

    async def _run(self, launch: Launch) -> None:
        try:
            exit_code = await self._run_program(launch)
            self.message = self._termination_message(launch, exit_code)
        except OSError as error:
            exit_code = KILLED if self.has_run else _START_ERROR
            self.message = str(error)
        self._context.clock.cancel(self)
        self.exit_code = exit_code
        self.exit_time = self._context.clock.now()
        self.is_ready = False
        self._has_launched.set()
        self._context.on_change(self)

    async def _run_program(self, launch: Launch) -> int:
        reader, writer = os.pipe()
        try:
            try:
                self._program = program = await launch.start(writer)
            finally:
                os.close(writer)
            self._has_launched.set()
            for helper in (self._check_health(), self._terminate(program), self._kill(program)):
                self._start_helper(helper)
            while text := await pipes.read(reader):
                self.output.append(text, self._context.clock.now())
                await asyncio.sleep(_READ_PAUSE)
            if self._pre_stop and "exec" in self.container.get("lifecycle", {}).get("preStop", ()):
                # A command that was still running has died with the container, which is about to be reported.
                await asyncio.wait([self._pre_stop], timeout=_LEAST_GRACE_SECONDS)
        finally:
            os.close(reader)
            for task in self._helpers:
                task.cancel()
            await asyncio.gather(*self._helpers, return_exceptions=True)
        return await program.wait()

    def _termination_message(self, launch: Launch, exit_code: int) -> str:
        message = launch.read_termination_message()[-_MAX_TERMINATION_MESSAGE_BYTES:]
        if not message and exit_code and self.container.get("terminationMessagePolicy") == "FallbackToLogsOnError":
            message = b"".join(self.output.tail(2048).splitlines(keepends=True)[-80:])
        return message.decode(errors="replace")

    def _start_helper(self, work: Coroutine[Any, Any, object]) -> asyncio.Task[object]:
        task = asyncio.create_task(work)
        task.add_done_callback(self._log_failure)
        self._helpers.append(task)
        return task

    def _log_failure(self, task: asyncio.Task[object]) -> None:
        if not task.cancelled() and (error := task.exception()):
            logger.error("a probe or hook of the container %s has stopped", self.container["name"], exc_info=error)

    # Stopping

    async def _terminate(self, program: RunningProgram) -> None:
        await self._should_terminate.wait()
        grace_period = self._start_helper(self._is_grace_over.wait())
        preparation = self._start_helper(self._prepare_to_stop())
        await asyncio.wait([grace_period, preparation], return_when=asyncio.FIRST_COMPLETED)
        name = self.container.get("lifecycle", {}).get("stopSignal", "")
        program.send_signal(signal.Signals.__members__.get(name, signal.SIGTERM))
        await asyncio.sleep(_LEAST_GRACE_SECONDS)
        await grace_period
        self._should_die.set()

    async def _prepare_to_stop(self) -> None:
        self._pre_stop = self._start_helper(self._run_pre_stop())
        await self._pre_stop
        await self._has_turn.wait()

    async def _run_pre_stop(self) -> None:
        if await self._run_hook("preStop"):
            self._context.report(PodEvent("Warning", "FailedPreStopHook", "PreStopHook failed"))

    async def _kill(self, program: RunningProgram) -> None:
        await self._should_die.wait()
        program.send_signal(signal.SIGKILL)

    async def _run_hook(self, name: str) -> actions.Failure | None:
        """Run a lifecycle hook, if the container has it. Return its failure, or None."""
        hook = self.container.get("lifecycle", {}).get(name)
        failure = await actions.perform(hook, self._context.target) if hook else None
        if failure is None or failure.has_response:  # A kubelet ignores the status of the response to a hook.
            return None
        return failure

    # Probes

    async def _check_health(self) -> None:
        if self.awaits_post_start:
            self._context.on_change(self)  # The program has started, although the status does not show it yet.
        failure = await self._run_hook("postStart")
        if self.is_stopping:
            return
        if failure:
            self._context.report(PodEvent("Warning", "FailedPostStartHook", "PostStartHook failed"))
            self.stop_reason = f"The postStart hook failed: {failure.describe()}"
            self.stop(self._context.grace_seconds, "FailedPostStartHook")
            self._context.on_change(self)
            return
        self.has_passed_post_start = True
        self._context.on_change(self)
        if not await self._passes_startup_probe():
            self._stop_after("startupProbe")
            return
        self.is_started = True
        self.is_ready = "readinessProbe" not in self.container
        self._context.on_change(self)
        if "readinessProbe" in self.container:
            self._start_helper(self._probe_readiness())
        if "livenessProbe" in self.container:
            await self._probe_liveness()

    async def _passes_startup_probe(self) -> bool:
        if "startupProbe" not in self.container:
            return True
        prober = self._new_prober("startupProbe")
        await prober.wait_for_initial_delay(self._context.skip_delays)
        return await anext(prober.results(is_eager=True))

    async def _probe_readiness(self) -> None:
        prober = self._new_prober("readinessProbe")
        await prober.wait_for_initial_delay(self._context.skip_delays)
        async for is_ready in prober.results(is_eager=True):
            if is_ready != self.is_ready:
                self.is_ready = is_ready
                self._context.on_change(self)

    async def _probe_liveness(self) -> None:
        prober = self._new_prober("livenessProbe")
        await prober.wait_for_initial_delay()
        # A kubelet's first attempt may come as late as this, and a program may rely on that.
        await asyncio.sleep(self.container["livenessProbe"]["periodSeconds"])
        async for is_alive in prober.results(is_eager=False):
            if not is_alive:
                self._stop_after("livenessProbe")
                return

    def _new_prober(self, field: str) -> Prober:
        probe = self.container[field]
        attempt = partial(actions.perform, probe, self._context.target, probe["timeoutSeconds"])

        def report(failure: actions.Failure) -> None:
            outcome = "errored and resulted in unknown state" if failure.is_error else "failed"
            message = f"{_probe_name(field)} probe {outcome}: {failure.message}"
            self._context.report(PodEvent("Warning", "Unhealthy", message))

        self.probers[field] = Prober(probe, attempt, report)
        return self.probers[field]

    def _stop_after(self, field: str) -> None:
        """Stop the program because a probe has failed, unless it is already stopping."""
        failure = self.probers[field].last_failure
        if self.is_stopping or failure is None:
            return
        self.stop_reason = describe_failure(field, failure)
        grace_seconds = self.container[field].get("terminationGracePeriodSeconds", self._context.grace_seconds)
        name = self.container["name"]
        if self._context.restarts_after_failure:
            self.restart(
                grace_seconds, f"Container {name} failed {_probe_name(field).lower()} probe, will be restarted"
            )
        else:
            self.stop(grace_seconds, stopping_message(name))
        self._context.on_change(self)


def _probe_name(field: str) -> str:
    return field.removesuffix("Probe").title()


def describe_failure(field: str, failure: actions.Failure) -> str:
    """Return a sentence for a report about the failure of a probe, given the name of its field."""
    return f"{_probe_name(field)} probe failed: {failure.describe()}"


async def _reject(session: ExecSession, message: str) -> int:
    if stream := session.stderr or session.stdout:
        await stream.write(f"crdkit: {message}\n".encode())
    return 126
