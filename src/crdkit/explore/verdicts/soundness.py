"""Checks that a run without any fault or edit ends each step in a state that others can be compared with."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.explore.scenario import ExploreError
from crdkit.explore.traces import keys
from crdkit.explore.traces.ignore import Ignore
from crdkit.explore.traces.keys import describe, key_of
from crdkit.explore.traces.output import describe_line, is_network_error, logged_errors, permanent_error
from crdkit.explore.traces.requests import REPEATS, rejections
from crdkit.explore.traces.trace import Line, StepTrace, Trace
from crdkit.explore.verdicts import fresh_install
from crdkit.explore.verdicts.activity import is_computing, persistent_errors
from crdkit.explore.verdicts.differences import Rule
from crdkit.explore.verdicts.state import Masks, State
from crdkit.simulation.objects import condition_of, is_deleted

_REPEAT_SECONDS: Final = 15.0
"""How long to wait for the operator to repeat a failure. It may only have been checking what it can do."""
_FREQUENT: Final = 5
_NO_RULE: Final = ("no exec handler is registered", "no local port is registered")


class Problem(NamedTuple):
    """Why a step cannot serve as a reference. Unless it ``is_final``, it may yet go away."""

    description: str
    is_final: bool


class Unsound(ExploreError):
    """A reference run, which has the ``trace``, cannot be compared with."""

    def __init__(self, message: str, trace: Trace) -> None:
        super().__init__(message)
        self.trace = trace


def check(trace: Trace, ignore: Ignore) -> None:
    """Raise `Unsound` if a step of a finished trace has a problem."""
    for step in trace.steps:
        if problem := problem_of(trace, step, ignore):
            raise Unsound(problem.description, trace)


def problem_of(trace: Trace, step: StepTrace, ignore: Ignore) -> Problem | None:
    """Return the worst problem at the end of a step of a trace, or None if the step is sound."""
    if step.failure:
        message = step.failure.message
        return Problem(message if step.failure.is_crash else f"{step.title} failed: {message}", is_final=True)
    state = State(step.snapshot, Masks())
    problems = [*_failing_requests(trace, step, state, ignore), *_failing_pods(step, state, ignore)]
    for error in persistent_errors(step):
        if _is_frequent(error, step) and not ignore.matches_line(error):
            remedy = "If it is harmless, pass --ignore 'Log: *TEXT*'."
            description = f"in {step.title}, the operator keeps failing: {describe_line(error)}"
            problems.append(Problem(f"{description}\n{remedy}", is_final=True))
    if not step.is_settled:
        key, _ = max(step.changes, key=lambda change: change[1])
        advice = "Ignore the field that changes."
        problems.append(Problem(f"after {step.title}, {describe(key)} keeps changing. {advice}", is_final=True))
    unfinished = list(_unfinished_work(step, state, ignore))
    if is_computing(step) and trace.steps[0].is_idle and not step.has_writes:
        unfinished.append("the operator is still using the CPU, and has changed nothing")
    problems += [_unfinished(description, step, ignore) for description in unfinished]
    return max(problems, key=lambda problem: problem.is_final, default=None)


def may_fail_again(step: StepTrace, ignore: Ignore) -> bool:
    """Return whether something has failed in a step, and it is too early to say whether that will go on."""
    if step.ended - step.last_change > _REPEAT_SECONDS:
        return False
    if any(not ignore.matches(request.key) for request in rejections(step.requests)):
        return True
    has_failed = any(failure.rule is Rule.EXCEPTION for failure in fresh_install.failures(step, ignore))
    if has_failed and not any(map(permanent_error, step.output)):
        return True
    for lines in logged_errors(step.output).values():
        is_recent = lines[-1].seconds >= step.last_change
        if len(lines) >= _FREQUENT and is_recent and not ignore.matches_line(lines[-1]):
            return True
    return False


def lacks_rule(text: str) -> bool:
    """Return whether a text has the simulation's response to an exec or a port forward for which it has no rule."""
    return any(message in text for message in _NO_RULE)


def _is_frequent(error: Line, step: StepTrace) -> bool:
    return any(lines[-1] == error and len(lines) >= _FREQUENT for lines in logged_errors(step.output).values())


def _unfinished(description: str, step: StepTrace, ignore: Ignore) -> Problem:
    """Return the problem of work that has not finished. More time is advised only if no error explains that."""
    errors = sorted(lines[-1] for lines in logged_errors(step.output).values())
    errors = [line for line in errors if not ignore.matches_line(line)]
    if not errors:
        return Problem(f"after {step.title}, {description}. Try a higher --recovery-timeout.", step.timed_out)
    # No retry brings a host within reach, but the operator may go on without it.
    is_hopeless = is_network_error(errors[-1].exception) and step.ended - step.last_change > _REPEAT_SECONDS
    message = f"after {step.title}, {description}. The last error: {describe_line(errors[-1])}"
    return Problem(message, step.timed_out or is_hopeless)


def _failing_requests(trace: Trace, step: StepTrace, state: State, ignore: Ignore) -> Iterator[Problem]:
    if any(request.target.subresource in ("exec", "portforward") for request in step.requests):
        yield from (Problem(f"in {step.title}, {gap}", is_final=True) for gap in trace.gaps if lacks_rule(gap))
    earlier = [request for other in trace.steps if other.ended <= step.began for request in other.requests]
    is_waiting_to_retry = bool(state.unfinished_handlers())  # kopf would take a minute to do so.
    for request, seconds in rejections([*earlier, *step.requests]).items():
        if (seconds >= REPEATS or (is_waiting_to_retry and request.is_write)) and not ignore.matches(request.key):
            description = f'in {step.title}, the server keeps rejecting "{request.target}": {request.message}'
            remedy = f"If the operator can do without it, pass --ignore '{describe(request.key)}'."
            if request.is_for_unknown_kind:
                remedy = "Add its CRD to the setup."
            yield Problem(f"{description}\n{remedy}", is_final=True)


def _failing_pods(step: StepTrace, state: State, ignore: Ignore) -> Iterator[Problem]:
    """Yield the pods that crash or cannot start, unless the user has asked for that."""
    is_final = step.timed_out or step.ended - step.last_change > _REPEAT_SECONDS
    for pod in state.of_kind(keys.POD):
        key = key_of(pod)
        if key in step.snapshot.scripted or is_deleted(pod) or ignore.matches(key):
            continue
        if trouble := _trouble_of(pod):
            remedy = f"If that is intended, pass --ignore '{describe(Masks().stable_key(pod))}'."
            is_crashing = any(status["restartCount"] >= REPEATS for status in _container_statuses(pod))
            yield Problem(f"after {step.title}, {describe(key)} {trouble}\n{remedy}", is_final or is_crashing)


def _trouble_of(pod: JsonObject) -> str:
    """Describe why a pod crashes or cannot start, with a remedy, or return an empty string if it does neither."""
    scheduled = condition_of(pod["status"], "PodScheduled")
    if scheduled.get("reason") == "Unschedulable":
        message = scheduled.get("message", "")
        lacking = "the claim or its StorageClass" if "persistentvolumeclaim" in message.lower() else "Nodes"
        return f"is unschedulable: {message} Add {lacking} to the setup."
    for status in _container_statuses(pod):
        waiting = status["state"].get("waiting", {})
        has_failed = status["state"].get("terminated", {}).get("exitCode", 0) != 0
        if has_failed or waiting.get("reason") == "CrashLoopBackOff":
            rule = f"{{behavior: succeed, container: {status['name']}}}"
            return f"crashes in the container {status['name']}. If --exec must not apply to it, add the rule {rule}."
        if waiting.get("reason") == "CreateContainerConfigError":
            return f"cannot start: {waiting.get('message', '')}. Add that to the setup."
    return ""


def _container_statuses(pod: JsonObject) -> list[JsonObject]:
    return [*pod["status"].get("initContainerStatuses", ()), *pod["status"].get("containerStatuses", ())]


def _unfinished_work(step: StepTrace, state: State, ignore: Ignore) -> Iterator[str]:
    for key in sorted(state.keys):
        metadata = state.first(key)["metadata"]
        if "deletionTimestamp" in metadata and not ignore.matches(key):
            finalizers = ", ".join(metadata.get("finalizers", ())) or "none"
            yield f"{describe(key)} is still terminating (finalizers: {finalizers})"
    for key, handler in state.unfinished_handlers():
        if not ignore.matches(key):
            yield f"the kopf handler {handler} has not finished for {describe(key)}"
    for condition in step.unmet:
        yield f"the wait for {condition} has timed out"
