"""Selects the entries of one test from the trace of a server that other tests use too."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at
from crdkit.apiserver.observability.request_tracer import decode_body
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Entry
from crdkit.apiserver.trace.entries import AnyEntry, ChangeEntry, Delivery, RequestEntry, Subject
from crdkit.apiserver.trace.retention import Kept
from crdkit.apiserver.trace.trace import DELIVERY_SECONDS, Excerpt, Trace
from crdkit.testing.traces.facts import SERVICE_ACCOUNT


class Scope(NamedTuple):
    """A test that began at a time in Unix seconds, and that may have its own namespace."""

    since: float
    namespace: str = ""

    def select(self, trace: Trace, registry: Registry) -> tuple[Excerpt, int]:
        """Return the entries of the test, and the number of those in its period that continue an earlier failure.

        An operator goes on retrying for an object that a failed test has left behind. That is no part of this test,
        unless it has read, created or edited an object of that name, or one of its owners.
        """
        entries, omitted = trace.excerpt(trace.number_at(self.since - DELIVERY_SECONDS))
        own = [kept for kept in entries if self._has(kept.entry)]
        used = _Used(own, registry)
        selected = [kept for kept in own if not self._is_leftover(kept.entry, trace, used)]
        return Excerpt(selected, omitted), len(own) - len(selected)

    def _has(self, entry: AnyEntry) -> bool:
        # A delivery from just before the test can have its first revisions.
        if entry.time < self.since and not (isinstance(entry, Delivery) and not entry.has_ended):
            return False
        subject: Subject | None
        if isinstance(entry, RequestEntry):
            subject = Subject("", entry.info.namespace, entry.name, entry.info.group, entry.info.resource)
        else:
            subject = entry.watcher.subject if isinstance(entry, Delivery) else entry.subject
        if subject is None or not self.namespace:
            return True
        return (subject.name if subject.resource == "namespaces" else subject.namespace) in ("", self.namespace)

    def _is_leftover(self, entry: AnyEntry, trace: Trace, used: _Used) -> bool:
        """Return whether an entry continues the work of an earlier test, on an object that this one has not used."""
        if isinstance(entry, ChangeEntry) and entry.subject and entry.subject.kind == "Event":
            if (previous := entry.event.previous) is None:
                return False
            involved = mapping_at(json.decode(previous.value), "involvedObject")
            return not used.includes(used.referred([involved], string_at(involved, "namespace")))
        if not isinstance(entry, RequestEntry) or entry.code < 400:
            return False
        target = used.named(entry)
        if trace.first_rejection(entry) >= self.since and not _is_late_edit(entry, target, trace, used):
            return False
        owners = _sent_owners(entry)
        # Only its owner says whom a new object is for, and the body of most forbidden requests is not read.
        has_object = bool(owners or (entry.info.name and (entry.code == 404 or used.stored(target))))
        return has_object and not used.includes([target, *used.referred(owners, entry.info.namespace)])


class _Target(NamedTuple):
    """An object that need not exist. Its ``resource`` is None if that is not served."""

    resource: Resource | None
    namespace: str
    name: str

    @property
    def key(self) -> str:
        """The storage key, which is the same in all versions, or the empty string if there is none."""
        return self.resource.info.key(self.namespace, self.name) if self.resource and self.resource.info.prefix else ""


class _Used:
    """The objects that a test has read, created or edited, by their names, and those that they own at any depth."""

    def __init__(self, entries: Sequence[Kept], registry: Registry) -> None:
        requests = [kept.entry for kept in entries if isinstance(kept.entry, RequestEntry)]
        self._names = {request.name for request in requests if _uses_object(request)}
        self._registry = registry
        events = [kept.entry.event for kept in entries if isinstance(kept.entry, ChangeEntry)]
        self._created = {event.key for event in events if event.previous is None}
        """The keys of what is new in the test, whoever has created it."""
        self._deleted = {event.key: event.previous for event in events if not event.value}
        self._owners: dict[_Target, list[_Target]] = {}

    def includes(self, targets: Iterable[_Target]) -> bool:
        """Return whether any of some objects is one of them."""
        pending, seen = list(targets), set()
        while pending:
            if (target := pending.pop()).name in self._names or target.key in self._created:
                return True
            if target not in seen:  # Objects can own each other.
                seen.add(target)
                pending += self._owners_of(target)
        return False

    def referred(self, references: Iterable[Json], namespace: str) -> Iterator[_Target]:
        """Yield the object of each reference with ``apiVersion``, ``kind`` and ``name``."""
        for reference in references:
            resource = self._registry.find_kind(string_at(reference, "apiVersion"), string_at(reference, "kind"))
            yield _Target(resource, namespace, string_at(reference, "name"))

    def named(self, request: RequestEntry) -> _Target:
        """Return the object that a request is for."""
        info = request.info
        return _Target(self._registry.find(info.group, info.version, info.resource), info.namespace, request.name)

    def stored(self, target: _Target) -> Entry | None:
        """Return an object as it is now, or as it was when the test deleted it."""
        return (readable_entry(self._registry, key) or self._deleted.get(key)) if (key := target.key) else None

    def _owners_of(self, target: _Target) -> list[_Target]:
        if target not in self._owners:
            entry = self.stored(target)
            references = items_at(json.decode(entry.value), "metadata", "ownerReferences") if entry else ()
            self._owners[target] = list(self.referred(references, target.namespace))
        return self._owners[target]


def readable_entry(registry: Registry, key: str) -> Entry | None:
    """Return the object at a storage key, or None if there is none or it cannot be read."""
    # A list leaves out an object that cannot be read, for which get() would raise an error.
    return next((entry for entry in registry.cache.list(key, limit=1).entries if entry.key == key), None)


def _is_late_edit(request: RequestEntry, target: _Target, trace: Trace, used: _Used) -> bool:
    """Return whether a request writes the status of an object that was deleted before the test."""
    is_for_status = request.info.subresource == "status" and request.info.verb != "get"
    return request.code == 404 and is_for_status and not used.stored(target) and trace.may_have_deleted(target.key)


def _uses_object(request: RequestEntry) -> bool:
    is_edit = request.changed and request.info.subresource != "status"
    is_operator = request.user.startswith(SERVICE_ACCOUNT)
    return bool(request.name) and not is_operator and (request.info.verb == "get" or is_edit)


def _sent_owners(request: RequestEntry) -> Sequence[Json]:
    """Return the references to the owners of the object in a request's body."""
    with suppress(ValueError):  # The request was rejected, and may be malformed.
        return items_at(decode_body(request.body, request.content_type, request.kube), "metadata", "ownerReferences")
    return []
