"""Finds the exceptions, failed handlers and failed writes in a run without any fault or edit."""

from __future__ import annotations

from collections.abc import Iterator

from crdkit.explore.traces.fields import READY_STATUS, flatten
from crdkit.explore.traces.ignore import Ignore
from crdkit.explore.traces.keys import is_custom, key_of
from crdkit.explore.traces.output import has_error_level, is_api_race, is_network_error, permanent_error
from crdkit.explore.traces.requests import REPEATS, STREAMS, Request, rejections
from crdkit.explore.traces.trace import Line, StepTrace
from crdkit.explore.verdicts import activity
from crdkit.explore.verdicts.differences import Difference, Rule
from crdkit.explore.verdicts.state import Masks, State
from crdkit.simulation.objects import is_deleted


def failures(step: StepTrace, ignore: Ignore) -> list[Difference]:
    """Return what has failed in a step. It has the rule `Rule.TOLERATED` if it may be expected or due to the setup."""
    writes = [request for request in _failed_writes(step) if not ignore.matches(request.key)]
    found = []
    for request in writes:
        rule = Rule.TOLERATED if _is_optional(request, step) else Rule.FAILED_WRITE
        found.append(Difference(rule, request.key, f'"{request.target}" gets {request.code}: {_message(request)}'))
    for line in activity.exceptions([step], ignore).values():
        if not any(_reports(line.exception, request) for request in writes):
            rule = Rule.TOLERATED if _is_tolerated(line, step) else Rule.EXCEPTION
            found.append(Difference(rule, None, activity.describe_exception(line)))
    for line in step.output:
        if not found and permanent_error(line) and not ignore.matches_line(line):
            rule = Rule.TOLERATED if is_network_error(line.text) else Rule.EXCEPTION
            found.append(Difference(rule, None, f"kopf gives up: {permanent_error(line)}"))
    return found


def is_at_fault(step: StepTrace, ignore: Ignore) -> bool:
    """Return whether something has failed in a step for which the operator itself is responsible."""
    found = [failure for failure in failures(step, ignore) if failure.rule is not Rule.TOLERATED]
    return any(failure.key is None or not ignore.matches(failure.key, failure.ignored_as) for failure in found)


def _failed_writes(step: StepTrace) -> Iterator[Request]:
    """Yield the writes that have never succeeded. An update can get 404 although its object exists."""
    existing = set(map(key_of, step.snapshot.objects))
    failed = {request.target: request for request in rejections(step.requests) if request.is_write}
    for request in step.requests:
        if request.code == 404 and request.target.verb in ("update", "patch") and request.key in existing:
            failed[request.target] = request
    for request in failed.values():
        later = step.requests[step.requests.index(request) :]
        if request.target.subresource not in STREAMS and not any(_makes_up_for(other, request) for other in later):
            yield request


def _makes_up_for(later: Request, failed: Request) -> bool:
    """Return whether a write may have done what an earlier one has failed to do."""
    if later.key != failed.key or not later.is_write or later.code >= 400:
        return False
    # A write in another version comes from other code, such as the operator's framework.
    return later.is_create or (later.target.subresource == failed.target.subresource and not _is_unserved(failed))


def _is_unserved(request: Request) -> bool:
    return request.code == 404 and '" not found' not in request.message


def _message(request: Request) -> str:
    if request.is_for_unknown_kind:
        return "the cluster has no such resource"
    if _is_unserved(request):
        return "the server does not serve that version of the resource"
    if request.code == 404 and request.target.subresource:
        return f"the object exists, but its CRD lacks the subresource {request.target.subresource}"
    return request.message


def _is_optional(request: Request, step: StepTrace) -> bool:
    """Return whether a failed write may only probe the cluster, or needs a CRD or a namespace that the setup lacks."""
    if request.target.verb.startswith("delete"):
        return request.key not in step.snapshot.compared
    lacks_namespace = request.code == 404 and request.message.startswith("namespaces ")
    is_retried = rejections(step.requests).get(request, 0) >= REPEATS or _has_unfinished_handler(step)
    return (step.index == 0 and not is_retried) or request.is_for_unknown_kind or lacks_namespace


def _has_unfinished_handler(step: StepTrace) -> bool:
    return bool(State(step.snapshot, Masks()).unfinished_handlers())


def _reports(exception: str, request: Request) -> bool:
    return str(request.code) in exception or (bool(request.message) and request.message[:100] in exception)


def _is_tolerated(line: Line, step: StepTrace) -> bool:
    """Return whether an exception may be due to the setup, or the operator has got past it."""
    needs_pod = any(request.target.subresource in STREAMS for request in rejections(step.requests))
    needs_crd = "404" in line.exception and any(request.is_for_unknown_kind for request in step.requests)
    if step.index == 0 or is_network_error(line.exception) or needs_pod or needs_crd:
        return True
    if step.failure or _has_unfinished_handler(step):
        return False
    return _has_gone_on(line, step) or is_api_race(line.exception) or _completes_deletion(step)


def _has_gone_on(line: Line, step: StepTrace) -> bool:
    """Return whether the operator has made progress after an exception. A status may only record the failure."""
    writes = [request for request in step.requests if request.changed]
    if has_error_level(line.text):  # Otherwise the exception may have been caught, and printed for information.
        writes = [request for request in writes if request.seconds > line.seconds]
    ready = {key_of(obj) for obj in step.snapshot.objects if flatten(obj).get(READY_STATUS) == '"True"'}
    return any(request.is_create or not is_custom(request.key) or request.key in ready for request in writes)


def _completes_deletion(step: StepTrace) -> bool:
    """Return whether a custom resource has gone in a step. What a failed cleanup leaves is a finding of its own."""
    has_gone = any(is_custom(key) and key not in step.snapshot.compared for key, _ in step.changes)
    return has_gone and not any(map(is_deleted, step.snapshot.objects))
