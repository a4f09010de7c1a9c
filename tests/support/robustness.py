"""A CRD that accepts any content, and its objects."""

from typing import Any

BOXES = "/apis/example.com/v1/namespaces/default/boxes"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


def crd(schema: dict[str, Any], plural: str = "boxes", kind: str = "Box") -> dict[str, Any]:
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": plural, "singular": kind.lower(), "kind": kind, "listKind": f"{kind}List"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}],
        },
    }


def box(name: str, content: str = "null") -> bytes:
    return f'{{"apiVersion":"example.com/v1","kind":"Box","metadata":{{"name":"{name}"}},"spec":{content}}}'.encode()
