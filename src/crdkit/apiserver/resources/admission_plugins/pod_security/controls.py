"""The individual checks ("controls") of the baseline and restricted Pod Security Standards.

See https://kubernetes.io/docs/concepts/security/pod-security-standards/.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.admission_plugins.pod_security.policy import Policy
from crdkit.apiserver.resources.admission_plugins.pod_security.subject import (
    Subject,
    Violation,
    named,
    plural,
    quoted,
    users,
)
from crdkit.apiserver.resources.core.pod.traversal import HOOKS, PROBES

_CONFINED: Final = ("RuntimeDefault", "Localhost")
_DEFAULT_CAPABILITIES: Final = frozenset((
    "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "SETFCAP",
    "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
))  # fmt: skip
_RESTRICTED_VOLUMES: Final = frozenset((
    "configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "image", "persistentVolumeClaim", "projected", "secret",
))  # fmt: skip

# The numbers in this module are the minor release of the standards that introduced a rule or allowed a value.
_WINDOWS_EXEMPT_SINCE: Final = 25
_USER_NAMESPACES_EXEMPT_SINCE: Final = 35
_SECCOMP_FIELD_SINCE: Final = 19
_SELINUX_TYPES: Final = {"container_t": 0, "container_init_t": 0, "container_kvm_t": 0, "container_engine_t": 31}
_SYSCTLS: Final = {
    "kernel.shm_rmid_forced": 0, "net.ipv4.ip_local_port_range": 0, "net.ipv4.ip_unprivileged_port_start": 0,
    "net.ipv4.ping_group_range": 0, "net.ipv4.tcp_syncookies": 0, "net.ipv4.ip_local_reserved_ports": 27,
    "net.ipv4.tcp_fin_timeout": 29, "net.ipv4.tcp_keepalive_intvl": 29, "net.ipv4.tcp_keepalive_probes": 29,
    "net.ipv4.tcp_keepalive_time": 29, "net.ipv4.tcp_rmem": 32, "net.ipv4.tcp_wmem": 32,
    "net.ipv4.tcp_notsent_lowat": 37, "net.ipv4.tcp_slow_start_after_idle": 37,
}  # fmt: skip


def _allowed(values: Mapping[str, int], pod: Subject) -> set[str]:
    return {value for value, since in values.items() if pod.minor >= since}


def _unconfined_annotations(pod: Subject, *prefixes: str) -> list[str]:
    return sorted(
        f"{key}={fmt.quote(value)}"
        for key, value in pod.annotations.items()
        if key.startswith(prefixes) and value == "unconfined"
    )


def _app_armor(pod: Subject) -> Iterator[Violation]:
    setters, values = pod.outside("appArmorProfile.type", _CONFINED)
    if annotations := _unconfined_annotations(pod, "container.apparmor.security.beta.kubernetes.io/"):
        setters = " and ".join(filter(None, (setters, plural("annotation", annotations))))
    if values := values + annotations:
        detail = f"{setters} must not set AppArmor profile type to {quoted(values)}"
        yield Violation(plural("forbidden AppArmor profile", values), detail)


def _added_capabilities(pod: Subject, allowed: frozenset[str]) -> Iterator[str]:
    if setters := pod.setters("capabilities.add", lambda added: not allowed.issuperset(added)):
        extra = sorted({name for added in pod.values("capabilities.add") for name in added} - allowed)
        yield f"{setters} must not include {quoted(extra)} in securityContext.capabilities.add"


def _default_capabilities(pod: Subject) -> Iterator[Violation]:
    for detail in _added_capabilities(pod, _DEFAULT_CAPABILITIES):
        yield Violation("non-default capabilities", detail)


def _host_namespaces(pod: Subject) -> Iterator[Violation]:
    if shared := [f"{name}=true" for name in ("hostNetwork", "hostPID", "hostIPC") if pod.spec.get(name)]:
        yield Violation("host namespaces", ", ".join(shared))


def _host_paths(pod: Subject) -> Iterator[Violation]:
    if volumes := [volume["name"] for volume in pod.spec.get("volumes", ()) if "hostPath" in volume]:
        yield Violation("hostPath volumes", named("volume", volumes))


def _host_ports(pod: Subject) -> Iterator[Violation]:
    found = [
        (container["name"], str(port["hostPort"]))
        for container in pod.containers
        for port in container.get("ports", ())
        if "hostPort" in port
    ]
    if ports := sorted({port for _, port in found}):
        yield Violation("hostPort", f"{users('container', dict(found))} {plural('hostPort', ports)} {', '.join(ports)}")


def _probe_hosts(pod: Subject) -> Iterator[Violation]:
    found = sorted(
        (container["name"], handler[action]["host"])
        for container in pod.containers
        for handler in (*map(container.get, PROBES), *map(container.get("lifecycle", {}).get, HOOKS))
        for action in ("httpGet", "tcpSocket")
        if handler and "host" in handler.get(action, ())
    )
    if hosts := sorted({host for _, host in found}):
        reason = "probe or lifecycle host"
        yield Violation(reason, f"{users('container', dict(found))} {named(reason, hosts)}")


def _not_enabled(path: str, pod: Subject) -> Iterator[Violation]:
    if setters := pod.setters(path, bool):
        yield Violation(path.rpartition(".")[2], f"{setters} must not set securityContext.{path}=true")


def _proc_mount(pod: Subject) -> Iterator[Violation]:
    setters, values = pod.outside("procMount", ("Default",))
    if setters:
        yield Violation("procMount", f"{setters} must not set securityContext.procMount to {quoted(values)}")


def _selinux(pod: Subject) -> Iterator[Violation]:
    types = pod.outside("seLinuxOptions.type", allowed := _allowed(_SELINUX_TYPES, pod))[1]
    problems = [named("type", types)] if types else []
    problems += [f"{name} may not be set" for name in ("user", "role") if pod.values(f"seLinuxOptions.{name}")]
    if problems:
        setters = pod.setters(
            "seLinuxOptions",
            lambda options: options.keys() & {"user", "role"} or options.get("type") not in {None, *allowed},
        )
        detail = f"{setters} set forbidden securityContext.seLinuxOptions: {'; '.join(problems)}"
        yield Violation("seLinuxOptions", detail)


def _seccomp_not_disabled(pod: Subject) -> Iterator[Violation]:
    setters, values = pod.outside("seccompProfile.type", _CONFINED)
    if pod.minor < _SECCOMP_FIELD_SINCE:
        prefix = "seccomp.security.alpha.kubernetes.io/"
        if annotations := _unconfined_annotations(pod, f"{prefix}pod", f"container.{prefix}"):
            yield Violation("seccompProfile", f"forbidden {plural('annotation', annotations)} {', '.join(annotations)}")
    elif setters:
        detail = f"{setters} must not set securityContext.seccompProfile.type to {quoted(values)}"
        yield Violation("seccompProfile", detail)


def _sysctls(pod: Subject) -> Iterator[Violation]:
    safe = _allowed(_SYSCTLS, pod)
    if unsafe := [item["name"] for items in pod.values("sysctls") for item in items if item["name"] not in safe]:
        yield Violation("forbidden sysctls", ", ".join(unsafe))


def _privilege_escalation(pod: Subject) -> Iterator[Violation]:
    if containers := pod.containers_where("allowPrivilegeEscalation", lambda value: value is not False):
        detail = f"{containers} must set securityContext.allowPrivilegeEscalation=false"
        yield Violation("allowPrivilegeEscalation != false", detail)


def _dropped_capabilities(pod: Subject) -> Iterator[Violation]:
    problems = list(_added_capabilities(pod, frozenset({"NET_BIND_SERVICE"})))
    if containers := pod.containers_where("capabilities.drop", lambda dropped: "ALL" not in (dropped or ())):
        problems.insert(0, f'{containers} must set securityContext.capabilities.drop=["ALL"]')
    if problems:
        yield Violation("unrestricted capabilities", "; ".join(problems))


def _volume_types(pod: Subject) -> Iterator[Violation]:
    if volumes := [volume for volume in pod.spec.get("volumes", ()) if _RESTRICTED_VOLUMES.isdisjoint(volume)]:
        types = sorted({field for volume in volumes for field in volume} - {"name"})
        detail = f"{users('volume', [volume['name'] for volume in volumes])} {named('restricted volume type', types)}"
        yield Violation("restricted volume types", detail)


def _non_root(pod: Subject) -> Iterator[Violation]:
    if setters := pod.setters("runAsNonRoot", lambda value: not value):
        yield Violation("runAsNonRoot != true", f"{setters} must not set securityContext.runAsNonRoot=false")
    elif containers := pod.unset("runAsNonRoot"):
        yield Violation("runAsNonRoot != true", f"pod or {containers} must set securityContext.runAsNonRoot=true")


def _non_root_user(pod: Subject) -> Iterator[Violation]:
    if setters := pod.setters("runAsUser", lambda user: user == 0):
        yield Violation("runAsUser=0", f"{setters} must not set runAsUser=0")


def _seccomp_enabled(pod: Subject) -> Iterator[Violation]:
    if disabled := list(_seccomp_not_disabled(pod)):
        yield from disabled
    elif containers := pod.unset("seccompProfile"):
        detail = f'pod or {containers} must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"'
        yield Violation("seccompProfile", detail)


def _is_windows(pod: Subject) -> bool:
    return pod.minor >= _WINDOWS_EXEMPT_SINCE and pod.spec.get("os") == {"name": "windows"}


def _has_user_namespace(pod: Subject) -> bool:
    return pod.minor >= _USER_NAMESPACES_EXEMPT_SINCE and pod.spec.get("hostUsers") is False


class _Control(NamedTuple):
    check: Callable[[Subject], Iterable[Violation]]
    since: int = 0
    exempt: Callable[[Subject], bool] = lambda _: False
    replaces: Callable[[Subject], Iterable[Violation]] | None = None
    """The baseline check that this stricter one makes redundant."""


_BASELINE: Final = (
    _Control(_app_armor),
    _Control(_default_capabilities),
    _Control(_host_namespaces),
    _Control(_host_paths),
    _Control(_host_ports),
    _Control(_probe_hosts, since=34),
    _Control(partial(_not_enabled, "privileged")),
    _Control(_proc_mount, exempt=_has_user_namespace),
    _Control(_selinux),
    _Control(_seccomp_not_disabled),
    _Control(_sysctls),
    _Control(partial(_not_enabled, "windowsOptions.hostProcess")),
)
_RESTRICTED: Final = (
    _Control(_privilege_escalation, since=8, exempt=_is_windows),
    _Control(_dropped_capabilities, since=22, exempt=_is_windows, replaces=_default_capabilities),
    _Control(_proc_mount, since=_USER_NAMESPACES_EXEMPT_SINCE, replaces=_proc_mount),
    _Control(_volume_types, replaces=_host_paths),
    _Control(_non_root, exempt=_has_user_namespace),
    _Control(_non_root_user, since=23, exempt=_has_user_namespace),
    _Control(_seccomp_enabled, since=_SECCOMP_FIELD_SINCE, exempt=_is_windows, replaces=_seccomp_not_disabled),
)


def find_violations(obj: JsonObject, policy: Policy, kube: KubeVersion) -> list[Violation]:
    """Return the ways in which a pod or pod template violates a policy."""
    if not policy.strictness:
        return []
    pod = Subject(obj, policy.minor(kube))
    restricted = [control for control in _RESTRICTED if policy.level == "restricted" and control.since <= pod.minor]
    replaced = {control.replaces for control in restricted}
    baseline = [control for control in _BASELINE if control.since <= pod.minor and control.check not in replaced]
    return [found for control in baseline + restricted if not control.exempt(pod) for found in control.check(pod)]
