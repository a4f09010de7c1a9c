"""Validation of writes to pods/status: conditions, IP addresses and container state transitions."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import STATUS, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.strategy import copy_field
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, QUALIFIED_NAME, between, invalid_if
from crdkit.apiserver.resources.builtin.field_types.addresses import ip_warnings, parse_ip, validate_ip
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import Check, Scope, all_of, each, reported_as, since, struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, StatusStrategy
from crdkit.apiserver.resources.builtin.updates import without_existing
from crdkit.apiserver.resources.core.pod.subresources.device_status import (
    CLAIM_STATUSES,
    DEVICE_HEALTH,
    EXTENDED_CLAIM_STATUS,
)
from crdkit.apiserver.resources.core.pod.traversal import all_containers
from crdkit.apiserver.resources.core.pod.validation.annotations import validate_annotation_update
from crdkit.apiserver.resources.core.pod.validation.common import LINUX_ID, PodScope


class PodStatusStrategy(StatusStrategy):
    """Prepares and validates writes to a Pod's /status subresource."""

    def __init__(self, parent: BuiltinStrategy) -> None:
        super().__init__(parent)
        self.reset_fields += ("metadata.deletionTimestamp", "metadata.ownerReferences")

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        status, old_status = new["status"], old["status"]
        # Clients that predate these fields must not clear them.
        kept = {"qosClass", "observedGeneration"}
        if self.kube.has(Feature.STATUS_KEEPS_CLAIMS):
            kept |= {"resourceClaimStatuses", "extendedResourceClaimStatus", "nodeAllocatableResourceClaimStatuses"}
        for name in kept - status.keys():
            copy_field(status, old_status, name)
        old_conditions = {condition["type"]: condition for condition in old_status.get("conditions", ())}
        for condition in status.get("conditions", ()):
            if "observedGeneration" not in condition:
                copy_field(condition, old_conditions.get(condition["type"], {}), "observedGeneration")

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        status, old_status, scope = new["status"], old["status"], PodScope(self.kube, new["spec"])
        yield from validate_annotation_update(new, old, scope)
        yield from without_existing(_STATUS(status, STATUS, scope), _STATUS(old_status, STATUS, scope), scope.kube)
        nominates = status.get("nominatedNodeName") not in (None, old_status.get("nominatedNodeName"))
        if nominates and "nodeName" in scope.spec and self.kube.has(Feature.BINDING_CLEARS_NOMINATION):
            yield errors.forbidden(
                STATUS / "nominatedNodeName", "may not be set on pods that are already bound to a node"
            )
        if status.get("qosClass") != old_status.get("qosClass"):
            yield errors.invalid(STATUS / "qosClass", status["qosClass"], "field is immutable")
        yield from _validate_restarts(status, old_status, scope.spec)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        for name in ("podIPs", "hostIPs"):
            for address, path in items(new["status"], name, STATUS):
                yield from ip_warnings(address["ip"], path / "ip")


def _validate_restarts(status: JsonObject, old_status: JsonObject, spec: JsonObject) -> Iterator[FieldError]:
    """Validate that a terminated container runs again only if its restart policy allows that."""
    containers = {container["name"]: container for container in all_containers(spec)}
    actions = {rule["action"] for container in containers.values() for rule in container.get("restartPolicyRules", ())}
    for name in ("containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses"):
        active = {item["name"] for item in status.get(name, ()) if "terminated" not in item["state"]}
        for item, path in items(old_status, name, STATUS):
            if (terminated := item["state"].get("terminated")) and item["name"] in active:
                restarts = "RestartAllContainers" in actions or _restarts(
                    containers.get(item["name"], {}), spec, terminated["exitCode"]
                )
                if not restarts or name == "ephemeralContainerStatuses":
                    yield errors.forbidden(path / "state", "may not be transitioned to non-terminated state")


def _restarts(container: JsonObject, spec: JsonObject, exit_code: int) -> bool:
    for rule in container.get("restartPolicyRules", ()):
        if (exit_code in rule["exitCodes"].get("values", ())) == (rule["exitCodes"]["operator"] == "In"):
            return True
    policy: str = container.get("restartPolicy") or spec["restartPolicy"]
    return policy == "Always" or (policy == "OnFailure" and exit_code != 0)


def _repeats_family(addresses: list[JsonObject]) -> bool:
    families = {address.version for item in addresses if (address := parse_ip(item["ip"]))}
    return len(addresses) > max(len(families), 1)


def _validate_parsable(addresses: list[JsonObject], path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    for index, item in enumerate(addresses):
        if len(addresses) > 1 and parse_ip(item["ip"]) is None:
            yield errors.internal(path, f"failed to check for dual stack with error:invalid IP[{index}]: {item['ip']}")
            return


def _addresses(go_type: str) -> Check:
    return all_of(
        each(struct(ip=reported_as("", validate_ip))),
        _validate_parsable,
        invalid_if(_repeats_family, "may specify no more than one IP for each IP family", go_type),
    )


def _validate_primary_host_ip(status: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if "hostIPs" in status and (first := status["hostIPs"][0]["ip"]) != status.get("hostIP", ""):
        yield errors.invalid((path / "hostIPs").index(0) / "ip", first, "must be equal to `hostIP`")


def _validate_linux_user(user: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if scope.os == "windows":
        yield errors.forbidden(path, "cannot be set for a windows pod")
    else:
        yield from _LINUX_USER(user, path, scope)


_GENERATION: Final = invalid_if(lambda generation: generation < 0, "must be a non-negative integer")
_USER_ID: Final = since(Feature.UNSIGNED_STATUS_UID, between(0, 2**32 - 1), before=LINUX_ID)
_LINUX_USER: Final = struct(uid=_USER_ID, gid=LINUX_ID, supplementalGroups=each(LINUX_ID))
_CONTAINER_STATUS: Final = struct(user=struct(linux=_validate_linux_user))
_STATUS: Final = struct(
    _validate_primary_host_ip,
    DEVICE_HEALTH,
    conditions=each(struct(observedGeneration=_GENERATION, type=reported_as("Type", QUALIFIED_NAME))),
    nominatedNodeName=DNS_SUBDOMAIN,
    observedGeneration=_GENERATION,
    resourceClaimStatuses=CLAIM_STATUSES,
    extendedResourceClaimStatus=EXTENDED_CLAIM_STATUS,
    podIPs=_addresses("[]core.v1.PodIP"),
    hostIPs=_addresses("[]core.v1.HostIP"),
    containerStatuses=each(_CONTAINER_STATUS),
    initContainerStatuses=each(_CONTAINER_STATUS),
    ephemeralContainerStatuses=each(_CONTAINER_STATUS),
)
