"""The LimitRanger admission plugin. See https://kubernetes.io/docs/concepts/policy/limit-range/."""

from collections.abc import Iterator, Mapping
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.resources.admission_plugins.common import list_objects, rejection
from crdkit.apiserver.resources.builtin.field_types.resource_lists import divide, milli_value, quantity
from crdkit.apiserver.resources.core.pod.compute import pod_limits, pod_requests
from crdkit.apiserver.resources.core.pod.traversal import all_containers

_LIMIT_RANGE: Final = find_kind("v1", "LimitRange")
_CONTAINER_LISTS: Final = {"containers": "container", "initContainers": "init container"}
_CLAIM: Final = "PersistentVolumeClaim"
_MAX_COMPARISONS: Final = 20_000
"""Bounds the defaults and messages of one pod, which grow with containers times limits."""


class LimitRanger(AdmissionPlugin):
    """Enforces LimitRanges: defaults container resources, and rejects pods and PVCs that are out of range."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        async for limits in time_sliced(await self._limits(ctx, new, old)):
            for limit in limits:
                if limit["type"] == "Container":
                    await ctx.run(_apply_defaults, new, limit)

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        old_spec = old["spec"] if old and ctx.info.kube.has(Feature.ADMIT_ONLY_CHANGED_AMOUNTS) else None
        async for limits in time_sliced(await self._limits(ctx, new, old)):
            if messages := await ctx.run(_violations, ctx.info.kind, new["spec"], old_spec, limits):
                raise rejection(ctx, new, errors.join_messages(messages))

    async def _limits(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[list[JsonObject]]:
        """Return ``spec.limits`` of each LimitRange in the request's namespace.

        The result is empty for updates that are exempt: pod updates other than resizes, and objects being deleted.
        """
        can_resize = ctx.info.kind == _CLAIM or ctx.request.subresource == "resize"
        if old is not None and (old["metadata"].get("deletionTimestamp") or not can_resize):
            return []
        ranges = await list_objects(self.cluster, _LIMIT_RANGE, ctx.request.namespace)
        if not ranges:
            return []
        by_range = [obj["spec"]["limits"] or [] for obj in ranges]
        bounds = sum(len(limit[key]) for limits in by_range for limit in limits for key in limit if key != "type")
        if bounds * len(all_containers(new["spec"])) > _MAX_COMPARISONS:
            raise rejection(ctx, new, "too many containers for the number of limits in the namespace's LimitRanges")
        return by_range


def _apply_defaults(pod: JsonObject, limit: JsonObject) -> None:
    changes = []
    for field, noun in _CONTAINER_LISTS.items():
        for container in pod["spec"].get(field) or ():
            for amount, defaults in (("request", limit.get("defaultRequest", {})), ("limit", limit.get("default", {}))):
                own = container["resources"].get(f"{amount}s", {})
                if missing := sorted(defaults.keys() - own):
                    container["resources"] = container["resources"] | {f"{amount}s": defaults | own}
                    changes.append(f"{', '.join(missing)} {amount} for {noun} {container['name']}")
    if changes:
        annotation = {"kubernetes.io/limit-ranger": f"LimitRanger plugin set: {'; '.join(changes)}"}
        pod["metadata"]["annotations"] = (pod["metadata"].get("annotations") or {}) | annotation


def _violations(kind: str, spec: JsonObject, old_spec: JsonObject | None, limits: list[JsonObject]) -> list[str]:
    """Return how a Pod or PVC violates the items of a LimitRange, apart from amounts that ``old_spec`` also has."""
    messages: list[str] = []
    for limit in limits:
        stored = _bounded_resources(kind, old_spec, limit["type"]) if old_spec else []
        for index, resources in enumerate(_bounded_resources(kind, spec, limit["type"])):
            applicable = _for_changed_amounts(limit, resources, stored[index]) if stored else limit
            messages += _limit_violations(applicable, resources)
    return messages


def _for_changed_amounts(limit: JsonObject, resources: JsonObject, old: JsonObject) -> JsonObject:
    """Return a LimitRange item without its bounds for the resources whose request and limit are unchanged."""

    def is_checked(name: str) -> bool:
        after = {key: milli_value(value) for key, value in _amounts(resources, name).items()}
        before = {key: milli_value(value) for key, value in _amounts(old, name).items()}
        return after != before or (limit["type"] == _CLAIM and not after)

    sections = limit.keys() & {"min", "max", "maxLimitRequestRatio"}
    return limit | {
        section: {name: bound for name, bound in limit[section].items() if is_checked(name)} for section in sections
    }


def _bounded_resources(kind: str, spec: JsonObject, limit_type: str) -> list[JsonObject]:
    """Return the ``{"requests": ..., "limits": ...}`` dicts of a Pod or PVC to check against a LimitRange item.

    ``limit_type`` is the item's ``type``. "Container" gives one dict per container, "Pod" gives the pod's totals,
    and "PersistentVolumeClaim" gives the claim's requests.
    """
    if limit_type == "Container":
        return [container["resources"] for field in _CONTAINER_LISTS for container in spec.get(field, ())]
    if limit_type != kind:
        return []
    if kind == _CLAIM:
        return [{"requests": spec["resources"].get("requests", {})}]
    spec = spec | {"overhead": {}}
    return [{"requests": pod_requests(spec), "limits": pod_limits(spec)}]


def _limit_violations(limit: JsonObject, resources: JsonObject) -> Iterator[str]:
    is_claim = limit["type"] == _CLAIM
    for section, noun, direction, order in (
        ("min", "minimum", -1, ("request", "limit")),
        ("max", "maximum", 1, ("request",) if is_claim else ("limit", "request")),
    ):
        for name, bound in limit.get(section, {}).items():
            rule, amounts = f"{noun} {name} usage per {limit['type']} is {bound}", _amounts(resources, name)
            outside = [key for key in order if quantity(amounts.get(key, bound)).compare(quantity(bound)) == direction]
            if order[0] not in amounts:
                yield f"{rule}.  No {order[0]} is specified"
            elif outside:
                yield f"{rule}, but {outside[0]} is {amounts[outside[0]]}"
    for name, bound in () if is_claim else limit.get("maxLimitRequestRatio", {}).items():
        if problem := _ratio_problem(_amounts(resources, name), bound):
            yield f"{name} max limit to request ratio per {limit['type']} is {bound}, but {problem}"


def _amounts(resources: JsonObject, name: str) -> dict[str, str]:
    """Return the request and limit for one resource, as in ``{"request": "1", "limit": "2"}``, omitting unset ones."""
    return {key: resources[f"{key}s"][name] for key in ("request", "limit") if name in resources.get(f"{key}s", ())}


def _ratio_problem(amounts: Mapping[str, str], bound: str) -> str | None:
    for key in ("request", "limit"):
        if not milli_value(amounts.get(key, "0")):
            return f"no {key} is specified or {key} is 0"
    ratio = divide(amounts["limit"], amounts["request"])
    return f"provided ratio is {ratio:f}" if ratio > divide(bound, "1") else None
