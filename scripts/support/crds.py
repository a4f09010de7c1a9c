"""Build simple CRDs."""

from typing import Any

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MERGE = "application/merge-patch+json"


def build_crd(
    singular: str, properties: dict[str, Any], *, versions: tuple[str, ...] = ("v1",), storage: str = "v1"
) -> dict[str, Any]:
    """Return a namespaced CRD in the group ``example.com`` whose versions share the given top-level properties."""
    schema = {"openAPIV3Schema": {"type": "object", "properties": properties}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{singular}s.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": f"{singular}s", "kind": singular.title()},
            "versions": [
                {"name": name, "served": True, "storage": name == storage, "schema": schema} for name in versions
            ],
        },
    }
