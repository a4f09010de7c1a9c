"""`Difference`, the record of one thing that a step has and a working fresh install lacks.

A difference has a `DifferenceRule`, which says what sort of thing was seen, and may have an `Error`, which says that it
fails the command. Two runs seldom differ in exactly the same words, so differences are matched by their
`Difference.place` or, more loosely, their `Difference.symptom`.
"""

import base64
from collections.abc import Iterable, Iterator
from itertools import takewhile, zip_longest
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import METADATA, ROOT, FieldPath, Key, format_path
from crdkit.checkers.manifests.parse.identity import GroupKind, ObjectKey
from crdkit.checkers.report.findings import field_text
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.fields import Fields, changed_paths, sorted_fields, without_items, without_times
from crdkit.explore.transcripts.transcript import OUTDATED
from crdkit.explore.verdicts.rules import DifferenceRule, Error, Trait
from crdkit.explore.verdicts.state import State, words
from crdkit.simulation.objects import uid_of

_MAX_VALUE_LENGTH: Final = 120
"""How much of a value a report quotes. Values are always compared whole."""
_MIN_RANDOM_LENGTH: Final = 8
"""The length from which a value or a word counts as generated. Shorter values, such as a port, repeat by chance."""
_DELETION_TIMESTAMP: Final = METADATA / "deletionTimestamp"
_MAPS: Final = ("labels", "annotations", "matchLabels", "nodeSelector", "resources")
"""The fields that operators usually copy as a whole, so that a wrong ``labels.a`` and ``labels.b`` are one symptom."""
WITH_DATA: Final = (keys.CLAIM, keys.VOLUME, keys.NAMESPACE)
"""The kinds whose deletion loses data."""
_RULES: Final = list(DifferenceRule)


class Difference(NamedTuple):
    """Something that a run shows and a working fresh install does not. Without a ``key``, it is about the whole run."""

    rule: DifferenceRule
    key: ObjectKey | None
    detail: str
    """The observed values, for the report. They may vary between runs that differ in the same way."""
    path: FieldPath = ROOT
    expected: str | None = None
    actual: str | None = None
    """The values of a field in the fresh install and in this run, as JSON."""
    signature: str = ""
    """The part of the detail that is the same in each run, such as the type and the function of an exception."""
    error: Error | None = None
    """The error that the difference shows. Without one, the difference is a warning."""
    log_pattern: str = ""
    """For a difference that was found in the log, the beginning of a shell-style pattern that matches its line."""
    is_in_fresh_create: bool = False
    """Whether the difference is not in the run with an edit, but in the run that creates the edited sample."""
    is_destructive: bool = False
    """Whether the step has deleted the object, or has changed the field to a value that a fresh install lacks.

    Otherwise the operator has only left something undone.
    """

    @property
    def place(self) -> tuple[DifferenceRule, ObjectKey | None, FieldPath, str]:
        """The rule, object, field and signature, which are the same in each run that differs in this way."""
        return self.rule, self.key, self.path, self.signature

    @property
    def symptom(self) -> tuple[DifferenceRule, GroupKind | None, FieldPath, str]:
        """The `place` without the names of the object, of list items and of labels, which depend on the history."""
        kind = self.key.group_kind if self.key else None
        return self.rule, kind, _general_path(self.path), self.signature

    @property
    def can_go_away(self) -> bool:
        """Whether waiting for the operator could remove the difference."""
        return not self.rule.has(Trait.IRREVERSIBLE)

    @property
    def ignored_as(self) -> FieldPath:
        """The path by which ``--ignore OBJECT:PATH`` matches the difference: its field, or else its rule's name."""
        return self.path or ROOT / self.rule.value

    @property
    def subject(self) -> str:
        """The object, or an empty string."""
        return keys.describe(self.key) if self.key else ""

    @property
    def is_in_status(self) -> bool:
        """Whether the difference is in a field of a status."""
        return self.path[:1] == ("status",)

    @property
    def is_record(self) -> bool:
        """Whether the difference is in what an operator records about its work, and not in the work itself.

        Examples are a status, an annotation of a custom resource and a logged exception. They are usually consequences
        of another difference, so reports put them last.
        """
        if self.rule.has(Trait.RECORD) or self.is_in_status:
            return True
        return self.key is not None and keys.is_custom(self.key) and self.path[:2] == ("metadata", "annotations")

    @property
    def is_outdated(self) -> bool:
        """Whether the field has an old generation, or the UID or address of an object that is gone.

        Such a value is stale and not random, so the exemption ``random-value`` must not hide it.
        """
        return OUTDATED in (self.actual or "") and OUTDATED not in (self.expected or "")

    @property
    def rank(self) -> tuple[bool, bool, bool, int, bool]:
        """A sort key that puts errors first, and then the likely cause of the other differences of a step.

        Claims, pods and annotations come last within a rule, since they usually follow from a workload or a Secret.
        """
        is_grave = self.is_destructive or self.rule.has(Trait.FAILURE)
        is_secondary = self.is_about(keys.CLAIM, keys.POD) or self.path[-2:-1] == ("annotations",)
        return self.error is None, self.is_record, not is_grave, _RULES.index(self.rule), is_secondary

    def is_about(self, *kinds: object) -> bool:
        """Return whether the difference is about an object of one of some kinds."""
        return self.key is not None and self.key.group_kind in kinds

    def __str__(self) -> str:
        return ": ".join(filter(None, (self.subject, field_text(self.path), self.detail)))


def _general_path(path: FieldPath) -> FieldPath:
    """Return a path up to the first map that is copied as a whole, without the keys of list items."""
    general = without_items(path)
    for length, step in enumerate(general, 1):
        if step in _MAPS:
            return general[:length]
    return general


def object_differences(expected: State, actual: State) -> Iterator[Difference]:
    """Yield the objects that a run lacks or has in excess, and the fields in which the other objects differ.

    An object that is terminating in either state is skipped, since `activity.terminating_objects` reports that.
    """
    for key in sorted(expected.keys | actual.keys | expected.deletions.keys() | actual.deletions.keys()):
        if key in actual.objects and expected.contents(key) == actual.contents(key):
            continue
        pairs = zip_longest(_versions(key, expected, actual), _versions(key, actual, expected))
        for number, (wanted, found) in enumerate(pairs):
            if _DELETION_TIMESTAMP in (wanted or ()) or _DELETION_TIMESTAMP in (found or ()):
                continue
            if found is None:
                yield Difference(DifferenceRule.MISSING, key, "exists only in a fresh install")
            elif wanted is None and number:
                yield Difference(DifferenceRule.EXTRA, key, "exists once more than in a fresh install")
            elif wanted is None:
                yield Difference(DifferenceRule.EXTRA, key, "exists, but not in a fresh install")
            else:
                yield from _field_differences(key, wanted, found)


def _versions(key: ObjectKey, state: State, other: State) -> list[Fields]:
    """Return the fields of each object that ``state`` has for a key. A key with a random name can have several.

    A snapshot has only the objects that its run has written. If this run has left an object of the setup alone, the
    object is taken from the ``other`` run, as it was before that run wrote it.
    """
    if key in state.objects or key in state.deletions:
        return state.fields(key)
    return other.original(key)


def _field_differences(key: ObjectKey, wanted: Fields, found: Fields) -> Iterator[Difference]:
    for path in changed_paths(wanted, found):
        expected = wanted.get(path)
        actual = found.get(path)
        detail = contrast(actual, expected)
        if key.group_kind == keys.SECRET and path[0] == "data":  # A short value could not be hidden later.
            detail = contrast(actual and "a hidden value", expected and "another hidden value")
        yield Difference(DifferenceRule.DIFFERENT, key, detail, path, expected, actual)


def merged_items(differences: Iterable[Difference], expected: State, actual: State) -> list[Difference]:
    """Return some differences, with those about the fields of one absent list item merged into a single difference.

    For example, a missing condition Ready is one difference, and not one each for its type, status and reason.
    """
    merged = []
    items: dict[tuple[ObjectKey | None, FieldPath], list[Difference]] = {}
    for difference in differences:
        lacking = actual if difference.actual is None else expected
        item = _absent_item(difference, lacking)
        if item:
            items.setdefault((difference.key, item), []).append(difference)
        else:
            merged.append(difference)
    for (_, item), members in items.items():
        fields = ", ".join(
            f"{format_path(member.path[len(item) :])}: {member.actual or member.expected}" for member in members
        )
        wanted = None if members[0].expected is None else f"{{{fields}}}"
        found = None if members[0].actual is None else f"{{{fields}}}"
        detail = contrast(found, wanted)
        merged.append(members[0]._replace(detail=detail, path=item, expected=wanted, actual=found))
    return merged


def _absent_item(difference: Difference, state: State) -> FieldPath | None:
    """Return the path of the outermost named list item that contains a difference's field and that ``state`` lacks.

    For ``status.conditions[Ready].reason``, that is ``status.conditions[Ready]`` if there is no such condition. Return
    None if the object in ``state`` has every item on the path.
    """
    if difference.rule is not DifferenceRule.DIFFERENT or difference.key is None or difference.key not in state.objects:
        return None
    fields = state.fields(difference.key)[0]
    for length, step in enumerate(difference.path, 1):
        item = difference.path[:length]
        if isinstance(step, Key) and not any(path.is_within(item) for path in fields):
            return item
    return None


def contrast(actual: str | None, expected: str | None) -> str:
    """Return the text "A, but B in a fresh install". Long values are cut to the part around their first difference."""
    pairs = zip(actual or "", expected or "", strict=False)
    same = sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], pairs))
    start = same - _MAX_VALUE_LENGTH // 4 if same > _MAX_VALUE_LENGTH // 2 else 0
    return f"{_excerpt(actual, start)}, but {_excerpt(expected, start)} in a fresh install"


def _excerpt(value: str | None, start: int) -> str:
    if value is None:
        return "unset"
    text = value[start : start + _MAX_VALUE_LENGTH]
    if start:
        text = f"…{text}"
    if len(value) > start + _MAX_VALUE_LENGTH:
        text += "…"
    return text


def recreated(actual: State, other: State, previous: State) -> Iterator[Difference]:
    """Yield the objects that exist in both ``actual`` and ``other``, but have been deleted more often in ``actual``.

    For a random name such as ``web-*``, a deletion may only have removed a surplus object. So one of the objects that
    the run had before the step, in ``previous``, must also be gone, and a new object must have appeared.
    """
    for key in sorted(actual.deletions - other.deletions):
        if key not in actual.objects or key not in other.objects:
            continue
        old = set(map(uid_of, previous.objects.get(key, ())))
        new = set(map(uid_of, actual.objects[key]))
        if not keys.is_pattern(key) or (old - new and new - old):
            yield Difference(DifferenceRule.RECREATED, key, "was deleted and created again")


def regenerated(before: State, after: State, now: float) -> Iterator[Difference]:
    """Yield the random values in Secrets that a step has replaced. ``now`` is the Unix time of the runs.

    A new password can lock an application out of its data. The exemption ``random-value`` hides that in a comparison of
    two runs, so this compares one run ``before`` and ``after`` the step. A value such as a connection string may
    change, as long as it keeps its random words.
    """
    for key, path in sorted_fields(after.masks.values):
        common = after.masks.values[key, path]
        old = before.value(key, path)
        new = after.value(key, path)
        if key.group_kind != keys.SECRET or path[0] != "data" or old is None or new is None:
            continue
        random_words = words(without_times(old, now)) - common
        if common:  # In a text with fixed parts, a short word is probably a setting that an edit has changed.
            random_words = frozenset(word for word in random_words if len(word) >= _MIN_RANDOM_LENGTH)
        if not random_words <= words(without_times(new, now)):
            yield Difference(DifferenceRule.REGENERATED, key, "has a new random value", path, old, new)


def inconsistencies(expected: State, actual: State, now: float) -> Iterator[Difference]:
    """Yield the fields that contain a copy of another field's random value in a fresh install, but not in this run.

    For example, a Secret has a password, and a ConfigMap has it in a URL. After a restart, the operator generates a
    second password for the ConfigMap alone. Each value may be random, but the two must agree. Short values and times
    are skipped, since they can be equal by chance. Two equal fields are reported once, and not once in each direction.
    """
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
            if not is_mutual and _has_copy(wanted_copy, wanted) and not _has_copy(found_copy, found):
                reported.add((key, path))
                detail = f"differs from {keys.describe(source[0])}: {format_path(source[1])}"
                yield Difference(DifferenceRule.INCONSISTENT, key, detail, path)


def _has_copy(value: str, original: str) -> bool:
    """Return whether the JSON ``value`` contains the JSON ``original``, as it is or in base64."""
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
            yield Difference(DifferenceRule.NOT_READY, key, f"ready pods: {ready}, but {wanted} in a fresh install")


def _ready_pods(state: State, key: ObjectKey) -> tuple[int, int]:
    """Return the number of ready and of desired pods of the workloads with a key."""
    workloads = state.objects[key]
    ready = sum(workload["status"].get("readyReplicas", 0) for workload in workloads)
    return ready, sum(workload["spec"]["replicas"] for workload in workloads)
