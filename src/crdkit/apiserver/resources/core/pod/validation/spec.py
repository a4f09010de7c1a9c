"""Combines the checks of individual fields into the validation of a whole Pod or pod template."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apiserver.resources.builtin.checks import (
    ANNOTATIONS,
    DNS_LABEL,
    DNS_SUBDOMAIN,
    LABELS,
    MAX_INT32,
    QUALIFIED_NAME,
    between,
    one_of,
)
from crdkit.apiserver.resources.builtin.declarative import declared
from crdkit.apiserver.resources.builtin.rules import all_of, each, forbid, reported_as, struct
from crdkit.apiserver.resources.builtin.updates import without_existing
from crdkit.apiserver.resources.core.pod.gated_fields import NETWORK_GATE
from crdkit.apiserver.resources.core.pod.validation.annotations import validate_pod_annotations, validate_profiles_match
from crdkit.apiserver.resources.core.pod.validation.common import TRIMMED_IMAGE, PodScope
from crdkit.apiserver.resources.core.pod.validation.containers import (
    CONTAINERS,
    EPHEMERAL_CONTAINERS,
    INIT_CONTAINERS,
    validate_container_names,
)
from crdkit.apiserver.resources.core.pod.validation.dns import HOST_ALIASES, HOSTNAME_OVERRIDE, validate_dns_config
from crdkit.apiserver.resources.core.pod.validation.requirements import (
    POD_CLAIMS,
    validate_overhead,
    validate_pod_resources,
)
from crdkit.apiserver.resources.core.pod.validation.scheduling import (
    AFFINITY,
    PREEMPTION_POLICY,
    SCHEDULING_GATES,
    SPREAD_CONSTRAINTS,
    TOLERATIONS,
)
from crdkit.apiserver.resources.core.pod.validation.security import POD_SECURITY_CONTEXT, validate_host_namespaces
from crdkit.apiserver.resources.core.pod.validation.volumes import validate_volumes
from crdkit.apiserver.resources.core.pod.validation.windows import OS, validate_host_process, validate_os_fields


def _validate_group(group: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if "podGroupName" in group:
        yield from DNS_SUBDOMAIN(group["podGroupName"], path / "podGroupName", scope)
    else:
        yield errors.invalid(path / "podGroupName", None, "must specify one of: `podGroupName`")


def _validate_network(network: str, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if not is_enabled(NETWORK_GATE, scope.kube):
        yield errors.forbidden(path, f"the {NETWORK_GATE} feature gate is disabled")
    yield from declared(one_of("Default", "Isolated"))(network, path, scope)


_SPEC: Final = struct(
    validate_container_names,
    validate_dns_config,
    validate_host_process,
    validate_host_namespaces,
    validate_os_fields,
    volumes=validate_volumes,
    resourceClaims=POD_CLAIMS,
    containers=CONTAINERS,
    initContainers=INIT_CONTAINERS,
    ephemeralContainers=EPHEMERAL_CONTAINERS,
    resources=validate_pod_resources,
    restartPolicy=one_of("Always", "OnFailure", "Never"),
    dnsPolicy=one_of("ClusterFirstWithHostNet", "ClusterFirst", "Default", "None"),
    nodeSelector=LABELS,
    securityContext=POD_SECURITY_CONTEXT,
    affinity=AFFINITY,
    readinessGates=each(struct(conditionType=QUALIFIED_NAME)),
    schedulingGates=SCHEDULING_GATES,
    topologySpreadConstraints=SPREAD_CONSTRAINTS,
    hostnameOverride=HOSTNAME_OVERRIDE,
    podNetwork=_validate_network,
    serviceAccountName=DNS_SUBDOMAIN,
    nodeName=DNS_SUBDOMAIN,
    activeDeadlineSeconds=between(1, MAX_INT32),
    hostname=DNS_LABEL,
    subdomain=DNS_LABEL,
    tolerations=TOLERATIONS,
    hostAliases=HOST_ALIASES,
    priorityClassName=DNS_SUBDOMAIN,
    runtimeClassName=DNS_SUBDOMAIN,
    preemptionPolicy=PREEMPTION_POLICY,
    overhead=validate_overhead,
    os=OS,
    workloadRef=struct(name=DNS_SUBDOMAIN, podGroup=DNS_LABEL, podGroupReplicaKey=DNS_LABEL),
    schedulingGroup=_validate_group,
)


def _validate_token_has_account(_token: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if "serviceAccountName" not in scope.spec:
        yield errors.forbidden(path, "must not be specified when serviceAccountName is not set")


def _validate_not_gated(_node: str, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if "schedulingGates" in scope.spec:
        yield errors.forbidden(path, "cannot be set until all schedulingGates have been cleared")


_RUNNABLE: Final = struct(
    volumes=each(struct(projected=struct(sources=each(struct(serviceAccountToken=_validate_token_has_account))))),
    containers=each(struct(image=TRIMMED_IMAGE)),
    initContainers=each(struct(image=TRIMMED_IMAGE)),
)

TEMPLATE: Final = struct(
    validate_profiles_match,
    metadata=reported_as("", struct(labels=LABELS, annotations=all_of(ANNOTATIONS, validate_pod_annotations))),
    spec=all_of(_SPEC, forbid("ephemeralContainers", detail="ephemeral containers not allowed in pod template")),
)
_POD: Final = struct(metadata=struct(annotations=validate_pod_annotations), spec=all_of(_SPEC, _RUNNABLE))
_NEW_POD: Final = all_of(
    _POD,
    struct(spec=struct(forbid("ephemeralContainers", detail="cannot be set on create"), nodeName=_validate_not_gated)),
    validate_profiles_match,
)


def validate_pod(
    pod: JsonObject, old: JsonObject | None, kube: KubeVersion, *, allow_privileged: bool
) -> list[FieldError]:
    """Validate a Pod's spec and annotations. On update, errors that the stored Pod ``old`` already has are ignored."""
    name = pod["metadata"].get("name", "")
    scope = PodScope(kube, pod["spec"], allow_privileged, name, old_spec=old["spec"] if old else {})
    field_errors = (_POD if old else _NEW_POD)(pod, ROOT, scope)
    return without_existing(
        field_errors, _POD(old, ROOT, PodScope(kube, old["spec"], pod_name=name)) if old else (), kube
    )
