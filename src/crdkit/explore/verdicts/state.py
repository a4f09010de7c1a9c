"""`State`, the objects of a snapshot in a form that two runs can share, and `Masks`, which says what is random.

Two correct runs never have identical objects: UIDs, addresses, generated names and passwords differ. `Masks` learns
from several reference runs which names and fields vary. `State` replaces UIDs, addresses and random names by
placeholders. It leaves random values as they are, for the exemption ``random-value`` to deal with.

The *stable key* of an object has a pattern in place of a random name, as in ``web-*`` for ``web-x7k2p``.
"""

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import field
from functools import cached_property
from itertools import takewhile, zip_longest
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import FieldPath, format_path
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of, items_at, value_at
from crdkit.checkers.manifests.parse.identity import GroupKind, ObjectKey
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.fields import IDENTIFIER, Fields, flatten, without_bookkeeping
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.transcript import OUTDATED, Snapshot, StepTranscript, Transcript, requests_in
from crdkit.simulation.objects import controller_of, uid_of

CURRENT_GENERATION: Final = "<current generation>"
OLD_GENERATION: Final = f"{OUTDATED}generation>"
_WITH_CONTROLLER: Final = (GroupKind("", "Node"), keys.CRD, GroupKind("policy", "PodDisruptionBudget"))
"""The kinds, besides workloads, whose status is not compared unless the operator has written it.

A built-in controller writes that status, so it shows timing and not the operator's work. An example is the
``currentHealthy`` of a PodDisruptionBudget, which follows the pods.
"""
_TOKEN_VOLUME: Final = re.compile(r"kube-api-access-\w{5}")
"""The volume with a random name that admission adds to a pod for its ServiceAccount's token."""
_SEPARATOR: Final = re.compile(r'\\[nt"]|[\s,;&@"]')
"""The separators of words in a JSON string: white space, also if it is escaped, quotes, and ``,;&@``.

These split a configuration file or a URL so that a random part is a word of its own. In ``user=app&password=x7k2``,
only the second word is random, and a change of the first is still found. ``=``, ``/`` and ``+`` do not separate, since
they occur in base64.
"""
_PEM_CONTENT: Final = re.compile(r"(-----BEGIN [A-Z0-9 ]{1,40}+-----)([0-9A-Za-z+/\\ ]++[=\\nr ]*+)(?=-----END)")
"""The first line of a PEM block, and its base64 content, which may be indented or have escaped line breaks."""
_KOPF_PROGRESS: Final = ('"success":', '"failure":')
"""The keys of the record that kopf keeps about each handler of an object until all have finished."""
_YEAR: Final = re.compile(r"(?<=[-.])20\d\d")
"""A year in a name, as in ``backup-2027-01-15``. `_shared_prefix` takes the name as random from there on."""
_GENERATED_LENGTH: Final = 5
"""The number of random characters that the server appends to a generateName."""


@record
class Masks:
    """The names and fields that vary between runs with the same input."""

    fixed_names: frozenset[str] = frozenset()
    """The names that every run has."""
    prefixes: frozenset[str] = frozenset()
    """The beginnings of random names. They do not apply to ``fixed_names``."""
    values: Mapping[tuple[ObjectKey, FieldPath], frozenset[str]] = field(default_factory=dict)
    """The fields that exist in every run but vary in their value, each with the `words` that all its values share."""
    subtrees: frozenset[tuple[ObjectKey, FieldPath]] = frozenset()
    """The fields that do not always exist, and the maps with random keys."""

    def stable_name(self, name: str) -> str:
        """Return the name of an object, or a pattern such as ``web-*`` if the name is random."""
        prefixes = [prefix for prefix in self.prefixes if name.startswith(prefix)]
        if name in self.fixed_names or not prefixes:
            return name
        return f"{max(prefixes, key=len)}*"

    def stable_key(self, obj: JsonObject) -> ObjectKey:
        """Return the key of an object with its `stable_name`. The object may also have a generateName."""
        key = key_of(obj)
        prefix = obj["metadata"].get("generateName", "")
        is_generated = len(key.name) == len(prefix[: keys.MAX_GENERATED_PREFIX]) + _GENERATED_LENGTH
        if prefix and is_generated and key.name not in self.fixed_names:
            return key._replace(name=f"{prefix}*")
        return key._replace(name=self.stable_name(key.name))

    def with_names(self, runs: Sequence[set[str]]) -> Masks:
        """Return masks that also know the random names, given the names of the objects that each run has written.

        If one run has ``job-a1`` and the other has ``job-b2``, then ``job-`` is a prefix of random names. A prefix
        counts only if every run has such a name, so that an object which one run merely lacks is not taken for random.
        """
        fixed = set.intersection(*runs)
        everything = set.union(*runs)
        candidates = [{_shared_prefix(name, everything - run) for name in run - fixed} for run in runs]
        prefixes = set.intersection(*candidates) - {""}
        return Masks(self.fixed_names | fixed, self.prefixes | prefixes, self.values, self.subtrees)

    def with_fields(self, snapshots: Sequence[Snapshot]) -> Masks:
        """Return masks that also know the fields that vary, given each run's snapshot after the same step."""
        states = [State(snapshot, self) for snapshot in snapshots]
        values = dict(self.values)
        subtrees = set(self.subtrees)
        for key in set.intersection(*(state.keys for state in states)):
            for versions in zip_longest(*(state.fields(key) for state in states), fillvalue=Fields()):
                for path, count in Counter(path for fields in versions for path in fields).items():
                    if count < len(versions):
                        subtrees.add((key, _varying_ancestor(path, versions)))
                    elif len({fields[path] for fields in versions}) > 1:
                        common = frozenset.intersection(*(words(fields[path]) for fields in versions))
                        values[key, path] = values.get((key, path), frozenset()) | common
        return Masks(self.fixed_names, self.prefixes, values, frozenset(subtrees))


class State:
    """The objects of a snapshot by their stable keys. Several objects share a key if their names are random.

    In `contents` and `fields`, a UID or an address is replaced by the kind of object that has it, a random name by its
    pattern, and an ``observedGeneration`` by whether it is current. So two runs can have equal objects.
    """

    def __init__(self, snapshot: Snapshot, masks: Masks) -> None:
        self.snapshot = snapshot
        self.masks = masks
        self.objects: dict[ObjectKey, list[JsonObject]] = {}
        self.keys: set[ObjectKey] = set()
        """The stable keys of the objects that are compared. `objects` also has derived ones, such as ReplicaSets."""
        self.deletions = Counter(map(masks.stable_key, snapshot.deleted))
        self._contents: dict[ObjectKey, list[JsonObject]] = {}
        self._fields: dict[ObjectKey, list[Fields]] = {}
        renames = {}
        for obj in snapshot.objects:
            key = key_of(obj)
            stable = masks.stable_key(obj)
            self.objects.setdefault(stable, []).append(obj)
            if key in snapshot.compared:
                self.keys.add(stable)
            if stable != key:
                renames[self._without_identifiers(key.name)] = stable.name
        self._renames = sorted(renames.items(), key=lambda rename: -len(rename[0]))

    def of_kind(self, kind: GroupKind) -> list[JsonObject]:
        """Return all objects of a kind, including those that are not compared."""
        return [obj for key, objects in self.objects.items() if key.group_kind == kind for obj in objects]

    def counts(self) -> Counter[GroupKind]:
        """Return the number of compared objects of each kind.

        If a history renames the samples, its objects cannot be matched by name, so only these numbers are compared.
        """
        return Counter(key.group_kind for key in self.keys for _ in self.objects[key])

    def first(self, key: ObjectKey | None) -> JsonObject:
        """Return the first object with a key as it is stored, or an empty one if there is none."""
        if key is None or key not in self.objects:
            return {}
        return self.objects[key][0]

    def contents(self, key: ObjectKey) -> list[JsonObject]:
        """Return the objects with a key, with placeholders."""
        if key not in self._contents:
            self._contents[key] = [self._content(obj) for obj in self.objects.get(key, ())]
        return self._contents[key]

    def fields(self, key: ObjectKey) -> list[Fields]:
        """Return the fields of each object with a key, in an order that does not depend on random values."""
        if key not in self._fields:
            group = [flatten(content) for content in self.contents(key)]
            if len(group) > 1:
                group.sort(key=lambda fields: self._order(key, fields))
            self._fields[key] = group
        return self._fields[key]

    def value(self, key: ObjectKey | None, path: FieldPath) -> str | None:
        """Return a field of the first object with a key, as JSON, or None if there is no such field."""
        if key is None or key not in self.objects:
            return None
        return self.fields(key)[0].get(path)

    def original(self, key: ObjectKey) -> list[Fields]:
        """Return the fields of an object of the setup as they were before this run wrote it, if it did.

        Another run may have left that object alone, and so lack it in its snapshot. These fields then stand in for it.
        """
        return [flatten(self._content(obj)) for obj in self.snapshot.originals if key_of(obj) == key]

    def created_by(self, steps: Iterable[StepTranscript]) -> set[ObjectKey]:
        """Return the keys of the objects that the operator has created in some steps."""
        created = {request.key for request in requests_in(steps) if request.is_create}
        patterns = {key for key in self.keys if keys.is_pattern(key)}
        return (self.keys & created) | {key for key in patterns if any(keys.fits(other, key) for other in created)}

    def owners(self, obj: JsonObject) -> list[JsonObject]:
        """Return the owner of an object, that owner's owner, and so on, as far as they exist. Controllers go first."""
        chain = [obj]
        while True:
            references = [controller_of(chain[-1]), *chain[-1]["metadata"].get("ownerReferences", ())]
            owners = [self._by_uid[other["uid"]] for other in references if other.get("uid") in self._by_uid]
            if not owners or any(owners[0] is other for other in chain):
                return chain[1:]
            chain.append(owners[0])

    def workload_of(self, pod: JsonObject) -> JsonObject:
        """Return the Deployment, StatefulSet or other object of the group ``apps`` that runs a pod, or else the pod."""
        return [pod, *takewhile(lambda owner: owner["apiVersion"] == "apps/v1", self.owners(pod))][-1]

    @cached_property
    def _by_uid(self) -> dict[str, JsonObject]:
        return {uid_of(obj): obj for obj in self.snapshot.objects}

    def unfinished_handlers(self) -> dict[tuple[ObjectKey, str], str]:
        """Return kopf's record of each handler that has yet to succeed, as JSON, by the object and the record's name.

        kopf keeps these records in annotations or in the status.
        """
        handlers = {}
        for key in sorted(self.keys):
            records = dict(annotations_of(self.first(key)))
            progress = value_at(self.first(key), "status", "kopf", "progress")
            if isinstance(progress, dict):
                records |= {name: json.encode(entry).decode() for name, entry in progress.items()}
            for name, entry in records.items():
                if all(f"{text}false" in entry for text in _KOPF_PROGRESS):
                    handlers[key, name] = entry
        return handlers

    def workloads_without_pods(self) -> list[ObjectKey]:
        """Return the workloads that have not been able to create all their pods.

        This reveals a pod that the server rejects, for example for a label value that a long name has made invalid. The
        workload's controller sends that create, so the operator's requests do not show the failure.
        """
        found = []
        for key in sorted(self.keys):
            workload = self.first(key)
            has_replicas = key.group_kind.group == "apps" and "replicas" in workload.get("spec", ())
            if has_replicas and workload["status"].get("replicas", 0) < workload["spec"]["replicas"]:
                found.append(key)
        return found

    def _without_identifiers(self, text: str) -> str:
        return IDENTIFIER.sub(lambda match: self.snapshot.identifiers.get(match[0], match[0]), text)

    def _order(self, key: ObjectKey, fields: Fields) -> list[tuple[str, str]]:
        """Return a sort key for the objects that share a key, from the fields that do not vary between runs."""
        fixed = [path for path in fields if (key, path) not in self.masks.values]
        return sorted((format_path(path), fields[path]) for path in fixed)

    def _content(self, obj: JsonObject) -> JsonObject:
        """Return an object as it is compared: with placeholders, and without what depends only on timing.

        A status that only Kubernetes has written is left out, apart from the phase of a pod.
        """
        key = key_of(obj)
        content = without_bookkeeping(obj)
        if key not in self.snapshot.with_status:  # Only built-in controllers have written the status.
            if key.group_kind.group in keys.WORKLOAD_GROUPS or key.group_kind in _WITH_CONTROLLER:
                content["status"] = None
            elif key.group_kind == keys.POD:
                content["status"] = {"phase": obj.get("status", {}).get("phase")}
        # Identifiers come first, because a short name such as "a-3" can be part of a UID by chance.
        text = self._without_identifiers(json.encode(content).decode())
        for name, pattern in self._renames:
            text = text.replace(name, pattern)
        result: JsonObject = json.decode(_TOKEN_VOLUME.sub("kube-api-access-*", text).encode())
        _remove_kopf_progress(result)
        if generation := obj["metadata"].get("generation"):
            _relate_generations(result, generation)
        return result


class TranscriptStates:
    """The states after the steps of a transcript. For an edit, ``fresh`` is the install of the edited sample."""

    def __init__(self, transcript: Transcript, masks: Masks) -> None:
        self.transcript = transcript
        self.steps = [State(step.snapshot, masks) for step in transcript.steps]
        self.fresh = State(transcript.fresh[-1].snapshot if transcript.fresh else Snapshot(), masks)

    def before(self, position: int) -> State:
        """Return the state before the step at a position in the transcript."""
        return self.steps[position - 1] if position else State(Snapshot(), self.fresh.masks)


def words(value: str) -> frozenset[str]:
    """Split the value of a field, such as a configuration file or a URL, at white space and other separators."""
    return frozenset(_SEPARATOR.split(_with_joined_pem(value))) - {""}


def line_count(value: str) -> int:
    """Return the number of line breaks in the value of a field, apart from those within a PEM block.

    The exemption ``random-value`` requires equal counts, so that a line added to a file with a password still shows.
    """
    return _with_joined_pem(value).count("\\n")


def _with_joined_pem(value: str) -> str:
    """Turn the content of each PEM block (RFC 7468) into one word.

    A block is random or fixed as a whole, although two generated ones can share some lines, or differ in length.
    """
    return _PEM_CONTENT.sub(lambda block: f"{block[1]} {_SEPARATOR.sub('', block[2])} ", value)


def _remove_kopf_progress(obj: JsonObject) -> None:
    """Remove kopf's records of what it has handled. They vary, and `State.unfinished_handlers` stands for them."""
    annotations = annotations_of(obj)
    for name, value in list(annotations.items()):
        if name.endswith("/last-handled-configuration") or all(text in value for text in _KOPF_PROGRESS):
            del annotations[name]
    if value_at(obj, "status", "kopf", "progress"):
        del obj["status"]["kopf"]["progress"]


def _relate_generations(obj: JsonObject, generation: int) -> None:
    """Replace the ``observedGeneration`` of a status and of its conditions by whether it is current."""
    for status in (obj.get("status"), *items_at(obj, "status", "conditions")):
        if isinstance(status, dict) and isinstance(status.get("observedGeneration"), int):
            is_current = status["observedGeneration"] >= generation
            status["observedGeneration"] = CURRENT_GENERATION if is_current else OLD_GENERATION


def _shared_prefix(name: str, others: Iterable[str]) -> str:
    """Return the longest beginning of a name that ends in ``-`` or ``.`` and also begins one of the ``others``.

    The prefix ends before a year. For ``backup-2027-01-15-x7k`` it is ``backup-``, since today's runs share the date,
    but a baseline must still match tomorrow. Return an empty string if there is no such prefix.
    """
    date = _YEAR.search(name)
    for end in range(date.start() if date else len(name), 0, -1):
        if name[end - 1] in "-." and any(other.startswith(name[:end]) for other in others):
            return name[:end]
    return ""


def _varying_ancestor(path: FieldPath, versions: Sequence[Fields]) -> FieldPath:
    """Return the path to mask for a field that only some ``versions`` of an object have.

    That is usually the field itself. But if each version has a key of its own in a map around the field, as with
    ``status.pods.web-x7k`` and ``status.pods.web-b2q``, the keys are random, and the result is the map ``status.pods``.
    """
    for length in range(1, len(path)):
        parent = path[:length]
        children = [
            {other[length] for other in fields if len(other) > length and other.is_within(parent)}
            for fields in versions
        ]
        counts = Counter(child for names in children for child in names)
        all_have_a_unique_key = all(any(counts[child] == 1 for child in names) for names in children)
        if counts[path[length]] == 1 and all_have_a_unique_key:
            return parent
    return path
