"""The Priority admission plugin, which sets the priority of a pod or a pod group from its PriorityClass."""

from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.resources.admission_plugins.common import get_object, rejection
from crdkit.apiserver.resources.builtin.fields import set_missing

_PRIORITY_CLASS: Final = find_kind("scheduling.k8s.io/v1", "PriorityClass")
_NO_CLASS: Final = {"value": 0, "preemptionPolicy": "PreemptLowerPriority"}
_COMPUTED_FIELDS: Final = (
    ("priority", "value", "integer value of priority"),
    ("preemptionPolicy", "preemptionPolicy", "string value of PreemptionPolicy"),
)
"""A field of a pod, the field of its class that determines it, and its name in errors."""
_SUBJECTS: Final = {"Pod": "pod", "PodGroup": "pod group", "CompositePodGroup": "composite pod group"}


def _mismatch(subject: str, field: str, description: str, sent: object, computed: object) -> str:
    if field == "priority" and subject != "pod":
        return (
            f"priority set in the {subject} ({sent}) must match the priority computed ({computed}) "
            "based on the priority class set in the spec"
        )
    return (
        f"the {description} ({sent}) must not be provided in {subject} spec; "
        f"priority admission controller computed {computed} from the given PriorityClass name"
    )


class Priority(AdmissionPlugin):
    """Resolves the PriorityClass of new pods and pod groups, and allows only one default class."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        subject, kube = _SUBJECTS.get(ctx.info.kind), ctx.info.kube
        if subject is None or (old is not None and subject != "pod"):
            return
        spec = new["spec"]
        if old is not None:
            set_missing(spec, **{name: old["spec"][name] for name, _, _ in _COMPUTED_FIELDS if name in old["spec"]})
            return
        if name := spec.get("priorityClassName"):
            if (priority_class := get_object(self.cluster, _PRIORITY_CLASS, name)) is None:
                raise rejection(ctx, new, f"no PriorityClass with name {name} was found")
        elif priority_class := await self._default_class():
            spec["priorityClassName"] = priority_class["metadata"]["name"]
        computed = _NO_CLASS | (priority_class or {})
        groups_preempt = kube.has(Feature.POD_GROUP_POLICY_RULES) or is_enabled("PodGroupPreemptionPolicy", kube)
        fields = _COMPUTED_FIELDS if subject == "pod" or groups_preempt else _COMPUTED_FIELDS[:1]
        for field, source, description in fields:
            if spec.setdefault(field, computed[source]) != computed[source]:
                raise rejection(ctx, new, _mismatch(subject, field, description, spec[field], computed[source]))

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if new.get("globalDefault") and (default := await self._default_class()):
            name = default["metadata"]["name"]
            if old is None or name != new["metadata"]["name"]:
                detail = f"PriorityClass {name} is already marked as default. Only one default can exist"
                raise rejection(ctx, new, detail)

    async def _default_class(self) -> JsonObject | None:
        """Return the PriorityClass with ``globalDefault``, or None. If there are several, the lowest value wins."""
        defaults = [
            obj
            async for entry in time_sliced(self.cluster.cache.list(_PRIORITY_CLASS.prefix).entries)
            if b"globalDefault" in entry.value and (obj := json.decode(entry.value)).get("globalDefault")
        ]
        return min(defaults, key=lambda obj: obj["value"], default=None)
