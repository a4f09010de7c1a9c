"""Says who created or deleted an object, and whether it existed. It claims only what a section shows."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.apiserver.trace.lines import ChangeLine, Request
from crdkit.console.changes import client_of
from crdkit.console.viewer.objects import TracedObject
from crdkit.testing.traces.index import Index
from crdkit.testing.traces.reading import Section

_KEPT_MILESTONES: Final = 3
"""How many of the first creations and deletions are listed, and how many of the last."""


class Statement(NamedTuple):
    """A sentence about an object, and the time of the line that shows it, if there is one."""

    text: str
    time: float | None = None


def state_of(obj: TracedObject, section: Section) -> str:
    """Return in a word or two what has become of an object, or what it was where its section is cut off."""
    exists, terminating = ("Exists", "Terminating") if section.is_complete else ("Existed", "Was terminating")
    last = obj.last_state
    if last is None:
        if _first_sighting(obj):
            return exists
        return "Not found" if _failed_lookups(obj) else "Unknown"
    if last.operation == "delete":
        return "Deleted"
    return terminating if string_at(last.object, "metadata", "deletionTimestamp") else exists


def statements(obj: TracedObject, index: Index) -> list[Statement]:
    """Return what a section shows about the creation, the deletion and the existence of an object."""
    if obj.changes:
        return list(_from_changes(obj.changes, index.section))
    absence = Statement(_without_changes(index, obj.requests))
    if obj.unchanged:
        return [absence, _at_end(obj.unchanged, index.section)]
    return [*_from_requests(obj), absence]


def unnamed(index: Index) -> str:
    """Return what follows for an object that no line of a section names."""
    return f"{_without_changes(index, ())} It may have existed before."


def _without_changes(index: Index, requests: Sequence[Request]) -> str:
    """Return what follows for the object of some requests from the absence of its changes in a section."""
    section = index.section
    if section.omitted:
        return f"This section has no change of it, but lacks {section.omitted:,} old entries, which may include one."
    if not section.is_complete:
        return "This section has no change of it, but is cut off."
    if requests and not index.has_all_changes(requests[0].object_id):
        return "This section has no change of it, but an extension API server stores this resource."
    return f"Nobody has created, changed or deleted it {index.beginning}."


def _from_requests(obj: TracedObject) -> Iterator[Statement]:
    """Yield what the responses show about an object without changes."""
    sighting = _first_sighting(obj)
    lookups = _failed_lookups(obj)
    if sighting:
        yield Statement(f"It existed when {client_of(sighting)} sent a request to {sighting.verb} it.", sighting.time)
    if lookups:
        count = sum(request.count for request in lookups)
        others = f" {count:,} requests for it got a 404." if count > 1 else ""
        yield Statement(f"It did not exist when {client_of(lookups[0])} asked for it.{others}", lookups[0].time)
    if creations := [request for request in obj.requests if _is_creation(request) and request.code >= 400]:
        last = creations[-1]
        yield Statement(f"A request of {client_of(last)} to create it was rejected with {last.code}.", last.time)
    if not sighting and not lookups:
        yield Statement("No response shows whether it existed.")


def _is_creation(request: Request) -> bool:
    return request.verb == "create" and not request.subresource


def _first_sighting(obj: TracedObject) -> Request | None:
    """Return the first request that has found the object. A write that has succeeded may have been a dry run."""
    for request in obj.requests:
        was_read = request.verb == "get" and request.code < 400
        if not request.fault and (was_read or (_is_creation(request) and request.reason == "AlreadyExists")):
            return request
    return None


def _failed_lookups(obj: TracedObject) -> list[Request]:
    """Return the requests that have not found the object. A subresource has other 404s too."""
    return [request for request in obj.requests if request.is_for_missing_object and not request.subresource]


def _from_changes(changes: Sequence[ChangeLine], section: Section) -> Iterator[Statement]:
    if changes[0].operation != "create":
        yield Statement("It existed before its first change in this section, which does not show who created it.")
    milestones = [Statement(text, change.time) for change in changes if (text := _milestone(change))]
    if (between := len(milestones) - 2 * _KEPT_MILESTONES) > 1:
        milestones[_KEPT_MILESTONES:-_KEPT_MILESTONES] = [Statement(f"{between:,} more such steps follow.")]
    yield from milestones
    if repeats := sum(change.repeats for change in changes):
        yield Statement(f"The trace has only counted {repeats:,} of its changes, which may have deleted or created it.")
    if changes[-1].operation != "delete":
        yield _at_end(changes[-1], section)


def _at_end(state: ChangeLine, section: Section) -> Statement:
    finalizers = ", ".join(_awaited_finalizers(state))
    text = f"It still existed at {section.ending}."
    if finalizers:
        text = f"It still waited for these finalizers at {section.ending}: {finalizers}."
    return Statement(text if section.is_complete else f"{text} What became of it is unknown.", section.end)


def _milestone(change: ChangeLine) -> str:
    """Return a sentence if a change creates an object, begins its deletion or ends that, or else the empty string."""
    author = f"{client_of(change)}, because {change.reason}" if change.reason else client_of(change)
    if change.operation == "create":
        return f"Created by {author}."
    if change.operation == "delete":
        return f"Finalized by {author}." if change.verb in ("update", "patch") else f"Deleted by {author}."
    before, after = (string_at(obj, "metadata", "deletionTimestamp") for obj in (change.previous, change.object))
    return f"Marked for deletion by {author}." if after and not before else ""


def _awaited_finalizers(change: ChangeLine) -> list[str]:
    is_terminating = string_at(change.object, "metadata", "deletionTimestamp")
    return list(map(str, items_at(change.object, "metadata", "finalizers"))) if is_terminating else []
