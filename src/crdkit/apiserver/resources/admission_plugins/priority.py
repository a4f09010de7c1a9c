"""The Priority admission plugin, which sets a pod's priority from its PriorityClass."""

from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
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


class Priority(AdmissionPlugin):
    """Resolves the PriorityClass of new pods, and allows only one default class."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if ctx.info.kind != "Pod":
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
        for field, source, description in _COMPUTED_FIELDS:
            if spec.setdefault(field, computed[source]) != computed[source]:
                detail = (
                    f"the {description} ({spec[field]}) must not be provided in pod spec; "
                    f"priority admission controller computed {computed[source]} from the given PriorityClass name"
                )
                raise rejection(ctx, new, detail)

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
