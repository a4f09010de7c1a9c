"""The RuntimeClass admission plugin, which applies a RuntimeClass's overhead and scheduling settings to pods."""

import math
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.status import unknown
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.scheme.equality import semantic_equal
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.resources.admission_plugins.common import get_object, rejection
from crdkit.apiserver.resources.builtin.field_types.resource_lists import ResourceList

_RUNTIME_CLASS: Final = find_kind("node.k8s.io/v1", "RuntimeClass")


class RuntimeClass(AdmissionPlugin):
    """Gives new pods the overhead, node selector and tolerations of their RuntimeClass."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is not None:
            return
        spec, runtime_class = new["spec"], self._class_of(ctx, new)
        if overhead := runtime_class.get("overhead", {}).get("podFixed"):
            spec.setdefault("overhead", overhead)
            _check_overhead(ctx, new, overhead)
        if (scheduling := runtime_class.get("scheduling")) is None:
            return
        for key, value in scheduling.get("nodeSelector", {}).items():
            if (own := spec.setdefault("nodeSelector", {}).setdefault(key, value)) != value:
                detail = f"runtimeClass.scheduling.nodeSelector[{key}] = {value}; pod.spec.nodeSelector[{key}] = {own}"
                raise rejection(ctx, new, f"conflict: {detail}")
        if tolerations := [*spec.get("tolerations", ()), *scheduling.get("tolerations", ())]:
            spec["tolerations"] = await _without_redundant(tolerations)

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is not None:
            return
        overhead = self._class_of(ctx, new).get("overhead")
        empty_is_set = not ctx.info.kube.has(Feature.EMPTY_RUNTIME_FIELDS_ADMITTED)
        if overhead is not None and (overhead or empty_is_set):
            _check_overhead(ctx, new, overhead.get("podFixed", {}))
        elif "overhead" in new["spec"] or (empty_is_set and SPEC / "overhead" in (ctx.request.sent_values or ())):
            detail = "pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead"
            raise rejection(ctx, new, detail)

    def _class_of(self, ctx: WriteContext, pod: JsonObject) -> JsonObject:
        """Return the RuntimeClass that a pod names, or {} if it names none. Raises `StatusError` if it is not found."""
        if (name := pod["spec"].get("runtimeClassName")) is None:
            return {}
        if not name:
            if ctx.info.kube.has(Feature.EMPTY_RUNTIME_FIELDS_ADMITTED):
                return {}
            raise unknown("resource name may not be empty")
        if problems := names.path_segment(name):
            raise unknown(f"invalid resource name {fmt.quote(name)}: {fmt.format_value(problems)}")
        if (runtime_class := get_object(self.cluster, _RUNTIME_CLASS, name)) is None:
            raise rejection(ctx, pod, f"pod rejected: RuntimeClass {fmt.quote(name)} not found")
        return runtime_class


def _check_overhead(ctx: WriteContext, pod: JsonObject, expected: ResourceList) -> None:
    if not semantic_equal("map[string]resource.Quantity", pod["spec"].get("overhead", {}), expected, ctx.info.kube):
        raise rejection(ctx, pod, "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead")


async def _without_redundant(tolerations: list[JsonObject]) -> list[JsonObject]:
    """Return the tolerations without duplicates, and without those that a broader toleration makes unnecessary."""
    distinct = list({json.encode(item, sort=True): item for item in tolerations}.values())
    return [
        item
        async for item in time_sliced(distinct)
        if not any(other is not item and _covers(other, item) for other in distinct)
    ]


def _covers(wide: JsonObject, narrow: JsonObject) -> bool:
    if wide.get("operator") == "Exists":
        same_taints = wide.get("key") in (None, narrow.get("key"))
    else:
        both_equal = wide.get("operator", "Equal") == narrow.get("operator") == "Equal"
        same_taints = both_equal and all(wide.get(name) == narrow.get(name) for name in ("key", "value"))
    lasts_as_long: bool = wide.get("tolerationSeconds", math.inf) >= narrow.get("tolerationSeconds", math.inf)
    return same_taints and lasts_as_long and wide.get("effect") in (None, narrow.get("effect"))
