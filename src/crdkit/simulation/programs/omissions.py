"""Finds what a pod asks of its kubelet and its programs do not get, so that each omission is reported."""

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.simulation import gaps
from crdkit.simulation.objects import selects
from crdkit.simulation.programs.containers.actions import uses_http2
from crdkit.simulation.programs.options import Isolation
from crdkit.simulation.programs.sandboxes import security
from crdkit.simulation.programs.sandboxes.variables import PROBES
from crdkit.simulation.programs.sandboxes.volumes import PROJECTED
from crdkit.simulation.supervision.specs import DEFAULT_CAPABILITIES

_PROVIDED_VOLUMES: Final = (*PROJECTED, "emptyDir", "persistentVolumeClaim", "ephemeral")
_PROFILES: Final = ("seccompProfile", "appArmorProfile", "seLinuxOptions", "sysctls")
_SHARED_NAMESPACES: Final = ("hostNetwork", "hostPID", "hostIPC", "shareProcessNamespace")


def gaps_of(
    pod: JsonObject, containers: Sequence[JsonObject], policies: Sequence[JsonObject], isolation: Isolation
) -> Iterator[gaps.Gap]:
    """Yield the gaps that a pod relies on, given its ``containers`` that run programs and its namespace's policies."""
    spec = pod["spec"]
    if spec.get("resources", {}).get("limits"):
        yield gaps.PROGRAM_LIMITS
    if any(spec.get(field) for field in _SHARED_NAMESPACES):
        yield gaps.PROGRAM_NAMESPACES
    if spec.get("setHostnameAsFQDN") or "hostnameOverride" in spec:
        yield gaps.PROGRAM_HOSTNAME
    for policy in policies:
        if selects(policy["spec"].get("podSelector", {}), pod):
            yield gaps.NETWORK_POLICY
    volumes = {volume["name"]: volume for volume in spec.get("volumes", ())}
    names = {container["name"] for container in containers}
    for container in containers:
        if container.get("targetContainerName") and container["targetContainerName"] not in names:
            yield gaps.PROGRAM_NAMESPACES
        yield from _security_gaps(security.context_of(spec, container), isolation)
        yield from _container_gaps(container, isolation)
        for mount in container.get("volumeMounts", ()):
            yield from _volume_gaps(volumes[mount["name"]])


def _security_gaps(context: JsonObject, isolation: Isolation) -> Iterator[gaps.Gap]:
    if any(context.get(field) for field in _PROFILES):
        yield gaps.PROGRAM_PROFILE
    identity = security.identity_of(context)
    has_users = identity.user is not None or identity.group is not None or bool(identity.supplemental_groups)
    if isolation.error:
        if has_users or set(identity.capabilities) != set(DEFAULT_CAPABILITIES) or not identity.allows_escalation:
            yield gaps.SHARED_IDENTITY
        if context.get("readOnlyRootFilesystem"):
            yield gaps.SHARED_READ_ONLY_ROOT
        return
    if has_users and not isolation.has_owners:
        yield gaps.PROGRAM_OWNERS
    if identity.user and not context.get("readOnlyRootFilesystem"):
        yield gaps.PROGRAM_IMAGE_FILES
    if set(identity.capabilities).difference(DEFAULT_CAPABILITIES) or context.get("procMount") == "Unmasked":
        yield gaps.PROGRAM_PRIVILEGES


def _container_gaps(container: JsonObject, isolation: Isolation) -> Iterator[gaps.Gap]:
    if container.get("resources", {}).get("limits"):
        yield gaps.PROGRAM_LIMITS
    if any(port.get("hostPort") for port in container.get("ports", ())):
        yield gaps.PROGRAM_NAMESPACES
    if not isolation.has_low_ports and any(port["containerPort"] < 1024 for port in container.get("ports", ())):
        yield gaps.PROGRAM_LOW_PORT
    if any(uses_http2(container.get(probe, {})) for probe in PROBES):
        yield gaps.PROGRAM_GRPC_PROBE
    if container.get("stdin") or container.get("tty"):
        yield gaps.PROGRAM_TERMINAL
    if container.get("volumeDevices"):
        yield gaps.PROGRAM_VOLUME


def _volume_gaps(volume: JsonObject) -> Iterator[gaps.Gap]:
    if not volume.keys() & _PROVIDED_VOLUMES:
        yield gaps.PROGRAM_VOLUME
    if "sizeLimit" in volume.get("emptyDir", ()):
        yield gaps.PROGRAM_LIMITS
    if "mode" in volume.get("emptyDir", ()) or any(_names_owner(volume.get(field)) for field in PROJECTED):
        yield gaps.PROGRAM_VOLUME_ACCESS


def _names_owner(value: Json) -> bool:
    """Return whether a volume's source, or any part of it, sets the user who owns its files."""
    if isinstance(value, dict):
        return any(name in ("user", "defaultUser") or _names_owner(part) for name, part in value.items())
    return isinstance(value, list) and any(map(_names_owner, value))
