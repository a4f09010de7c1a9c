"""The states of a container, as the runs of its program start and end."""

from __future__ import annotations

from functools import partial
from typing import Any, cast

import pytest

from crdkit.simulation.kubelet.containers import Container, State, WaitingReason
from crdkit.simulation.programs.containers.container import ProgramContainer
from crdkit.simulation.programs.containers.process import Process
from crdkit.simulation.programs.containers.restarts import Restarts

GRACE = 30


class ScriptedProcess:
    """Has the attributes of a process, which the test sets."""

    def __init__(self, container: dict[str, Any]) -> None:
        self.container = container
        self.is_started = False
        self.is_ready = False
        self.is_stopping = False
        self.has_run = True
        self.exit_code: int | None = None
        self.exit_time = 0.0
        self.message = ""

    def stop(self, _grace_seconds: float) -> None:
        self.is_stopping = True


class Pod:
    """A pod with one container, and a clock that the test moves."""

    def __init__(self, policy: str = "Always") -> None:
        self.restarts = Restarts()
        self.runs = ProgramContainer(partial(self.restarts.restart_time, "pod"))
        self.policy = policy
        self.image = "app:1"
        self.now = 1000.0
        self.waiting_reason: WaitingReason | None = None
        self.processes: list[ScriptedProcess] = []

    def sync(self) -> State:
        spec = {"name": "main", "image": self.image}

        def launch() -> Process | WaitingReason:
            if self.waiting_reason:
                return self.waiting_reason
            self.processes.append(ScriptedProcess(spec))
            return cast("Process", self.processes[-1])

        container = Container(spec, "regular", self.policy, State("waiting", {}), self.image)
        return self.runs.run(container, GRACE, self.now, launch)

    def exit(self, code: int) -> State:
        self.processes[-1].exit_code = code
        self.processes[-1].exit_time = self.now
        return self.sync()


def test_state_follows_the_probes() -> None:
    pod = Pod()
    state = pod.sync()
    assert (state.name, state.is_started, state.is_ready) == ("running", False, False)
    pod.processes[0].is_started = True
    pod.processes[0].is_ready = True
    pod.now += 60
    assert pod.sync() == state._replace(is_started=True, is_ready=True)
    assert len(pod.processes) == 1


@pytest.mark.parametrize(
    ("policy", "code", "name"),
    [("Always", 0, "running"), ("OnFailure", 1, "running"), ("OnFailure", 0, "terminated"), ("Never", 1, "terminated")],
)
def test_restart_policy(policy: str, code: int, name: str) -> None:
    pod = Pod(policy)
    pod.sync()
    state = pod.exit(code)
    assert (state.name, (state.last or state.details)["exitCode"]) == (name, code)
    assert pod.sync() == state


def test_program_that_is_stopped_has_failed_whatever_its_exit_code() -> None:
    pod = Pod("OnFailure")
    pod.sync()
    pod.processes[0].stop(GRACE)
    assert pod.exit(0).restarts == 1


def test_back_off_doubles_after_the_first_restart() -> None:
    pod = Pod()
    pod.sync()
    assert pod.exit(1).name == "running"
    for restarts, delay in ((1, 10), (2, 20), (3, 40)):
        state = pod.exit(1)
        assert (state.details["reason"], state.restarts, state.until) == ("CrashLoopBackOff", restarts, pod.now + delay)
        pod.now += delay - 1
        assert pod.sync().name == "waiting"
        pod.now += 1
        assert pod.sync().restarts == restarts + 1
    assert [pod.runs.previous, pod.runs.current] == pod.processes[-2:]


def test_back_off_is_short_while_programs_start() -> None:
    pod = Pod()
    pod.sync()
    pod.exit(1)
    pod.restarts.is_starting = True
    assert pod.exit(1).until == pod.now + 0.25


def test_supervised_program_waits_for_its_release() -> None:
    pod = Pod()
    pod.sync()
    pod.restarts.supervised = cast("list[Process]", pod.processes)
    assert (pod.exit(1).name, len(pod.restarts.held)) == ("waiting", 1)
    assert pod.restarts.release() == ["pod"]
    assert pod.sync().name == "running"


def test_new_image_replaces_the_program_once_it_has_exited() -> None:
    pod = Pod("Never")
    pod.sync()
    pod.image = "app:2"
    assert (pod.sync().name, pod.processes[0].is_stopping, len(pod.processes)) == ("running", True, 1)
    assert (pod.exit(0).restarts, pod.processes[1].container["image"]) == (1, "app:2")


def test_waiting_reason_is_no_restart() -> None:
    pod = Pod()
    pod.waiting_reason = ("CreateContainerConfigError", "missing")
    assert pod.sync().details == {"reason": "CreateContainerConfigError", "message": "missing"}
    pod.waiting_reason = None
    assert pod.sync().restarts == 0


def test_start_error() -> None:
    pod = Pod("Never")
    pod.sync()
    pod.processes[0].has_run = False
    pod.processes[0].message = "no such file"
    assert pod.exit(128).details.items() >= {"reason": "StartError", "message": "no such file"}.items()


def test_stop_waits_for_the_program_and_ends_a_back_off() -> None:
    pod = Pod()
    pod.sync()
    pod.exit(1)
    assert (pod.runs.stop(GRACE, pod.now).name, pod.processes[1].is_stopping) == ("running", True)
    assert pod.exit(7).name == "waiting"
    assert pod.runs.stop(GRACE, pod.now).details["exitCode"] == 7
