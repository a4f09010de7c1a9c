"""The comparison that every kind of history ends with: the objects must be as a fresh install leaves them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby, zip_longest
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.values import string_at
from crdkit.explore.state import Fields, Path, State, finalizers, format_path

_KEPT_KINDS: Final = (
    "Secret ",
    "PersistentVolumeClaim ",
    "PersistentVolume ",
    "Job ",
    "Certificate ",
    "Issuer ",
    "ControllerRevision ",
)
"""Operators often keep these on purpose, since they hold data or record work that has been done."""
_SUMMARY: Final = re.compile(r"status\.(phase|state|conditions\[(Ready|Available)\]\.\w+)")
_HEALTHY: Final = re.compile('(?i)"(true|ready|running|healthy|available|active|succe)')
_OUTCOME: Final = re.compile("(?i)ready|available|reconcil|sync|accept|valid")
_FROM_THE_START: Final = re.compile(r"(?i)^status.*(creat|initial|original)|^metadata\.ownerReferences.*apiVersion$")
_PASSWORD: Final = re.compile("(?i)pass(word|wd)?$")
_COMPLAINT: Final = re.compile(
    "(?i)(?<!without )(?<!no )error|fail(?!over)|invalid|reject|immutable|unsupported|not (allow|support)|cannot|forbid"
)
_HISTORY: Final = re.compile("(?i)conditions|last|history|count")
_MAX_VALUE_LENGTH: Final = 120
_MIN_RANDOM_LENGTH: Final = 8
"""Shorter values may be equal by chance."""


class Difference(NamedTuple):
    """One way in which a run departs from a fresh install. ``detail`` may vary between runs with the same bug."""

    rule: str
    object: str
    path: Path = ()
    detail: str = ""
    expected: str | None = None
    actual: str | None = None
    """The values of a field."""
    is_minor: bool = False
    """Whether the difference is listed, but is no finding."""

    @property
    def key(self) -> tuple[str, str, Path]:
        """The parts that are the same in each run with the bug."""
        return self.rule, self.object, self.path

    def __str__(self) -> str:
        return ": ".join(filter(None, (self.object, format_path(self.path), self.detail)))


def differences(expected: State, actual: State) -> list[Difference]:
    """Return the missing, extra, different and recreated objects of a run."""
    found: list[Difference] = []
    for name in sorted({*expected.names, *actual.names, *expected.deletions, *actual.deletions}):
        for number, (wanted, got) in enumerate(zip_longest(expected.group(name), actual.group(name)), 1):
            shown = f"{name} ({number})" if number > 1 else name
            if got is None:
                found.append(Difference("missing", shown, detail="is missing"))
            elif wanted is None and ("metadata", "deletionTimestamp") in got:
                found.append(
                    Difference("stuck-finalizer", shown, detail=f"is stuck on the finalizers {finalizers(got)}")
                )
            elif wanted is None:
                found.append(Difference("extra", shown, detail="should not exist"))
            else:
                found += (each._replace(object=shown) for each in _field_differences(name, wanted, got, expected))
                if actual.deletions[name] > expected.deletions[name]:
                    found.append(Difference("recreated", name, detail="was deleted and created again"))
    # kopf's records show that a handler has not finished. Any other difference says more.
    return [each for each in found if not any(part.startswith("kopf") for part in each.path)] or found


def differences_after_change(expected: State, actual: State, before: State, previous: State) -> list[Difference]:
    """Return the differences after an edit, an upgrade or a deletion.

    ``before`` is a fresh install of what preceded the change, and ``previous`` the state of the same run before it.
    Such a history may leave traces, which are minor: a status, label or annotation with a value that no fresh install
    has, leftovers with data, and objects without data that were created again.
    """
    found = [each for each in differences(expected, actual) if each.rule != "recreated"]
    found += [*inconsistencies([(expected, actual)]), *_replacements(previous, actual)]
    rollouts = list(_rollouts(expected, actual))
    # A rollout that Kubernetes itself cannot finish shows in the status of the custom resource too.
    is_stalled = any(each.is_minor for each in rollouts)
    # The claim templates of a StatefulSet are immutable, so an operator may resize only the claims.
    are_claims_right = not any(it.object.startswith("PersistentVolumeClaim ") and it.path for it in found)

    def is_minor(it: Difference) -> bool:
        is_size = "volumeClaimTemplates" in it.path and it.path[-1] == "storage" and bool(it.actual and it.expected)
        return _is_trace(it, before) or (is_stalled and it.path[:1] == ("status",)) or (are_claims_right and is_size)

    return rollouts + [each._replace(is_minor=each.is_minor or is_minor(each)) for each in found]


def _is_trace(difference: Difference, before: State) -> bool:
    name, path, actual = difference.object.partition(" (")[0], difference.path, difference.actual
    if difference.rule == "replaced":
        return not (name.startswith("PersistentVolumeClaim ") or _PASSWORD.search("".join(path)))
    if difference.rule != "different":
        return difference.rule == "extra" and name.startswith(_KEPT_KINDS)
    is_summary = _SUMMARY.fullmatch(format_path(path))
    if "<old " in (actual or "") and difference.expected:
        return "conditions" in path and not is_summary
    if path[0] == "status" and _is_broken(path, difference.expected or "", actual or ""):
        return False
    if name.startswith("Job ") or _FROM_THE_START.search(format_path(path)):
        return True
    is_new = actual != before.get(name).get(path)
    if path[0] == "status":  # Some operators keep their conditions as a log.
        return is_new or difference.expected is None or (actual is None and "conditions" in path)
    return is_new and actual is not None and path[-3:-1] in (("metadata", "annotations"), ("metadata", "labels"))


def _is_broken(path: Path, expected: str, actual: str) -> bool:
    """Return whether a field of a status reports a problem that a fresh install does not have."""
    field = format_path(path)
    if _SUMMARY.fullmatch(field) and path[-1] in ("phase", "state", "status") and _HEALTHY.match(expected):
        return not _HEALTHY.match(actual)
    if _OUTCOME.search(field) and (expected, actual) in (("true", "false"), ('"True"', '"False"')):
        return True
    old, new = (complaint({}, {path: it} if it else {}, any_condition=False) for it in (expected, actual))
    return bool(new and not old and not _HISTORY.search(field))


def _replacements(previous: State, actual: State) -> Iterator[Difference]:
    """Yield the objects that were deleted and created again, and the random values of Secrets that have changed."""
    for name in sorted(actual.deletions - previous.deletions):
        if previous.group(name) and actual.group(name) and not name.startswith("Pod "):
            yield Difference("replaced", name, detail="was deleted and created again")
    for name, path in sorted(actual.masks.values):
        old, new = previous.get(name).get(path), actual.get(name).get(path)
        if name.startswith("Secret ") and old and new and old != new:
            yield Difference("replaced", name, path, "was generated again")


def major(found: Iterable[Difference]) -> list[Difference]:
    """Return the differences that are not minor."""
    return [each for each in found if not each.is_minor]


def notes(found: Sequence[Difference]) -> list[str]:
    """Return a line for each object with minor differences."""
    groups = [list(own) for _, own in groupby((it for it in found if it.is_minor), lambda it: it.object)]
    return [f"{first}, and {len(more)} more" if more else str(first) for first, *more in groups]


def complaint(before: Fields, after: Fields, *, any_condition: bool) -> str:
    """Return a field of a status that has begun to report a problem, or optionally an outcome that is now False."""
    for path, value in after.items():
        if path[0] == "status" and path[-1] != "type" and value not in (before.get(path), '""', "0", "false"):
            is_named = _COMPLAINT.search(format_path(path)) and (value == '"True"' or "conditions" not in path)
            is_off = (
                any_condition
                and _OUTCOME.search(format_path(path))
                and (before.get(path), value) == ('"True"', '"False"')
            )
            if is_named or is_off or _COMPLAINT.search(value):
                return f"{format_path(path)}: {value[:200]}"
    return ""


def ready_pods(state: State) -> dict[str, tuple[int, int]]:
    """Return the number of ready and of desired pods for each Deployment and StatefulSet."""
    return {
        name: (sum(it["status"].get("readyReplicas", 0) for it in group), sum(it["spec"]["replicas"] for it in group))
        for name, group in state.objects.items()
        if name in state.names and group[0]["apiVersion"] == "apps/v1" and "replicas" in group[0].get("spec", ())
    }


def _rollouts(expected: State, actual: State) -> Iterator[Difference]:
    """Yield the workloads that lack ready pods. With the strategy OnDelete, the operator must replace the pods."""
    wanted = ready_pods(expected)
    for name, (ready, desired) in ready_pods(actual).items():
        if name in wanted and ready < wanted[name][0] and desired == wanted[name][1]:
            is_minor = string_at(actual.objects[name][0], "spec", "updateStrategy", "type") != "OnDelete"
            yield Difference(
                "not-ready", name, (), f"ready pods: {ready}, expected {wanted[name][0]}", is_minor=is_minor
            )


def inconsistencies(steps: Sequence[tuple[State, State]]) -> list[Difference]:
    """Return the random values that should be equal but are not, given the expected and actual state per step.

    A password may be anything, but its copies must agree, and a Secret must keep it from step to step.
    """
    found, first = [], dict[str, tuple[str, str]]()
    for index, (expected, actual) in enumerate(steps, 1):
        for name, path in sorted(expected.masks.values):
            wanted, got = (state.get(name).get(path, "") for state in (expected, actual))
            is_current, is_single = index == len(steps), len(actual.group(name)) == 1
            if got and is_single and len(wanted) >= _MIN_RANDOM_LENGTH and (is_current or name.startswith("Secret ")):
                place = f"{name}: {format_path(path)}" + ("" if is_current else " in an earlier step")
                value, other = first.setdefault(wanted, (got, place))
                if is_current and got != value:
                    found.append(Difference("inconsistent", name, path, f"differs from {other}"))
    return found


def _field_differences(name: str, wanted: Fields, got: Fields, state: State) -> Iterator[Difference]:
    masks = state.masks
    for path in sorted(wanted.keys() | got.keys()):
        old, new = wanted.get(path), got.get(path)
        if old == new or (old and new and (name, path) in masks.values):
            continue
        if not any((name, path[: length + 1]) in masks.subtrees for length in range(len(path))):
            # A varying label or annotation of the object itself is the operator's bookkeeping.
            is_minor = (name, path) in masks.values and path[0] == "metadata"
            yield Difference("different", name, path, _contrast(new, old), old, new, is_minor)


def _contrast(actual: str | None, expected: str | None) -> str:
    """Return both values of a field. Of long ones, it shows the part in which they first differ."""
    same = next(
        (index for index, pair in enumerate(zip(actual or "", expected or "", strict=False)) if len({*pair}) > 1), 0
    )
    start = same - _MAX_VALUE_LENGTH // 4 if same > _MAX_VALUE_LENGTH // 2 else 0
    end = start + _MAX_VALUE_LENGTH
    texts = [
        "unset" if it is None else "…" * bool(start) + it[start:end] + "…" * bool(it[end:]) for it in (actual, expected)
    ]
    return ", expected ".join(texts)
