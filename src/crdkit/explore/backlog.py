"""`Backlog`, which decides the order of the histories that have not been tried.

The time limit usually ends an exploration before all histories are tried. So the checks take turns, and histories that
would probably repeat a known difference are put off.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from itertools import cycle
from typing import Final

from crdkit.explore.runs.worker import Job
from crdkit.explore.traces.histories import Edit, History, PlannedHistory
from crdkit.explore.traces.trace import Trace

_TURNS: Final = ("upgrade", "edits", "faults", "drift", "edits", "names", "faults", "neighbors")
"""The order in which the checks start jobs. Edits and faults get two turns, since they have the most histories."""


class Backlog:
    """The planned histories without a job. Up to ``batch_size`` edits share a job."""

    def __init__(self, histories: Sequence[PlannedHistory], batch_size: int) -> None:
        self._histories = list(histories)
        self._batch_size = batch_size
        self._turns = cycle(_TURNS)

    def __bool__(self) -> bool:
        return bool(self._histories)

    def take(self, known_topics: Collection[object]) -> Job:
        """Remove and return the next job, from the check whose turn it is.

        ``known_topics`` are the topics of the histories that have differed, such as a field that was edited. Further
        histories with those topics come last.
        """
        candidates = [history for history in self._histories if history.topic not in known_topics] or self._histories
        checks = {history.check for history in candidates}
        check = next(check for check in self._turns if check in checks)
        first = next(history for history in candidates if history.check == check)
        chosen = [first]
        if isinstance(first, Edit) and first.can_be_copied:
            chosen = [history for history in candidates if _can_share_run(history, first)][: self._batch_size]
        for history in chosen:
            self._histories.remove(history)
        return Job(chosen, in_copies=len(chosen) > 1)


def rerun_job(traces: Sequence[Trace], batch_size: int) -> Job:
    """Return a job that repeats the history of the first trace, and as many of the others as can share its run.

    An edit that was tried in a copy of the samples' namespace is repeated in that copy. In another namespace, every
    hash of the namespace would differ between the attempts, and look random.
    """
    first = traces[0].history
    if not (traces[0].is_copy and isinstance(first, Edit)):
        return Job([first])
    alike = [trace.history for trace in traces if trace.is_copy and _can_share_run(trace.history, first)]
    return Job(alike[:batch_size], in_copies=True)


def _can_share_run(history: History, edit: Edit) -> bool:
    """Return whether a history is an edit that can run in a copy of the namespace, with the same Jobs kept running."""
    return isinstance(history, Edit) and history.can_be_copied and history.running_jobs == edit.running_jobs
