"""Finds the problems that keep a run without any fault or edit from being a working fresh install.

A problem is something that the user must fix before exploring makes sense, such as a missing CRD, a pod that cannot be
scheduled or a handler that fails. All problems are collected, so that the user need not find them one at a time:
CrateDB's operator once took six attempts to set up.
"""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at
from crdkit.checkers.comparison import show
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.keys import describe, key_of
from crdkit.explore.transcripts.output import as_pattern
from crdkit.explore.transcripts.requests import REPEATS, rejections
from crdkit.explore.transcripts.transcript import StepTranscript, Transcript
from crdkit.explore.verdicts import activity
from crdkit.explore.verdicts.rules import DifferenceRule
from crdkit.explore.verdicts.state import Masks, State
from crdkit.simulation.objects import is_deleted
from crdkit.testing.traces.stuck import faults_of

REPEAT_SECONDS: Final = 15.0
"""How long to wait for the operator to repeat a failure. It may only have been checking what it can do."""
_CRASHES: Final = (
    "crashes. If --exec must not apply to {container}, add the rule {{behavior: succeed, container: {container}}}."
)
_POD_REMEDIES: Final = {
    "Unschedulable": "is unschedulable. Add {lacking} to the setup.",
    "CreateContainerConfigError": "cannot start. Add the Secret or ConfigMap that it lacks to the setup.",
    "CrashLoopBackOff": _CRASHES,
    "Error": _CRASHES,
}
"""The faults of a pod that are problems, by their reason. The summary of the run has the details."""
_HANDLER: Final = r"Handler '[^']{1,200}' "
_GAVE_UP: Final = re.compile(
    _HANDLER + r"(?:has timed out|has exceeded|failed (?:permanently|temporarily but|with an exception.{1,6}ill stop))"
)
_WILL_RETRY: Final = re.compile(_HANDLER + r"failed with an exception.{1,6}ill (?:retry|try again in (\d+))")
"""How kopf logs a handler that has failed for good, and one whose exception it retries after some seconds."""
_SHORT_BACKOFF_SECONDS: Final = 10
_UNFINISHED: Final = ROOT / DifferenceRule.UNFINISHED.value


class Problem(NamedTuple):
    """Why a step cannot serve as a reference, with a remedy.

    If the problem ``is_final``, the run stops waiting. Otherwise the problem may yet go away.
    """

    description: str
    is_final: bool
    is_of_setup: bool = True
    """Whether the user's setup is to blame. Otherwise the operator may be."""
    step: int = 1


def problems_of(transcript: Transcript, step: StepTranscript, ignore: Ignore) -> list[Problem]:
    """Return all problems at the end of one step of a transcript.

    These are the `lacking_parts`, pods that do not run, a step or a handler that has failed, an object that never
    stops changing, and work that is unfinished. Unfinished work is final only once the step has timed out.
    """
    state = State(step.snapshot, Masks())
    problems = [*lacking_parts(transcript, step, ignore), *_failing_pods(step, state, ignore)]
    if step.failure:
        return [*problems, Problem(f"{step.title} failed: {step.failure.message}", is_final=True)]
    problems += _failed_handlers(step, state, ignore)
    if key := activity.restless_key(step):
        remedy = f"If that is intended, pass --ignore '{describe(key)}: FIELD'."
        problems.append(Problem(f"{describe(key)} keeps changing. {remedy}", is_final=True))
    unfinished = [wait.detail for wait in activity.unmet_waits(step)]
    # CPU time is a sign of unfinished work only in an operator that was idle after its start.
    if activity.is_computing(step) and transcript.steps[0].is_idle and not step.has_writes:
        unfinished.append("the operator is still using the CPU, and has changed nothing")
    for description in unfinished:
        remedy = "If the operator only needs more time, raise --recovery-timeout."
        problems.append(Problem(f"after {step.title}, {description}. {remedy}", step.timed_out))
    return problems


def lacking_parts(transcript: Transcript, step: StepTranscript, ignore: Ignore) -> list[Problem]:
    """Return the CRDs, the namespaces and the simulation rules that the operator needs in a step, but does not get."""
    return [*_lacking_resources(step, State(step.snapshot, Masks()), ignore), *_lacking_rules(transcript, step)]


def _lacking_resources(step: StepTranscript, state: State, ignore: Ignore) -> Iterator[Problem]:
    """Yield a problem for each create that keeps getting 404, which means that its CRD or its namespace is missing.

    A single 404 may be a probe for an optional CRD. So the create must have failed repeatedly, unless the step has
    failed or a kopf handler is waiting for its next try.
    """
    has_given_up = bool(step.failure or state.unfinished_handlers())  # kopf takes a minute to try again.
    for request, seconds in rejections(step.requests).items():
        if request.code == 404 and (seconds >= REPEATS or has_given_up) and not ignore.matches(request.key):
            description = f'"{request.target}" gets 404: {request.message}. Add that to the setup.'
            if request.is_for_unknown_kind:
                crd = f"{request.target.resource}.{request.target.group}".rstrip(".")
                description = f"the operator needs the CRD {crd}. Add it to the setup."
            yield Problem(description, is_final=True)


def _lacking_rules(transcript: Transcript, step: StepTranscript) -> Iterator[Problem]:
    """Yield a problem for each command in a simulated pod, and each port of one, that no simulation rule covers.

    Simulated pods run no application, so an operator that talks to them cannot finish. The transcript lists the missing
    rules of the whole run, and they are attributed to each step that has an exec or a port-forward.
    """
    if any(request.target.subresource in ("exec", "portforward") for request in step.requests):
        remedy = "Add a rule with the command's output to rules in a scenario, or to --simulation-rules."
        for gap in transcript.missing_rules:
            yield Problem(f"{gap}. {remedy}", is_final=True)


def _failed_handlers(step: StepTranscript, state: State, ignore: Ignore) -> Iterator[Problem]:
    """Yield a problem for each kopf handler that has given up, has raised an exception, or has yet to succeed.

    An exception usually recurs, so only a quick retry is waited for, and not kopf's default of a minute. The failure of
    a deletion is no problem, since the steps before it can be explored.
    """
    deleted = [*step.snapshot.deleted, *filter(is_deleted, step.snapshot.objects)]
    if any(keys.is_custom(key_of(obj)) for obj in deleted):
        return
    unfinished = [key for key, _ in state.unfinished_handlers() if not ignore.matches(key, _UNFINISHED)]
    for line in step.output:
        retry = _WILL_RETRY.search(line.text) if unfinished else None
        is_due = retry and retry[1] and int(retry[1]) <= _SHORT_BACKOFF_SECONDS
        if is_due and step.ended - line.seconds <= _SHORT_BACKOFF_SECONDS + 1:
            retry = None
        if (match := retry or _GAVE_UP.search(line.text)) and not ignore.matches_line(line):
            quoted = (line.quoted or line).text
            # A word of the match can be the value of a Secret.
            pattern = match[0] if match[0] in quoted else as_pattern(quoted[max(quoted.find("Handler '"), 0) :])
            remedy = f'If that is intended, pass --ignore "Log: *{pattern}*".'
            yield Problem(f"after {step.title}, kopf reports: {match[0]}. {remedy}", is_final=True, is_of_setup=False)
            return
    for key in unfinished:
        remedy = f"Raise --recovery-timeout, or if that is intended, pass --ignore '{key.group_kind.kind}: unfinished'."
        description = f"after {step.title}, a kopf handler for {describe(key)} has not succeeded. {remedy}"
        yield Problem(description, step.timed_out, is_of_setup=False)


def _failing_pods(step: StepTranscript, state: State, ignore: Ignore) -> Iterator[Problem]:
    """Yield a problem for each pod that crashes or cannot start, unless a rule or ``--ignore`` says that it may.

    The operator may yet create what the pod lacks, such as its Secret. So the problem is final only after a timeout,
    after `REPEAT_SECONDS` without any change, or after several restarts of a container.
    """
    is_final = step.timed_out or step.ended - step.last_change > REPEAT_SECONDS
    for pod in state.of_kind(keys.POD):
        key = key_of(pod)
        if key in step.snapshot.scripted or is_deleted(pod) or ignore.matches(key):
            continue
        if fault := next((fault for fault in faults_of(pod) if fault.reason in _POD_REMEDIES), None):
            name = describe(Masks().stable_key(pod))
            remedy = _POD_REMEDIES[fault.reason].format(
                container=fault.container, lacking=_lacking_for(pod, fault.text)
            )
            description = f"{name} {remedy} If the pod is meant not to run, pass --ignore '{name}'."
            yield Problem(description, is_final or fault.restarts >= REPEATS)


def _lacking_for(pod: JsonObject, message: str) -> str:
    """Name what an unschedulable pod needs, for its remedy. kube-scheduler gives the cause only in its message."""
    if "persistentvolumeclaim" in message.lower():
        return "its claim or the StorageClass"
    if "node affinity/selector" in message:
        return f"a Node that fits its affinity and nodeSelector {show(mapping_at(pod, 'spec', 'nodeSelector'))}"
    return "Nodes"
