"""`ProgramContainer`, which decides the state of a container from the runs of its program."""

from __future__ import annotations

from collections.abc import Callable

from crdkit.simulation.kubelet.containers import Container, State, WaitingReason
from crdkit.simulation.programs.containers.process import Process


class ProgramContainer:
    """A container that runs a program. It keeps the last two runs, ``current`` and ``previous``.

    ``restart_time`` returns when to restart a process that has exited, given the number of restarts so far.
    """

    def __init__(self, restart_time: Callable[[Process, int], float], restarts: int = 0) -> None:
        self._restart_time = restart_time
        self._state = State("waiting", {}, restarts)
        """The last state that was decided, which is ahead of the pod's status if a write has failed."""
        self.current: Process | None = None
        self.previous: Process | None = None

    @property
    def running(self) -> Process | None:
        """The process that has not exited, if there is one."""
        return self.current if self.current and self.current.exit_code is None else None

    def run(
        self, container: Container, grace_seconds: float, now: float, launch: Callable[[], Process | WaitingReason]
    ) -> State:
        """Return the next state of a container that should be running. ``launch`` starts its program if it can."""
        process = self.current
        is_outdated = process is not None and process.container["image"] != container.spec["image"]
        if process and is_outdated:
            process.stop(grace_seconds)
        state = self._observe(now)
        if process and state.name == "terminated":
            has_failed = bool(process.exit_code) or process.is_stopping
            if is_outdated or container.restarts_after(int(has_failed)):
                state = state.backing_off()
        self._state = state
        if state.name != "waiting":
            return state
        if process and not is_outdated and (due := self._restart_time(process, state.restarts)) > now:
            return state._replace(until=due)
        self._state = self._start(launch(), now)
        return self._state

    def stop(self, grace_seconds: float, now: float) -> State:
        """Return the next state of a container that should stop."""
        if self.current is None:
            return self._state.terminated(0, now)
        self.current.stop(grace_seconds)
        state = self._observe(now)
        if state.name == "waiting":  # It is not restarted after all.
            return _terminated(state, self.current)
        return state

    def _observe(self, now: float) -> State:
        """Return the state of the current process, or the last state if none has been started since."""
        process = self.current
        if process is None or self._state.name != "running":
            return self._state
        if process.exit_code is None:
            return self._state.running(now, is_started=process.is_started, is_ready=process.is_ready)
        return _terminated(self._state, process)

    def _start(self, result: Process | WaitingReason, now: float) -> State:
        if isinstance(result, tuple):
            return self._state.waiting(*result)
        self.previous = self.current
        self.current = result
        state = self._state
        if state.last is not None:
            state = state._replace(restarts=state.restarts + 1)
        return state.running(now, is_started=False, is_ready=False)


def _terminated(state: State, process: Process) -> State:
    reason = "" if process.has_run else "StartError"
    terminated = state.terminated(process.exit_code or 0, process.exit_time, reason)
    if process.message:
        terminated.details["message"] = process.message
    return terminated
