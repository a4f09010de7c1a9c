"""Validation of regular, init and ephemeral containers."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.checks import DNS_LABEL, invalid_if, max_items, one_of
from crdkit.apiserver.resources.builtin.field_types.addresses import PROTOCOL, validate_port
from crdkit.apiserver.resources.builtin.field_types.resource_lists import name_value
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import (
    Always,
    Required,
    Scope,
    all_of,
    each,
    first_failure,
    forbid,
    must_set,
    not_empty,
    repeated,
    reported_as,
    since,
    struct,
    unique,
)
from crdkit.apiserver.resources.core.pod.compute import CPU_AND_MEMORY, is_sidecar
from crdkit.apiserver.resources.core.pod.traversal import PROBES
from crdkit.apiserver.resources.core.pod.validation.common import PULL_POLICY, TRIMMED_IMAGE, PodScope
from crdkit.apiserver.resources.core.pod.validation.environment import ENV, ENV_FROM
from crdkit.apiserver.resources.core.pod.validation.probes import PROBES_AND_HOOKS
from crdkit.apiserver.resources.core.pod.validation.requirements import CONTAINER_RESOURCES
from crdkit.apiserver.resources.core.pod.validation.security import CONTAINER_SECURITY_CONTEXT
from crdkit.apiserver.resources.core.pod.validation.volumes import VOLUME_DEVICES, VOLUME_MOUNTS, validate_volume_usage

_NOT_EPHEMERAL: Final = "cannot be set for an Ephemeral Container"


def validate_container_names(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    """Validate that a pod's container names are unique, and that each ``targetContainerName`` names a container."""
    targets = items(spec, "containers", path) + items(spec, "initContainers", path)
    containers = targets + items(spec, "ephemeralContainers", path)
    for index, name in repeated(container["name"] for container, _ in containers):
        yield errors.duplicate(containers[index][1] / "name", name)
    target_names = {container["name"] for container, _ in targets}
    for container, item_path in containers:
        if (target := container.get("targetContainerName")) and target not in target_names:
            yield errors.not_found(item_path / "targetContainerName", target)


def _validate_host_ports(containers: list[JsonObject], path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    bound = [
        (f"{port['protocol']}/{port.get('hostIP', '')}/{port['hostPort']}", port_path)
        for index, container in enumerate(containers)
        for port, port_path in items(container, "ports", path.index(index))
        if "hostPort" in port
    ]
    for index, address in repeated(address for address, _ in bound):
        yield errors.duplicate(bound[index][1] / "hostPort", address)


def _validate_host_network(container: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    for port, port_path in items(container, "ports", path) if "hostNetwork" in scope.spec else ():
        if port.get("hostPort") not in (None, port["containerPort"]):
            yield errors.invalid(
                port_path / "hostPort", port["hostPort"], "must match `containerPort` when `hostNetwork` is true"
            )


def _validate_resizable(name: str, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if name not in CPU_AND_MEMORY:
        yield errors.not_supported(path, name_value(name), CPU_AND_MEMORY)


def _validate_one_policy_each(policies: list[JsonObject], path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    for index, name in repeated(policy["resourceName"] for policy in policies):
        yield errors.duplicate(path.index(index), name_value(name))


def _validate_resize_restart(policy: str, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if scope.spec["restartPolicy"] == "Never" and policy != "NotRequired":
        subject = "pod `restartPolicy`" if scope.kube.has(Feature.RESTART_ERROR_WORDING) else "`restartPolicy`"
        yield errors.invalid(path, policy, f"must be 'NotRequired' when {subject} is 'Never'")


def _validate_rules_have_policy(container: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if "restartPolicyRules" in container and "restartPolicy" not in container:
        yield errors.required(path / "restartPolicy", "must specify restartPolicy when restart rules are used")


def _validate_init_container(container: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    # Init containers run one at a time, so they can share host ports.
    yield from _validate_host_ports([container], path.parent, scope)
    yield from (_SIDECAR if is_sidecar(container) else _RUN_TO_COMPLETION)(container, path, scope)


def _validate_no_resources(resources: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if resources:
        yield errors.forbidden(path, _NOT_EPHEMERAL)


_PORT: Final = struct(
    name=validate_port, containerPort=Required(validate_port), hostPort=validate_port, protocol=PROTOCOL
)
_RESIZE_POLICY: Final = struct(
    resourceName=reported_as("", not_empty(_validate_resizable)),
    restartPolicy=reported_as("", not_empty(one_of("NotRequired", "RestartContainer")), _validate_resize_restart),
)
_COMMON: Final = struct(
    validate_volume_usage,
    name=Required(DNS_LABEL),
    image=Required(),
    terminationMessagePolicy=one_of("File", "FallbackToLogsOnError"),
    ports=all_of(each(_PORT), unique("name")),
    env=ENV,
    envFrom=ENV_FROM,
    volumeMounts=VOLUME_MOUNTS,
    volumeDevices=VOLUME_DEVICES,
    imagePullPolicy=PULL_POLICY,
    resources=CONTAINER_RESOURCES,
    resizePolicy=all_of(_validate_one_policy_each, each(_RESIZE_POLICY, indexed=False)),
    securityContext=CONTAINER_SECURITY_CONTEXT,
)

_RESTART_RULE: Final = struct(
    must_set("exitCodes", detail="must be specified"),
    action=Always(
        since(Feature.RESTART_ALL_CONTAINERS, one_of("Restart", "RestartAllContainers"), before=one_of("Restart"))
    ),
    exitCodes=struct(operator=Always(one_of("In", "NotIn")), values=max_items(255)),
)
_RESTART_POLICY: Final = struct(
    _validate_rules_have_policy,
    restartPolicy=one_of("Always", "Never", "OnFailure"),
    restartPolicyRules=all_of(max_items(20), each(_RESTART_RULE)),
)
_NO_RESTART_POLICY: Final = forbid("restartPolicy", detail="may not be set for non-init containers")
_NO_RESTART_RULES: Final = forbid(
    "restartPolicyRules", detail="restartPolicyRules are not allowed for init containers with restart policy Always"
)
_NO_RESIZE_RESTART: Final = invalid_if(
    lambda policy: policy == "RestartContainer", "must not be set to 'RestartContainer' for non-sidecar initContainers"
)

_REGULAR: Final = all_of(
    PROBES_AND_HOOKS,
    since(Feature.CONTAINER_RESTART_RULES, _RESTART_POLICY, before=_NO_RESTART_POLICY),
    _validate_host_network,
)
_SIDECAR: Final = all_of(
    since(Feature.RESTART_ALL_CONTAINERS, _RESTART_POLICY, before=_NO_RESTART_RULES), PROBES_AND_HOOKS
)
_RUN_TO_COMPLETION: Final = struct(
    since(
        Feature.CONTAINER_RESTART_RULES,
        first_failure(_validate_rules_have_policy, _RESTART_POLICY),
        before=struct(restartPolicy=one_of("Always")),
    ),
    forbid("lifecycle", *PROBES, detail="may not be set for init containers without restartPolicy=Always"),
    resizePolicy=since(Feature.INIT_CONTAINER_RESIZE, each(struct(restartPolicy=_NO_RESIZE_RESTART))),
)
_EPHEMERAL: Final = struct(
    forbid("ports", "resizePolicy", "restartPolicy", "restartPolicyRules", *PROBES, "lifecycle", detail=_NOT_EPHEMERAL),
    image=TRIMMED_IMAGE,
    resources=_validate_no_resources,
    volumeMounts=each(forbid("subPath", "subPathExpr", detail=_NOT_EPHEMERAL)),
)

CONTAINERS: Final = Required(each(_COMMON, _REGULAR), _validate_host_ports)
INIT_CONTAINERS: Final = each(_COMMON, _validate_init_container)
EPHEMERAL_CONTAINERS: Final = each(_COMMON, _EPHEMERAL)
