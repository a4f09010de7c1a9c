"""Plans drift and the upgrade, and puts the plans of all checks together."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import Final, NamedTuple

from crdkit.explore.plans import edits, faults
from crdkit.explore.runs.setup import Setup
from crdkit.explore.scenario import ExploreError
from crdkit.explore.traces import keys
from crdkit.explore.traces.histories import Deletion, PlannedHistory, Upgrade
from crdkit.explore.verdicts.reference import Reference

_NOT_RESTORED: Final = (keys.CLAIM, keys.JOB, keys.REVISION)
"""A claim's data and a record of history cannot be restored, and a Job need not run twice."""


class Plan(NamedTuple):
    """The histories to try, and the fields without an edit by kind, unless ``--only`` has left out edits."""

    histories: list[PlannedHistory]
    unedited: dict[str, list[str]]


def plan(setup: Setup, reference: Reference, only: Sequence[str]) -> Plan:
    """Plan the histories that ``--only`` selects, or all. Raises `ExploreError` if a value of it matches none."""
    checks = {selector.partition(":")[0] for selector in only}
    planned: list[PlannedHistory] = []
    unedited = {}
    if setup.previous:
        planned.append(Upgrade(reference.fullest_step()))
    if not only or "edits" in checks:  # This plan takes a while for a large CRD.
        edit_plan = edits.plan(setup.scenario, reference, setup.kube)
        planned += edit_plan.edits
        if not only or "edits" in only:
            unedited = edit_plan.unedited
    planned += deletions(reference)
    planned += faults.plan(reference)
    for selector in only:
        is_history = ":" in selector and not selector.startswith("reference")
        if is_history and not any(_selects(selector, history) for history in planned):
            raise ExploreError(f"no history matches --only {selector}")
    if only:
        planned = [history for history in planned if any(_selects(selector, history) for selector in only)]
    return Plan(planned, unedited)


def deletions(reference: Reference) -> list[Deletion]:
    """Return a deletion for each object with an owner that the operator has created, one of each kind first."""
    step = reference.fullest_step()
    state = reference.states[step]
    created = {request.key for own in reference.traces[0].steps[1:] for request in own.requests if request.code == 201}
    counts: Counter[object] = Counter()
    ranked = []
    for key in sorted(state.keys):
        if key.group_kind in _NOT_RESTORED or not state.first(key)["metadata"].get("ownerReferences"):
            continue
        if any(keys.fits(other, key) for other in created):
            ranked.append((counts[key.group_kind], key))
            counts[key.group_kind] += 1
    return [Deletion(step, key) for _, key in sorted(ranked)]


def _selects(selector: str, history: PlannedHistory) -> bool:
    return f"{history.id}:".startswith(f"{selector}:")
