"""Reduces the objects of a run to their fields, without what differs even between undisturbed runs."""

from __future__ import annotations

import re
import time
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from itertools import zip_longest
from typing import Any, Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.objects import LEADER_ANNOTATION, annotations_of

Path = tuple[str, ...]
Fields = dict[Path, str]
"""The scalars of an object, as JSON."""

_KOPF_PROGRESS: Final = r"\"success\":false,\"failure\":false"
_WORKLOAD_GROUPS: Final = ("apps/", "batch/")
_CONTROLLED_KINDS: Final = ("Node", "CustomResourceDefinition", "PodDisruptionBudget")
_DERIVED_MARKERS: Final = ("endpoints.kubernetes.io/managed-by", "pv.kubernetes.io/provisioned-by")
_BOOKKEEPING: Final = {
    *(("metadata", name) for name in ("managedFields", "resourceVersion", "generation", "creationTimestamp", "uid")),
    ("metadata", "annotations", "deployment.kubernetes.io/revision"),
    ("status", "kopf", "dummy"),
}
_ORDERED_LISTS: Final = ("args", "command", "initContainers")
_IDENTIFIER: Final = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|\b\d{1,3}(?:\.\d{1,3}){3}\b")
_DATE: Final = re.compile(
    r"\b(\d{4})-?(\d\d)-?(\d\d)[T _-]?\d\d[:-]?\d\d(?:[:-]?\d\d)?(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)?(?!\d)"
)
_UNIX_TIME: Final = re.compile(r"(?<![\d.])(\d{10})(?:\d{3}){0,3}(?:\.\d+)?(?!\d)")
_TOKEN_VOLUME: Final = re.compile(r"kube-api-access-\w{5}")
_PRESENCE_ONLY: Final = re.compile(r"<(time|port|version)>")
_DAY: Final = 86400


class Snapshot(NamedTuple):
    """The objects of a run at one moment."""

    objects: Sequence[JsonObject]
    compared: Collection[str]
    """The `label` of each object that the operator has written, or that has changed and `is_derived` from no other."""
    deleted: Sequence[JsonObject] = ()
    """Such an object for each time that it has been deleted."""
    identifiers: Mapping[str, str] = {}
    """A placeholder for each UID and IP address that the cluster has assigned."""
    with_status: Collection[str] = ()
    """The labels of the objects whose status the operator has written."""


def label(obj: JsonObject, name: str = "") -> str:
    """Return ``Kind namespace/name`` for an object, optionally with another name."""
    metadata = obj["metadata"]
    return f"{obj['kind']} " + f"{metadata.get('namespace', '')}/{name or metadata['name']}".lstrip("/")


def is_event_or_lock(obj: JsonObject) -> bool:
    """Return whether an object is an Event, a Lease, or the ConfigMap or Endpoints of an older leader election."""
    is_built_in = "." not in obj["apiVersion"] or ".k8s.io/" in obj["apiVersion"]
    return (is_built_in and obj["kind"] in ("Event", "Lease")) or LEADER_ANNOTATION in annotations_of(obj)


def is_derived(obj: JsonObject) -> bool:
    """Return whether a built-in controller makes an object from another."""
    metadata = obj["metadata"]
    owners = [owner for owner in metadata.get("ownerReferences", ()) if owner.get("controller")]
    return (
        (obj["kind"], obj["apiVersion"].partition("/")[0]) == ("IPAddress", "networking.k8s.io")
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
    copies: dict[str, str] = field(default_factory=dict)
    """The namespaces that have a copy of the samples, each with the samples' own."""

    def original(self, name: str) -> str:
        """Return the `label` of an object, or that of its original if it is in a copy of a namespace."""
        kind, _, place = name.partition(" ")
        namespace, slash, rest = place.partition("/")
        return f"{kind} {self.copies.get(namespace, namespace)}{slash}{rest}"

    def stable_name(self, name: str) -> str:
        """Return the name of an object, or a pattern such as ``web-*`` if the name is random."""
        prefixes = [] if name in self.fixed_names else [each for each in self.prefixes if name.startswith(each)]
        return f"{max(prefixes, key=len)}*" if prefixes else name

    def name_of(self, obj: JsonObject) -> str:
        """Return the `stable_name` of an object, which may also have a generateName."""
        name, prefix = obj["metadata"]["name"], obj["metadata"].get("generateName")
        is_generated = prefix and len(name) == len(prefix[:58]) + 5 and name not in self.fixed_names
        return f"{prefix}*" if is_generated else self.stable_name(name)

    def learn_names(self, runs: Sequence[set[str]]) -> None:
        """Find the random names, given the names of all objects that each undisturbed run has written."""
        self.fixed_names = set.intersection(*runs)
        candidates = [{_prefix(name, set.union(*runs) - run) for name in run - self.fixed_names} for run in runs]
        self.prefixes = set.intersection(*candidates) - {""}

    def learn_fields(self, states: Sequence[State]) -> None:
        """Find the fields that vary, given the state of each undisturbed run after the same step."""
        for name in {name for state in states for name in state.names}:
            for versions in zip_longest(*(state.group(name) for state in states), fillvalue=Fields()):
                for path, count in Counter(path for fields in versions for path in fields).items():
                    if count < len(versions):
                        self.subtrees.add((name, _varying_ancestor(path, versions)))
                    elif len({fields[path] for fields in versions}) > 1:
                        self.values.add((name, path))

    def is_ignored(self, name: str, path: Path = ()) -> bool:
        """Return whether the user ignores the object with a `label`, or one of its fields."""
        for pattern in self.ignore:
            objects, _, fields = pattern.replace("[", "[[]").partition(": ")
            if any(fnmatchcase(each, objects) for each in (self.original(name), name.partition(" ")[0])) and (
                not fields or any(fnmatchcase(format_path(path[: end + 1]), fields) for end in range(len(path)))
            ):
                return True
        return False


class State:
    """A `Snapshot` with placeholders for times, UIDs and addresses. Objects with the same random name form a group."""

    def __init__(self, snapshot: Snapshot, masks: Masks) -> None:
        self.masks, self._snapshot = masks, snapshot
        self.objects: defaultdict[str, list[JsonObject]] = defaultdict(list)
        self.names: set[str] = set()
        """The labels of the groups that the run has made worth comparing."""
        self.deletions = Counter(masks.original(label(obj)) for obj in snapshot.deleted)
        self._groups: dict[str, list[Fields]] = {}
        renames = {}
        for obj in snapshot.objects:
            name, is_compared = obj["metadata"]["name"], label(obj) in snapshot.compared
            stable = masks.name_of(obj) if is_compared or is_derived(obj) else name
            if not masks.is_ignored(key := masks.original(label(obj, stable))):
                self.objects[key].append(obj)
                self.names.update([key] if is_compared else ())
            if stable != name:
                renames[name] = stable
        longest_first = sorted(renames, key=len, reverse=True)
        self._renames = [(self._without_identifiers(name), renames[name]) for name in longest_first]

    def group(self, name: str) -> list[Fields]:
        """Return the fields of each object with a label. There is at most one unless the name is random."""
        if name not in self._groups:
            group = [self._fields(name, obj) for obj in self.objects.get(name, ())]
            self._groups[name] = sorted(group, key=lambda fields: self._order(name, fields))
        return self._groups[name]

    def get(self, name: str) -> Fields:
        """Return the fields of the first object with a label, or nothing if there is none."""
        return next(iter(self.group(name)), {})

    def presence_only(self) -> Iterator[str]:
        """Yield the fields in which a time, a node port or a resourceVersion has been replaced by a placeholder."""
        for name in self.names:
            yield from (
                f"{name}: {format_path(path)}" for path, it in self.get(name).items() if _PRESENCE_ONLY.search(it)
            )

    def unfinished(self) -> list[str]:
        """Return a line for each object that is being deleted, or for which a kopf handler has yet to succeed."""
        lines = []
        for name in sorted(self.names):
            for fields in self.group(name):
                if ("metadata", "deletionTimestamp") in fields:
                    lines.append(f"{name} is still terminating, with the finalizers {finalizers(fields)}")
                handlers = [path[-1] for path, value in fields.items() if _KOPF_PROGRESS in value]
                lines += [f"the kopf handler {each} has not finished for {name}" for each in handlers]
        return lines

    def _without_identifiers(self, text: str) -> str:
        """Replace the UIDs and addresses in a text with their placeholders."""
        return _IDENTIFIER.sub(lambda match: self._snapshot.identifiers.get(match[0], match[0]), text)

    def _order(self, name: str, fields: Fields) -> list[tuple[Path, str]]:
        return sorted(item for item in fields.items() if (name, item[0]) not in self.masks.values)

    def _fields(self, name: str, obj: JsonObject) -> Fields:
        if label(obj) not in self._snapshot.with_status:  # Otherwise only built-in controllers have written it.
            if obj["apiVersion"].startswith(_WORKLOAD_GROUPS) or obj["kind"] in _CONTROLLED_KINDS:
                obj = obj | {"status": None}
            elif obj["kind"] == "Pod":
                obj = obj | {"status": {"phase": obj.get("status", {}).get("phase")}}
        # Identifiers come first, because a short name such as "a-3" can be part of a UID by chance.
        text = self._without_identifiers(json.encode(obj).decode())
        for old, new in self._renames:
            text = text.replace(old, new)
        text = _TOKEN_VOLUME.sub("kube-api-access-*", text)
        generation, is_ignored = obj["metadata"].get("generation"), self.masks.is_ignored
        fields = _flatten(json.decode(text.encode()), ())
        return {path: _masked(path, value, generation) for path, value in fields if not is_ignored(name, path)}


def format_path(path: Path) -> str:
    """Return the path of a field in the form ``status.conditions[Ready].reason``."""
    return ".".join(path).replace(".[", "[")


def finalizers(fields: Fields) -> str:
    """Return the finalizers of an object, as JSON."""
    return fields.get(("metadata", "finalizers"), "[]")


def _masked(path: Path, value: str, generation: int | None) -> str:
    """Return a field's value, with a placeholder for whatever depends on when and how often the object was written."""
    key = path[-1].lower()
    is_own = path[:-1] == ("status",) or path[:2] == ("status", "conditions")
    if key == "observedgeneration" and is_own and value.isdecimal() and generation:
        return '"<current generation>"' if int(value) >= generation else '"<old generation>"'
    if key in ("nodeport", "healthchecknodeport"):
        return '"<port>"'
    if key.endswith("resourceversion"):
        return '"<version>"'
    now = time.time()
    yesterday = time.strftime("%Y%m%d", time.gmtime(now - _DAY))
    value = _DATE.sub(lambda it: "<time>" if yesterday <= "".join(it.groups()) < "22" else it[0], value)
    return _UNIX_TIME.sub(lambda it: "<time>" if abs(int(it[1]) - now) < _DAY else it[0], value)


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


def _flatten(value: Any, path: Path) -> Iterator[tuple[Path, str]]:
    if path in _BOOKKEEPING or value is None or value == [] or (path and path[-1].endswith("/touch-dummy")):
        return
    if value == {} and path[-1].endswith(("]", "elector")):  # These mean "everything", unlike an absent one.
        yield path, "{}"
    elif isinstance(value, dict):
        for key, item in value.items():
            yield from _flatten(item, (*path, key))
    elif isinstance(value, list) and not all(isinstance(item, str) for item in value):
        keys = range(len(value)) if path[-1] in _ORDERED_LISTS else _list_keys(value)
        for key, item in zip(keys, value, strict=True):
            yield from _flatten(item, (*path, f"[{key}]"))
    else:
        is_set = isinstance(value, list) and path[-1] not in _ORDERED_LISTS
        yield path, json.encode(sorted(value) if is_set else value).decode()


def _list_keys(items: list[Any]) -> Sequence[object]:
    """Return what identifies each item of a list whatever the order: its name or type, or failing that its index."""
    for key in ("name", "type"):
        keys = [item.get(key) if isinstance(item, dict) else None for item in items]
        if all(isinstance(each, str) for each in keys) and len(set(keys)) == len(keys):
            return keys
    return range(len(items))
