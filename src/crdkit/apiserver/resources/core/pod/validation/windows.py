"""Validation of Windows options, and of the fields that depend on a pod's operating system."""

import re
from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, invalid_if, one_of, string_format
from crdkit.apiserver.resources.builtin.rules import all_of, forbid, not_empty, reported_as, since, struct
from crdkit.apiserver.resources.core.pod.traversal import containers_with_paths
from crdkit.apiserver.resources.core.pod.validation.common import PodScope

_DNS_LABEL: Final = "[a-zA-Z0-9](?:[-a-zA-Z0-9]{0,61}[a-zA-Z0-9])?"
_DOMAIN: Final = re.compile(rf'(?!\.)[^\\/:*?"<>|]{{1,15}}|{_DNS_LABEL}(?>\.{_DNS_LABEL})*+')
_RESERVED: Final = r'"/\:;|=,+*?<>@[]'
_NOT_ON_WINDOWS: Final = "cannot be set for a windows pod"
_LINUX_OPTIONS: Final = (
    "appArmorProfile", "seLinuxOptions", "seccompProfile", "fsGroup", "fsGroupChangePolicy", "sysctls", "capabilities",
    "readOnlyRootFilesystem", "privileged", "allowPrivilegeEscalation", "procMount", "runAsUser", "runAsGroup",
    "supplementalGroups", "supplementalGroupsPolicy", "seLinuxChangePolicy",
)  # fmt: skip
_BY_OS: Final = {
    "linux": struct(securityContext=forbid("windowsOptions", detail="windows options cannot be set for a linux pod")),
    "windows": struct(
        forbid("hostUsers", "hostPID", "hostIPC", "shareProcessNamespace", detail=_NOT_ON_WINDOWS),
        securityContext=forbid(*_LINUX_OPTIONS, detail=_NOT_ON_WINDOWS),
    ),
}


def validate_os_fields(spec: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    """Reject the fields of a pod and its containers that its operating system does not support."""
    if check := _BY_OS.get(scope.os):
        for holder, holder_path in [(spec, path), *containers_with_paths(spec, path)]:
            yield from check(holder, holder_path, scope)


def validate_host_process(spec: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    """Validate that either no container is a HostProcess container, or all are and use the host's network."""
    default = spec["securityContext"].get("windowsOptions", {}).get("hostProcess")
    settings = []
    for container, item_path in containers_with_paths(spec, path):
        setting = container.get("securityContext", {}).get("windowsOptions", {}).get("hostProcess", default)
        settings.append(setting)
        if default not in (None, setting):
            detail = f"pod hostProcess value must be identical if both are specified, was {fmt.format_value(default)}"
            yield errors.invalid(item_path / "securityContext" / "windowsOptions" / "hostProcess", setting, detail)
    if not any(settings):
        return
    if not all(settings):
        yield errors.invalid(
            path, "", "If pod contains any hostProcess containers then all containers must be HostProcess containers"
        )
    if not (host_network := "hostNetwork" in spec):
        yield errors.invalid(
            path / "hostNetwork", host_network, "hostNetwork must be true if pod contains any hostProcess containers"
        )
    if not scope.allow_privileged:
        yield errors.forbidden(path, "hostProcess containers are disallowed by cluster policy")


def _user_name(name: str) -> list[str]:
    domain, backslash, user = name.rpartition("\\")
    if not name:
        return ["runAsUserName cannot be an empty string"]
    if re.search(r"[\x00-\x1f\x7f]", name):
        return ["runAsUserName cannot contain control characters"]
    if "\\" in domain:
        return ["runAsUserName cannot contain more than one backslash"]
    problems = {
        "Domain length must be under 256 characters": len(domain) >= 256,
        "Domain doesn't match the NetBios nor the DNS format": backslash and not _DOMAIN.fullmatch(domain),
        "User cannot be empty": not user,
        "User length must not be longer than 104 characters": len(user) > 104,
        "User cannot contain only periods or spaces": user and not user.strip(". "),
        f"User cannot contain the following characters: {_RESERVED}": any(char in user for char in _RESERVED),
    }
    return [f"runAsUserName's {problem}" for problem, applies in problems.items() if applies]


_OS_NAME: Final = reported_as("", one_of(*_BY_OS))
OS: Final = struct(
    name=since(Feature.SHORT_ERROR_DETAILS, not_empty(_OS_NAME), before=not_empty(_OS_NAME, detail="cannot be empty"))
)
WINDOWS_OPTIONS: Final = struct(
    gmsaCredentialSpecName=DNS_SUBDOMAIN,
    gmsaCredentialSpec=all_of(
        invalid_if(lambda spec: not spec, "gmsaCredentialSpec cannot be an empty string"),
        invalid_if(lambda spec: len(spec) > 64 * 1024, "gmsaCredentialSpec size must be under 64 KiB"),
    ),
    runAsUserName=string_format(_user_name),
)
