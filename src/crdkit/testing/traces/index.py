"""`Index`, which looks up the lines of a section by object and by time, and knows what the section may lack."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import cached_property
from operator import attrgetter
from typing import Final

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apiserver.trace.entries import Category
from crdkit.apiserver.trace.lines import ChangeLine, Line, Note, ObjectId, Request
from crdkit.testing.traces import fields
from crdkit.testing.traces.facts import Name
from crdkit.testing.traces.reading import Section

WRITE_VERBS: Final = ("create", "update", "patch", "delete", "deletecollection")
PERIODIC: Final = ("leases", "events")
"""The resources that correct clients read and write again and again."""
TIME: Final = attrgetter("time")


class Index:
    """The lines of a section. An object that is created again continues the history of its name."""

    def __init__(self, section: Section) -> None:
        self.section = section
        self.requests = section.of_type(Request)
        self.changes = section.of_type(ChangeLine)
        self.notes = section.of_type(Note)
        named: list[Line] = [
            Line(kind=kind.kind, group=kind.group, resource=kind.plural) for kind in all_kinds(DEFAULT)
        ]
        self.builtin_groups = {line.group for line in named}
        named += (*section.deliveries, *section.waits, *section.unchanged, *self.changes)
        self._kinds = {(line.group, line.resource): line.kind for line in named if line.kind and line.resource}
        self.histories = grouped(self.changes, self._id_of)
        """The changes of each object, oldest first."""
        self.unchanged = {line.object_id: line for line in section.unchanged}
        self._paths: dict[ChangeLine, Sequence[str]] = {}

    def _id_of(self, change: ChangeLine) -> ObjectId:
        if change.resource:
            return change.object_id
        # A change by another server on the same etcd has only a kind.
        group, resource = next((key for key, kind in self._kinds.items() if kind == change.kind), ("", change.kind))
        return ObjectId(group, resource, change.namespace, change.name)

    def name_of(self, line: Line) -> Name:
        """Return the kind and the name of the object in a line. For an unknown kind, it has the resource or path."""
        kind = line.kind or self._kinds.get((line.group, line.resource))
        if not isinstance(line, Request):
            return Name(kind or line.resource, line.namespace, line.name)
        resource = f"{line.resource}.{line.group}" if line.resource and line.group else line.resource
        name = f"{line.generate_name}*" if line.generate_name else line.name
        return Name(kind or resource or line.path, line.namespace, name)

    @cached_property
    def cluster_scoped_kinds(self) -> set[str]:
        """The kinds whose objects have no namespace, as far as they are built in or the section has an object."""
        kinds = {kind.kind for kind in all_kinds(DEFAULT) if not kind.namespaced}
        objects = list(self.last_states())
        kinds.update(line.kind for line in objects if not line.namespace)
        return kinds - {line.kind for line in objects if line.namespace}

    @cached_property
    def deleted_uids(self) -> set[str]:
        """The UIDs of the objects that were deleted."""
        deletions = (change for change in self.changes if change.operation == "delete")
        return {string_at(change.previous, "metadata", "uid") for change in deletions}

    @cached_property
    def by_revision(self) -> dict[int, ChangeLine]:
        """The change with each revision."""
        return {change.revision: change for change in self.changes}

    @cached_property
    def _by_resource(self) -> dict[tuple[str, str], list[ObjectId]]:
        return grouped({**self.unchanged, **self.histories}, lambda key: (key.group, key.resource))

    def objects_of(self, line: Line) -> Sequence[ObjectId]:
        """Return all objects that the section has of the resource in a line."""
        return self._by_resource.get(line.object_id[:2], ())

    def last_change(self, object_id: ObjectId, time: float) -> ChangeLine | None:
        """Return the last change of an object up to a time, or None if the section has none."""
        history = self.histories.get(object_id, ())
        position = bisect_right(history, time, key=TIME)
        return history[position - 1] if position else None

    def next_change(self, object_id: ObjectId, time: float) -> ChangeLine | None:
        """Return the first change of an object after a time, or None if the section has none."""
        history = self.histories.get(object_id, ())
        position = bisect_right(history, time, key=TIME)
        return history[position] if position < len(history) else None

    def state(self, object_id: ObjectId, time: float) -> JsonObject:
        """Return an object as the section has it at a time. The result is empty if it has none."""
        if change := self.last_change(object_id, time):
            return change.object
        if change := self.next_change(object_id, time):
            return change.previous
        return self.unchanged[object_id].object if object_id in self.unchanged else {}

    def changed_paths(self, change: ChangeLine) -> Sequence[str]:
        """Return the paths of the fields that a change has set or removed."""
        if change not in self._paths:
            self._paths[change] = [field.path for field in fields.changed_fields(change)]
        return self._paths[change]

    def last_states(self) -> Iterator[ChangeLine]:
        """Yield a line with the last state of each object, which is empty for one that was deleted."""
        yield from self.unchanged.values()
        yield from (history[-1] for history in self.histories.values())

    def has_all_changes(self, object_id: ObjectId, start: float = 0) -> bool:
        """Return whether the section has each change of an object from a time on, so that it can deny others."""
        if self.section.omitted or not self.section.is_complete or object_id[:2] in self._stored_elsewhere:
            return False
        return not any(change.repeats and change.time >= start for change in self.histories.get(object_id, ()))

    @cached_property
    def _stored_elsewhere(self) -> set[tuple[str, str]]:
        """The resources with writes that went to an extension API server, which alone have no field manager."""
        writes = (request for request in self.requests if request.verb in WRITE_VERBS and request.code < 400)
        return {(request.group, request.resource) for request in writes if not request.manager}

    @cached_property
    def reset_time(self) -> float:
        """The time of the last reset of the server, which has discarded some earlier entries, or else 0."""
        return max((note.time for note in self.notes if note.category == Category.RESET), default=0)

    @property
    def beginning(self) -> str:
        """The words for the moment before which the section says nothing about what did not happen."""
        if any(note.category == Category.RESET for note in self.notes):
            return "since the server was reset"
        return "since the test began" if self.section.begins_later else "since the trace began"

    def changes_of_list(self, line: Line) -> Sequence[ChangeLine]:
        """Return the changes of the resource in a line, in its namespace if it has one."""
        return self._by_collection.get(line.object_id[:3], ())

    @cached_property
    def _by_collection(self) -> dict[tuple[str, str, str], list[ChangeLine]]:
        result = defaultdict(list)
        for change in self.changes:
            for namespace in {change.namespace, ""}:
                result[*change.object_id[:2], namespace].append(change)
        return result


def changes_nothing(request: Request) -> bool:
    """Return whether a request is a write that this server has accepted, and that has left its object as it was."""
    is_write = request.verb in WRITE_VERBS and request.verb != "create" and bool(request.manager)
    return is_write and request.code < 400 and not request.revisions and not request.dry_run
