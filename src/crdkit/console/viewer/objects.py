"""Sorts the lines of a section by the object that they are about."""

from collections.abc import Iterable
from dataclasses import field

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apiserver.trace.lines import ChangeLine, Line, Request
from crdkit.testing.traces.facts import object_name
from crdkit.testing.traces.reading import Section


@record(frozen=False, eq=False)
class TracedObject:
    """All that a section has about one name. An object that is created again continues its history."""

    id: str
    """The resource, the namespace and the name, such as ``deployments.apps/default/web``."""
    title: str
    """The kind, or else the resource, and the name, such as ``Deployment default/web``."""
    changes: list[ChangeLine] = field(default_factory=list)
    requests: list[Request] = field(default_factory=list)
    other_lines: list[Line] = field(default_factory=list)
    """The notes about the object, and the waits for it."""
    unchanged: ChangeLine | None = None
    """The state of the object at the end, if the section has that and no change."""
    events: dict[str, ChangeLine] = field(default_factory=dict)
    """The last write of each Event about the object, by its key in storage."""

    @property
    def last_state(self) -> ChangeLine | None:
        """The line with the last known state of the object, which may be its deletion."""
        return self.changes[-1] if self.changes else self.unchanged


def resource_of(line: Line) -> str:
    """Return the resource in a line with its group, such as ``deployments.apps``. Two groups serve the same Events."""
    is_core = not line.group or (line.group, line.resource) == ("events.k8s.io", "events")
    return line.resource if is_core else f"{line.resource}.{line.group}"


class ObjectIndex:
    """The objects that the lines of a section name, in the order in which they first appear.

    A request names only a resource, and a note or an Event only a kind. The changes, which have both, connect them.
    """

    def __init__(self, section: Section) -> None:
        changes = [change for change in (*section.of_type(ChangeLine), *section.unchanged) if change.resource]
        builtin = [Line(kind=kind.kind, group=kind.group, resource=kind.plural) for kind in all_kinds(DEFAULT)]
        typed = (*builtin, *section.deliveries, *section.waits, *changes)
        self._kinds = {resource_of(line): line.kind for line in typed if line.kind and line.resource}
        self._resources = {kind: resource for resource, kind in self._kinds.items()}
        # Several groups can have a kind of the same name.
        self._changed = {(change.kind, object_name(change)): resource_of(change) for change in changes}
        self.by_id: dict[str, TracedObject] = {}
        for line in (*section.lines, *section.waits):
            self._add(line)
        for state in section.unchanged:
            if obj := self.object_of(state):
                obj.unchanged = state

    def object_of(self, line: Line) -> TracedObject | None:
        """Return the object that a line is about, or None if it names none."""
        if not line.name:
            return None
        name = object_name(line)
        resource = resource_of(line) or self._changed.get((line.kind, name)) or self._resources.get(line.kind)
        object_id = f"{resource or line.kind}/{name}"
        if object_id not in self.by_id:
            kind = line.kind or self._kinds.get(resource_of(line), resource)
            self.by_id[object_id] = TracedObject(object_id, f"{kind} {name}")
        return self.by_id[object_id]

    def objects_of(self, lines: Iterable[Line]) -> list[TracedObject]:
        """Return the distinct objects that some lines are about."""
        return list(dict.fromkeys(filter(None, map(self.object_of, lines))))

    def _add(self, line: Line) -> None:
        if (obj := self.object_of(line)) is None:
            return
        if isinstance(line, Request):
            obj.requests.append(line)
        elif isinstance(line, ChangeLine):
            obj.changes.append(line)
            if resource_of(line) == "events":
                self._add_event(line)
        else:
            obj.other_lines.append(line)

    def _add_event(self, change: ChangeLine) -> None:
        reference = mapping_at(change.object, "involvedObject")
        kind, namespace, name = (string_at(reference, key) for key in ("kind", "namespace", "name"))
        if obj := self.object_of(Line(kind=kind, namespace=namespace, name=name)):
            obj.events[change.key] = change
