"""How kube-apiserver's internal types, which error messages print, differ from the public types of the same names."""

from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from typing import Final

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.types import Field, get_type, json_fields

_POD_SPEC: Final = "core.v1.PodSpec"
_POD_SECURITY_CONTEXT: Final = "core.v1.PodSecurityContext"
_NOT_POINTERS: Final = {
    "apps.v1.RollingUpdateDaemonSet": ("maxUnavailable", "maxSurge"),
    "apps.v1.RollingUpdateDeployment": ("maxUnavailable", "maxSurge"),
    "apps.v1.RollingUpdateStatefulSetStrategy": ("partition",),
}
_NAMESPACE_FIELDS: Final = ("hostNetwork", "hostPID", "hostIPC", "shareProcessNamespace", "hostUsers")
"""The fields of a pod's spec that older releases keep in its security context."""
_OLDER_POSITIONS: Final = {
    _POD_SPEC: {"setHostnameAsFQDN": "subdomain", "preemptionPolicy": "priority", "overhead": "runtimeClassName"},
    _POD_SECURITY_CONTEXT: {"fsGroupChangePolicy": "fsGroup"},
    "core.v1.PersistentVolumeSource": {"quobyte": "rbd", "flexVolume": "iscsi"},
    "core.v1.VolumeSource": {"quobyte": "rbd"},
}
"""The fields that older releases declare at another position, each with the field that it follows."""


@cache
def internal_fields(struct: str, kube: KubeVersion) -> tuple[Field, ...]:
    """Return the fields of the internal type that corresponds to a public one, such as ``core.v1.PodSpec``."""
    fields = {field.name: field for field in get_type(struct, kube).fields}
    for name in _NOT_POINTERS.get(struct, ()):
        fields[name] = replace(fields[name], pointer=False)
    if kube.has(Feature.ALIGNED_INTERNAL_TYPES):
        return tuple(fields.values())
    if struct == _POD_SPEC:
        for name in ("serviceAccount", *_NAMESPACE_FIELDS):
            del fields[name]
    elif struct == _POD_SECURITY_CONTEXT:
        fields = {name: json_fields(_POD_SPEC, kube)[name] for name in _NAMESPACE_FIELDS} | fields
    return _reordered(fields, _OLDER_POSITIONS.get(struct, {}))


def internal_value(struct: str, value: JsonObject, kube: KubeVersion) -> JsonObject:
    """Return a value of the public type ``struct`` with each field where `internal_fields` expects it."""
    if struct != _POD_SPEC or kube.has(Feature.ALIGNED_INTERNAL_TYPES):
        return value
    moved = {name: value.get(name) for name in _NAMESPACE_FIELDS}
    return value | {"securityContext": value.get("securityContext", {}) | moved}


def _reordered(fields: Mapping[str, Field], positions: Mapping[str, str]) -> tuple[Field, ...]:
    names = [name for name in fields if name not in positions]
    for name, previous in positions.items():
        names.insert(names.index(previous) + 1, name)
    return tuple(fields[name] for name in names)
