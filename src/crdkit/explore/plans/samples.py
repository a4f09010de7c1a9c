"""`Samples`, which has what the plans need to know about the user's custom resources and the operator's objects."""

from collections.abc import Sequence

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.grouping import grouped, interleaved
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests.parse.identity import ObjectKey, group_kind, needs_operator, object_key
from crdkit.explore.runs.setup import Setup
from crdkit.explore.scenario import Scenario
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.transcript import requests_in
from crdkit.explore.verdicts.reference import Reference
from crdkit.simulation.objects import name_of, with_metadata


class Samples:
    """The *samples*: the custom resources that the scenario creates first, and the objects that are applied with them.

    They come from the steps 1 to ``last_step``. That is the first step with a custom resource, or the last of the steps
    that directly follow it and only apply new objects.
    """

    def __init__(self, setup: Setup, reference: Reference) -> None:
        self._setup = setup
        self._reference = reference
        self.last_step = _last_creating_step(setup.scenario, setup.kube)
        self.manifests = [list(step.applied) for step in setup.scenario.steps[1 : self.last_step + 1]]
        """The objects that each of those steps applies."""
        applied = [obj for objects in self.manifests for obj in objects]
        self._applied = [obj for obj in applied if "name" in obj["metadata"]]
        self.custom = [obj for obj in self._applied if needs_operator(obj, setup.kube)]
        self.can_be_repeated = bool(self.custom) and all(self.manifests) and applied == self._applied
        """Whether those steps only apply objects with fixed names, so that altered copies can take their place."""

    def stored_key(self, manifest: JsonObject) -> ObjectKey:
        """Return the key of an applied object. Its manifest has a namespace even if its kind has none."""
        key = key_of(manifest)
        if key._replace(namespace="") in self._reference.states[self.last_step].objects:
            return key._replace(namespace="")
        return key

    def names_in_ids(self, objects: Sequence[JsonObject]) -> list[str]:
        """Return a different name for each of some objects, such as ``Website/blog``."""
        names: list[str] = []
        for key in map(key_of, objects):
            place = key.name if key.namespace == "default" else f"{key.namespace}/{key.name}"
            name = f"{key.group_kind.kind}/{place}"
            names.append(f"{key.group_kind}/{place}" if name in names else name)
        return names

    def declared(self) -> list[JsonObject]:
        """Return the objects with names in the setup and in the steps that create the samples."""
        return [obj for obj in (*self._setup.release.manifests, *self._applied) if "name" in obj["metadata"]]

    def referable(self) -> list[JsonObject]:
        """Return the objects of the setup that the custom resources could refer to."""
        namespaces = sorted({obj["metadata"]["namespace"] for obj in self.custom})
        return [obj for namespace in namespaces for obj in self._setup.release.objects_for_samples(namespace)]

    def dependencies(self) -> list[JsonObject]:
        """Return the user's Secrets and ConfigMaps that a custom resource probably needs.

        Such an object is applied together with the samples, or its name is in a sample's spec. Or it is in a sample's
        namespace, and either is named after the sample, like ``blog-tls`` for ``blog``, or is read by the operator only
        once the samples exist.
        """
        strings = {value for obj in self.custom for _, value in paths.scalars(obj.get("spec"))}
        start, *steps = self._reference.transcripts[0].steps[: self.last_step + 1]
        read = {request.key for request in requests_in(steps) if request.target.verb == "get"}
        read -= {request.key for request in start.requests}
        needed = set(map(key_of, self._applied))
        for key in map(key_of, self.referable()):
            if key in read or any(f"-{name_of(obj)}-" in f"-{key.name}-" for obj in self.custom):
                needed.add(key)
        found = {}
        for obj in self.declared():
            key = object_key(obj)
            if key.group_kind in (keys.SECRET, keys.CONFIG_MAP) and (key.name in strings or key in needed):
                found[key] = with_metadata(obj, namespace=key.namespace)
        return list(found.values())

    def referenced(self) -> list[JsonObject]:
        """Return the user's custom resources whose name is in the spec of a sample of another kind."""
        found = []
        for obj in self.declared():
            specs = [sample.get("spec") for sample in self.custom if group_kind(sample) != group_kind(obj)]
            is_named = any(value == name_of(obj) for _, value in paths.scalars(specs))
            if is_named and needs_operator(obj, self._setup.kube):
                found.append(with_metadata(obj, namespace=object_key(obj).namespace))
        return found

    def namespace_to_copy(self) -> str:
        """Return the namespace of the samples if a copy of it can be tested, and otherwise an empty string.

        The samples must be repeatable and all in that namespace, and the operator must watch them in all namespaces.
        """
        namespaces = {key_of(obj).namespace for obj in self._applied if group_kind(obj) != keys.NAMESPACE}
        if not self.can_be_repeated or len(namespaces) > 1:
            return ""
        if not all(self.stored_key(obj).namespace for obj in self.custom):
            return ""
        kinds = set(map(group_kind, self.custom))
        for request in requests_in(self._reference.transcripts[0].steps[: self.last_step + 1]):
            if request.target.verb == "watch" and request.target.namespace and request.key.group_kind in kinds:
                return ""
        return namespaces.pop()


def children(reference: Reference, step: int) -> list[ObjectKey]:
    """Return the objects after a step that the operator has created since its start.

    The first object of each kind comes first, then the second of each, so that a short exploration covers every kind.
    """
    created = sorted(reference.states[step].created_by(reference.transcripts[0].steps[1 : step + 1]))
    by_kind = grouped(created, lambda key: key.group_kind).values()
    return list(interleaved(by_kind))


def _last_creating_step(scenario: Scenario, kube: KubeVersion) -> int:
    """Return the step with the first custom resource, or the last of the applies of new objects that follow it."""
    last = 0
    seen: set[ObjectKey] = set()
    for index, step in enumerate(scenario.steps):
        applied = {key_of(obj) for obj in step.applied if "name" in obj["metadata"]}
        if last and (not applied or applied & seen):
            break
        if last or any(needs_operator(obj, kube) for obj in step.applied):
            last = index
        seen |= applied
    return last
