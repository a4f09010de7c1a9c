"""Validation of what a pod's status says about its devices: their claims, and their health in each container."""

from collections.abc import Iterator, Mapping
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.builtin.checks import DNS_LABEL, DNS_SUBDOMAIN, max_bytes, one_of
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import (
    Always,
    Required,
    all_of,
    each,
    forbid,
    not_empty,
    repeated,
    reported_as,
    since,
    struct,
    unique,
)
from crdkit.apiserver.resources.core.pod.validation.common import PodScope

_MAPPING_KEYS: Final = ("containerName", "resourceName", "requestName")


def _by_name(spec: JsonObject, *lists: str) -> Mapping[str, JsonObject]:
    return {container["name"]: container for name in lists for container in spec.get(name, ())}


def _requests(container: JsonObject) -> Mapping[str, str]:
    return container.get("resources", {}).get("requests") or {}


def _validate_claim_exists(name: str, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if name not in scope.claim_names:
        yield errors.invalid(path, name, "must match the name of an entry in `spec.resourceClaims`")


def _validate_mappings(mappings: list[JsonObject], path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    containers = _by_name(scope.spec, "initContainers", "containers")
    duplicates = dict(repeated(tuple(map(mapping.get, _MAPPING_KEYS)) for mapping in mappings))
    for index, mapping in enumerate(mappings):
        item_path = path.index(index)
        container = containers.get(mapping["containerName"])
        if container is None:
            detail = "must match the name of an entry in spec.initContainers.name or spec.containers.name"
            yield errors.invalid(item_path / "containerName", mapping["containerName"], detail)
        elif mapping["resourceName"] not in _requests(container):
            detail = (
                "must match the extended resource name of an entry in spec.initContainers.resources.requests or "
                "spec.containers.resources.requests"
            )
            yield errors.invalid(item_path / "resourceName", mapping["resourceName"], detail)
        yield from DNS_LABEL(mapping["requestName"], path.parent / "requestName", scope)
        if index in duplicates:
            yield from (errors.duplicate(item_path / name, mapping[name]) for name in _MAPPING_KEYS)


def _resource_names(status: JsonObject, scope: PodScope) -> Mapping[str, set[str]]:
    """Return the names of the requests and claims whose health each container's status may report."""
    containers = _by_name(scope.spec, "initContainers", "containers")
    names = {name: set(_requests(container)) for name, container in containers.items()}
    for name, container in containers.items():
        for claim in container["resources"].get("claims", ()):
            names[name].add(f"claim:{claim['name']}/{claim.get('request', '')}".removesuffix("/"))
    if scope.kube.has(Feature.EXTENDED_RESOURCE_HEALTH):
        extended = status.get("extendedResourceClaimStatus", {})
        for mapping in extended.get("requestMappings") or ():
            name = mapping["containerName"]
            if _requests(containers.get(name, {})).get(mapping["resourceName"], "0") != "0":
                names[name].add(f"claim:{extended['resourceClaimName']}/{mapping['requestName']}")
    return names


def _unknown_resource(name: str, path: FieldPath, kube: KubeVersion) -> FieldError:
    if not name.startswith("claim:"):
        expected = "requests"
    elif kube.has(Feature.EXTENDED_RESOURCE_HEALTH):
        expected = (
            "claims as 'claim:<claimName>/<requestName>' when container.resources.claims[*].request is set or "
            "'claim:<claimName>' when it is empty"
        )
    else:
        expected = "claims in a format 'claim:<claimName>/<request>' or 'claim:<claimName>' if request is empty"
    return errors.invalid(path, name, f"must match one of the container's resource {expected}")


def _validate_health(status: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    for status_list, spec_list in (("containerStatuses", "containers"), ("initContainerStatuses", "initContainers")):
        reports = [
            (container["name"], resource, resource_path)
            for container, container_path in items(status, status_list, path)
            for resource, resource_path in items(container, "allocatedResourcesStatus", container_path)
        ]
        if not reports:
            continue
        containers = _by_name(scope.spec, spec_list)
        names = _resource_names(status, scope)
        for container_name, resource, resource_path in reports:
            if container_name in containers and resource["name"] not in names[container_name]:
                yield _unknown_resource(resource["name"], resource_path / "name", scope.kube)
            yield from _RESOURCE(resource, resource_path, scope)


_DEVICE: Final = struct(
    health=Always(one_of("Healthy", "Unhealthy", "Unknown")),
    message=not_empty(max_bytes(1024), detail="must be non-empty if specified"),
)
_RESOURCE: Final = struct(resources=all_of(each(_DEVICE), unique("resourceID")))
_NO_HEALTH: Final = forbid("allocatedResourcesStatus", detail="must not be specified in container status")
_CLAIM_NAME: Final = since(Feature.CLAIM_STATUS_ERROR_PATH, DNS_SUBDOMAIN, before=reported_as("name", DNS_SUBDOMAIN))

DEVICE_HEALTH: Final = all_of(_validate_health, struct(ephemeralContainerStatuses=each(_NO_HEALTH)))
CLAIM_STATUSES: Final = all_of(each(struct(name=_validate_claim_exists, resourceClaimName=_CLAIM_NAME)), unique("name"))
EXTENDED_CLAIM_STATUS: Final = struct(
    requestMappings=Required(_validate_mappings, detail="at least one request mapping is required"),
    resourceClaimName=Required(DNS_SUBDOMAIN),
)
