"""Lists the requests of a section, its notes, and its changes that have no request."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.trace.entries import Category
from crdkit.console.changes import action_of, client_of
from crdkit.console.viewer.objects import ObjectIndex, resource_of
from crdkit.testing.traces.reading import Change, Line, Note, Request, Section

_REMARKS: Final = "Warnings or ignored parts"
_NOTES: Final = "Notes"
_OUTSIDE: Final = "All but the server itself"


class Row(NamedTuple):
    """A line with the changes that it stands for, and the values by which it can be filtered."""

    line: Line
    changes: Sequence[Change]
    object_ids: Sequence[str]
    search_text: str
    clients: Sequence[str]
    statuses: Sequence[str]
    repeats: int = 0
    """The number of equal requests right after this one."""


def has_words(text: str, query: str) -> bool:
    """Return whether a text contains every word of a query, ignoring case."""
    return all(word in text.lower() for word in query.lower().split())


class Timeline:
    """The rows of a section, oldest first."""

    def __init__(self, section: Section, objects: ObjectIndex) -> None:
        self._objects = objects
        changes = {change.revision: change for change in section.of_type(Change)}
        requested = {revision for request in section.of_type(Request) for revision in request.revisions}
        self._rows = []
        for line in section.lines:
            if isinstance(line, Request):
                self._rows.append(self._row(line, [changes[number] for number in line.revisions if number in changes]))
            elif isinstance(line, Note):
                self._rows.append(self._row(line, []))
            elif line.revision not in requested:
                self._rows.append(self._row(line, [line]))
        self._rows.sort(key=lambda row: _start_of(row.line))
        outside = {client for row in self._rows if not row.line.is_by_server for client in row.clients}
        clients = {client for row in self._rows for client in row.clients}
        self.clients = sorted(clients, key=lambda client: (client != _OUTSIDE, client not in outside, client))
        statuses = {status for row in self._rows for status in row.statuses}
        self.statuses = sorted(statuses, key=lambda status: (status.isdecimal(), status))

    def _row(self, line: Line, changes: Sequence[Change]) -> Row:
        # A request can change objects that it does not name, as a deletecollection does.
        objects = dict.fromkeys(filter(None, map(self._objects.object_of, (line, *changes))))
        search_text = " ".join([self._target(line), *(f"{obj.id} {obj.title}" for obj in objects)])
        statuses = [*_statuses(line), *(["Changed an object"] if changes else [])]
        # One operator often has several names, such as a field manager and a User-Agent, but only one user.
        clients = [client_of(line)]
        if line.user:
            clients.append(f"Any program of {line.user}")
        if not line.is_by_server:
            clients.append(_OUTSIDE)
        return Row(line, changes, [obj.id for obj in objects], search_text, clients, statuses)

    def _target(self, line: Line) -> str:
        if obj := self._objects.object_of(line):
            return obj.title
        if isinstance(line, Request) and not line.resource:
            return line.path
        return f"{resource_of(line)} in {line.namespace}" if line.namespace else resource_of(line)

    def select(self, about: str, client: str, status: str) -> list[Row]:
        """Return the rows that pass the filters that are not empty. ``about`` is an object's ID, or some words."""
        rows = [row for row in self._rows if client in ("", *row.clients) and status in ("", *row.statuses)]
        if about in self._objects.by_id:
            rows = [row for row in rows if about in row.object_ids]
        elif about:
            rows = [row for row in rows if has_words(row.search_text, about)]
        return list(_collapsed(rows))

    def describe(self, row: Row) -> JsonObject:
        """Return a row as the browser shows it."""
        line = row.line
        obj = self._objects.object_of(line)
        return {
            "time": _start_of(line),
            "repeats": line.repeats + row.repeats,
            "type": type(line).__name__.lower(),
            "code": line.code if isinstance(line, Request) else None,
            "action": line.operation if isinstance(line, Change) else action_of(line),
            "target": self._target(line),
            "object": obj.id if obj else None,
            "client": client_of(line),
            "remarks": [{"label": label, "text": text, "tone": tone} for label, text, tone in _remarks(row) if text],
        }


def _start_of(line: Line) -> float:
    """Return when a line began. A watcher can react to a write before the writer has got its response."""
    return line.time - line.seconds if isinstance(line, Request) else line.time


def _collapsed(rows: Sequence[Row]) -> Iterator[Row]:
    """Yield one row for each run of equal reads, as a test that waits sends them."""

    def identity(row: Row) -> object:
        line = row.line
        if not isinstance(line, Request) or line.verb not in ("get", "list"):
            return line
        return row.search_text, row.clients, action_of(line), line.code, list(_remarks(row))

    for _, run in groupby(rows, identity):
        first, *others = run
        yield first._replace(repeats=sum(row.line.count for row in others))


def filters_for(line: Line) -> JsonObject | None:
    """Return the filters that select the requests or notes like the example of a fact, or None for a change."""
    if isinstance(line, Note):
        return {"status": _NOTES}
    if not isinstance(line, Request):
        return None
    status = _REMARKS if line.code < 400 and _has_remarks(line) else str(line.code)
    return {"about": resource_of(line) or line.path, "client": client_of(line), "status": status}


def _has_remarks(request: Request) -> bool:
    return any(
        (request.warnings, request.dropped, request.dropped_in_storage, request.ignored, request.ignored_webhooks)
    )


def _statuses(line: Line) -> Iterator[str]:
    if isinstance(line, Note):
        yield _NOTES
    elif isinstance(line, Request):
        yield from (str(line.code), "Rejected" if line.code >= 400 else "Succeeded")
        if _has_remarks(line):
            yield _REMARKS


def _remarks(row: Row) -> Iterator[tuple[str, str, str]]:
    """Yield the label, the text and the tone of each thing that may be worth saying about a row."""
    line = row.line
    if isinstance(line, Note):
        yield re.sub("(?=[A-Z])", " ", line.category).capitalize(), line.message, "note"
        yield "Owner UIDs" if line.category == Category.NO_OWNER else "Details", "\n".join(line.details), "neutral"
    elif isinstance(line, Request):
        yield line.reason or "Error", line.message, "error"
        yield "Injected fault", line.fault, "note"
        yield "Impersonated by", line.impersonator, "neutral"
        yield "Dropped", ", ".join(line.dropped), "warning"
        yield "Dropped in storage", ", ".join(line.dropped_in_storage), "warning"
        yield "Ignored", ", ".join(line.ignored), "warning"
        yield from (("Warning", text, "warning") for text in line.warnings)
        yield from (("Webhook failed", text, "error") for text in line.failed_webhooks)
        yield from (("Webhook failed, ignored", text, "warning") for text in line.ignored_webhooks)
    for reason in dict.fromkeys(change.reason for change in row.changes):
        yield "Because", reason, "neutral"
