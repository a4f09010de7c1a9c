"""Finds the requests that were rejected and never succeeded later."""

from __future__ import annotations

import string
from collections import defaultdict
from collections.abc import Hashable, Iterator, Sequence
from itertools import chain, islice
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import storage_errors
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apiserver.trace.entries import Origin
from crdkit.testing.traces.facts import Fact, endpoint_of, object_name, targets, times, without_names, writer_of
from crdkit.testing.traces.reading import Change, Request, Section

_MIN_READS_AFTER_DELETION: Final = 3
"""A test that waits for a deletion ends with a 404 or two. More of them mean that a client wants the object."""
_EXISTENCE: Final = "existence"
_ANY_WRITE: Final = "write"
_WRITES: Final = ("create", "update", "patch")
_CONTENT_ERRORS: Final = (400, 403, 422)
"""The statuses with which validation and admission reject what is in an object."""
_MAX_SIMILAR: Final = 3
_SUFFIX_CHARACTERS: Final = string.ascii_lowercase + string.digits


class Rejections(NamedTuple):
    """The facts about rejections, and the number of requests left out that found a deleted object gone."""

    facts: list[Fact]
    after_deletion: int


class _Explained(NamedTuple):
    """A rejection. Similar requests with the same ``cause`` share a fact, which has the ``text`` of the first."""

    request: Request
    text: str
    cause: Hashable


def unresolved(section: Section) -> list[Request]:
    """Return the rejected requests of a section that nothing later has made up for."""
    pending = _Pending()
    for line in section.lines:
        if isinstance(line, Change):
            pending.on_change(line)
        elif isinstance(line, Request):
            pending.on_request(line)
    rejected = (request for request in section.of_type(Request) if request.code >= 400)
    return [request for request in rejected if request not in pending.resolved and _counts(request)]


class _Pending:
    """Follows the lines of a section, and collects the rejections that a later line has ``resolved``."""

    def __init__(self) -> None:
        self.resolved: set[Request] = set()
        self._denied: defaultdict[Hashable, list[Request]] = defaultdict(list)
        self._by_object: dict[Hashable, dict[Hashable, list[Request]]] = {}
        """The other rejections by their object, and then by the request that would resolve them."""
        self._existing: set[Hashable] = set()

    def on_change(self, change: Change) -> None:
        object_id = _object_id(change)
        if change.operation == "delete":
            self._existing.discard(object_id)
            return
        self._existing.add(object_id)
        waiting = self._by_object.get(object_id, {})
        # A client that creates an object because it is missing does not look for it again.
        self.resolved.update(waiting.pop(_EXISTENCE, ()))
        if change.operation == "create":  # A later test may reuse a name, and its updates are about another object.
            for key in [key for key, requests in waiting.items() if _needs_same_object(requests[0], change)]:
                del waiting[key]

    def on_request(self, request: Request) -> None:
        # The authorizer never sees the name of an object that is created.
        name = "" if request.verb == "create" and not request.subresource else request.name
        permission = request.user, request.verb, endpoint_of(request), request.namespace, name
        if request.denied_verb == request.verb:
            self._denied[permission].append(request)
            return
        self.resolved.update(self._denied.pop(permission, ()))
        if request.code < 400:
            for object_id in (_object_id(request), _body_id(request, request.digest), _body_id(request, "")):
                waiting = self._by_object.get(object_id, {})
                for key in _success_keys(request):
                    self.resolved.update(waiting.pop(key, ()))
        elif request.is_for_missing_object and _object_id(request) in self._existing:
            self.resolved.add(request)  # The object was created while the response was on its way.
        else:
            self._by_object.setdefault(_awaited_id(request), {}).setdefault(_pending_key(request), []).append(request)


def _needs_same_object(request: Request, creation: Change) -> bool:
    """Return whether a rejected request was about an earlier object than the one that a change has created."""
    if request.code == 404:  # There was no object, nor its CRD or its namespace.
        return False
    if request.verb == "patch" and not request.subresource:
        return creation.verb != "patch"  # A client may delete an object with an immutable field, and apply it again.
    return request.verb == "update" or bool(request.subresource)


def _pending_key(request: Request) -> Hashable:
    """Return the key under which a rejection waits for a success on its object."""
    if request.is_for_missing_object:
        return _EXISTENCE
    # A client may follow a conflict with a patch, or an AlreadyExists with an update.
    verb = _ANY_WRITE if request.code == 409 and request.verb in _WRITES else request.verb
    return request.user, verb, request.subresource, request.dry_run


def _success_keys(request: Request) -> Iterator[Hashable]:
    """Yield the keys of the rejections that a success resolves. A dry run resolves only those of dry runs."""
    verbs = (request.verb, _ANY_WRITE) if request.verb in _WRITES else (request.verb,)
    for verb in verbs:
        for dry_run in (True, request.dry_run):
            yield request.user, verb, request.subresource, dry_run


def _counts(request: Request) -> bool:
    """Return whether a rejection is worth a line. Our controllers react to a concurrent change by themselves."""
    if not request.is_by_server:
        return True
    return not _is_routine(request) and request.code != 404 and request.resource != "events"


def _is_routine(request: Request) -> bool:
    """Return whether a rejection is a usual part of reconciling, of looking for an optional API, or of cleaning up."""
    is_absent = request.is_for_missing_object or (request.code == 404 and not request.resource)
    return is_absent or request.code == 409 or "NamespaceTerminating" in request.causes


def _object_id(line: Request | Change) -> Hashable:
    if isinstance(line, Request) and (line.generate_name or not line.resource):
        return line.group, line.resource or line.path, line.namespace, f"{line.generate_name}*"
    group = "" if line.resource == "events" else line.group  # Two groups serve the same Events.
    return group, line.resource, line.namespace, line.name


def _awaited_id(request: Request) -> Hashable:
    """Return the object on which a rejection waits for a success. Only its body identifies one without a name."""
    if request.generate_name and request.code not in _CONTENT_ERRORS:  # For example, a missing namespace.
        return _object_id(request)
    is_unnamed = request.verb == "create" and (request.generate_name or not request.name)
    if is_unnamed and (request.digest or request.unserved):  # The body for a missing CRD is not read, so any will do.
        return _body_id(request, request.digest)
    return _object_id(request)


def _body_id(request: Request, digest: str) -> Hashable:
    return f"{request.version}/{endpoint_of(request)}", request.namespace, digest


def find(sections: Sequence[Section]) -> Rejections:
    """Return one fact for each group of equal rejections, the repeated ones first."""
    explained: list[_Explained] = []
    after_deletion = 0
    for section in sections:
        missing = _MissingObjects(section)
        for requests in grouped(unresolved(section), lambda request: (request.user, _object_id(request))).values():
            reads = sum(request.count for request in requests if request.is_for_missing_object)
            is_wanted = reads >= _MIN_READS_AFTER_DELETION or requests[0].origin == Origin.TEST
            for request in requests:
                if not request.is_for_missing_object:
                    text = _explanation(request)
                    explained.append(_Explained(request, text, _cause(request, text)))
                elif missing.was_deleted(request) and not is_wanted:
                    after_deletion += request.count
                else:
                    explained.append(missing.explain(request))
    explained.sort(key=lambda item: item.request.time)
    groups = list(grouped(explained, lambda item: _group_key(item.request, item.cause)).values())
    groups.sort(key=lambda group: _rank([item.request for item in group]))
    return Rejections([_fact([item.request for item in group], group[0].text) for group in groups], after_deletion)


def _group_key(request: Request, cause: Hashable) -> Hashable:
    return writer_of(request), request.verb, endpoint_of(request), request.code, cause


def _cause(request: Request, explanation: str) -> str:
    """Return what equal explanations have in common. Tests repeat one mistake with other names and namespaces."""
    if request.generate_name:  # The message may have a name that the server has generated.
        first, *others = explanation.split(request.generate_name)
        explanation = first + "".join(part.lstrip(_SUFFIX_CHARACTERS) for part in others)
    elif not request.denied_verb:
        return without_names(explanation, request.name, request.namespace)
    return without_names(explanation, request.namespace)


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
        would_create = request.denied_verb == "create" and request.verb != "create"
        subject = "it would create the object, and" if would_create else "it"
        return f"{subject} lacks the rule {_missing_rule(request)}{reason}"
    if request.unserved:
        is_optional = request.subresource in ("status", "scale") and request.not_found  # Only if the CRD exists.
        hint = f"; a CRD serves it only with subresources.{request.subresource}" if is_optional else ""
        return f"nothing was served at {request.path}{hint}"
    return storage_errors.summarize(request.message)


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
        self._is_complete = section.is_complete and not section.omitted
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

    def explain(self, request: Request) -> _Explained:
        deletion = self._deletions.get(_object_id(request))
        cause = request.name, writer_of(deletion) if deletion else "", self._is_complete
        return _Explained(request, self._text(request), cause)

    def _text(self, request: Request) -> str:
        if deletion := self._deletions.get(_object_id(request)):
            reason = f", because {deletion.reason}" if deletion.reason else ""
            verb = "deleted" if deletion.verb in ("", "delete", "deletecollection") else "finalized"
            return f"it was {verb} by {writer_of(deletion)}{reason}"
        if not self._is_complete:
            return request.message
        names = chain.from_iterable(self._created.get(key, ()) for key in self._similarities(request))
        similar = list(islice(names, _MAX_SIMILAR + 1))
        contrast = f", unlike {', '.join(similar[:_MAX_SIMILAR])}" if similar else ""
        return f"nobody created it during the test{contrast}{' and others' if len(similar) > _MAX_SIMILAR else ''}"
