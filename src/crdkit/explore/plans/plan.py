"""Puts the plans of all checks together."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from crdkit.explore.plans import drift, edits, faults, names
from crdkit.explore.plans.samples import Samples
from crdkit.explore.runs.setup import Setup
from crdkit.explore.scenario import ExploreError
from crdkit.explore.transcripts.histories import PlannedHistory, Renaming, Upgrade, normalized_id, selects
from crdkit.explore.transcripts.transcript import Exploration
from crdkit.explore.verdicts.reference import Reference


def plan(setup: Setup, reference: Reference, exploration: Exploration) -> int:
    """Add the histories that ``--only`` selects to an exploration, with what they leave out.

    Return how many edits can share a run. Raises `ExploreError` if a value of ``--only`` matches no history.
    """
    only = exploration.only
    checks = {selector.partition(":")[0] for selector in only}
    samples = Samples(setup, reference)
    planned: list[PlannedHistory] = []
    if setup.previous:
        planned.append(Upgrade(reference.fullest_step()))
    if not only or "edits" in checks:  # This plan takes a while for a large CRD.
        edit_plan = edits.plan(samples, reference, setup.kube)
        # An edit that is named in full is a replay or a regression test, and so runs alone.
        named = set(map(normalized_id, only))
        planned += [
            replace(edit, can_be_copied=False) if normalized_id(edit.id) in named else edit for edit in edit_plan.edits
        ]
        if not only or "edits" in only:
            exploration.unedited = edit_plan.unedited
    planned += drift.plan(samples, reference)
    planned += names.neighbors(samples, reference)
    planned += names.existing_objects(samples, reference)
    planned += names.renamings(samples)
    planned += faults.plan(reference)
    for selector in only:
        is_history = ":" in selector and not selector.startswith("reference")
        if is_history and not any(selects(selector, history.id) for history in planned):
            raise ExploreError(f"no history matches --only {selector}")
    exploration.plan = _selected(planned, only) if only else planned
    exploration.omissions += _omissions(samples, reference, only)
    if setup.kube.in_place_of:
        exploration.omissions.append(
            f"Kubernetes {setup.kube.in_place_of}, since crdkit has emulated {setup.kube.release} instead"
        )
    return edits.batch_size(samples, reference)


def _selected(planned: Sequence[PlannedHistory], only: Sequence[str]) -> list[PlannedHistory]:
    """Return the histories that ``--only`` selects.

    If a selected history gives a sample an unusual name, such as one with a dot, the history that gives the sample an
    ordinary new name is selected too. If both histories fail, the report does not blame the unusual name.
    """
    chosen = {history.id for history in planned if any(selects(selector, history.id) for selector in only)}
    renamed = {history.sample for history in planned if isinstance(history, Renaming) and history.id in chosen}
    for history in planned:
        if isinstance(history, Renaming) and history.is_plain and history.sample in renamed:
            chosen.add(history.id)
    return [history for history in planned if history.id in chosen]


def _omissions(samples: Samples, reference: Reference, only: Sequence[str]) -> Iterator[str]:
    """Yield each thing that this scenario does not allow to be checked, with the reason, for the report."""
    if not any(step.has_writes for step in reference.transcripts[0].steps[1:]):
        yield "The operator's results, since it writes only Events, which are not compared"
    if not reference.has_children:
        yield "Children, since the operator creates none. If it should, read its status and Events in the reference"
    if not samples.custom:
        return
    if not only and all(samples.stored_key(obj) in reference.states[-1].objects for obj in samples.custom):
        yield "Leftovers, since the scenario does not end with the deletion of a custom resource"
    if only and {"drift", "neighbors", "names"}.isdisjoint(only):
        return
    if not samples.can_be_repeated:
        yield "Names, neighbors and most of drift, since the first steps do more than apply objects with names"
    elif any(samples.stored_key(obj).namespace for obj in samples.custom) and not samples.namespace_to_copy():
        yield (
            "The deletion of a namespace, and a neighbor in another one. "
            "They need samples in a single namespace, and an operator that watches all"
        )
