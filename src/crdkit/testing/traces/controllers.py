"""Finds what the controllers and the simulation did that a test may not expect, and what they did not do."""

import re
from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final

from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.apiserver.trace.entries import Category
from crdkit.apiserver.trace.lines import ChangeLine, Note
from crdkit.testing.traces.facts import Finding, describe_subjects, subjects, times, without_values
from crdkit.testing.traces.index import Index

NOT_SIMULATED: Final = "not simulated"
"""The sort of the findings about what did not run or was assumed, although nothing is known to wait for it."""
_ASSUMED: Final = (Category.UNUSED_RULE, Category.ASSUMED_SUCCESS, Category.ASSUMPTION, Category.LIMITATION)
_SENTENCE_END: Final = re.compile(r"(?<=\.) (?=[A-Z])")
_WORKLOADS: Final = ("pods", "deployments", "replicasets", "statefulsets", "daemonsets", "jobs", "cronjobs")
_NO_SIMULATION: Final = "no controller or kubelet writes its status without --simulate (in pytest, crdkit_simulate)"
NO_COLLECTOR: Final = "the owner was deleted, but no garbage collector runs without --controllers"
_NO_NAMESPACE_CONTROLLER: Final = "a deleted Namespace keeps its objects and stays Terminating, without --controllers"


def from_notes(index: Index) -> Iterator[Finding]:
    """Yield a finding for each decision of a controller or of the simulation, and for each program that has failed."""
    for note in index.notes:
        subject = index.name_of(note)
        if note.category == Category.NO_OWNER:
            # An operator with an outdated cache can create an object for an owner that has just been deleted.
            had_owner = not index.deleted_uids.isdisjoint(note.details)
            yield Finding(
                note, subject, note.category, (note.kind, had_owner), _describe_collection, is_routine=had_owner
            )
        elif note.category != Category.RESET:
            sort = NOT_SIMULATED if note.category in _ASSUMED else note.category
            message = note.message
            details = note.details
            if note.category == Category.NO_SERVER:  # The remedies follow the first sentence, and must not be cut.
                message, *details = _SENTENCE_END.split(message)
            describe = partial(describe_subjects, message)
            cause = without_values(note.message, note.name, note.namespace)
            is_routine = note.category == Category.ASSUMPTION
            yield Finding(note, subject, sort, cause, describe, is_routine=is_routine, details=details)


def _describe_collection(findings: Sequence[Finding]) -> str:
    note = findings[0].line
    assert isinstance(note, Note)
    return f"{subjects(findings)}: garbage collected{times(finding.line for finding in findings)}: {note.message}"


def not_running(index: Index) -> Iterator[Finding]:
    """Yield the objects on which a controller would have acted, had it been running."""
    for history in index.histories.values():
        for text in _consequences(history, index):
            last = history[-1]
            yield Finding(last, index.name_of(last), NOT_SIMULATED, text, partial(describe_subjects, text))


def _consequences(history: Sequence[ChangeLine], index: Index) -> Iterator[str]:
    last = history[-1]
    is_workload = last.resource in _WORKLOADS and last.group in ("", "apps", "batch")
    if is_workload and not index.section.simulate and all(change.subresource != "status" for change in history):
        yield _NO_SIMULATION
    if index.section.controllers:
        return
    if last.object_json.has(b'"ownerReferences"'):
        owners = [string_at(owner, "uid") for owner in items_at(last.object, "metadata", "ownerReferences")]
        if owners and index.deleted_uids.issuperset(owners):
            yield NO_COLLECTOR
    if last.kind == "Namespace" and string_at(last.object, "metadata", "deletionTimestamp"):
        yield _NO_NAMESPACE_CONTROLLER
