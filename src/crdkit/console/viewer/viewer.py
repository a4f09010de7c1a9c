"""Routes the requests of browsers for a trace: the session, and the summary, timeline and objects of each section."""

import time
from collections.abc import Callable, Sequence
from functools import cached_property, partial
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.shortening import listed, shortened
from crdkit.apimachinery.meta.status import bad_request, unauthorized
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse
from crdkit.apiserver.registry.request import Query
from crdkit.apiserver.trace.lines import ChangeLine, Request, Wait
from crdkit.console import changes
from crdkit.console.paging import number, page_of
from crdkit.console.site import Site
from crdkit.console.viewer import existence
from crdkit.console.viewer.logs import logged_errors
from crdkit.console.viewer.objects import ObjectIndex, TracedObject
from crdkit.console.viewer.rows import MAX_TEXT_LENGTH, Row, RowFormatter, collapsed, is_rejected, start_of
from crdkit.console.viewer.timeline import Filters, Timeline, activity, filters_for
from crdkit.testing.traces import waits
from crdkit.testing.traces.facts import Fact, program_of
from crdkit.testing.traces.index import WRITE_VERBS, Index, changes_nothing
from crdkit.testing.traces.reading import Section
from crdkit.testing.traces.summary import Summary, summarize

_PAGE_SIZE: Final = 100
_USER: Final = "owner"
"""The only user, and what stands for a bearer token in the sessions. No request can sign in with it."""


def most_relevant(sections: Sequence[Section]) -> Section:
    """Return the first section that has failed, or else the one with the longest wait, or else the first."""
    if failed := [section for section in sections if section.failed]:
        return failed[0]
    if len(sections) == 1:
        return sections[0]
    return max(sections, key=lambda section: max((period.seconds for period in waits.find(section)), default=0))


def section_of_test(sections: Sequence[Section], title: str) -> Section | None:
    """Return the last section with a title that has failed, or else the last with that title, or None."""
    found = [section for section in sections if section.title == title]
    return max(reversed(found), key=lambda section: section.failed, default=None)


def cut_off_notice(sections: Sequence[Section]) -> str:
    """Return a warning that names the sections which lack their end, or the empty string if there are none."""
    numbers = [str(number) for number, section in enumerate(sections, 1) if not section.is_complete]
    if not numbers:
        return ""
    place = f" in section{'s' if numbers[1:] else ''} {listed(numbers)} of {len(sections)}" if sections[1:] else ""
    later = "" if sections[-1].is_complete else ", and later tests or servers may be missing"
    return f"The trace is cut off{place}. What happened after that is unknown{later}."


class Viewer(Site):
    """Serves the sections of the trace in a file. The file is private to its user, so every request needs a session.

    The page opens on the section ``initial``, unless its URL names another.
    """

    def __init__(self, file_name: str, sections: Sequence[Section], initial: Section) -> None:
        super().__init__("trace")
        self._file_name = file_name
        self._initial = sections.index(initial)
        self._notice = cut_off_notice(sections)
        self._sections = list(map(SectionPages, sections))

    def issue_code(self, *, is_exposed: bool) -> str:
        """Create a single-use sign-in code, as `Sessions.issue_code` does."""
        return self.sessions.issue_code(_USER, is_exposed=is_exposed)

    async def route(self, request: HttpRequest, credential: str) -> HttpResponse | None:
        """Return the response to a request for data, or None if nothing is served at its path. Raises `StatusError`."""
        if (request.method, request.path) == ("POST", "/console/session"):
            if self.sessions.redeem_code(credential) is None:
                raise unauthorized()
            return HttpResponse(json.encode({"id": self.sessions.open(_USER, _USER)}), 201)
        if self.sessions.token(credential) is None:
            raise unauthorized()
        result = self._read(request.path, request.query) if request.method == "GET" else None
        return None if result is None else HttpResponse(json.encode(result))

    def _read(self, path: str, query: Query) -> JsonObject | None:
        if path == "/console/session":
            overviews = [section.overview() for section in self._sections]
            return {"file": self._file_name, "sections": overviews, "initial": self._initial, "notice": self._notice}
        if (index := number(query, "section")) >= len(self._sections):
            raise bad_request("the trace has no such section")
        section = self._sections[index]
        readers = {
            "/console/trace/summary": section.summary,
            "/console/trace/timeline": section.timeline,
            "/console/trace/objects": section.objects,
            "/console/trace/object": section.object,
            "/console/trace/writes": section.writes,
        }
        return readers[path](query) if path in readers else None


class SectionPages:
    """Responds to the queries about one section. Its summary and its indexes are built when they are first needed."""

    def __init__(self, section: Section) -> None:
        _date_writes(section)
        self._section = section

    @cached_property
    def _summary(self) -> Summary:
        return summarize([self._section])

    @cached_property
    def _index(self) -> Index:
        return Index(self._section)

    @cached_property
    def _objects(self) -> ObjectIndex:
        return ObjectIndex(self._section)

    @cached_property
    def _formatter(self) -> RowFormatter:
        return RowFormatter(self._section, self._objects)

    @cached_property
    def _timeline(self) -> Timeline:
        return Timeline(self._section, self._objects, self._formatter)

    def overview(self) -> JsonObject:
        """Return what the list of sections shows."""
        section = self._section
        return {
            "title": section.title,
            "start": section.time,
            "end": section.end,
            "utcOffset": time.localtime(section.time).tm_gmtoff,
            "kubeVersion": section.kube_version,
            "failed": section.failed,
            "isComplete": section.is_complete,
            "hasLogs": bool(section.logs),
        }

    def summary(self, _query: Query) -> JsonObject:
        """Return the failure, the object that the test waited for or asserted on, and all facts."""
        summary = self._summary
        topics: list[JsonObject] = [
            {"heading": topic.heading, "facts": list(map(self._describe_fact, topic.facts))} for topic in summary.topics
        ]
        wait_facts = topics[0]["facts"] if summary.waits else []
        awaited = wait_facts[0]["object"] if wait_facts else None
        if not wait_facts and summary.asserted and self._section.failed:
            awaited = self._describe_fact(summary.asserted)["object"]
        for fact, period in zip(wait_facts, summary.waits, strict=True):
            # The reads of a list are about no object, so a filter would hide them.
            about = fact["object"]["id"] if period.target.name else ""
            fact["filters"] = {"about": about, "at": str(period.start)}
            if isinstance(period.target, Wait) and period.target.finding:
                awaited = fact["object"]  # The operator may have watched another object for longer.
        if errors := logged_errors(self._section):
            topics.append({"heading": "Errors in the logs", "facts": list(map(self._describe_fact, errors))})
        return {
            "failure": shortened(self._section.failure, MAX_TEXT_LENGTH),
            "awaited": awaited,
            "topics": topics,
            "omissions": list(summary.omissions),
        }

    def _describe_fact(self, fact: Fact) -> JsonObject:
        obj = self._objects.object_of(fact.example)
        filters = filters_for(fact.example) or {"about": obj.id if obj else ""}
        return {
            "text": fact.text,
            "details": list(fact.details),
            "object": {"id": obj.id, "title": obj.title} if obj else None,
            "filters": filters | {"at": str(fact.example.time)},
        }

    def timeline(self, query: Query) -> JsonObject:
        """Return a page of the rows that pass the filters in a query, with the data of the time axis."""
        timeline = self._timeline
        filters = _filters(query)
        selected = timeline.select(filters)
        rows = collapsed(selected)
        describe = partial(self._formatter.describe, words=timeline.search_words(filters))
        page = _page_at(_position(rows, query), rows, query, _PAGE_SIZE, describe)
        return page | {
            "clients": timeline.clients,
            "statuses": timeline.statuses,
            "activity": activity(selected, self._section),
            "waits": [{"start": period.start, "end": period.end} for period in self._summary.waits],
        }

    def objects(self, query: Query) -> JsonObject:
        """Return a page of the objects whose kind, resource or name has all words of a search."""
        words = (query.first("search") or "").lower().split()
        found = [
            obj
            for obj in self._objects.by_id.values()
            if all(word in f"{obj.id} {obj.title}".lower() for word in words)
        ]
        found.sort(key=lambda obj: obj.title.lower())
        return page_of(found, query, _PAGE_SIZE, self._describe_object) | {"absence": existence.unnamed(self._index)}

    def _describe_object(self, obj: TracedObject) -> JsonObject:
        return {
            "id": obj.id,
            "title": obj.title,
            "state": existence.state_of(obj, self._section),
            "changes": sum(change.count for change in obj.changes),
            "requests": sum(request.count for request in obj.requests),
        }

    def _selected(self, query: Query) -> TracedObject:
        """Return the object that a query names. If no line names it, the result has no lines."""
        object_id = query.first("object") or ""
        return self._objects.by_id.get(object_id) or TracedObject(object_id, object_id)

    def object(self, query: Query) -> JsonObject:
        """Return what the section shows about the existence of an object, its Events and its last state."""
        obj = self._selected(query)
        events = sorted(obj.events.values(), key=lambda change: change.time, reverse=True)
        return self._describe_object(obj) | {
            "statements": [statement._asdict() for statement in existence.statements(obj, self._index)],
            "events": [{"time": change.time, "event": change.object} for change in events],
            "firstRequest": min(map(start_of, obj.requests), default=None),
            "final": (obj.last_state and obj.last_state.object) or None,
        }

    def writes(self, query: Query) -> JsonObject:
        """Return a page of the changes of an object and of its rejected and no-op writes, newest first.

        The page is at first that with the end of a wait for the object, since later writes are usually clean-up.
        """
        obj = self._selected(query)
        requests = [request for request in obj.requests if request.verb in WRITE_VERBS]
        rows = [Row(change) for change in obj.changes]
        rows += [Row(request) for request in requests if is_rejected(request) or changes_nothing(request)]
        rows.sort(key=lambda row: row.line.time)
        rows = collapsed(rows)[::-1]
        wait = self._wait_for(obj)
        later = sum(row.line.time > wait.end for row in rows) if wait else 0
        page = _page_at(later or None, rows, query, changes.PAGE_SIZE, self._describe_write)
        return page | {"waitEnd": wait.end if wait else None}

    def _wait_for(self, obj: TracedObject) -> waits.Period | None:
        """Return the first wait of the summary that shows an object. Reads may go on where a section is cut off."""
        for position, period in enumerate(self._summary.waits):
            fact = self._summary.topics[0].facts[position]
            has_ended = self._section.is_complete or not isinstance(period.target, Request)
            if has_ended and self._objects.object_of(fact.example) is obj:
                return period
        return None

    def _describe_write(self, row: Row) -> JsonObject:
        change = row.line
        if not isinstance(change, ChangeLine):
            return self._formatter.describe(row)
        deliveries = [delivery for delivery in self._section.deliveries if change.revision in delivery.revisions]
        details = {"receivers": listed(map(program_of, deliveries)), "remarks": self._formatter.remarks_about(change)}
        return changes.describe_change(change) | details


def _date_writes(section: Section) -> None:
    """Give each write the time of its first change, so that it has one time on all tabs, before any reaction to it."""
    times = {change.revision: change.time for change in section.of_type(ChangeLine)}
    for request in section.of_type(Request):
        if request.revisions:
            request.time = times.get(request.revisions[0], request.time)


def _page_at(
    position: int | None, rows: Sequence[Row], query: Query, size: int, describe: Callable[[Row], JsonObject]
) -> JsonObject:
    """Return the page that a query names, or else that with a position. ``current`` is the position on that page."""
    page = page_of(rows, query, size, describe, default_page=(position or 0) // size)
    return page | {"current": None if position is None else position - page["page"] * size}


def _filters(query: Query) -> Filters:
    about, client, status = (query.first(name) or "" for name in ("about", "client", "status"))
    shows_discovery = query.first("discovery") == "shown"
    return Filters(about, client, status, shows_discovery, shows_logs=query.first("logs") != "hidden")


def _position(rows: Sequence[Row], query: Query) -> int | None:
    """Return the index of the first row that reaches the time ``at``, or else the last. Raises `StatusError` (400)."""
    value = query.first("at")
    if not value:
        return None
    try:
        moment = float(value)
    except ValueError as error:
        raise bad_request("at must be a time in Unix seconds") from error
    for position, row in enumerate(rows):
        # A wait stands at its start, and must not take the place of all the rows during it.
        reached = start_of(row.line) if isinstance(row.line, Wait) else row.until or row.line.time
        if reached >= moment:
            return position
    return len(rows) - 1 if rows else None
