"""Selects the entries of one test from the trace of a server that other tests use too."""

from __future__ import annotations

from contextlib import suppress
from typing import NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.apiserver.observability.request_tracer import decode_body
from crdkit.apiserver.trace.entries import AnyEntry, ChangeEntry, Delivery, RequestEntry, Subject
from crdkit.apiserver.trace.trace import DELIVERY_SECONDS, Excerpt, Trace


class Scope(NamedTuple):
    """A test that began at a time in Unix seconds, and that may have its own namespace."""

    since: float
    namespace: str = ""

    def select(self, trace: Trace) -> tuple[Excerpt, int]:
        """Return the entries of the test, and the number of those in its period that continue an earlier failure.

        An operator goes on retrying for an object that a failed test has left behind. That is no part of this test,
        unless it has read, created or edited an object of that name.
        """
        entries, omitted = trace.excerpt(trace.number_at(self.since - DELIVERY_SECONDS))
        own = [kept for kept in entries if self._has(kept.entry)]
        used = {kept.entry.name for kept in own if isinstance(kept.entry, RequestEntry) and _uses_object(kept.entry)}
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

    def _is_leftover(self, entry: AnyEntry, trace: Trace, used: set[str]) -> bool:
        """Return whether an entry repeats an earlier rejection or Event, for an object that the test has not used."""
        if isinstance(entry, ChangeEntry) and entry.subject and entry.subject.kind == "Event":
            previous = entry.event.previous
            return bool(previous and string_at(json.decode(previous.value), "involvedObject", "name") not in used)
        if not isinstance(entry, RequestEntry) or entry.code < 400 or trace.first_rejection(entry) >= self.since:
            return False
        owners = _owners(entry)
        has_object = bool(owners or entry.info.name)  # Without an owner, nothing says whom a create is for.
        return has_object and used.isdisjoint([entry.name, *owners])


def _uses_object(request: RequestEntry) -> bool:
    is_edit = request.changed and request.info.subresource != "status"
    return bool(request.name) and (request.info.verb == "get" or is_edit)


def _owners(request: RequestEntry) -> list[str]:
    """Return the names of the owners of the object in a request's body."""
    with suppress(ValueError):  # The request was rejected, and may be malformed.
        sent = decode_body(request.body, request.content_type, request.kube)
        return [string_at(owner, "name") for owner in items_at(sent, "metadata", "ownerReferences")]
    return []
