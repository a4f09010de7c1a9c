"""Finds the Events in which clients have reported a problem, such as an exception in an operator that keeps running."""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at, value_at
from crdkit.apiserver.trace.lines import ChangeLine
from crdkit.testing.traces.facts import Finding, Name, program_of, subjects, without_values
from crdkit.testing.traces.index import Index

_ERROR_CODE: Final = re.compile(r"(?<![\w.-])[45]\d\d(?![\w-]|\.\d)")
"""Matches a possible HTTP status code. Events whose messages have different codes are not grouped."""


def warnings(index: Index) -> Iterator[Finding]:
    """Yield the last state of each Event whose type is not Normal. Those of both API groups are stored as core/v1."""
    for object_id, history in index.histories.items():
        if (object_id.group, object_id.resource) != ("", "events"):
            continue
        writes = [change for change in history if change.object_json and not change.is_by_server]
        event = writes[-1].object if writes else {}
        if string_at(event, "type") in ("", "Normal"):  # kopf also uses the types Error and Fatal.
            continue
        subject = _subject(event, index)
        text = _text(event)
        likeness = without_values(text, subject.name, subject.namespace), *_ERROR_CODE.findall(text)
        cause = program_of(writes[-1]), string_at(event, "type"), subject.kind, likeness
        yield Finding(writes[-1], subject, "Event", cause, _describe)


def _describe(findings: Sequence[Finding]) -> str:
    events = [finding.line.object for finding in findings if isinstance(finding.line, ChangeLine)]
    count = sum(map(_occurrences, events))
    repeats = f", {count:,} times" if count > 1 else ""
    source = f"{string_at(events[0], 'type')} Event from {program_of(findings[0].line)}{repeats}"
    return f"{subjects(findings)}: {source}: {_text(events[0])}".removeprefix(": ")


def _subject(event: JsonObject, index: Index) -> Name:
    """Return the object of an Event. For one that is cluster-scoped, some clients give the Event's own namespace."""
    reference = mapping_at(event, "involvedObject")
    kind = string_at(reference, "kind")
    namespace = "" if kind in index.cluster_scoped_kinds else string_at(reference, "namespace")
    return Name(kind, namespace, string_at(reference, "name"))


def _text(event: JsonObject) -> str:
    """Return the reason of an Event, and the first and last lines of its message. A traceback ends with the error."""
    lines = string_at(event, "message").strip().splitlines()
    if len(lines) > 2:
        lines = [lines[0], "...", lines[-1]]
    return ": ".join(filter(None, (string_at(event, "reason"), " ".join(lines))))


def _occurrences(event: JsonObject) -> int:
    count = value_at(event, "series", "count") or event.get("count")
    return max(count, 1) if isinstance(count, int) else 1
