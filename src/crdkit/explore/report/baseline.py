"""Compares the results of an exploration with a baseline, which has the differences that the author has accepted.

The file has the format of all checkers, in which an entry has a subject, a field, a rule and a message. The message of
an entry has the form ``SCOPE, after STEP - SIGNATURE``, as in ``faults, after step 1 (apply the samples)``. `entry_of`
writes that form, and this module reads it back from the user's file. The *scope* is the value of ``--only`` that
selects the histories in which the difference is accepted.
"""

from collections.abc import Iterable, Sequence
from typing import Final

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.checkers.report.baseline import Baseline, BaselineEntry, identity_of
from crdkit.checkers.report.findings import Finding, Severity, Subject, field_text
from crdkit.explore.transcripts.histories import selects
from crdkit.explore.transcripts.transcript import Exploration
from crdkit.explore.verdicts.evaluator import Result
from crdkit.explore.verdicts.rules import DifferenceRule, Trait
from crdkit.explore.verdicts.verdict import Observation

_NOT_COVERED: Final = "not-covered"
_SHOWN_BY_ONE_RUN: Final = frozenset(rule.value for rule in DifferenceRule if rule.has(Trait.OF_ONE_RUN))
_SEPARATOR: Final = ", after "
"""What follows the scope in the message of an entry. `_SIGNATURE` follows the step."""
_SIGNATURE: Final = " - "


def entry_of(observation: Observation, exploration: Exploration) -> Finding:
    """Return an observation as a baseline has it: its history, object and field, without the values that may vary."""
    difference = observation.difference
    message = f"{observation.scope}{_SEPARATOR}{observation.step.title}"
    if difference.signature:
        message += f"{_SIGNATURE}{difference.signature}"
    subject = Subject(exploration.file, 0, difference.subject or "the operator")
    line = exploration.steps[observation.step.index].line
    severity = Severity.ERROR if difference.error else Severity.WARNING
    path = FieldPath(0 if isinstance(step, int) else step for step in difference.path)
    return Finding(subject, line, severity, field_text(path), message, difference.rule.value)


def entries(results: Sequence[Result], exploration: Exploration) -> list[Finding]:
    """Return the content of a new baseline.

    It has the unconfirmed differences too, and an entry for each unfinished history. A later exploration may confirm
    such a difference, or finish such a history, although the operator has not changed. A crash in a shared run is left
    out, since another edit may have caused it.
    """
    found = [
        entry_of(observation, exploration)
        for result in results
        for observation in (*result.confirmed, *result.unconfirmed)
        if not (result.is_shared and observation.difference.rule is DifferenceRule.CRASH)
    ]
    found += [_gap(result, exploration) for result in results if result.incomplete and not result.is_accepted]
    return list(dict.fromkeys(found))


def _gap(result: Result, exploration: Exploration) -> Finding:
    """Return the entry which says that a history was not finished when the baseline was written."""
    subject = Subject(exploration.file, 0, result.history.id)
    return Finding(subject, 1, Severity.NOTE, "", "the history was not finished", _NOT_COVERED)


class Accepted:
    """The differences that a baseline accepts in an exploration."""

    def __init__(self, baseline: Baseline, exploration: Exploration) -> None:
        self._baseline = baseline
        self._exploration = exploration
        of_references = [entry for entry in baseline.entries if entry.message.startswith(f"reference{_SEPARATOR}")]
        self._of_references = {_symptom(entry): entry for entry in of_references if entry.rule in _SHOWN_BY_ONE_RUN}
        self.found: set[BaselineEntry] = set()
        """The entries that have matched an observation."""

    def accepts(self, observation: Observation) -> bool:
        """Return whether the baseline has an entry for an observation, and note that entry as found."""
        finding = entry_of(observation, self._exploration)
        entry = self._baseline.entry_for(finding)
        if entry is None and observation.transcript.history.check != "reference":
            # The baseline may have this finding for the references, while today's references have missed it by chance.
            entry = self._of_references.get(_symptom(identity_of(finding)))
        if entry:
            self.found.add(entry)
        return entry is not None

    def covers(self, result: Result) -> bool:
        """Return whether a history was finished when the baseline was written, or did not exist then."""
        return self._baseline.entry_for(_gap(result, self._exploration)) is None

    def gone(self, results: Sequence[Result]) -> list[str]:
        """Describe the entries that have not been found, although all histories that could show them were tried."""
        unfinished = [result.history.id for result in results if result.incomplete]
        unused = [entry for entry in self._baseline.entries if entry not in self.found]
        return sorted(_describe(entry) for entry in unused if _is_tried(entry, unfinished, self._exploration))


def is_untested(entry: BaselineEntry, results: Sequence[Result], exploration: Exploration) -> bool:
    """Return whether an exploration has left out a history that an entry of an earlier baseline is about."""
    if _SEPARATOR in entry.message:
        return not _is_tried(entry, [result.history.id for result in results if result.incomplete], exploration)
    # The entry says that a history was not finished. If that history was selected again, it gets a new entry or none.
    return not _is_selected(entry.subject, exploration)


def _symptom(entry: BaselineEntry) -> tuple[str, ...]:
    """Return an entry without the name of its object, its history and its step, as `Difference.symptom` does."""
    return entry.subject.split()[0], entry.severity, entry.rule, entry.field, entry.message.partition(_SIGNATURE)[2]


def _is_tried(entry: BaselineEntry, unfinished: Iterable[str], exploration: Exploration) -> bool:
    """Return whether the exploration has finished every history in an entry's scope, and so would have found it.

    An entry without a scope, such as a `_gap`, is about no difference and never counts as tried.
    """
    scope, separator, _ = entry.message.partition(_SEPARATOR)
    if not separator:
        return False
    if scope == "reference":
        return True
    return _is_selected(scope, exploration) and not any(selects(scope, history_id) for history_id in unfinished)


def _is_selected(scope: str, exploration: Exploration) -> bool:
    return not exploration.only or any(selects(selector, scope) for selector in exploration.only)


def _describe(entry: BaselineEntry) -> str:
    return f"{entry.subject}: {entry.field or entry.rule} ({entry.message})"
