"""Compares the objects of two runs, disregarding what differs even between undisturbed runs."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from typing import Any, Final, NamedTuple

from crdkit.gocompat import json
from crdkit.meta.types import JsonObject

Path = tuple[str, ...]
Fields = dict[Path, str]
"""The scalars of an object, as JSON."""

_WORKLOAD_GROUPS: Final = ("apps/", "batch/")
_UNSTABLE_KINDS: Final = frozenset({"Event", "Lease", "IPAddress"})
_DERIVED_MARKERS: Final = ("endpoints.kubernetes.io/managed-by", "pv.kubernetes.io/provisioned-by")
_UNSTABLE_FIELDS: Final = re.compile(
    r"managedFields|resourceVersion|generation|observedGeneration|deployment\.kubernetes\.io/revision|.*/touch-dummy"
)
_UID: Final = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_PLACEHOLDERS: Final = {
    re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)?"): "<time>",
    re.compile(r"\b(?:10\.(?:0|96|244)|240\.\d+)\.\d+\.\d+\b(?!/)"): "<ip>",
    re.compile(r"kube-api-access-\w{5}"): "kube-api-access-*",
    re.compile(r'(?<="nodePort":)\d+'): '"<port>"',
}
_KOPF_ANNOTATIONS: Final = "metadata.annotations.kopf.zalando.org/"
_MAX_VALUE_LENGTH: Final = 120
_MIN_RANDOM_LENGTH: Final = 8
"""Shorter values may be equal by chance."""


class Snapshot(NamedTuple):
    """The objects of a run at one moment."""

    touched: Sequence[JsonObject]
    """Those that have been written since the setup."""
    untouched: Mapping[str, JsonObject]
    """The others, by their `label`."""
    deleted: Sequence[str]
    """The label of an object for each time that it has been deleted."""


class State(NamedTuple):
    """A `Snapshot` without timestamps, UIDs, random names and the objects that only follow from others."""

    objects: dict[str, Fields]
    untouched: Mapping[str, JsonObject]
    deletions: Counter[str]

    def get(self, name: str) -> Fields | None:
        """Return the fields of the object with a `label`, or None if it does not exist."""
        if name in self.objects or name not in self.untouched:
            return self.objects.get(name)
        return _normalize(self.untouched[name], {}, None)


class Difference(NamedTuple):
    """One way in which a run departs from the reference. ``detail`` may vary between runs with the same bug."""

    rule: str
    object: str
    field: str = ""
    detail: str = ""

    def __str__(self) -> str:
        return ": ".join(filter(None, (self.object, self.field, self.detail)))


def label(obj: JsonObject, name: str = "") -> str:
    """Return ``Kind namespace/name`` for an object, optionally with another name."""
    metadata = obj["metadata"]
    return f"{obj['kind']} " + f"{metadata.get('namespace', '')}/{name or metadata['name']}".lstrip("/")


def is_derived(obj: JsonObject) -> bool:
    """Return whether an object is not compared, because it varies or a built-in controller makes it from another."""
    metadata = obj["metadata"]
    owners = [owner for owner in metadata.get("ownerReferences", ()) if owner.get("controller")]
    return (
        (obj["kind"] in _UNSTABLE_KINDS and ("." not in obj["apiVersion"] or ".k8s.io/" in obj["apiVersion"]))
        or any(key in metadata.get(part, ()) for key in _DERIVED_MARKERS for part in ("labels", "annotations"))
        or (obj["kind"], metadata["name"]) == ("ConfigMap", "kube-root-ca.crt")
        or (obj["kind"] == "EndpointSlice" and any(owner["apiVersion"] == "v1" for owner in owners))
        or (
            obj["kind"] in ("Pod", "ReplicaSet", "ControllerRevision", "Job")
            and any(owner["apiVersion"].startswith(_WORKLOAD_GROUPS) for owner in owners)
        )
    )


@dataclass
class Masks:
    """The names and fields to disregard: those that the user ignores, and those that vary between undisturbed runs."""

    ignore: Sequence[str] = ()
    fixed_names: set[str] = field(default_factory=set)
    prefixes: set[str] = field(default_factory=set)
    """The beginnings of random names. They do not apply to ``fixed_names``."""
    values: set[tuple[str, Path]] = field(default_factory=set)
    """The fields that must exist but may have any value."""
    subtrees: set[tuple[str, Path]] = field(default_factory=set)
    """The fields that are disregarded with all their content."""

    def stable_name(self, name: str) -> str:
        """Return the name of an object, or a pattern such as ``web-*`` if the name is random."""
        prefixes = [] if name in self.fixed_names else [each for each in self.prefixes if name.startswith(each)]
        return f"{max(prefixes, key=len)}*" if prefixes else name

    def learn_names(self, runs: Sequence[set[str]]) -> None:
        """Find the random names, given the names of all objects that each undisturbed run has written."""
        self.fixed_names = set.intersection(*runs)
        candidates = [{_prefix(name, set.union(*runs) - run) for name in run - self.fixed_names} for run in runs]
        self.prefixes = set.intersection(*candidates) - {""}

    def learn_fields(self, states: Sequence[State]) -> None:
        """Find the fields that vary, given the state of each undisturbed run after the same step."""
        for name in {name for state in states for name in state.objects}:
            versions = [state.get(name) or {} for state in states]
            paths = Counter(path for fields in versions for path in fields)
            for path, count in paths.items():
                if count < len(versions):
                    self.subtrees.add((name, _varying_ancestor(path, versions)))
                elif len({fields[path] for fields in versions}) > 1:
                    self.values.add((name, path))

    def state(self, snapshot: Snapshot) -> State:
        """Normalize the objects of a run. Objects with the same random name are numbered."""
        names = {obj["metadata"]["name"]: self._name_of(obj) for obj in snapshot.touched}
        renames = {name: names[name] for name in sorted(names, key=len, reverse=True) if names[name] != name}
        uids = {obj["metadata"].get("uid", "") for obj in (*snapshot.touched, *snapshot.untouched.values())}
        alike: defaultdict[str, list[Fields]] = defaultdict(list)
        for obj in snapshot.touched:
            if not is_derived(obj) and not self.is_ignored(name := label(obj, self._name_of(obj))):
                fields = _normalize(obj, renames, uids)
                alike[name].append({path: fields[path] for path in fields if not self.is_ignored(name, path)})
        objects = {
            f"{name} ({index})" if index > 1 else name: fields
            for name, group in alike.items()
            for index, fields in enumerate(sorted(group, key=lambda fields: sorted(fields.items())), 1)
        }
        return State(objects, snapshot.untouched, Counter(snapshot.deleted))

    def differences(self, expected: State, actual: State) -> list[Difference]:
        """Return the missing, extra, different and recreated objects of a run."""
        found = []
        for name in sorted({*expected.objects, *actual.objects, *expected.deletions, *actual.deletions}):
            wanted, got = expected.get(name), actual.get(name)
            if self.is_ignored(name) or (wanted is None and got is None):
                continue
            if got is None:
                found.append(Difference("missing", name, detail="is missing"))
            elif wanted is None and ("metadata", "deletionTimestamp") in got:
                finalizers = got.get(("metadata", "finalizers"), "")
                found.append(Difference("stuck-finalizer", name, detail=f"is stuck on the finalizers {finalizers}"))
            elif wanted is None:
                found.append(Difference("extra", name, detail="should not exist"))
            else:
                found += self._field_differences(name, wanted, got)
                if actual.deletions[name] > expected.deletions[name]:
                    found.append(Difference("recreated", name, detail="was deleted and created again"))
        # kopf's annotations show that a handler has not finished. Any other difference says more.
        return [each for each in found if not each.field.startswith(_KOPF_ANNOTATIONS)] or found

    def inconsistencies(self, history: Sequence[tuple[State, State]]) -> list[Difference]:
        """Return the random values that should be equal but are not, given the expected and actual state per step.

        A password may be anything, but its copies must agree, and a Secret must keep it from step to step.
        """
        found, first = [], dict[str, tuple[str, str]]()
        for index, (expected, actual) in enumerate(history, 1):
            for name, path in sorted(self.values):
                wanted, got = ((state.get(name) or {}).get(path, "") for state in (expected, actual))
                is_current = index == len(history)
                if got and len(wanted) >= _MIN_RANDOM_LENGTH and (is_current or name.startswith("Secret ")):
                    place = f"{name}: {format_path(path)}" + ("" if is_current else " in an earlier step")
                    value, other = first.setdefault(wanted, (got, place))
                    if is_current and got != value:
                        found.append(Difference("inconsistent", name, format_path(path), f"differs from {other}"))
        return found

    def _field_differences(self, name: str, wanted: Fields, got: Fields) -> Iterator[Difference]:
        for path in sorted(wanted.keys() | got.keys()):
            old, new = wanted.get(path), got.get(path)
            if old == new or (old and new and (name, path) in self.values) or self.is_ignored(name, path):
                continue
            if not any((name, path[: length + 1]) in self.subtrees for length in range(len(path))):
                yield Difference("different", name, format_path(path), f"{_shorten(new)}, expected {_shorten(old)}")

    def _name_of(self, obj: JsonObject) -> str:
        name, prefix = obj["metadata"]["name"], obj["metadata"].get("generateName")
        is_generated = prefix and len(name) == len(prefix[:58]) + 5 and name not in self.fixed_names
        return f"{prefix}*" if is_generated else self.stable_name(name)

    def is_ignored(self, name: str, path: Path = ()) -> bool:
        """Return whether the user ignores the object with a `label`, or one of its fields."""
        for pattern in self.ignore:
            objects, _, fields = pattern.replace("[", "[[]").partition(": ")
            if any(fnmatchcase(each, objects) for each in (name, name.partition(" ")[0])) and (
                not fields or any(fnmatchcase(format_path(path[: end + 1]), fields) for end in range(len(path)))
            ):
                return True
        return False


def format_path(path: Path) -> str:
    """Return the path of a field in the form ``status.conditions[Ready].reason``."""
    return ".".join(path).replace(".[", "[")


def _prefix(name: str, others: Iterable[str]) -> str:
    """Return the longest beginning of a random name that ends in a separator and also begins another run's name."""
    beginnings = (name[: match.end()] for match in reversed(list(re.finditer(r"[-.]", name))))
    return next((each for each in beginnings if any(other.startswith(each) for other in others)), "")


def _varying_ancestor(path: Path, versions: Sequence[Fields]) -> Path:
    """Return the map with random keys that contains a field which only some runs have, or else the field itself."""
    for length in range(1, len(path)):
        keys = [
            {each[length] for each in fields if each[:length] == path[:length] and each[length:]} for fields in versions
        ]
        counts = Counter(key for own in keys for key in own)
        if counts[path[length]] == 1 and all(any(counts[key] == 1 for key in own) for own in keys):
            return path[:length]
    return path


def _normalize(obj: JsonObject, renames: Mapping[str, str], uids: set[str] | None) -> Fields:
    if obj["apiVersion"].startswith(_WORKLOAD_GROUPS) or obj["kind"] in ("Node", "CustomResourceDefinition"):
        obj = obj | {"status": None}
    elif obj["kind"] == "Pod":
        obj = obj | {"status": {"phase": obj.get("status", {}).get("phase")}}
    text = json.encode(obj).decode()
    for name, pattern in renames.items():
        text = text.replace(name, pattern)
    text = _UID.sub(lambda match: "<uid>" if uids is None or match[0] in uids else "<unknown uid>", text)
    for expression, placeholder in _PLACEHOLDERS.items():
        text = expression.sub(placeholder, text)
    return dict(_flatten(json.decode(text.encode()), ()))


def _flatten(value: Any, path: Path) -> Iterator[tuple[Path, str]]:
    if isinstance(value, dict):
        for key, item in value.items():
            if not _UNSTABLE_FIELDS.fullmatch(key) and (*path, key) != ("status", "kopf"):
                yield from _flatten(item, (*path, key))
    elif isinstance(value, list) and not all(isinstance(item, str) for item in value):
        for key, item in zip(_list_keys(value), value, strict=True):
            yield from _flatten(item, (*path, f"[{key}]"))
    elif value is not None and value != []:
        yield path, json.encode(sorted(value) if isinstance(value, list) else value).decode()


def _list_keys(items: list[Any]) -> Sequence[object]:
    """Return what identifies each item of a list whatever the order: its name or type, or failing that its index."""
    for key in ("name", "type"):
        keys = [item.get(key) if isinstance(item, dict) else None for item in items]
        if all(isinstance(each, str) for each in keys) and len(set(keys)) == len(keys):
            return keys
    return range(len(items))


def _shorten(value: str | None) -> str:
    return "unset" if value is None else value if len(value) <= _MAX_VALUE_LENGTH else f"{value[:_MAX_VALUE_LENGTH]}…"
