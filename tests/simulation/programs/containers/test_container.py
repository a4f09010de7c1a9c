"""The states of a container, as the runs of its program start and end."""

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
        self.must_restart = False
        self.stop_message = ""
        self.has_run = True
        self.start_time = 0.0
        self.exit_code: int | None = None
        self.exit_time = 0.0
        self.message = ""

    def stop(self, _grace_seconds: float, message: str, **_: bool) -> None:
        self.stop_message = message

    def restart(self, grace_seconds: float, message: str) -> None:
        if self.exit_code is None:
            self.must_restart = True
            self.stop(grace_seconds, message)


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

    @property
    def container(self) -> Container:
        spec = {"name": "main", "image": self.image}
        return Container(spec, "regular", self.policy, State("waiting", {}), self.image)

    def sync(self) -> State:
        def launch() -> Process | WaitingReason:
            if self.waiting_reason:
                return self.waiting_reason
            self.processes.append(ScriptedProcess(self.container.spec))
            return cast("Process", self.processes[-1])

        return self.runs.run(self.container, GRACE, self.now, launch)

    def exit(self, code: int) -> State:
        self.processes[-1].exit_code = code
        self.processes[-1].exit_time = self.now
        self.sync()  # This may only report the exit.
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


def test_exit_is_reported_before_the_restart() -> None:
    pod = Pod()
    pod.sync()
    pod.processes[0].exit_code = 3
    state = pod.sync()
    assert (state.name, state.exit_code, state.until, len(pod.processes)) == ("terminated", 3, pod.now, 1)
    assert pod.sync().restarts == 1


def test_container_waits_while_its_program_is_launched() -> None:
    pod = Pod()
    pod.sync()
    pod.processes[0].has_run = False
    assert not pod.sync().has_run


def test_program_that_a_probe_has_stopped_is_restarted_whatever_its_exit_code() -> None:
    pod = Pod("OnFailure")
    pod.sync()
    pod.processes[0].restart(GRACE, "")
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
    assert (pod.sync().name, len(pod.processes)) == ("running", 1)
    assert pod.sync().stop_message == "Container main definition changed, will be restarted"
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


def test_stop_waits_for_the_program_and_starts_no_other() -> None:
    pod = Pod()
    pod.sync()
    pod.exit(1)
    state = pod.runs.stop(pod.container, GRACE)
    assert (state.name, state.stop_message) == ("running", "Stopping container main")
    assert pod.exit(7).name == "waiting"
    pod.now += 60
    assert (pod.runs.stop(pod.container, GRACE).name, len(pod.processes)) == ("waiting", 2)
