"""Finds the Events in which clients have reported a problem, such as an exception in an operator that keeps running."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at, value_at
from crdkit.testing.traces.facts import Fact, histories, with_others, without_names, writer_of
from crdkit.testing.traces.reading import Change, Section


class _Warning(NamedTuple):
    """An Event. Those of one client with the same ``cause`` share a fact, which has the ``text`` of the first."""

    subject: str
    cause: str
    text: str
    occurrences: int
    change: Change


def warnings(sections: Sequence[Section]) -> list[Fact]:
    """Return one fact for each group of equal Events whose type is not Normal, the most frequent first."""
    found = (warning for section in sections for warning in _warnings(section))
    groups = grouped(found, lambda warning: (writer_of(warning.change), warning.cause)).values()
    result = []
    for group in sorted(groups, key=_total, reverse=True):
        first = group[0]
        subject = with_others(first.subject, (warning.subject for warning in group))
        repeats = f", {_total(group):,} times" if _total(group) > 1 else ""
        result.append(Fact(f"{subject}, from {writer_of(first.change)}{repeats}: {first.text}", first.change))
    return result


def _total(group: Sequence[_Warning]) -> int:
    return sum(warning.occurrences for warning in group)


def _warnings(section: Section) -> Iterator[_Warning]:
    """Yield the last state of each Event with a problem. Those of both API groups are stored as core/v1."""
    for history in histories(section):
        writes = [change for change in history if change.object_json and not change.is_by_server]
        if not writes or writes[-1].resource != "events" or writes[-1].group not in ("", "events.k8s.io"):
            continue
        event = writes[-1].object
        if string_at(event, "type") not in ("", "Normal"):  # kopf also uses the types Error and Fatal.
            yield _Warning(_subject(event), _cause(event), _text(event), _occurrences(event), writes[-1])


def _subject(event: JsonObject) -> str:
    reference = mapping_at(event, "involvedObject")
    name = f"{string_at(reference, 'namespace')}/{string_at(reference, 'name')}".removeprefix("/")
    return f"{string_at(reference, 'kind')} {name}".strip() or "no object"


def _cause(event: JsonObject) -> str:
    """Return the text of an Event without the name and the namespace of its object."""
    reference = mapping_at(event, "involvedObject")
    return without_names(_text(event), string_at(reference, "name"), string_at(reference, "namespace"))


def _text(event: JsonObject) -> str:
    """Return the reason of an Event, and the first and last lines of its message. A traceback ends with the error."""
    lines = string_at(event, "message").strip().splitlines()
    if len(lines) > 2:
        lines = [lines[0], "...", lines[-1]]
    return ": ".join(filter(None, (string_at(event, "reason"), " ".join(lines))))


def _occurrences(event: JsonObject) -> int:
    count = value_at(event, "series", "count") or event.get("count")
    return max(count, 1) if isinstance(count, int) else 1
