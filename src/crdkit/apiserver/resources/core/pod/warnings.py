"""Warnings about deprecated or ineffective settings in Pods and templates."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.errors import field_warning
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.builtin.field_types.addresses import ip_warnings
from crdkit.apiserver.resources.builtin.field_types.claim_spec import claim_spec_warnings
from crdkit.apiserver.resources.builtin.field_types.node_selectors import deprecated_labels, term_warnings
from crdkit.apiserver.resources.builtin.field_types.resource_lists import fractional_byte_warnings
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import repeated
from crdkit.apiserver.resources.core.pod.overlapping_files import overlapping_file_warnings
from crdkit.apiserver.resources.core.pod.traversal import (
    PREFERRED,
    REQUIRED,
    all_containers,
    containers_with_paths,
    pod_affinity_terms,
)
from crdkit.apiserver.resources.core.pod.validation.annotations import APPARMOR_PREFIX, POD_SECCOMP, SECCOMP_PREFIX

_MAX_CHARACTERS: Final = 256 * 1024
"""Far more than fit in a response. Conflicts are reported in pairs, so their total size could be quadratic."""
_MAX_COMPARED_PORTS: Final = 20
APPARMOR_DEPRECATION: Final = 'deprecated since v1.30; use the "appArmorProfile" field instead'
_DEPRECATED_ANNOTATIONS: Final = {
    "scheduler.alpha.kubernetes.io/critical-pod": 'non-functional in v1.16+; use the "priorityClassName" field instead',
    "security.alpha.kubernetes.io/sysctls": 'non-functional in v1.11+; use the "sysctls" field instead',
    "security.alpha.kubernetes.io/unsafe-sysctls": 'non-functional in v1.11+; use the "sysctls" field instead',
}
_DEPRECATED_VOLUMES: Final = {
    "photonPersistentDisk": "deprecated in v1.11, non-functional in v1.16+",
    "gitRepo": "deprecated in v1.11, and disabled by default in v1.33+",
    "scaleIO": "deprecated in v1.16, non-functional in v1.22+",
    **dict.fromkeys(("flocker", "storageos", "quobyte"), "deprecated in v1.22, non-functional in v1.25+"),
    "glusterfs": "deprecated in v1.25, non-functional in v1.26+",
    **dict.fromkeys(("cephfs", "rbd"), "deprecated in v1.28, non-functional in v1.31+"),
}
_SECCOMP: Final = 'non-functional in v1.27+; use the "seccompProfile" field instead'
_NULL_SELECTOR: Final = "a null labelSelector results in matching no pod"


def pod_warnings(pod: JsonObject, path: FieldPath, kube: KubeVersion) -> list[str]:
    """Return warnings about deprecated, conflicting or ineffective settings in a Pod or pod template."""
    warnings, size = [], 0
    for warning in _all_warnings(pod, path, kube):
        warnings.append(warning)
        if (size := size + len(warning)) > _MAX_CHARACTERS:
            break
    return warnings


def _all_warnings(pod: JsonObject, root: FieldPath, kube: KubeVersion) -> Iterator[str]:
    spec, path = pod["spec"], root / "spec"
    containers = containers_with_paths(spec, path)
    yield from _scheduling_warnings(spec, path, kube)
    if annotations := pod["metadata"].get("annotations"):
        for key, message in _annotation_warnings(annotations, spec, is_template=root != ROOT):
            yield field_warning((root / "metadata" / "annotations").key(key), message)
    yield from _volume_warnings(spec, path)
    yield from _merge_key_warnings(spec, path)
    yield from fractional_byte_warnings(spec.get("overhead", {}), path / "overhead")
    for container, item_path in containers:
        yield from _container_warnings(container, item_path)
    yield from _port_warnings(
        [port for container, item_path in containers for port in items(container, "ports", item_path)]
    )
    if spec["terminationGracePeriodSeconds"] < 0:
        detail = "must be >= 0; negative values are invalid and will be treated as 1"
        yield field_warning(path / "terminationGracePeriodSeconds", detail)
    for term, term_path in pod_affinity_terms(spec, path):
        if "labelSelector" not in term:
            yield field_warning(term_path / "labelSelector", _NULL_SELECTOR)
    for address, item_path in items(spec.get("dnsConfig", {}), "nameservers", path / "dnsConfig"):
        yield from ip_warnings(address, item_path)
    for alias, item_path in items(spec, "hostAliases", path):
        yield from ip_warnings(alias["ip"], item_path / "ip")


def _scheduling_warnings(spec: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[str]:
    for key in spec.get("nodeSelector", ()):
        if advice := deprecated_labels(kube).get(key):
            yield field_warning((path / "nodeSelector").key(key), advice)
    if affinity := spec.get("affinity", {}).get("nodeAffinity"):
        affinity_path = path / "affinity" / "nodeAffinity"
        for term, item_path in items(affinity.get(REQUIRED, {}), "nodeSelectorTerms", affinity_path / REQUIRED):
            yield from term_warnings(term, item_path, kube)
        for term, item_path in items(affinity, PREFERRED, affinity_path):
            yield from term_warnings(term["preference"], item_path / "preference", kube)
    for constraint, item_path in items(spec, "topologySpreadConstraints", path):
        key = constraint["topologyKey"]
        if advice := deprecated_labels(kube).get(key):
            yield field_warning(item_path / "topologyKey", f"{key} is {advice}")
        if "labelSelector" not in constraint:
            yield field_warning(item_path / "labelSelector", _NULL_SELECTOR)


def _annotation_warnings(annotations: JsonObject, spec: JsonObject, *, is_template: bool) -> Iterator[tuple[str, str]]:
    yield from ((key, message) for key, message in _DEPRECATED_ANNOTATIONS.items() if key in annotations)
    if POD_SECCOMP in annotations and "seccompProfile" not in spec["securityContext"]:
        yield POD_SECCOMP, _SECCOMP
    for container in all_containers(spec):
        context = container.get("securityContext", {})
        if (key := SECCOMP_PREFIX + container["name"]) in annotations and "seccompProfile" not in context:
            yield key, _SECCOMP
        has_field = "appArmorProfile" in spec["securityContext"] | context
        if (key := APPARMOR_PREFIX + container["name"]) in annotations and is_template and not has_field:
            yield key, APPARMOR_DEPRECATION


def deprecated_source_warnings(volume: JsonObject, path: FieldPath) -> Iterator[str]:
    """Warn if a pod's volume or a PersistentVolume's spec uses a volume type that Kubernetes no longer supports."""
    for source in volume.keys() & _DEPRECATED_VOLUMES.keys():
        yield field_warning(path / source.replace("storageos", "storageOS"), _DEPRECATED_VOLUMES[source])


def _volume_warnings(spec: JsonObject, path: FieldPath) -> Iterator[str]:
    for volume, item_path in items(spec, "volumes", path):
        yield from deprecated_source_warnings(volume, item_path)
        if claim := volume.get("ephemeral", {}).get("volumeClaimTemplate"):
            yield from claim_spec_warnings(claim["spec"], item_path / "ephemeral" / "volumeClaimTemplate" / "spec")
    for volume in spec.get("volumes", ()):
        yield from overlapping_file_warnings(volume)


def _merge_key_warnings(spec: JsonObject, path: FieldPath) -> Iterator[str]:
    for name, key in (("hostAliases", "ip"), ("imagePullSecrets", "name")):
        for index, value in repeated(item.get(key, "") for item in spec[name]) if name in spec else ():
            yield field_warning((path / name).index(index) / key, f"duplicate {key} {fmt.quote(value)}")
    for secret, item_path in items(spec, "imagePullSecrets", path):
        if not secret:
            yield field_warning(item_path / "name", 'invalid empty name ""')


def _container_warnings(container: JsonObject, path: FieldPath) -> Iterator[str]:
    for section in ("limits", "requests"):
        if resources := container["resources"].get(section):
            yield from fractional_byte_warnings(resources, path / "resources" / section)
    for index, name in repeated(variable["name"] for variable in container.get("env", ())):
        value, reference = container["env"][index].get("value", ""), f"$({name})"
        if reference not in value or reference == value:  # Extending the earlier value is deliberate.
            yield (
                field_warning(
                    (path / "env").index(index),
                    f"hides previous definition of {fmt.quote(name)}, which may be dropped when using apply",
                )
            )


def _port_warnings(ports: list[tuple[JsonObject, FieldPath]]) -> Iterator[str]:
    by_number: dict[tuple[int, str], list[tuple[JsonObject, FieldPath]]] = {}
    for port, path in ports:
        if "hostIP" in port and "hostPort" not in port:
            yield (
                field_warning(
                    path,
                    f"hostIP set without hostPort: {{Name:{port.get('name', '')} HostPort:0 "
                    f"ContainerPort:{port['containerPort']} Protocol:{port['protocol']} HostIP:{port['hostIP']}}}",
                )
            )
        earlier = by_number.setdefault((port["containerPort"], port["protocol"]), [])
        for other, other_path in earlier[:_MAX_COMPARED_PORTS]:
            if problem := _port_conflict(port, other):
                yield field_warning(path, f"{problem} port definition with {other_path}")
        earlier.append((port, path))
    by_name: dict[str, FieldPath] = {}
    for port, path in ports:
        if "name" in port and (first := by_name.setdefault(port["name"], path)) is not path:
            yield (
                field_warning(
                    path,
                    f'duplicate port name "{port["name"]}" with {first}, '
                    f"services and probes that select ports by name will use {first}",
                )
            )


def _port_conflict(port: JsonObject, other: JsonObject) -> str | None:
    same_host_port = port.get("hostPort") == other.get("hostPort")
    if same_host_port and port.get("hostIP") == other.get("hostIP"):
        return "duplicate"
    if "hostPort" not in port or "hostPort" not in other:
        return "overlapping"
    return "dangerously ambiguous" if same_host_port and ("hostIP" in port) != ("hostIP" in other) else None
