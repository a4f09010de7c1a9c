"""`ProgramContainer`, which decides the state of a container from the runs of its program."""

from collections.abc import Callable

from crdkit.simulation.kubelet.containers import Container, State, WaitingReason, new_image_message, stopping_message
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
        if process is None:
            return self._start(launch())
        is_outdated = process.container["image"] != container.spec["image"]
        if is_outdated:
            process.restart(grace_seconds, new_image_message(container.name))
        was_running = self._state.name == "running"
        state = self._observe(process)
        if process.exit_code is None:
            return state
        if not process.must_restart:
            if not container.restarts_after(process.exit_code):
                return state
            if was_running:  # A kubelet reports the exit before it restarts the container.
                return state._replace(until=now)
        if self._state.name == "terminated":
            self._state = self._state.backing_off()
        if not is_outdated and (due := self._restart_time(process, state.restarts)) > now:
            return self._state._replace(until=due, stop_message=state.stop_message)
        return self._start(launch())._replace(stop_message=state.stop_message)

    def stop(self, container: Container, grace_seconds: float, *, has_turn: bool = True) -> State:
        """Return the next state of a container that should stop. It gets no signal until it ``has_turn``."""
        if self.current is None:
            return self._state
        self.current.stop(grace_seconds, stopping_message(container.name), has_turn=has_turn)
        return self._observe(self.current)

    def _observe(self, process: Process) -> State:
        """Return the state of the current process, or the last state if none has been started since its exit."""
        if self._state.name != "running":
            state = self._state
        elif process.exit_code is not None:
            self._state = _terminated(self._state, process.exit_code, process)
            state = self._state
        elif process.has_run:
            state = self._state.running(process.start_time, is_started=process.is_started, is_ready=process.is_ready)
        else:
            state = self._state.waiting()
        return state._replace(stop_message=process.stop_message)

    def _start(self, result: Process | WaitingReason) -> State:
        if isinstance(result, tuple):
            return self._state.waiting(*result)
        self.previous = self.current
        self.current = result
        if self._state.last is not None:
            self._state = self._state._replace(restarts=self._state.restarts + 1)
        self._state = self._state.running(result.start_time, is_started=False, is_ready=False)
        return self._observe(result)


def _terminated(state: State, exit_code: int, process: Process) -> State:
    reason = "" if process.has_run else "StartError"
    terminated = state.terminated(exit_code, process.exit_time, reason)
    if process.message:
        terminated.details["message"] = process.message
    return terminated
