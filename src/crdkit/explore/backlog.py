"""`Backlog`, which decides from the results so far which history to run next.

The time limit usually ends an exploration before all histories are tried. So replays that could confirm a new finding
come first, then the untried histories, and last the replays that could only add a history to a known finding. Among the
untried histories, the checks take turns, and those that would probably repeat a known difference are put off.
"""

from collections.abc import Collection, Sequence
from itertools import cycle
from typing import Final

from crdkit.explore.report import groups
from crdkit.explore.transcripts.histories import Edit, History
from crdkit.explore.verdicts.evaluator import MissingEvidence, Result, Status

_TURNS: Final = ("upgrade", "edits", "faults", "drift", "edits", "names", "faults", "neighbors")
"""The order in which the checks start jobs. Edits and faults get two turns, since they have the most histories."""
_MAX_RUNS: Final = 2
"""How often a history is run alone at most. A difference is confirmed once two such runs have shown it."""
_MAX_RUNS_AT_ERROR: Final = 3
"""The limit for a history with an unconfirmed error, which may depend on a race."""


class Backlog:
    """Chooses the histories of the next job. Up to ``batch_size`` edits share one."""

    def __init__(self, batch_size: int) -> None:
        self.batch_size = batch_size
        self._turns = cycle(_TURNS)

    def take(self, results: Sequence[Result], under_way: Collection[History]) -> list[History]:
        """Return the histories to run next, or an empty list if all that need a run are ``under_way``."""
        due = [result for result in results if needs_run(result) and result.history not in under_way]
        untried = [result for result in due if not result.unconfirmed]
        if replay := _replay_for_new_finding(results, due):
            return [replay.history]
        if not untried:
            return [result.history for result in due[:1]]
        known_topics = {result.history.topic for result in results if result.confirmed or result.unconfirmed}
        candidates = [result for result in untried if result.history.topic not in known_topics] or untried
        checks = {result.history.check for result in candidates}
        check = next(check for check in self._turns if check in checks)
        first = next(result for result in candidates if result.history.check == check)
        others = [result for result in candidates if result is not first and _can_share_run(first, result)]
        return [result.history for result in (first, *others)][: self.batch_size]


def needs_run(result: Result) -> bool:
    """Return whether a history is untried, or lacks evidence that a further run could supply."""
    if result.status is Status.NOT_TRIED:
        return True
    if result.is_shared:
        return bool(result.unconfirmed or result.incomplete)
    if result.history.check == "reference" or set(result.unconfirmed.values()) <= {MissingEvidence.NO_REFERENCE}:
        return False
    has_error = any(observation.difference.error for observation in result.unconfirmed)
    return len(result.verdicts) < (_MAX_RUNS_AT_ERROR if has_error else _MAX_RUNS)


def _replay_for_new_finding(results: Sequence[Result], due: Collection[Result]) -> Result | None:
    """Return one of the ``due`` results for the likeliest finding that is neither confirmed nor being replayed."""
    by_id = {result.history.id: result for result in results if result.history.check != "reference"}
    for occurrences in groups.group([*result.confirmed, *result.unconfirmed] for result in by_id.values()):
        members = {by_id[occurrence.history.id]: occurrence.lead for occurrence in occurrences}
        is_replayed = any(
            lead in result.confirmed or result.unconfirmed[lead] is MissingEvidence.NO_REFERENCE
            for result, lead in members.items()
        )
        candidates = list(filter(needs_run, members))
        if candidates and not is_replayed and set(candidates) <= set(due):
            return min(candidates, key=lambda result: result.is_shared)
    return None


def _can_share_run(first: Result, second: Result) -> bool:
    """Return whether two histories are untried edits that can run in copies, with the same Jobs kept running."""
    match first.history, second.history:
        case Edit(can_be_copied=True) as edit, Edit(can_be_copied=True) as other:
            return edit.running_jobs == other.running_jobs and not (first.verdicts or second.verdicts)
    return False
