"""Finds what the controllers and the simulation did that a test may not expect, and what they did not do."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from operator import itemgetter
from typing import Final

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.apiserver.trace.entries import Category
from crdkit.testing.traces.facts import Fact, described, histories, listed, with_others
from crdkit.testing.traces.reading import Change, Note, Section

_SIMULATION: Final = (
    Category.BLOCKED,
    Category.NO_SERVER,
    Category.UNUSED_RULE,
    Category.ASSUMED_SUCCESS,
    Category.ASSUMPTION,
    Category.LIMITATION,
)
"""The categories of the notes about the simulation, from the one that most often changes a test's result."""
_WORKLOADS: Final = ("pods", "deployments", "replicasets", "statefulsets", "daemonsets", "jobs", "cronjobs")
_NO_SIMULATION: Final = "nothing runs pods or writes the status, without --simulate (in pytest, crdkit_simulate)"
_NO_COLLECTOR: Final = "the owner was deleted, but no garbage collector runs without --controllers"
_NO_NAMESPACE_CONTROLLER: Final = "a deleted Namespace keeps its objects and stays Terminating, without --controllers"


def notes(sections: Sequence[Section], category: Category) -> list[Note]:
    """Return the notes of a category."""
    return [note for section in sections for note in section.of_type(Note) if note.category == category]


def collected(sections: Sequence[Section]) -> list[Fact]:
    """Return the facts about objects that the garbage collector deleted although no owner was deleted."""
    found = []
    for section in sections:
        # An operator with an outdated cache can create an object for an owner that has just been deleted.
        deleted = _deleted_uids(section)
        found += [note for note in notes([section], Category.NO_OWNER) if deleted.isdisjoint(note.details)]
    result = []
    for group in grouped(found, lambda note: note.kind).values():
        count = sum(note.count for note in group)
        names = set(map(described, group))
        repeats = f", {count:,} times" if count > len(names) else ""
        result.append(Fact(f"{with_others(described(group[0]), names)}{repeats}: {group[0].message}", group[0]))
    return result


def uncollected(sections: Sequence[Section]) -> list[Fact]:
    """Return the facts about objects that the garbage collector kept although their owner was deleted."""
    return _from_notes(notes(sections, Category.UNKNOWN_OWNER))


def _deleted_uids(section: Section) -> set[str]:
    gone = (change for change in section.of_type(Change) if change.operation == "delete")
    return {string_at(change.previous, "metadata", "uid") for change in gone}


def crashes(sections: Sequence[Section]) -> list[Fact]:
    """Return the facts about programs that have failed, each with its last output."""
    return _from_notes(notes(sections, Category.CRASH))


def not_simulated(sections: Sequence[Section]) -> list[Fact]:
    """Return the facts about what did not run, and about what the simulation has assumed or left out."""
    absent = [pair for section in sections for pair in _without_controller(section)]
    result = []
    for group in grouped(absent, itemgetter(1)).values():
        example, text = group[0]
        result.append(Fact(f"{listed(described(change) for change, _ in group)}: {text}", example))
    for category in _SIMULATION:
        is_minor = category is Category.LIMITATION
        result += [fact._replace(is_minor=is_minor) for fact in _from_notes(notes(sections, category))]
    return result


def _from_notes(selected: Iterable[Note]) -> list[Fact]:
    groups = grouped(selected, lambda note: note.message).values()
    return [Fact(with_subjects(group), group[0], details=group[-1].details) for group in groups]


def with_subjects(equal_notes: Sequence[Note]) -> str:
    """Return the message of some notes, after the objects that they are about."""
    subjects = listed(described(note) for note in equal_notes if note.kind)
    return f"{subjects}: {equal_notes[0].message}" if subjects else equal_notes[0].message


def _without_controller(section: Section) -> Iterator[tuple[Change, str]]:
    """Yield the objects on which a controller would have acted, had it been running, each with the consequence."""
    deleted = _deleted_uids(section)
    for history in histories(section):
        last = history[-1]
        is_workload = last.resource in _WORKLOADS and last.group in ("", "apps", "batch")
        if is_workload and not section.simulate and all(change.subresource != "status" for change in history):
            yield last, _NO_SIMULATION
        if section.controllers:
            continue
        owners = [string_at(owner, "uid") for owner in items_at(last.object, "metadata", "ownerReferences")]
        if owners and deleted.issuperset(owners):
            yield last, _NO_COLLECTOR
        if last.kind == "Namespace" and string_at(last.object, "metadata", "deletionTimestamp"):
            yield last, _NO_NAMESPACE_CONTROLLER
