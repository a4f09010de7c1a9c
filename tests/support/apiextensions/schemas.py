"""Helpers that return validation errors as the messages a client sees."""

from typing import Any

from crdkit.apiextensions.schema.compiled import CompiledSchema
from crdkit.apimachinery.meta.version import V1_36, KubeVersion


def schema_of(field: dict[str, Any], **root: Any) -> dict[str, Any]:
    """Return a root schema with ``field`` as ``spec.v``."""
    return {"type": "object", "properties": {"spec": {"type": "object", "properties": {"v": field}}}, **root}


def errors_of(field: dict[str, Any], value: Any, *, kube: KubeVersion = V1_36) -> list[str]:
    """Validate a value of ``spec.v``."""
    found = CompiledSchema(schema_of(field), kube=kube).validate({"spec": {"v": value}})
    return [error.text(kube) for error in found]


def update_errors(field: dict[str, Any], old: Any, new: Any, *, kube: KubeVersion = V1_36) -> list[str]:
    """Validate an update of ``spec.v``."""
    found = CompiledSchema(schema_of(field), kube=kube).validate({"spec": {"v": new}}, {"spec": {"v": old}})
    return [error.text(kube) for error in found]
