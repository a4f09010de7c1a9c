"""Lists the objects without which a pod cannot start. The pod need not be valid."""

from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests.parse.identity import GroupKind

_CONFIG_MAP: Final = GroupKind("", "ConfigMap")
_SECRET: Final = GroupKind("", "Secret")
_CLASSES: Final = {
    "priorityClassName": GroupKind("scheduling.k8s.io", "PriorityClass"),
    "runtimeClassName": GroupKind("node.k8s.io", "RuntimeClass"),
}
_DATA_SOURCES: Final = {
    "configMap": _CONFIG_MAP,
    "configMapKeyRef": _CONFIG_MAP,
    "configMapRef": _CONFIG_MAP,
    "secret": _SECRET,
    "secretKeyRef": _SECRET,
    "secretRef": _SECRET,
}
"""The fields with which a variable or a volume refers to an object."""


class Need(NamedTuple):
    """The kind and name of an object that is needed, and the field that names it."""

    field: FieldPath
    kind: GroupKind
    name: str


def needs(spec: Json, path: FieldPath) -> Iterator[Need]:
    """Yield the objects that the pod spec at ``path`` needs. Every namespace has the ServiceAccount ``default``."""
    field = "serviceAccountName" if string_at(spec, "serviceAccountName") else "serviceAccount"
    if string_at(spec, field) not in ("", "default"):
        yield Need(path / field, GroupKind("", "ServiceAccount"), string_at(spec, field))
    for field, kind in _CLASSES.items():
        if name := string_at(spec, field):
            yield Need(path / field, kind, name)
    mounted: set[str] = set()
    for container, container_path in (*_items(spec, path, "initContainers"), *_items(spec, path, "containers")):
        mounted.update(string_at(mount, "name") for mount in items_at(container, "volumeMounts"))
        for variable, variable_path in _items(container, container_path, "env"):
            yield from _data_needs(value_at(variable, "valueFrom"), variable_path / "valueFrom")
        for source, source_path in _items(container, container_path, "envFrom"):
            yield from _data_needs(source, source_path)
    for volume, volume_path in _items(spec, path, "volumes"):
        # The scheduler waits for every claim, but the kubelet sets up only the volumes that a container mounts.
        if name := string_at(volume, "persistentVolumeClaim", "claimName"):
            yield Need(volume_path / "persistentVolumeClaim", GroupKind("", "PersistentVolumeClaim"), name)
        elif string_at(volume, "name") in mounted:
            yield from _data_needs(volume, volume_path)
            for source, source_path in _items(value_at(volume, "projected"), volume_path / "projected", "sources"):
                yield from _data_needs(source, source_path)


def _data_needs(source: Json, path: FieldPath) -> Iterator[Need]:
    """Yield the ConfigMap or Secret that the source of a variable or a volume names, unless it is optional."""
    for field, kind in _DATA_SOURCES.items():
        name = string_at(source, field, "name") or string_at(source, field, "secretName")
        if name and value_at(source, field, "optional") is not True:
            yield Need(path / field, kind, name)


def _items(parent: Json, path: FieldPath, field: str) -> Iterator[tuple[Json, FieldPath]]:
    for index, item in enumerate(items_at(parent, field)):
        yield item, (path / field).index(index)
