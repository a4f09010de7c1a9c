"""Decides whether an object matches the scopes of a ResourceQuota, such as BestEffort or PriorityClass.

See https://kubernetes.io/docs/concepts/policy/resource-quotas/#quota-scopes.
"""

from typing import Final

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.core.pod.compute import CPU_AND_MEMORY, qos_class
from crdkit.apiserver.resources.core.pod.traversal import pod_affinity_terms

CPU_AND_MEMORY_QUOTAS: Final = frozenset(
    prefix + name for prefix in ("", "requests.", "limits.") for name in CPU_AND_MEMORY
)
SCOPE_RESOURCES: Final = {
    "BestEffort": frozenset({"pods"}),
    "VolumeAttributesClass": frozenset({"persistentvolumeclaims", "requests.storage"}),
    **dict.fromkeys(
        ("NotBestEffort", "Terminating", "NotTerminating", "PriorityClass", "CrossNamespacePodAffinity"),
        CPU_AND_MEMORY_QUOTAS | {"pods"},
    ),
}
"""The standard resources that a quota with each scope can restrict."""


def in_scope(quota: JsonObject, resource: str, obj: JsonObject, kube: KubeVersion) -> bool:
    """Return whether ``obj`` matches a ResourceQuota's ``scopes`` and ``scopeSelector``.

    ``resource`` is the plural name of the object's kind, such as ``pods``.
    """
    expressions = expressions_of(quota)
    return matching(expressions, resource, obj, kube) == expressions


def expressions_of(quota: JsonObject) -> list[JsonObject]:
    """Return a ResourceQuota's ``scopes`` and ``scopeSelector`` as one list of expressions."""
    return [
        *({"scopeName": name, "operator": "Exists"} for name in quota["spec"].get("scopes", ())),
        *quota["spec"].get("scopeSelector", {}).get("matchExpressions", ()),
    ]


def matching(expressions: list[JsonObject], resource: str, obj: JsonObject, kube: KubeVersion) -> list[JsonObject]:
    """Return those expressions of a scope selector that ``obj`` matches."""
    scopes = _scopes(resource, obj, kube) if expressions else {}
    return [item for item in expressions if any(_matches(item, value) for value in scopes.get(item["scopeName"], ()))]


def _matches(expression: JsonObject, value: str) -> bool:
    found = bool(value) and value in expression.get("values", [value])
    return found == (expression["operator"] in ("In", "Exists"))


def _scopes(resource: str, obj: JsonObject, kube: KubeVersion) -> dict[str, list[str]]:
    """Return an object's values by scope. An empty string stands for a class that is not set."""
    if resource == "pods":
        return _pod_scopes(obj, kube)
    return _claim_scopes(obj) if resource == "persistentvolumeclaims" else {}


def _pod_scopes(pod: JsonObject, kube: KubeVersion) -> dict[str, list[str]]:
    spec = pod["spec"]
    scopes = [
        "Terminating" if "activeDeadlineSeconds" in spec else "NotTerminating",
        "BestEffort" if qos_class(spec, kube) == "BestEffort" else "NotBestEffort",
    ]
    if any("namespaces" in term or "namespaceSelector" in term for term, _ in pod_affinity_terms(spec, ROOT)):
        scopes.append("CrossNamespacePodAffinity")
    return {name: [name] for name in scopes} | {"PriorityClass": [spec.get("priorityClassName", "")]}


def _claim_scopes(claim: JsonObject) -> dict[str, list[str]]:
    classes = (
        claim["spec"].get("volumeAttributesClassName"),
        claim["status"].get("currentVolumeAttributesClassName"),
        claim["status"].get("modifyVolumeStatus", {}).get("targetVolumeAttributesClassName"),
    )
    return {"VolumeAttributesClass": [name for name in classes if name] or [""]}
