"""Finds what one step of a run shows by itself, in its requests, its objects, its exit status and its output.

None of these checks needs a second run, so they serve both the references and the other histories. They return raw
differences, and the caller decides which of them matter in its step.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import pairwise
from typing import Final

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.output import is_panic, is_webhook_failure, root_cause, signature_of, summarize
from crdkit.explore.transcripts.requests import REPEATS, Request, Target, rejections
from crdkit.explore.transcripts.transcript import Failure, Line, StepTranscript
from crdkit.explore.verdicts.differences import Difference
from crdkit.explore.verdicts.rules import DifferenceRule
from crdkit.explore.verdicts.state import State
from crdkit.simulation.objects import is_deleted

_HOT_LOOP_RATE: Final = 1.5
"""The writes of one object per second that count as a loop. A timer rarely fires more than once a second."""
_HOT_LOOP_SECONDS: Final = 3.0
"""The length of the period at the end of a step in which writes are counted."""
_SLOW_LOOP_SECONDS: Final = 8.0
_MAX_PAUSE_SECONDS: Final = 2.0
"""An object is in a loop too if it has never stayed the same for this long during the last `_SLOW_LOOP_SECONDS`.

Timestamps have whole seconds, so an operator that sets one on each pass changes its object at most once a second.
"""
_EXIT_TO_RETRY: Final = (0, 1, 255)
"""The statuses with which programs give up on purpose, the last as klog's Fatal does. A Go panic exits with 2."""


def failure_difference(failure: Failure) -> Difference:
    """Return the difference that a step has if it could not be completed."""
    if failure.is_crash:
        return Difference(DifferenceRule.CRASH, None, failure.message)
    if is_webhook_failure(failure):
        return Difference(DifferenceRule.WEBHOOK_FAILED, None, failure.message)
    if failure.code:
        return Difference(DifferenceRule.STEP_REJECTED, None, failure.message)
    return Difference(DifferenceRule.STEP_FAILED, None, failure.message)


def crashes_after_fault(step: StepTranscript, *, may_exit_to_retry: bool) -> list[Difference]:
    """Return a crash for the first exit of the operator in a step, or nothing if it has not exited.

    In the step with the fault, the operator ``may_exit_to_retry``: to give up with an ordinary status, and be restarted
    by the kubelet, is a valid way to handle a failed request.
    """
    statuses = [status for status in step.exits if not (may_exit_to_retry and status in _EXIT_TO_RETRY)]
    return [
        Difference(DifferenceRule.CRASH, None, f"the operator exited with status {status}") for status in statuses[:1]
    ]


def endless_writes(step: StepTranscript, state: State, *, is_obstructed: bool = False) -> list[Difference]:
    """Return a difference for one object that the operator never stops writing, or nothing if there is none.

    That is an object that changes without a pause, or is written at the `_HOT_LOOP_RATE` at the end of the step, or the
    `restless_key`. Writes that change nothing count too, unless the operator is right to keep trying: its writes are
    being rejected, or it ``is_obstructed``, for example by a name that it cannot use.
    """
    last_writes = {request.key: request.target for request in step.requests if request.changed}
    if looping := min(_looping_keys(step) & last_writes.keys(), default=None):
        return [_endless_write(looping, last_writes[looping], state)]
    if step.is_idle:
        return []
    since = step.ended - step.unobserved - _HOT_LOOP_SECONDS
    recent = [request for request in step.requests if request.is_write and request.seconds > since]
    if is_obstructed or rejections(recent):
        recent = [request for request in recent if request.changed]
    # A request gets its time when the run polls for it. A burst that one poll finds is counted as one write.
    moments: dict[tuple[ObjectKey, Target], set[float]] = {}
    for request in recent:
        moments.setdefault((request.key, request.target), set()).add(round(request.seconds, 1))
    changed = {request.key for request in recent if request.changed}
    for key, target in sorted(moments, key=lambda write: (write[0] not in changed, write)):
        if len(moments[key, target]) > _HOT_LOOP_RATE * _HOT_LOOP_SECONDS or key == restless_key(step):
            return [_endless_write(key, target, state)]
    return []


def _endless_write(key: ObjectKey, target: Target, state: State) -> Difference:
    return Difference(DifferenceRule.ENDLESS_WRITES, _stable(key, state), f'the operator keeps sending "{target}"')


def _looping_keys(step: StepTranscript) -> set[ObjectKey]:
    """Return the objects that have kept changing at the end of a step, without a pause among those of their kind.

    An operator with a single worker takes its custom resources in turn.
    """
    end = step.ended - step.unobserved
    start = end - _SLOW_LOOP_SECONDS
    recent = [change for change in step.latest_changes if change.seconds > start]
    # One pass can change an object several times.
    counts = Counter(key for key, _ in {(change.key, int(change.seconds)) for change in recent})
    repeated = [change for change in recent if counts[change.key] >= REPEATS]
    found: set[ObjectKey] = set()
    for changes in grouped(repeated, lambda change: change.key.group_kind).values():
        moments = [start, *(change.seconds for change in changes), end]
        if all(later - earlier <= _MAX_PAUSE_SECONDS for earlier, later in pairwise(moments)):
            found.update(change.key for change in changes)
    return found


def may_be_looping(step: StepTranscript) -> bool:
    """Return whether only timestamps have changed lately, and it is too early to say whether that goes on for ever.

    One such change is usual, since an operator that stamps its status is triggered again by its own write.
    """
    stamps = [change.seconds for change in step.latest_changes if change.seconds > step.last_change]
    is_going_on = len(stamps) > 1 and step.ended - stamps[-1] <= _MAX_PAUSE_SECONDS
    return is_going_on and step.ended - step.last_change <= _SLOW_LOOP_SECONDS + _MAX_PAUSE_SECONDS


def restless_key(step: StepTranscript) -> ObjectKey | None:
    """Return the object that has changed most often, if the objects of a step have never stopped changing."""
    if step.is_settled or not step.changes:
        return None
    key, _ = max(step.changes, key=lambda change: change[1])
    return key


def is_computing(step: StepTranscript) -> bool:
    """Return whether the operator has not come to rest, although it has stopped writing.

    Such an operator may be about to write, for example after it has generated a key, so its run is not stalled.
    """
    recent = [request for request in step.requests if request.seconds > step.ended - _HOT_LOOP_SECONDS]
    return not step.is_idle and not any(request.is_write for request in recent)


def failed_requests(step: StepTranscript, state: State) -> dict[Request, int]:
    """Return the requests that still fail at the end of a step, and whose failure still matters.

    The keys are the last request for each verb and object. The values are the number of different seconds in which that
    request has failed, which distinguishes a persistent failure from one quick series of retries. The number is 1 for a
    write to a version or subresource that is not served.
    """
    failed = rejections(step.requests)
    existing = set(map(keys.key_of, state.snapshot.objects))
    # A write to an object that exists gets 404 if the version or the subresource is not served.
    unserved = {
        request.target: request
        for request in step.requests
        if request.code == 404 and request.target.verb in ("update", "patch") and request.key in existing
    }
    failed |= dict.fromkeys(unserved.values(), 1)
    return {request: seconds for request, seconds in failed.items() if not _is_obsolete(request, step, state)}


def _is_obsolete(failed: Request, step: StepTranscript, state: State) -> bool:
    """Return whether a failed request no longer matters.

    That is so if its namespace is gone or going, if its custom resource or the object that it was to delete is gone, or
    if a later write to the same object has succeeded in its place.
    """
    key = _stable(failed.key, state)
    namespace = ObjectKey(keys.NAMESPACE, "", key.namespace)
    if namespace in state.deletions and namespace not in state.objects:
        return True
    if failed.code == 403 and any(map(is_deleted, state.objects.get(namespace, ()))):
        return True  # The server forbids every create in a namespace that is terminating.
    has_gone = key in state.deletions and keys.is_custom(key) and failed.target.verb != "create"
    exists = key in state.objects or (not key.name and any(map(failed.may_concern, state.objects)))
    if not exists and (has_gone or failed.target.verb.startswith("delete")):
        return True
    for later in step.requests[step.requests.index(failed) :]:
        if later.key != failed.key or not later.is_write or later.code >= 400:
            continue
        # After a rejected update, an operator may replace the object, or send a patch instead.
        if later.is_create or (later.target.subresource == failed.target.subresource and not _is_unserved(failed)):
            return True
    return False


def _is_unserved(request: Request) -> bool:
    """Return whether a 404 is about the URL. For a missing object, the server says ``KIND "NAME" not found``."""
    return request.code == 404 and '" not found' not in request.message


def request_difference(request: Request, state: State) -> Difference:
    """Return the difference for one of the `failed_requests`.

    Its signature is the first field in the API server's ``... is invalid: FIELD: ...``, so that writes which are
    rejected for different fields make different findings.
    """
    rule = (
        DifferenceRule.REJECTED_WRITE
        if request.is_write and request.is_invalid_or_forbidden
        else DifferenceRule.FAILED_REQUEST
    )
    invalid_field = request.message.partition(" is invalid: ")[2].lstrip("[").partition(":")[0]
    detail = f'"{request.target}" gets {request.code}: {_message(request)}'
    return Difference(rule, _stable(request.key, state), detail, signature=signature_of(invalid_field))


def _message(request: Request) -> str:
    """Return why a request has failed. The server's message for a 404 does not say what is missing."""
    if request.is_for_unknown_kind:
        return "the cluster has no such resource"
    if _is_unserved(request):
        return "the server does not serve that version of the resource"
    if request.code == 404 and request.target.subresource:
        return f"the object exists, but its CRD lacks the subresource {request.target.subresource}"
    return request.message


def terminating_objects(state: State) -> Iterator[Difference]:
    """Yield the objects whose deletion has not ended. A Namespace is left out if it holds another such object."""
    found = {key: obj for key in sorted(state.keys) for obj in state.objects[key] if is_deleted(obj)}
    namespaces = {key.namespace for key in found}
    for key, obj in found.items():
        if key.group_kind != keys.NAMESPACE or key.name not in namespaces:
            finalizers = ", ".join(obj["metadata"].get("finalizers", ())) or "none"
            yield Difference(DifferenceRule.TERMINATING, key, f"is still terminating (finalizers: {finalizers})")


def unfinished_handlers(state: State, previous: State) -> Iterator[Difference]:
    """Yield the kopf handlers that have been tried in a step without success.

    A handler whose record is the same as in the ``previous`` state was not tried in this step.
    """
    earlier = previous.unfinished_handlers()
    for (key, handler), record in state.unfinished_handlers().items():
        if earlier.get((key, handler)) != record:
            yield Difference(
                DifferenceRule.UNFINISHED, key, f"the kopf handler {handler} has not finished", signature=handler
            )


def unmet_waits(step: StepTranscript) -> list[Difference]:
    """Return the ``wait`` steps of the scenario whose conditions do not hold."""
    return [
        Difference(DifferenceRule.WAIT, None, f"the wait for {condition} has timed out") for condition in step.unmet
    ]


def stack_traces(steps: Iterable[StepTranscript], ignore: Ignore) -> list[Difference]:
    """Return each distinct Go panic and exception in the output of some steps that is not ignored."""
    found: dict[str, Difference] = {}
    for line in (line for step in steps for line in step.output):
        if (line.exception or is_panic(line.text)) and not ignore.matches_line(line):
            difference = _stack_trace_difference(line.quoted or line)
            found.setdefault(difference.signature, difference)
    return list(found.values())


def _stack_trace_difference(line: Line) -> Difference:
    """Return the difference for an exception or a panic. The message may vary, so the signature prefers the origin."""
    place = f" in {line.origin}" if line.origin else ""
    if line.exception:
        name, separator, message = line.exception.partition(": ")
        detail = f"{name}{place}{separator}{message}"
        return Difference(
            DifferenceRule.EXCEPTION, None, detail, signature=signature_of(name + place), log_pattern=line.exception
        )
    summary = summarize(line.text)
    detail = f"a panic{place}: {summary}"
    signature = line.origin or signature_of(detail)
    return Difference(DifferenceRule.PANIC, None, detail, signature=signature, log_pattern=f"*{root_cause(summary)}")


def _stable(key: ObjectKey, state: State) -> ObjectKey:
    """Return a key with a pattern in place of a random name, so that a replay shows the same difference."""
    return key._replace(name=state.masks.stable_name(key.name))
