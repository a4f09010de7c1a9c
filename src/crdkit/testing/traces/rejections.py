"""Finds the requests that were rejected and never succeeded later."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Hashable, Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.testing.traces.facts import Fact, endpoint_of, grouped, listed, object_name, targets, times, writer_of
from crdkit.testing.traces.reading import Change, Request, Section

_MIN_READS_AFTER_DELETION: Final = 3
"""A test that waits for a deletion ends with a 404 or two. More of them mean that a client wants the object."""
_ROUTINE_CODES: Final = (404, 409)
"""The errors that are part of reconciling."""


class Rejections(NamedTuple):
    """The facts about rejections, and the number of requests left out that found a deleted object gone."""

    facts: list[Fact]
    after_deletion: int


def unresolved(section: Section) -> list[Request]:
    """Return the rejected requests of a section that nothing later has made up for."""
    by_request: defaultdict[Hashable, list[Request]] = defaultdict(list)
    by_object: defaultdict[Hashable, list[Request]] = defaultdict(list)
    resolved: set[Request] = set()
    existing: set[Hashable] = set()
    for line in section.lines:
        if isinstance(line, Change):
            existing.discard(_object_id(line))
            if line.object_json:  # A client that creates an object because it is missing does not look for it again.
                existing.add(_object_id(line))
                resolved.update(by_object.pop(_object_id(line), ()))
        elif isinstance(line, Request):
            for key in _resolved_keys(line):
                resolved.update(by_request.pop(key, ()))
            if line.is_for_missing_object:
                if _object_id(line) in existing:  # It was created while the response was on its way.
                    resolved.add(line)
                by_object[_object_id(line)].append(line)
            if line.code >= 400:
                by_request[_pending_key(line)].append(line)
    requests = section.of_type(Request)
    return [request for request in requests if request.code >= 400 and request not in resolved and _counts(request)]


def _counts(request: Request) -> bool:
    """Return whether a rejection is worth a line. Our controllers react to a concurrent change by themselves."""
    if not request.is_by_server:
        return True
    return not _is_routine(request) and request.resource != "events"


def _is_routine(request: Request) -> bool:
    return (request.code in _ROUTINE_CODES and not request.unserved) or "NamespaceTerminating" in request.causes


def _object_id(line: Request | Change) -> Hashable:
    group = "" if line.resource == "events" else line.group  # Two groups serve the same Events.
    return group, line.resource, line.namespace, line.name


def _pending_key(request: Request) -> Hashable:
    """Return the key under which a rejection waits for a later request."""
    if request.denied_verb == request.verb:
        # The authorizer never sees the name of an object that is created.
        name = "" if request.verb == "create" and not request.subresource else request.name
        return "authorized", request.user, request.verb, endpoint_of(request), request.namespace, name
    # A client may follow a failed update with a patch, or a failed create with an update.
    verb = "write" if request.verb in ("create", "update", "patch") else request.verb
    name = request.generate_name or request.name
    return "succeeded", request.user, verb, endpoint_of(request), request.namespace, name


def _resolved_keys(request: Request) -> Iterator[Hashable]:
    """Yield the keys of the earlier rejections that a request makes up for."""
    if request.denied_verb == request.verb:
        return
    for name in (request.name, ""):
        yield "authorized", request.user, request.verb, endpoint_of(request), request.namespace, name
    if request.code < 400:
        yield _pending_key(request)


def find(sections: Sequence[Section]) -> Rejections:
    """Return one fact for each group of equal rejections, the repeated ones first."""
    explained: list[tuple[Request, str]] = []
    after_deletion = 0
    for section in sections:
        missing = _MissingObjects(section)
        for requests in grouped(((request.user, _object_id(request)), request) for request in unresolved(section)):
            reads = sum(request.count for request in requests if request.is_for_missing_object)
            for request in requests:
                if not request.is_for_missing_object:
                    explained.append((request, _explanation(request)))
                elif missing.was_deleted(request) and reads < _MIN_READS_AFTER_DELETION:
                    after_deletion += request.count
                else:
                    explained.append((request, missing.explanation(request)))
    explained.sort(key=lambda pair: pair[0].time)
    groups = grouped((_group_key(request, text), (request, text)) for request, text in explained)
    groups.sort(key=lambda group: _rank([request for request, _ in group]))
    return Rejections([_fact([request for request, _ in group], group[0][1]) for group in groups], after_deletion)


def _group_key(request: Request, explanation: str) -> Hashable:
    """Return what equal rejections have in common. Tests repeat one mistake with other names and namespaces."""
    if request.is_for_missing_object:
        explanation = request.name
    elif request.generate_name:  # The message may have a name that the server has generated.
        explanation = re.sub(rf"{re.escape(request.generate_name)}\w*", "", explanation)
    elif not request.denied_verb:
        explanation = explanation.replace(request.name, "")
    explanation = explanation.replace(request.namespace, "")
    return writer_of(request), request.verb, endpoint_of(request), request.code, explanation


def _rank(requests: Sequence[Request]) -> tuple[bool, bool, int]:
    count = sum(request.count for request in requests)
    return count == 1, _is_routine(requests[0]), -count


def _fact(requests: Sequence[Request], explanation: str) -> Fact:
    first = requests[0]
    injected = " (injected)" if first.fault else ""
    text = f"{first.code}{injected} {targets(requests)} by {writer_of(first)}{times(requests)}"
    return Fact(f"{text}: {explanation}" if explanation else text, first, is_minor=_is_routine(first))


def _explanation(request: Request) -> str:
    if request.denied_verb:
        reason = f" ({request.denial_reason})" if request.denial_reason else ""
        return f"it lacks the rule {_missing_rule(request)}{reason}"
    if request.unserved:
        is_optional = request.subresource in ("status", "scale")
        hint = f"; a CRD serves it only with subresources.{request.subresource}" if is_optional else ""
        return f"nothing is served at {request.path}{hint}"
    return request.message


def _missing_rule(request: Request) -> str:
    """Return the RBAC rule that would allow a request, and where it has to apply."""
    if not request.resource:
        return f"{{nonResourceURLs: [{request.path}], verbs: [{request.verb}]}}"
    resource = f"{request.resource}/{request.subresource}" if request.subresource else request.resource
    group = request.group or '""'
    scope = f"in the namespace {request.namespace}" if request.namespace else "in a ClusterRole"
    return f"{{apiGroups: [{group}], resources: [{resource}], verbs: [{request.denied_verb}]}} {scope}"


class _MissingObjects:
    """Says what has become of the objects that requests did not find."""

    def __init__(self, section: Section) -> None:
        self._is_complete = not section.omitted
        self._deletions: dict[Hashable, Change] = {}
        self._created: defaultdict[Hashable, dict[str, None]] = defaultdict(dict)
        """The objects that clients have created, by their resource and their namespace, and also by their name."""
        for change in section.of_type(Change):
            if change.operation == "delete":
                self._deletions[_object_id(change)] = change
            elif change.operation == "create" and not change.is_by_server:
                for key in self._similarities(change):
                    self._created[key][object_name(change)] = None

    @staticmethod
    def _similarities(line: Request | Change) -> tuple[Hashable, Hashable]:
        return (line.group, line.resource, "", line.name), (line.group, line.resource, line.namespace, "")

    def was_deleted(self, request: Request) -> bool:
        return _object_id(request) in self._deletions

    def explanation(self, request: Request) -> str:
        if deletion := self._deletions.get(_object_id(request)):
            reason = f", because {deletion.reason}" if deletion.reason else ""
            verb = "deleted" if deletion.verb in ("", "delete", "deletecollection") else "finalized"
            return f"it was {verb} by {writer_of(deletion)}{reason}"
        if not self._is_complete:
            return request.message
        similar = [name for key in self._similarities(request) for name in self._created.get(key, ())]
        return f"nobody created it, only {listed(similar)}" if similar else "nobody created it"
