"""Iteration over the parts of a pod spec, with their field paths."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.fields import items

CONTAINER_LISTS: Final = ("initContainers", "containers", "ephemeralContainers")
PROBES: Final = ("livenessProbe", "readinessProbe", "startupProbe")
HOOKS: Final = ("postStart", "preStop")
REQUIRED: Final = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED: Final = "preferredDuringSchedulingIgnoredDuringExecution"


def all_containers(spec: JsonObject) -> list[JsonObject]:
    """Return the init, regular and ephemeral containers of a pod spec."""
    return [
        *(spec.get("initContainers") or ()),
        *(spec.get("containers") or ()),
        *(spec.get("ephemeralContainers") or ()),
    ]


def containers_with_paths(spec: JsonObject, path: FieldPath) -> list[tuple[JsonObject, FieldPath]]:
    """Return the init, regular and ephemeral containers of a pod spec, each paired with its field path."""
    return [item for name in CONTAINER_LISTS if name in spec for item in items(spec, name, path)]


def pod_affinity_terms(spec: JsonObject, path: FieldPath) -> Iterator[tuple[JsonObject, FieldPath]]:
    """Yield the required and preferred terms of pod affinity and anti-affinity, each with its path."""
    for name in ("podAffinity", "podAntiAffinity"):
        if affinity := spec.get("affinity", {}).get(name):
            yield from items(affinity, REQUIRED, path / "affinity" / name)
            for weighted, item_path in items(affinity, PREFERRED, path / "affinity" / name):
                yield weighted["podAffinityTerm"], item_path / "podAffinityTerm"
