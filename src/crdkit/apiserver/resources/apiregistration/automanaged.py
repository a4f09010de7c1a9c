"""Builds the APIServices that the API server registers for its built-in APIs and for those of CRDs."""

from typing import Final

from crdkit.apimachinery.meta.types import JsonObject

AUTOMANAGED: Final = "kube-aggregator.kubernetes.io/automanaged"
"""The label that says when the server reconciles an APIService: `ON_START` or `CONTINUOUSLY`."""
ON_START: Final = "onstart"
CONTINUOUSLY: Final = "true"
CRD_GROUP_PRIORITY: Final = 1000
CRD_VERSION_PRIORITY: Final = 100


def automanaged_api_service(
    group: str, version: str, mode: str, *, group_priority: int, version_priority: int
) -> JsonObject:
    """Return a local APIService without a status. ``mode`` is the value of its label `AUTOMANAGED`."""
    return {
        "apiVersion": "apiregistration.k8s.io/v1",
        "kind": "APIService",
        "metadata": {"name": f"{version}.{group}", "labels": {AUTOMANAGED: mode}},
        "spec": {
            **({"group": group} if group else {}),
            "version": version,
            "groupPriorityMinimum": group_priority,
            "versionPriority": version_priority,
        },
    }
