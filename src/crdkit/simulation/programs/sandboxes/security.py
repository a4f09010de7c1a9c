"""Derives the user, groups and capabilities of a container from the security contexts of its pod.

See https://kubernetes.io/docs/tasks/configure-pod-container/security-context/.
"""

from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.supervision.specs import CAPABILITIES, DEFAULT_CAPABILITIES, Identity

_NON_ROOT: Final = 65532
"""Stands in for the user and group of an image that must not run as root. Distroless images have this one."""


class Owners(NamedTuple):
    """The ``group`` of a pod's volumes and the ``user`` of its tokens, each None if the pod sets none."""

    user: int | None = None
    group: int | None = None
    changes_only_on_mismatch: bool = False
    """Whether the files of a volume stay as they are if its root has the group."""


def context_of(spec: JsonObject, container: JsonObject) -> JsonObject:
    """Return the security context of a container in a pod's spec, with the fields that it inherits from the pod."""
    return {**spec.get("securityContext", {}), **container.get("securityContext", {})}


def identity_of(context: JsonObject) -> Identity:
    """Return the identity that a result of `context_of` asks for."""
    user = None
    default_group = None
    if "runAsUser" in context:
        user = context["runAsUser"]
        default_group = 0
    elif context.get("runAsNonRoot"):
        user = _NON_ROOT
        default_group = _NON_ROOT
    groups = list(context.get("supplementalGroups", ()))
    if "fsGroup" in context:
        groups.append(context["fsGroup"])
    return Identity(
        user=user,
        group=context.get("runAsGroup", default_group),
        supplemental_groups=groups,
        capabilities=_capabilities_of(context),
        allows_escalation=context.get("allowPrivilegeEscalation", True),
    )


def _capabilities_of(context: JsonObject) -> list[str]:
    """Return the capabilities of a security context. As in containerd, single names take precedence over ``ALL``."""
    if context.get("privileged"):
        return list(CAPABILITIES)
    added = _capability_names(context, "add")
    dropped = _capability_names(context, "drop")
    names = set(DEFAULT_CAPABILITIES)
    if "ALL" in added:
        names = set(CAPABILITIES)
    if "ALL" in dropped:
        names = set()
    names = (names | added) - dropped
    return [name for name in CAPABILITIES if name in names]


def owners_of(spec: JsonObject) -> Owners:
    """Return the owners of the volumes in a pod's spec. Tokens have a user only if all containers name the same."""
    containers = [*spec.get("initContainers", ()), *spec["containers"]]
    users = {context_of(spec, container).get("runAsUser") for container in containers}
    user = users.pop() if len(users) == 1 else None
    context = spec.get("securityContext", {})
    return Owners(user, context.get("fsGroup"), context.get("fsGroupChangePolicy") == "OnRootMismatch")


def account_files(identity: Identity, home: str) -> dict[str, str]:
    """Return the files in /etc that lack an identity's user or group, by name, each with an entry added.

    An image would have those entries, and many programs fail if they cannot look up their own user.
    """
    entries = {
        "passwd": (identity.user, f"{identity.group}::{home}:/bin/sh"),
        "group": (identity.group, ""),
    }
    files = {}
    for name, (number, other_fields) in entries.items():
        if number is None:
            continue
        lines = Path("/etc", name).read_text(encoding="utf-8", errors="replace").splitlines()
        if not any(line.split(":")[2:3] == [str(number)] for line in lines):
            files[name] = "\n".join([*lines, f"container:x:{number}:{other_fields}\n"])
    return files


def _capability_names(context: JsonObject, field: str) -> set[str]:
    return {name.upper().removeprefix("CAP_") for name in context.get("capabilities", {}).get(field, ())}
