"""Finds the requests that were rejected, and whether the same request succeeded later."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator, Sequence
from functools import partial
from typing import Final

from crdkit.apimachinery.meta import storage_errors
from crdkit.testing.traces import absence, fields
from crdkit.testing.traces.facts import (
    SERVICE_ACCOUNT,
    Finding,
    action_of,
    clock,
    describe_requests,
    program_of,
    without_values,
)
from crdkit.testing.traces.index import Index
from crdkit.testing.traces.reading import Request

_INVALID: Final = re.compile(r'\S+ "[^"]*" is invalid: ')
"""Matches the beginning of a message that only repeats the name of the object."""
_FIELDS_LENGTH: Final = 60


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
        else:
            yield request, key in succeeded


def find(index: Index) -> Iterator[Finding]:
    """Yield a finding for each rejected request."""
    describe = partial(_describe, index)
    for request, has_later_success in with_later_success(index.requests):
        # Our controllers react to a concurrent change by themselves, and tests delete namespaces while they work.
        is_routine = (request.is_by_server and request.code in (404, 409)) or "NamespaceTerminating" in request.causes
        if request.is_for_missing_object:
            # A client looks for an object before it creates it, and reads it until it is gone.
            is_routine |= request.object_id in index.histories
            cause: Hashable = is_routine
        elif request.code == 404 and not request.resource:  # Clients look for optional APIs.
            is_routine = True
            cause = None
        else:
            cause = request.denied_verb or without_values(request.message, request.name, request.namespace)
        client = request.user, request.manager or request.client
        endpoint = request.verb, request.group, request.resource, request.subresource
        key = client, endpoint, request.code, request.dry_run, request.fault, cause
        yield Finding(request, index.name_of(request), str(request.code), key, describe, has_later_success, is_routine)


def _describe(index: Index, findings: Sequence[Finding]) -> str:
    request = findings[0].line
    assert isinstance(request, Request)
    remarks = []
    if request.fault:
        remarks.append("injected")
    if request.dry_run:
        remarks.append("dry run")
    if followed := sum(finding.line.count for finding in findings if finding.has_later_success):
        success = "was authorized" if request.denied_verb == request.verb else "succeeded"
        share = "" if all(finding.has_later_success for finding in findings) else f" for {followed:,}"
        remarks.append(f"a later {request.verb} {success}{share}")
    text = f"{request.code} {describe_requests(findings)}"
    if remarks:
        text += f" ({'; '.join(remarks)})"
    explanation = _explanation(request, index)
    return f"{text}: {explanation}" if explanation else text


def _explanation(request: Request, index: Index) -> str:
    if request.denied_verb:
        user = request.user.removeprefix(SERVICE_ACCOUNT)
        reason = f" ({request.denial_reason})" if request.denial_reason else ""
        return f"{user} lacks {_missing_rule(request)}{reason}"
    if request.unserved:
        is_optional = request.subresource in ("status", "scale") and request.not_found  # Only if the CRD exists.
        if is_optional:
            return f"a CRD serves /{request.subresource} only with subresources.{request.subresource}"
        return f"nothing was served at {request.path}"
    if request.is_for_missing_object:
        similar = absence.similar_objects(request, request.time, index)
        return absence.explain_missing(request, request.time, index) + (f"; there was {similar}" if similar else "")
    winner = index.by_revision.get(request.lost_against)
    if request.lost_against and winner:
        values = fields.describe_fields(fields.changed_fields(winner), _FIELDS_LENGTH)
        return f"lost against {action_of(winner)} by {program_of(winner)} at {clock(winner.time)} ({values})"
    if request.reason == "AlreadyExists" and not request.fault:
        history = index.histories.get(request.object_id, ())
        creations = [change for change in history if change.operation == "create" and change.time <= request.time]
        if creations and index.has_all_changes(request.object_id, creations[-1].time):
            return f"lost against create by {program_of(creations[-1])} at {clock(creations[-1].time)}"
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
