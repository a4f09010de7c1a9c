"""Lists and filters the requests of a section, its notes, waits and log lines, and its changes that have no request."""

from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.trace.entries import Category
from crdkit.apiserver.trace.lines import ChangeLine, Line, Note, Request, Wait
from crdkit.console.changes import client_of
from crdkit.console.viewer.logs import LogEntry, log_entries
from crdkit.console.viewer.objects import ObjectIndex, resource_of
from crdkit.console.viewer.rows import Row, RowFormatter, is_rejected, start_of
from crdkit.testing.traces.facts import clock
from crdkit.testing.traces.reading import Section

_REMARKS: Final = "Warnings or ignored parts"
_NOTES: Final = "Notes"
_OUTSIDE: Final = "All but the server itself"
_INTERVALS: Final = 100
"""The number of bars on the time axis."""


class Filters(NamedTuple):
    """What selects the rows of a timeline. ``about`` is an object's ID, or some words. An empty string selects all."""

    about: str = ""
    client: str = ""
    status: str = ""
    shows_discovery: bool = False
    shows_logs: bool = True


class Timeline:
    """The rows of a section, oldest first."""

    def __init__(self, section: Section, objects: ObjectIndex, formatter: RowFormatter) -> None:
        self._objects = objects
        self._formatter = formatter
        requested = {revision for request in section.of_type(Request) for revision in request.revisions}
        self._rows = [Row(wait) for wait in section.waits]
        for line in section.lines:
            if isinstance(line, Request):
                self._rows.append(formatter.request_row(line))
            elif isinstance(line, Note):
                self._rows.append(Row(line))
            elif line.revision not in requested:
                self._rows.append(Row(line, [line]))
        self._rows += [Row(entry) for log in section.logs for entry in log_entries(log)]
        self._rows.sort(key=lambda row: start_of(row.line))
        outside = {client for line in section.lines if not line.is_by_server for client in _clients(line)}
        clients = {client for row in self._rows for client in _clients(row.line)}
        self.clients = sorted(clients, key=lambda client: (client != _OUTSIDE, client not in outside, client))
        statuses = {status for row in self._rows for status in _statuses(row)}
        self.statuses = sorted(statuses, key=lambda status: (status.isdecimal(), status))

    @cached_property
    def _search_texts(self) -> dict[Line, str]:
        return {row.line: self._formatter.search_text(row) for row in self._rows}

    def search_words(self, filters: Filters) -> list[str]:
        """Return the words that some filters search for, in lower case. An object's ID is not searched for."""
        return [] if filters.about in self._objects.by_id else filters.about.lower().split()

    def select(self, filters: Filters) -> list[Row]:
        """Return the rows that pass some filters. A log line has no client, status or object, so it stays."""
        rows = self._rows
        if not filters.shows_discovery:
            rows = [row for row in rows if not _is_discovery(row.line)]
        if not filters.shows_logs:
            rows = [row for row in rows if not isinstance(row.line, LogEntry)]
        if filters.client:
            rows = [row for row in rows if _is_context(row.line) or filters.client in _clients(row.line)]
        if filters.status:
            rows = [row for row in rows if _is_context(row.line) or filters.status in _statuses(row)]
        if obj := self._objects.by_id.get(filters.about):
            related = {*obj.requests, *obj.changes, *obj.other_lines}
            # A request can change objects that it does not name, as a deletecollection does.
            rows = [
                row
                for row in rows
                if _is_context(row.line) or row.line in related or not related.isdisjoint(row.changes)
            ]
        for word in self.search_words(filters):
            rows = self._with_word(rows, word)
        return rows

    def _with_word(self, rows: Sequence[Row], word: str) -> list[Row]:
        # Decoding all objects would take too long, so the word is encoded as they are.
        encoded = json.encode(word).decode()[1:-1]

        def has_word(change: ChangeLine) -> bool:
            return encoded in (change.object_json or change.previous_json).decode().lower()

        def has_time(row: Row) -> bool:  # Without a colon, 404 would find the milliseconds.
            return ":" in word and word in clock(start_of(row.line))

        texts = self._search_texts
        return [row for row in rows if word in texts[row.line] or has_time(row) or any(map(has_word, row.changes))]


def activity(rows: Sequence[Row], section: Section) -> list[JsonObject]:
    """Divide the duration of a section into equal intervals, and count the rows and the rejections in each."""
    intervals = [{"rows": 0, "rejected": 0} for _ in range(_INTERVALS)]
    duration = section.end - section.time
    for row in rows:
        fraction = (start_of(row.line) - section.time) / duration if duration else 0
        interval = intervals[int(min(max(fraction * _INTERVALS, 0), _INTERVALS - 1))]
        interval["rows"] += 1
        if is_rejected(row.line):
            interval["rejected"] += 1
    return intervals


def filters_for(line: Line) -> JsonObject | None:
    """Return the filters that select the requests or notes like the example of a fact, or None for a change."""
    if isinstance(line, Note):
        return {"status": _NOTES}
    if not isinstance(line, Request):
        return None
    status = _REMARKS if line.code < 400 and _has_remarks(line) else str(line.code)
    return {"about": resource_of(line) or line.path, "client": client_of(line), "status": status}


def _is_context(line: Line) -> bool:
    """Return whether a line says what a program was doing, which can explain the rows of any client or object."""
    return isinstance(line, LogEntry) or (isinstance(line, Note) and line.category == Category.OPERATOR)


def _is_discovery(line: Line) -> bool:
    return isinstance(line, Request) and line.verb == "get" and not line.resource and line.code < 400


def _has_remarks(request: Request) -> bool:
    dropped = request.dropped or request.dropped_in_storage or request.dropped_by_gates
    return any((request.warnings, dropped, request.ignored, request.ignored_webhooks))


def _clients(line: Line) -> Iterator[str]:
    if isinstance(line, LogEntry | Wait):
        yield _OUTSIDE
        return
    yield client_of(line)
    # One operator often has several names, such as a field manager and a User-Agent, but only one user.
    if line.user:
        yield f"Any program of {line.user}"
    if not line.is_by_server:
        yield _OUTSIDE


def _statuses(row: Row) -> Iterator[str]:
    line = row.line
    if isinstance(line, Note):
        yield _NOTES
    elif isinstance(line, Wait):
        yield "Waits"
    elif isinstance(line, LogEntry):
        yield "Log lines"
    elif isinstance(line, Request):
        yield from (str(line.code), "Rejected" if is_rejected(line) else "Succeeded")
        if _has_remarks(line):
            yield _REMARKS
    if row.changes:
        yield "Changed an object"
