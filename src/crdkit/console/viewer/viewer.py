"""Routes the requests of browsers for a trace: the session, and the summary, timeline and objects of each section."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import bad_request, unauthorized
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse
from crdkit.apiserver.registry.request import Query
from crdkit.console import changes
from crdkit.console.paging import number, page_of
from crdkit.console.site import Site
from crdkit.console.viewer import existence
from crdkit.console.viewer.objects import ObjectIndex, TracedObject
from crdkit.console.viewer.timeline import Timeline, filters_for, has_words
from crdkit.testing.traces.facts import Fact
from crdkit.testing.traces.reading import Section
from crdkit.testing.traces.summary import summarize

_PAGE_SIZE: Final = 100
_OWNER: Final = "owner"
"""The only user, and what stands for a bearer token in the sessions. No request can sign in with it."""


class Viewer(Site):
    """Serves the sections of the trace in a file. Only the owner may read that, so every request needs a session."""

    def __init__(self, file_name: str, sections: Sequence[Section]) -> None:
        super().__init__("trace")
        self._file_name = file_name
        self._sections = list(map(_SectionPages, sections))

    def issue_code(self) -> str:
        """Create a single-use sign-in code."""
        return self.sessions.issue_code(_OWNER)

    async def route(self, request: HttpRequest, credential: str) -> HttpResponse | None:
        """Return the response to a request for data, or None if nothing is served at its path. Raises `StatusError`."""
        if (request.method, request.path) == ("POST", "/console/session"):
            if self.sessions.redeem_code(credential) is None:
                raise unauthorized()
            return HttpResponse(json.encode({"id": self.sessions.open(_OWNER, _OWNER)}), 201)
        if self.sessions.token(credential) is None:
            raise unauthorized()
        result = self._read(request.path, request.query) if request.method == "GET" else None
        return None if result is None else HttpResponse(json.encode(result))

    def _read(self, path: str, query: Query) -> JsonObject | None:
        if path == "/console/session":
            return {"file": self._file_name, "sections": [section.overview() for section in self._sections]}
        if (index := number(query, "section")) >= len(self._sections):
            raise bad_request("the trace has no such section")
        section = self._sections[index]
        readers = {
            "/console/trace/summary": section.summary,
            "/console/trace/timeline": section.timeline,
            "/console/trace/objects": section.objects,
            "/console/trace/object": section.object,
            "/console/trace/changes": section.changes,
        }
        return readers[path](query) if path in readers else None


class _SectionPages:
    """Answers the queries about one section. Its indexes are built when they are first needed."""

    def __init__(self, section: Section) -> None:
        self._section = section
        self._summary = summarize([section])

    @cached_property
    def _objects(self) -> ObjectIndex:
        return ObjectIndex(self._section)

    @cached_property
    def _timeline(self) -> Timeline:
        return Timeline(self._section, self._objects)

    def overview(self) -> JsonObject:
        section = self._section
        return {
            "title": section.title,
            "start": section.time,
            "end": section.end,
            "kubeVersion": section.kube_version,
            "failed": section.failed,
            "facts": sum(len(topic.facts) for topic in self._summary.topics),
        }

    def summary(self, _query: Query) -> JsonObject:
        topics = [
            {"heading": topic.heading, "facts": list(map(self._describe_fact, topic.facts))}
            for topic in self._summary.topics
        ]
        return {"topics": topics, "omissions": list(self._summary.omissions)}

    def _describe_fact(self, fact: Fact) -> JsonObject:
        obj = self._objects.object_of(fact.example)
        return {
            "text": fact.text,
            "details": list(fact.details),
            "object": {"id": obj.id, "title": obj.title} if obj else None,
            "filters": filters_for(fact.example),
        }

    def timeline(self, query: Query) -> JsonObject:
        timeline = self._timeline
        rows = timeline.select(*(query.first(name) or "" for name in ("about", "client", "status")))
        choices = {"clients": timeline.clients, "statuses": timeline.statuses}
        return page_of(rows, query, _PAGE_SIZE, timeline.describe) | choices

    def objects(self, query: Query) -> JsonObject:
        words = query.first("search") or ""
        found = [obj for obj in self._objects.by_id.values() if has_words(f"{obj.id} {obj.title}", words)]
        found.sort(key=lambda obj: obj.title.lower())
        return page_of(found, query, _PAGE_SIZE, _describe_object) | {"absence": existence.unnamed(self._section)}

    def _selected(self, query: Query) -> TracedObject:
        """Return the object that a query names. If no line names it, the result has no lines."""
        object_id = query.first("object") or ""
        return self._objects.by_id.get(object_id) or TracedObject(object_id, object_id)

    def object(self, query: Query) -> JsonObject:
        obj = self._selected(query)
        events = sorted(obj.events.values(), key=lambda change: change.time, reverse=True)
        return _describe_object(obj) | {
            "statements": [statement._asdict() for statement in existence.statements(obj, self._section)],
            "events": [{"time": change.time, "event": change.object} for change in events],
        }

    def changes(self, query: Query) -> JsonObject:
        return page_of(self._selected(query).changes[::-1], query, changes.PAGE_SIZE, changes.describe_change)


def _describe_object(obj: TracedObject) -> JsonObject:
    return {
        "id": obj.id,
        "title": obj.title,
        "state": existence.state_of(obj),
        "changes": sum(change.count for change in obj.changes),
        "requests": sum(request.count for request in obj.requests),
    }
