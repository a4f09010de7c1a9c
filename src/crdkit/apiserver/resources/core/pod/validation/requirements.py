"""Validation of the requests, limits and resource claims of containers and pods."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import partial
from itertools import islice
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.quantity import QuantityError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.resources.builtin.checks import DNS_LABEL, DNS_SUBDOMAIN, invalid_if
from crdkit.apiserver.resources.builtin.field_types.resource_lists import (
    HUGE_PAGES,
    ResourceList,
    can_overcommit,
    is_limit_only,
    milli_value,
    quantity,
    validate_container_resource_name,
    validate_resource_name,
    validate_resource_quantity,
)
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import Check, Required, Scope, all_of, each, forbid, struct, unique
from crdkit.apiserver.resources.core.pod.compute import CPU_AND_MEMORY, container_total, is_pod_level_resource
from crdkit.apiserver.resources.core.pod.validation.common import PodScope

_MAX_LISTED_CLAIMS: Final = 32


def _validate_list(
    validate_name: Check, resources: ResourceList, path: FieldPath, scope: Scope
) -> Iterator[FieldError]:
    for name, value in resources.items():
        item_path = path.key(name)
        yield from validate_name(name, item_path, scope)
        yield from validate_resource_quantity(name, value, item_path)
        if name.startswith(HUGE_PAGES) and not _is_whole_pages(name, value):
            yield errors.invalid(item_path, value, f"{value} is not positive integer multiple of {name}")


def _is_whole_pages(name: str, value: str) -> bool:
    try:
        page_size = milli_value(name.removeprefix(HUGE_PAGES))
    except QuantityError:
        return False
    return page_size > 0 and page_size % 1000 == 0 and milli_value(value) % page_size == 0


def _validate_against_limits(resources: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    requests, limits = resources.get("requests", {}), resources.get("limits", {})
    for name, request in requests.items():
        if name in limits:
            order = quantity(request).compare(quantity(limits[name]))
            if order > 0 or (order < 0 and not can_overcommit(name)):
                relation = "less than or equal" if can_overcommit(name) else "equal"
                yield errors.invalid(
                    path / "requests", request, f"must be {relation} to {name} limit of {limits[name]}"
                )
        elif not can_overcommit(name):
            yield errors.required(path / "limits", "Limit must be set for non overcommitable resources")
    used = {*requests, *limits}
    if used.isdisjoint(CPU_AND_MEMORY) and any(name.startswith(HUGE_PAGES) for name in used):
        yield errors.forbidden(path, "HugePages require cpu or memory")


def _validate_claims(claims: list[JsonObject], path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    """Validate that each entry of ``resources.claims`` names one of the pod's resourceClaims and is not a duplicate.

    A claim may be listed more than once only if each entry names a different ``request``.
    """
    used: dict[str, set[str]] = {}
    for index, claim in enumerate(claims):
        name, request = claim["name"], claim.get("request", "")
        if not name:
            yield errors.required(path.index(index))
            continue
        earlier = used.setdefault(name, set())
        if "" in earlier or (earlier and not request):
            yield errors.duplicate(path.index(index), name)
        elif request in earlier:
            yield errors.duplicate(path.index(index), f"{name}/{request}")
        earlier.add(request)
        if name not in scope.claim_names:
            known = sorted(other[: names.SUBDOMAIN_LIMIT] for other in islice(scope.claim_names, _MAX_LISTED_CLAIMS))
            hint = f": {', '.join(known)}" if known else " which is empty"
            detail = f"must be one of the names in pod.spec.resourceClaims{hint}"
            yield replace(errors.not_found(path.index(index), name), detail=detail)


def _validate_pod_level_name(name: str, path: FieldPath, scope: Scope) -> list[FieldError]:
    if name == "pids" and is_limit_only(name, scope.kube):
        if path.parent[-1] == "requests":
            return [errors.forbidden(path, "pids may only be specified in limits, not requests")]
        return [errors.forbidden(path, "requires the PerPodPIDLimit feature gate")]
    field_errors = list(validate_resource_name(name, path, scope))
    if field_errors or is_pod_level_resource(name):
        return field_errors
    return [errors.not_supported(path, name, ("cpu", HUGE_PAGES, "memory"))]


def _exceeding(resources: ResourceList, bounds: ResourceList) -> list[str]:
    return [
        name for name in resources if name in bounds and quantity(resources[name]).compare(quantity(bounds[name])) > 0
    ]


def validate_pod_resources(resources: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    """Validate a pod's ``spec.resources``, which must be large enough for its containers' resources (KEP-2837)."""
    if scope.os == "windows":
        yield errors.forbidden(path, "may not be set for a windows pod")
        return
    yield from _POD_RESOURCES(resources, path, scope)
    for section in ("requests", "limits"):
        total = container_total(scope.spec, section)
        for name in _exceeding(total, resources.get(section, {})):
            if section == "requests" or name.startswith(HUGE_PAGES):
                detail = f"must be greater than or equal to aggregate container {section} of {total[name]}"
                yield errors.invalid((path / section).key(name), resources[section][name], detail)
    for container, item_path in items(scope.spec, "containers", path):
        limits = container["resources"].get("limits", {})
        for name in _exceeding(limits, resources.get("limits", {})):
            detail = f"must be less than or equal to pod limits of {resources['limits'][name]}"
            yield errors.invalid(item_path.key(name) / "limits", limits[name], detail)
    if scope.kube.has(Feature.INIT_LIMITS_FIT_POD) and not any(_validate_init_limits(scope.old_spec, path.parent)):
        yield from _validate_init_limits(scope.spec, path.parent)


def _validate_init_limits(spec: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    bounds = spec.get("resources", {}).get("limits", {})
    for container, item_path in items(spec, "initContainers", path):
        limits = container["resources"].get("limits", {})
        for name in _exceeding(limits, bounds):
            detail = f"must be less than or equal to pod limits of {bounds[name]}"
            yield errors.invalid((item_path / "resources" / "limits").key(name), limits[name], detail)


def validate_overhead(overhead: ResourceList, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    """Validate a pod's overhead, which follows the rules of a container's limits."""
    return CONTAINER_RESOURCES({"limits": overhead}, path, scope)


def _requirements(validate_name: Check) -> Check:
    resource_list = partial(_validate_list, validate_name)
    claims = all_of(each(struct(request=DNS_LABEL)), _validate_claims)
    return struct(_validate_against_limits, limits=resource_list, requests=resource_list, claims=claims)


_POD_RESOURCES: Final = all_of(
    forbid("claims", detail="claims may not be set for Resources at pod-level"), _requirements(_validate_pod_level_name)
)
_POD_CLAIM: Final = struct(
    invalid_if(
        lambda claim: claim.keys() >= {"resourceClaimName", "resourceClaimTemplateName"},
        "at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified",
        "core.v1.PodResourceClaim",
    ),
    invalid_if(
        lambda claim: claim.keys() == {"name"},
        "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`",
        "core.v1.PodResourceClaim",
    ),
    name=Required(DNS_LABEL),
    resourceClaimName=DNS_SUBDOMAIN,
    resourceClaimTemplateName=DNS_SUBDOMAIN,
)

CONTAINER_RESOURCES: Final = _requirements(validate_container_resource_name)
POD_CLAIMS: Final = all_of(each(_POD_CLAIM), unique("name"))
