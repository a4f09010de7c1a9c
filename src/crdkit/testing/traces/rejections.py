"""Finds the requests that were rejected, and whether the same request succeeded later.

A correct operator is rejected all the time: it looks for an object before it creates it, and retries after a conflict.
Such rejections would bury the one that explains a failed test. So each is marked if it is routine, or if a later
success has superseded it, and `summary` decides which to show.
"""

import re
from bisect import bisect_right
from collections.abc import Collection, Hashable, Iterator, Sequence
from functools import partial
from typing import Final

from crdkit.apimachinery.meta import storage_errors
from crdkit.apiserver.trace.lines import Request
from crdkit.testing.traces import absence, fields
from crdkit.testing.traces.facts import (
    SERVICE_ACCOUNT,
    TEXT_LENGTH,
    Finding,
    action_of,
    clock,
    describe_requests,
    program_of,
    without_values,
)
from crdkit.testing.traces.index import TIME, Index

_INVALID: Final = re.compile(r'\S+ "[^"]*" is invalid: ')
"""Matches the beginning of a message that only repeats the name of the object."""
_MAX_EXAMINED: Final = 500
"""For how many of the last rejected updates it is checked whether their fields were written later."""
_NEXT_CHANGES: Final = 10


def with_later_success(requests: Sequence[Request]) -> Iterator[tuple[Request, bool]]:
    """Yield each rejected request, the last one first, and whether the same request has succeeded later.

    That is one by the same user, with the same verb and for the same name, whatever its body. A request that the
    authorizer has denied only has to be authorized.
    """
    succeeded: set[Hashable] = set()
    authorized: set[Hashable] = set()
    users = {request.user for request in requests if request.code >= 400}
    for request in reversed(requests):
        if request.user not in users:
            continue
        endpoint = request.user, request.verb, request.group, request.resource or request.path, request.subresource
        key = endpoint, request.namespace, request.generate_name or request.name, request.dry_run
        # The authorizer never sees the name of an object that is created.
        permission = endpoint, request.namespace, "" if request.verb == "create" else request.name
        if request.denied_verb == request.verb:
            yield request, permission in authorized
            continue
        authorized.add(permission)
        if request.code < 400:
            succeeded.add(key)
            if request.verb == "create":  # It also follows a create that was rejected before its name was read.
                succeeded.add((endpoint, request.namespace, "", request.dry_run))
        else:
            yield request, key in succeeded


def find(index: Index) -> Iterator[Finding]:
    """Yield a finding for each rejected request."""
    rejected = dict(with_later_success(index.requests))
    describe = partial(_describe, index, {request for request, has_success in rejected.items() if has_success})
    updates = [request for request in rejected if request.attempted and not request.is_by_server]
    lost = {request for request in updates[:_MAX_EXAMINED] if _is_lost(request, index)}
    for request, has_later_success in rejected.items():
        is_routine = _is_routine(request, index)
        cause: Hashable = is_routine
        if not request.is_for_missing_object and not is_routine:
            cause = request.denied_verb or without_values(request.message, request.name, request.namespace)
        client = request.user, request.manager or request.client
        endpoint = request.verb, request.group, request.resource, request.subresource
        key = client, endpoint, request.dry_run, request.fault, request.reason, cause
        is_superseded = has_later_success and request not in lost
        yield Finding(request, index.name_of(request), str(request.code), key, describe, is_superseded, is_routine)


def _is_routine(request: Request, index: Index) -> bool:
    """Return whether a rejection is a usual part of reconciling, of looking for an optional API, or of cleaning up."""
    if request.is_by_server and request.code in (404, 409):  # Our controllers react to a concurrent change.
        return True
    if request.is_for_missing_object:  # A client looks for an object before it creates it, and until it is gone.
        return request.verb in ("get", "delete") and request.object_id in index.histories
    if request.verb == "watch" and "sendInitialEvents is forbidden" in request.message:  # The client then lists.
        return True
    return (request.code == 404 and not request.resource) or "NamespaceTerminating" in request.causes


def _is_lost(request: Request, index: Index) -> bool:
    """Return whether none of the next changes of an object has a field that a rejected update was meant to change.

    Under envtest, the test and the operator are one client. The operator's next update is no retry of the test's.
    """
    meant = {field.path for field in fields.attempted_fields(request)}
    if winner := index.by_revision.get(request.lost_against):
        meant.difference_update(index.changed_paths(winner))  # An outdated object would have undone those.
    history = index.histories.get(request.object_id, [])
    start = bisect_right(history, request.time, key=TIME)
    updates = (change for change in history[start : start + _NEXT_CHANGES] if change.operation == "update")
    return bool(meant) and all(meant.isdisjoint(index.changed_paths(change)) for change in updates)


def _describe(index: Index, followed: Collection[Request], findings: Sequence[Finding]) -> str:
    """Return the text for similar rejections. Those that are ``followed`` have a later success."""
    request = findings[0].line
    assert isinstance(request, Request)
    remarks = []
    if request.fault:
        remarks.append("injected")
    if request.dry_run:
        remarks.append("dry run")
    successes = [finding.line for finding in findings if finding.line in followed]
    if successes:
        success = "was authorized" if request.denied_verb == request.verb else "succeeded"
        share = "" if len(successes) == len(findings) else f" for {sum(line.count for line in successes):,}"
        remarks.append(f"a later {request.verb} {success}{share}")
    text = f"{request.code} {describe_requests(findings)}"
    if remarks:
        text += f" ({'; '.join(remarks)})"
    explanation = _explanation(request, index, TEXT_LENGTH - len(text))
    return f"{text}: {explanation}" if explanation else text


def _explanation(request: Request, index: Index, max_length: int) -> str:
    if request.denied_verb:
        reason = f" ({request.denial_reason})" if request.denial_reason else ""
        text = f"{request.user} lacked {_missing_rule(request)}{reason}"
        return text if len(f": {text}") <= max_length else text.removeprefix(SERVICE_ACCOUNT)
    if request.unserved:
        is_optional = request.subresource in ("status", "scale") and request.not_found  # Only if the CRD exists.
        if is_optional:
            return f"a CRD serves /{request.subresource} only with subresources.{request.subresource}"
        return f"nothing was served at {request.path}"
    if request.is_for_missing_object:
        similar = "" if request.object_id in index.histories else absence.similar_objects(request, request.time, index)
        return absence.explain_missing(request, request.time, index) + (f"; there was {similar}" if similar else "")
    winner = index.by_revision.get(request.lost_against)
    if request.lost_against and winner:
        text = f"lost against {action_of(winner)} by {program_of(winner)} at {clock(winner.time)}"
        paths = fields.describe_paths(index.changed_paths(winner), max_length - len(f": {text} ()"))
        return f"{text} ({paths})" if paths and len(f": {text} ({paths})") <= max_length else text
    if request.reason == "AlreadyExists" and not request.fault:
        history = index.histories.get(request.object_id, ())
        creations = [change for change in history if change.operation == "create" and change.time <= request.time]
        if creations and index.has_all_changes(request.object_id, creations[-1].time):
            return f"already created by {program_of(creations[-1])} at {clock(creations[-1].time)}"
    message = storage_errors.summarize(request.message)
    return message[match.end() :] if (match := _INVALID.match(message)) else message


def _missing_rule(request: Request) -> str:
    """Return the RBAC rule that would allow a request, and whether it has to be in a ClusterRole."""
    if not request.resource:
        return f"{{nonResourceURLs: [{request.path}], verbs: [{request.verb}]}}"
    resource = f"{request.resource}/{request.subresource}" if request.subresource else request.resource
    group = request.group or '""'
    scope = "" if request.namespace else " in a ClusterRole"
    return f"{{apiGroups: [{group}], resources: [{resource}], verbs: [{request.denied_verb}]}}{scope}"
