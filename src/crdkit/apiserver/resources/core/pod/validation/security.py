"""Validation of security contexts and host namespaces."""

import re
from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.resources.builtin.checks import invalid_if, max_bytes, one_of
from crdkit.apiserver.resources.builtin.declarative import declared
from crdkit.apiserver.resources.builtin.rules import Required, Scope, all_of, each, not_empty, since, struct, unique
from crdkit.apiserver.resources.core.pod.traversal import all_containers, containers_with_paths
from crdkit.apiserver.resources.core.pod.validation.common import LINUX_ID, RELATIVE_PATH, PodScope
from crdkit.apiserver.resources.core.pod.validation.windows import WINDOWS_OPTIONS

_SYSCTL: Final = re.compile(r"^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$")
_NAMESPACED_SYSCTLS: Final = {
    "hostNetwork": re.compile(r"net[./]"),
    "hostIPC": re.compile(r"fs[./]mqueue[./]|kernel[./](?:sem|shm(?:all|max|mni|_rmid_forced)?|msg(?:max|mnb|mni)?)\Z"),
}


def validate_host_namespaces(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Reject conflicting Linux namespace settings in a pod spec, such as ``hostPID`` with ``hostUsers: false``."""
    if (shared := spec.get("shareProcessNamespace")) and "hostPID" in spec:
        detail = "ShareProcessNamespace and HostPID cannot both be enabled"
        yield errors.invalid(path / "securityContext" / "shareProcessNamespace", shared, detail)
    if spec.get("hostUsers", True):
        return
    detail = f"when `{'hostUsers' if scope.kube.has(Feature.SHORT_ERROR_DETAILS) else 'pod.Spec.HostUsers'}` is false"
    for name, reported in (("hostNetwork", "hostNetwork"), ("hostPID", "HostPID"), ("hostIPC", "HostIPC")):
        if name in spec:
            yield errors.forbidden(path / reported, detail)
    for container, item_path in containers_with_paths(spec, path):
        if "volumeDevices" in container and scope.kube.has(Feature.USER_NAMESPACES_FORBID_DEVICES):
            yield errors.forbidden(item_path / "volumeDevices", detail)


def _validate_sysctl(name: str, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if len(name) > 253 or not _SYSCTL.fullmatch(name):
        yield errors.invalid(path, name, f"must have at most 253 characters and match regex {_SYSCTL.pattern}")
    for setting, pattern in _NAMESPACED_SYSCTLS.items():
        if setting in scope.spec and pattern.match(name):
            yield errors.invalid(path, name, f"may not be specified when '{setting}' is true")


def _validate_seccomp_file(profile: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    name, path = profile.get("localhostProfile"), path / "localhostProfile"
    if profile["type"] == "Localhost":
        if name is None:
            yield errors.required(path, "must be set when seccomp type is Localhost")
        yield from RELATIVE_PATH(name or "", path, scope)
    elif name is not None:
        value = error_value("core.v1.SeccompProfile", profile, scope.kube)
        yield errors.invalid(path, value, "can only be set when seccomp type is Localhost")


def _validate_seccomp_artifact(profile: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if "oci" in profile and profile["type"] != "OCI":
        yield errors.invalid(path / "oci", "", 'may only be specified when `type` is "OCI"')
    elif "oci" not in profile and profile["type"] == "OCI":
        yield errors.invalid(path / "oci", "", 'must be specified when `type` is "OCI"')


def _validate_apparmor_name(profile: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    name, path = profile.get("localhostProfile"), path / "localhostProfile"
    if profile["type"] == "Localhost":
        yield from _APPARMOR_NAME(name, path, scope)
    elif name is not None and profile["type"] in ("RuntimeDefault", "Unconfined"):
        yield errors.invalid(path, name, "can only be set when AppArmor type is Localhost")


def _adds_sys_admin(context: JsonObject) -> bool:
    return "CAP_SYS_ADMIN" in context.get("capabilities", {}).get("add", ())


def _allows_sys_admin(scope: PodScope) -> bool:
    """Return whether an update may combine CAP_SYS_ADMIN with ``allowPrivilegeEscalation: false``.

    From 1.37 it may if a container of the stored spec has that capability and does not explicitly allow escalation.
    """
    if not scope.kube.has(Feature.SYS_ADMIN_WITHOUT_ESCALATION):
        return False
    contexts = (container.get("securityContext", {}) for container in all_containers(scope.old_spec))
    return any(_adds_sys_admin(context) and not context.get("allowPrivilegeEscalation") for context in contexts)


def _validate_privileges(context: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if context.get("privileged") and not scope.allow_privileged:
        yield errors.forbidden(path / "privileged", "disallowed by cluster policy")
    if context.get("procMount") == "Unmasked" and scope.spec.get("hostUsers", True):
        yield errors.invalid(path / "procMount", "Unmasked", "`hostUsers` must be false to use `Unmasked`")
    escalations = {
        "`privileged` to true": context.get("privileged"),
        "`capabilities.Add` CAP_SYS_ADMIN": _adds_sys_admin(context) and not _allows_sys_admin(scope),
    }
    for escalation, applies in escalations.items():
        if applies and context.get("allowPrivilegeEscalation") is False:
            value = error_value("core.v1.SecurityContext", context, scope.kube)
            yield errors.invalid(path, value, f"cannot set `allowPrivilegeEscalation` to false and {escalation}")


_PROFILE_TYPE: Final = one_of("Localhost", "RuntimeDefault", "Unconfined")
_APPARMOR_NAME: Final = not_empty(
    invalid_if(lambda name: name != name.strip(fmt.SPACE), "must not be padded with whitespace"),
    max_bytes(4095),
    detail="must be set when AppArmor type is Localhost",
)
APPARMOR_PROFILE: Final = struct(
    _validate_apparmor_name, type=Required(_PROFILE_TYPE, detail="type is required when appArmorProfile is set")
)
_COMMON: Final = struct(
    runAsUser=LINUX_ID,
    runAsGroup=LINUX_ID,
    seccompProfile=struct(
        _validate_seccomp_file,
        since(Feature.SECCOMP_UNION, declared(_validate_seccomp_artifact)),
        type=Required(_PROFILE_TYPE, detail="type is required when seccompProfile is set"),
    ),
    windowsOptions=WINDOWS_OPTIONS,
    appArmorProfile=APPARMOR_PROFILE,
)

CONTAINER_SECURITY_CONTEXT: Final = struct(_COMMON, _validate_privileges, procMount=one_of("Default", "Unmasked"))
POD_SECURITY_CONTEXT: Final = struct(
    _COMMON,
    fsGroup=LINUX_ID,
    supplementalGroups=each(LINUX_ID),
    sysctls=all_of(each(struct(name=Required(_validate_sysctl))), unique("name")),
    fsGroupChangePolicy=one_of("Always", "OnRootMismatch"),
    supplementalGroupsPolicy=one_of("Merge", "Strict"),
    seLinuxChangePolicy=since(
        Feature.SELINUX_MOUNT_OPTION, one_of("MountOption", "Recursive"), before=one_of("Recursive")
    ),
)
