"""`Difference`, and the differences between the objects of two runs. Nothing is left out here."""

from __future__ import annotations

import base64
import enum
from collections.abc import Iterator
from itertools import takewhile, zip_longest
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import METADATA, ROOT, FieldPath, format_path
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.checkers.report.findings import field_text
from crdkit.explore.traces import keys
from crdkit.explore.traces.fields import Fields, changed_paths, sorted_fields, without_times
from crdkit.explore.verdicts.state import State, words
from crdkit.simulation.objects import uid_of

_MAX_VALUE_LENGTH: Final = 120
_MIN_RANDOM_LENGTH: Final = 8
"""Shorter values may be equal by chance."""
_DELETION_TIMESTAMP: Final = METADATA / "deletionTimestamp"


class Rule(enum.Enum):
    """The ways in which a run can differ, from likely causes to likely consequences."""

    CRASH = "crash"
    EXITED = "exited"
    WEBHOOK_FAILED = "webhook-failed"
    STEP_FAILED = "step-failed"
    STEP_REJECTED = "step-rejected"
    EXCEPTION = "exception"
    UNHANDLED_VALUE = "unhandled-value"
    FAILED_WRITE = "failed-write"
    TOLERATED = "tolerated-failure"
    REJECTED_WRITE = "rejected"
    UNUSABLE = "unusable"
    FIGHTS_DELETION = "fights-deletion"
    ADOPTED = "adopted"
    NOT_ORPHANED = "not-orphaned"
    TAKEN_OVER = "taken-over"
    NOT_RESTORED = "not-restored"
    NOT_REPAIRED = "not-repaired"
    ADDITION_REMOVED = "addition-removed"
    RECREATED = "recreated"
    TERMINATING = "terminating"
    MISSING = "missing"
    EXTRA = "extra"
    LEFTOVER = "leftover"
    REGENERATED = "regenerated"
    INCONSISTENT = "inconsistent"
    DIFFERENT = "different"
    OVERLAPPING_SELECTOR = "overlapping-selector"
    STALE_PODS = "stale-pods"
    ENDLESS_WRITES = "endless-writes"
    RESTARTED = "restarted"
    NOT_READY = "not-ready"
    UNFINISHED = "unfinished"
    WAIT = "wait"


FAILURES_OF_REFERENCE: Final = (Rule.EXCEPTION, Rule.FAILED_WRITE, Rule.TOLERATED)
"""These make a finding only if every reference has them."""
CONVENTIONS: Final = (
    Rule.NOT_ORPHANED,
    Rule.TAKEN_OVER,
    Rule.NOT_RESTORED,
    Rule.NOT_REPAIRED,
    Rule.ADDITION_REMOVED,
    Rule.STALE_PODS,
    Rule.RESTARTED,
)
"""Many good operators depart from these on purpose."""


class Difference(NamedTuple):
    """One way in which a run departs from what it is compared with. Without a ``key``, it is about the whole run."""

    rule: Rule
    key: ObjectKey | None
    detail: str
    """This may vary between runs with the same bug."""
    path: FieldPath = ROOT
    expected: str | None = None
    actual: str | None = None
    """The values of a field, as JSON."""

    @property
    def place(self) -> tuple[Rule, ObjectKey | None, FieldPath]:
        """The rule, the object and the field, which are the same in each run with the bug."""
        return self.rule, self.key, self.path

    @property
    def ignored_as(self) -> FieldPath:
        """The field, or else the name of the rule. An entry of ``--ignore`` has one of them after the object."""
        return self.path or ROOT / self.rule.value

    @property
    def subject(self) -> str:
        """The object, or an empty string."""
        return keys.describe(self.key) if self.key else ""

    @property
    def is_in_status(self) -> bool:
        """Whether it is about a field of a status."""
        return self.path[:1] == ("status",)

    @property
    def is_outdated(self) -> bool:
        """Whether the field has an old generation, or the UID or address of an object that is gone."""
        return "<old " in (self.actual or "") and "<old " not in (self.expected or "")

    @property
    def invalid_field(self) -> str:
        """The first field for which the server's validation has rejected a write of the operator, or ""."""
        if self.rule not in (Rule.REJECTED_WRITE, Rule.FAILED_WRITE):
            return ""
        return self.detail.partition(" is invalid: ")[2].lstrip("[").partition(":")[0]

    def is_about(self, *kinds: object) -> bool:
        """Return whether it is about an object of one of some kinds."""
        return self.key is not None and self.key.group_kind in kinds

    def __str__(self) -> str:
        return ": ".join(filter(None, (self.subject, field_text(self.path), self.detail)))


def object_differences(expected: State, actual: State) -> Iterator[Difference]:
    """Yield the missing, extra, terminating and different objects of a run."""
    for key in sorted(expected.keys | actual.keys | expected.deletions.keys() | actual.deletions.keys()):
        if key in actual.objects and expected.contents(key) == actual.contents(key):
            continue
        pairs = zip_longest(_versions(key, expected, actual), _versions(key, actual, expected))
        for number, (wanted, found) in enumerate(pairs):
            if found is None:
                yield Difference(Rule.MISSING, key, "is missing")
            elif _DELETION_TIMESTAMP in found and _DELETION_TIMESTAMP not in (wanted or ()):
                finalizers = found.get(METADATA / "finalizers", "[]")
                yield Difference(Rule.TERMINATING, key, f"stays terminating, with the finalizers {finalizers}")
            elif wanted is None:
                yield Difference(Rule.EXTRA, key, "exists once too often" if number else "should not exist")
            else:
                yield from _field_differences(key, wanted, found)


def _versions(key: ObjectKey, state: State, other: State) -> list[Fields]:
    """Return the fields of the objects with a key. Only the ``other`` run knows one that this run has left alone."""
    if key in state.objects or key in state.deletions:
        return state.fields(key)
    return other.original(key)


def _field_differences(key: ObjectKey, wanted: Fields, found: Fields) -> Iterator[Difference]:
    for path in changed_paths(wanted, found):
        expected = wanted.get(path)
        actual = found.get(path)
        yield Difference(Rule.DIFFERENT, key, _contrast(actual, expected), path, expected, actual)


def _contrast(actual: str | None, expected: str | None) -> str:
    """Return both values of a field. Of long ones, it shows the text around the first difference."""
    pairs = zip(actual or "", expected or "", strict=False)
    same = sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], pairs))
    start = same - _MAX_VALUE_LENGTH // 4 if same > _MAX_VALUE_LENGTH // 2 else 0
    return f"{_excerpt(actual, start)}, expected {_excerpt(expected, start)}"


def _excerpt(value: str | None, start: int) -> str:
    if value is None:
        return "unset"
    text = value[start : start + _MAX_VALUE_LENGTH]
    if start:
        text = f"…{text}"
    if len(value) > start + _MAX_VALUE_LENGTH:
        text += "…"
    return text


def recreated(actual: State, baseline: State, previous: State) -> Iterator[Difference]:
    """Yield the objects that exist although they have been deleted more often than in a ``baseline`` that has them.

    Of objects with random names, one from the ``previous`` state of the run must have given way to a new one.
    """
    for key in sorted(actual.deletions - baseline.deletions):
        if key not in actual.objects or key not in baseline.objects:
            continue
        old = set(map(uid_of, previous.objects.get(key, ())))
        new = set(map(uid_of, actual.objects[key]))
        if not key.name.endswith("*") or (old - new and new - old):
            yield Difference(Rule.RECREATED, key, "was deleted and created again")


def regenerated(before: State, after: State, now: float) -> Iterator[Difference]:
    """Yield the random values in Secrets that have been lost. ``now`` is the Unix time of the runs.

    A value such as a connection string may change, as long as it keeps its random parts.
    """
    for key, path in sorted_fields(after.masks.values):
        common = after.masks.values[key, path]
        old = before.value(key, path)
        new = after.value(key, path)
        if key.group_kind != keys.SECRET or path[0] != "data" or old is None or new is None:
            continue
        random_words = words(without_times(old, now)) - common
        if common:  # Short words are probably settings that an edit has changed.
            random_words = frozenset(word for word in random_words if len(word) >= _MIN_RANDOM_LENGTH)
        if not random_words <= words(without_times(new, now)):
            yield Difference(Rule.REGENERATED, key, "was generated again", path, old, new)


def inconsistencies(expected: State, actual: State, now: float) -> Iterator[Difference]:
    """Yield the fields that lack the random value of another field, although they have it in the expected state."""
    values = {}
    for key, path in sorted_fields(expected.masks.values):
        wanted = expected.value(key, path)
        found = actual.value(key, path)
        if wanted and found and len(actual.objects[key]) == 1:
            values[key, path] = (wanted, found)
    reported = set()
    for source, (wanted, found) in values.items():
        if len(wanted) < _MIN_RANDOM_LENGTH or without_times(wanted, now) != wanted:
            continue
        reported.add(source)
        for (key, path), (wanted_copy, found_copy) in values.items():
            is_mutual = wanted_copy == wanted and (key, path) in reported
            if not is_mutual and has_copy(wanted_copy, wanted) and not has_copy(found_copy, found):
                reported.add((key, path))
                detail = f"differs from {keys.describe(source[0])}: {format_path(source[1])}"
                yield Difference(Rule.INCONSISTENT, key, detail, path)


def has_copy(value: str, original: str) -> bool:
    """Return whether the value of a field contains that of another, as it is or in base64."""
    encoded = base64.b64encode(str(json.decode(original.encode())).encode()).decode()
    return original.strip('"') in value or encoded in value


def unready_workloads(expected: State, actual: State) -> Iterator[Difference]:
    """Yield the workloads that have the expected number of replicas, but fewer ready pods."""
    for key in sorted(expected.keys & actual.keys):
        if key.group_kind.group != "apps" or "replicas" not in actual.first(key).get("spec", ()):
            continue
        wanted, wanted_replicas = _ready_pods(expected, key)
        ready, replicas = _ready_pods(actual, key)
        if ready < wanted and replicas == wanted_replicas:
            yield Difference(Rule.NOT_READY, key, f"ready pods: {ready}, expected {wanted}")


def _ready_pods(state: State, key: ObjectKey) -> tuple[int, int]:
    """Return the number of ready and of desired pods of the workloads with a key."""
    workloads = state.objects[key]
    ready = sum(workload["status"].get("readyReplicas", 0) for workload in workloads)
    return ready, sum(workload["spec"]["replicas"] for workload in workloads)
