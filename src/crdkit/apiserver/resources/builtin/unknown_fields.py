"""Finds the fields that another Kubernetes release has stored in an object, and that this one would drop."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.types import PRIMITIVES, find_type_name, get_type, json_fields, split_container

_DERIVED: Final = ("observedGeneration", "declaredFeatures")
"""These describe other fields or the kubelet. A release that lacks one cannot keep it up to date."""


def find_unknown_field(stored: JsonObject, fallback_type: str, kube: KubeVersion) -> str | None:
    """Return the path of a field that is set in a stored object, and that its type lacks in a release.

    ``fallback_type`` is the Go type to use if the release does not know the object's API version.
    """
    type_name = find_type_name(stored["apiVersion"], stored["kind"], kube) or fallback_type
    return next((path.removeprefix(".") for path in _unknown_paths(type_name, stored, kube)), None)


def _unknown_paths(expression: str, value: Json, kube: KubeVersion) -> Iterator[str]:
    if not isinstance(value, dict | list):
        return
    container, element = split_container(expression)
    if not container and expression not in PRIMITIVES:  # a named list or map, such as ValidationRules
        container, element = split_container(get_type(expression, kube).underlying)
    if container:
        for step, item in value.items() if isinstance(value, dict) else enumerate(value):
            yield from (f"[{step}]{path}" for path in _unknown_paths(element, item, kube))
    elif isinstance(value, dict) and (fields := json_fields(expression, kube)):
        for name, item in value.items():
            if name in fields:
                yield from (f".{name}{path}" for path in _unknown_paths(fields[name].type, item, kube))
            elif item is not None and name not in _DERIVED and (name, item) != ("status", {}):
                yield f".{name}"
