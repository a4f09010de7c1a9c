"""Decodes and validates objects of built-in kinds with their strategies, without a server."""

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import V1_36, KubeVersion
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apiserver.resources.builtin.resource import BuiltinResource


def resource_of(kind: str, kube: KubeVersion = V1_36) -> BuiltinResource:
    """Return the resource of ``Kind`` or ``group/version/Kind``."""
    return BuiltinResource(
        next(row for row in all_kinds(kube) if kind in (row.kind, f"{row.api_version}/{row.kind}")), kube
    )


def decoded(kind: str, obj: JsonObject, kube: KubeVersion = V1_36) -> JsonObject:
    result = {"metadata": {"name": "a"}, **obj}
    resource_of(kind, kube).main.codec.decode_object(result)
    return result


def create_errors(kind: str, obj: JsonObject, kube: KubeVersion = V1_36) -> list[str]:
    return [error.text(kube) for error in resource_of(kind, kube).strategy.validate_object(decoded(kind, obj, kube))]


def update_errors(kind: str, old: JsonObject, new: JsonObject, kube: KubeVersion = V1_36) -> list[str]:
    errors = resource_of(kind, kube).strategy.validate_update(decoded(kind, new, kube), decoded(kind, old, kube))
    return [error.text(kube) for error in errors]
