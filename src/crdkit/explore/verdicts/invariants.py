"""The rules that must hold after every step of every run, except for the operator's start.

A comparison with the reference cannot find what the reference gets wrong too, so these rules need no second run:

- No *leftovers*: the deletion of a custom resource also removes the objects that were made for it.
- No *overlapping selectors*: the Service or workload of one custom resource does not select the pods of another.
- No *stale pods*: if the operator changes a value that pods read only at their start, it replaces the pods.

A *sample* is a custom resource that the user has created.
"""

from collections.abc import Collection, Iterator, Sequence
from itertools import product
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, labels_of, value_at
from crdkit.checkers.manifests.parse.identity import GroupKind, ObjectKey, group_kind
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.keys import describe, key_of
from crdkit.explore.transcripts.transcript import StepTranscript
from crdkit.explore.verdicts.differences import Difference
from crdkit.explore.verdicts.rules import DifferenceRule
from crdkit.explore.verdicts.state import State
from crdkit.simulation.objects import is_deleted, name_of, namespace_of, selects, uid_of

_DISRUPTION_BUDGET: Final = GroupKind("policy", "PodDisruptionBudget")
_ALL_KEYS: Final = ""
"""Stands for every key of a ConfigMap or a Secret, as a container reads them with ``envFrom``."""
_COMMON_NAMES: Final = ("cluster", "default")
"""The usual names of a singleton. Shared objects have them too, as in ``cluster-reader``."""


def violations(steps: Sequence[StepTranscript], states: Sequence[State]) -> list[Difference]:
    """Return the violations after the last of some steps. ``states`` has the state after each."""
    if len(steps) <= 1:
        return []
    previous, actual = states[-2:]
    found = list(_leftovers(steps, states))
    found += _overlapping_selectors(actual, samples_in(actual, steps, states[0]).values())
    found += _stale_pods(steps[-1], previous, actual)
    return list(dict.fromkeys(found))


def mentions(value: Json, name: str) -> bool:
    """Return whether any string within a JSON value contains a name, other than as part of a longer word."""
    return any(isinstance(text, str) and keys.has_name(text, name) for _, text in paths.scalars(value))


def is_named_after(obj: JsonObject, owner: JsonObject) -> bool:
    """Return whether the metadata of ``obj``, apart from its namespace, contains the name or the UID of ``owner``."""
    metadata = {name: value for name, value in obj["metadata"].items() if name != "namespace"}
    return mentions(metadata, name_of(owner)) or mentions(metadata, uid_of(owner))


def is_clearly_for(obj: JsonObject, owner: JsonObject) -> bool:
    """Return whether an object was surely made for the custom resource ``owner``.

    The owner's name in the object's metadata shows that, unless shared objects may have that name too. For example,
    with a Redis named ``redis``, a ConfigMap ``redis-scripts`` may serve every Redis. If the name is a common word, the
    beginning of the kind or a part of the API group, only the UID counts.
    """
    kind = group_kind(owner)
    name = name_of(owner)
    if name in _COMMON_NAMES or kind.kind.lower().startswith(name) or keys.has_name(kind.group, name):
        return mentions(obj["metadata"], uid_of(owner))
    return is_named_after(obj, owner)


def samples_in(state: State, steps: Sequence[StepTranscript], start: State) -> dict[ObjectKey, JsonObject]:
    """Return the custom resources that the user has created in some steps, after the operator's ``start``."""
    installed = start.keys | set(map(key_of, state.snapshot.originals))
    custom = filter(keys.is_custom, state.keys - installed - state.created_by(steps))
    return {key: state.first(key) for key in sorted(custom) if not state.owners(state.first(key))}


def _leftovers(steps: Sequence[StepTranscript], states: Sequence[State]) -> Iterator[Difference]:
    """Yield the objects that still exist although the last step has deleted the sample that they were made for.

    The candidates are the objects that the operator has created since its start, and those that had an owner before the
    step. A candidate is fine if it has an owner now, is being deleted, or has a TTL. If other samples remain, it may be
    shared, and so counts only if it is named after a deleted sample and after no remaining sample.
    """
    previous, actual = states[-2:]
    remaining = samples_in(actual, steps, states[0])
    deleted = [obj for key, obj in samples_in(previous, steps, states[0]).items() if key not in actual.objects]
    if not deleted:
        return
    dependents = {uid_of(obj) for obj in previous.snapshot.objects if previous.owners(obj)}
    orphans = {key for key in actual.keys if uid_of(actual.first(key)) in dependents}
    for key in sorted((actual.created_by(steps[1:]) - states[0].keys) | orphans):
        obj = actual.first(key)
        expires = value_at(obj, "spec", "ttlSecondsAfterFinished") is not None
        if actual.owners(obj) or is_deleted(obj) or expires:
            continue
        namesakes = [sample for sample in deleted if is_named_after(obj, sample)]
        is_for_remaining = any(is_named_after(obj, sample) for sample in remaining.values())
        if not remaining or (namesakes and not is_for_remaining):
            sample = key_of((namesakes or deleted)[0])
            # A symptom leaves out the object's name, since "blog-config" is "shop-config" for another sample. But a
            # fixed name, such as "shared-config", distinguishes two leftovers, and so goes into the signature.
            signature = "" if any(is_clearly_for(obj, other) for other in namesakes) else key.name
            detail = f"still exists after the deletion of {describe(sample)}"
            yield Difference(DifferenceRule.LEFTOVER, key, detail, signature=signature)


def _overlapping_selectors(state: State, samples: Collection[JsonObject]) -> Iterator[Difference]:
    """Yield the objects of one sample that also select the pods of another sample of the same kind.

    For example, the Services of two Websites both select ``app: website``, and so share their traffic.
    """
    if len(samples) <= 1:
        return
    reported = set()  # The overlap is usually mutual, and the same fix covers both sides.
    pods = [(pod, other) for pod in state.of_kind(keys.POD) if (other := _sample_of(pod, state, samples))]
    for key in sorted(state.keys):
        selector = _pod_selector(state.first(key))
        if not selector:
            continue
        sample = _sample_of(state.first(key), state, samples)
        if not sample or _has_chosen(sample, selector):
            continue
        for pod, other in pods:
            is_foreign = other is not sample and group_kind(other) == group_kind(sample)
            is_mirror = (uid_of(other), uid_of(sample), key.group_kind) in reported
            if is_foreign and not is_mirror and namespace_of(pod) == key.namespace and selects(selector, pod):
                reported.add((uid_of(sample), uid_of(other), key.group_kind))
                detail = f"also selects the pods of {describe(key_of(other))}"
                yield Difference(DifferenceRule.OVERLAPPING_SELECTOR, key, detail, SPEC / "selector")


def _sample_of(obj: JsonObject, state: State, samples: Collection[JsonObject]) -> JsonObject | None:
    """Return the sample that an object belongs to, or None if there is no such sample or more than one.

    That is the object's outermost owner if it is a sample, or else the sample that this owner is named after.
    """
    top = [obj, *state.owners(obj)][-1]
    found = [sample for sample in samples if sample is top]
    if not found:
        named = [sample for sample in samples if is_named_after(top, sample)]
        # An object of "redis2" may also mention "redis", as the name of the application. The longer name wins.
        found = [sample for sample in named if all(name_of(sample).startswith(name_of(other)) for other in named)]
    return found[0] if len(found) == 1 else None


def _pod_selector(obj: JsonObject) -> JsonObject | None:
    """Return the label selector by which a Service, a workload or a PodDisruptionBudget selects pods, or None."""
    selector: JsonObject | None = value_at(obj, "spec", "selector")
    if group_kind(obj) == keys.SERVICE and selector:
        return {"matchLabels": selector}
    if keys.has_rollouts(obj) or group_kind(obj) == _DISRUPTION_BUDGET:
        return selector
    return None


def _has_chosen(sample: JsonObject, selector: JsonObject) -> bool:
    """Return whether the user has written all labels of a selector into a sample, so that an overlap is the user's."""
    given = {(path[-1], value) for path, value in paths.scalars(sample.get("spec", {})) if path}
    labels = set((selector.get("matchLabels") or {}).items())
    return bool(labels) and labels <= given


def _stale_pods(step: StepTranscript, previous: State, actual: State) -> Iterator[Difference]:
    """Yield the workloads whose pods still run with a value that the operator has changed in a step.

    For example, the operator updates a ConfigMap that a container reads with ``envFrom``, and starts no rollout.
    """
    written = {request.key for request in step.requests if request.changed}
    older = {uid_of(pod): pod for pod in previous.of_kind(keys.POD) if pod["status"].get("phase") == "Running"}
    for pod in actual.of_kind(keys.POD):
        if uid_of(pod) not in older or is_deleted(pod) or keys.JOB_NAME_LABEL in labels_of(pod):
            continue
        workload = actual.workload_of(pod)
        template = value_at(previous.workload_of(older[uid_of(pod)]), "spec", "template")
        if template != value_at(workload, "spec", "template"):
            continue  # A rollout has been asked for.
        for source, name in _values_read_at_start(pod):
            if source in written and _has_changed(previous.first(source), actual.first(source), name):
                detail = f"its pods read {describe(source)} only at their start, and have not been replaced"
                yield Difference(DifferenceRule.STALE_PODS, actual.masks.stable_key(workload), detail)


def _has_changed(old: JsonObject, new: JsonObject, name: str) -> bool:
    """Return whether the key ``name`` in the data of a ConfigMap or Secret has changed, or with `_ALL_KEYS` any key."""
    path = ("data",) if name == _ALL_KEYS else ("data", name)
    return bool(old and new) and (value_at(old, *path) or None) != (value_at(new, *path) or None)


def _values_read_at_start(pod: JsonObject) -> Iterator[tuple[ObjectKey, str]]:
    """Yield each ConfigMap or Secret, with the key or `_ALL_KEYS`, whose changes never reach a running container.

    The kubelet updates mounted files, but not environment variables or files that are mounted with ``subPath``. What an
    init container reads counts too, if it shares an emptyDir with a running container: it may have rendered a
    configuration file there.
    """
    volumes = {volume["name"]: volume for volume in items_at(pod, "spec", "volumes")}
    init_containers = items_at(pod, "spec", "initContainers")
    sidecars = [container for container in init_containers if container.get("restartPolicy") == "Always"]
    running = [*items_at(pod, "spec", "containers"), *sidecars]
    in_use = {mount["name"] for container in running for mount in items_at(container, "volumeMounts")}
    shared = {name for name in in_use if "emptyDir" in volumes.get(name, ())}
    readers = list(running)
    for container in init_containers:
        if any(mount["name"] in shared for mount in items_at(container, "volumeMounts")):
            readers.append(container)
    for container, (kind, field) in product(readers, ((keys.CONFIG_MAP, "configMap"), (keys.SECRET, "secret"))):
        values = list(_variables(container, field))
        for mount in items_at(container, "volumeMounts"):
            if mount.get("subPath") or mount["name"] not in in_use:
                values += _mounted_files(volumes.get(mount["name"], {}), field, mount.get("subPath", ""))
        for name, key in values:
            yield ObjectKey(kind, namespace_of(pod), name), key


def _variables(container: JsonObject, field: str) -> Iterator[tuple[str, str]]:
    """Yield the object name and the key of each ConfigMap or Secret from which a container gets variables.

    ``field`` is ``configMap`` or ``secret``, and chooses the kind.
    """
    references = [value_at(entry, "valueFrom", f"{field}KeyRef") for entry in items_at(container, "env")]
    references += [entry.get(f"{field}Ref") for entry in items_at(container, "envFrom")]
    for reference in filter(None, references):
        yield reference.get("name", ""), reference.get("key", _ALL_KEYS)


def _mounted_files(volume: JsonObject, field: str, sub_path: str) -> Iterator[tuple[str, str]]:
    """Yield the object name and the key of each ConfigMap or Secret that provides ``sub_path`` in a volume.

    ``field`` is ``configMap`` or ``secret``, and chooses the kind. An empty ``sub_path`` stands for all files.
    """
    for parent in (volume, *items_at(volume, "projected", "sources")):
        source = parent.get(field)
        if not source:
            continue
        name = source.get("name") or source.get("secretName", "")
        for item in source.get("items") or [{"key": sub_path or _ALL_KEYS, "path": sub_path}]:
            if not sub_path or f"{item['path']}/".startswith(f"{sub_path}/"):
                yield name, item["key"]
