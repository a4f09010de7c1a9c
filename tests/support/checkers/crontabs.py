"""Builders for a small CronTab CRD and its custom resources."""

from typing import Any

SPEC = {
    "type": "object",
    "required": ["schedule"],
    "properties": {
        "schedule": {"type": "string", "maxLength": 20},
        "replicas": {"type": "integer", "minimum": 1, "default": 1},
        "tags": {"type": "array", "items": {"type": "string"}, "x-kubernetes-list-type": "set"},
    },
}


def schema(spec: dict[str, Any] = SPEC, **overrides: Any) -> dict[str, Any]:
    status = {"type": "object", "properties": {"ready": {"type": "integer"}}}
    return {"type": "object", "properties": {"spec": spec, "status": status}, **overrides}


def version(name: str = "v1", openapi: dict[str, Any] | None = None, **overrides: Any) -> dict[str, Any]:
    base = {"name": name, "served": True, "storage": True, "schema": {"openAPIV3Schema": openapi or schema()}}
    return {**base, "subresources": {"status": {}}, **overrides}


def make_crd(*versions: dict[str, Any], names: dict[str, Any] | None = None, **spec: Any) -> dict[str, Any]:
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "crontabs.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": "crontabs", "kind": "CronTab", **(names or {})},
            "versions": list(versions) or [version()],
            **spec,
        },
    }


def crontab(name: str = "a", *, api: str = "example.com/v1", status: Any = None, **spec: Any) -> dict[str, Any]:
    base = {"apiVersion": api, "kind": "CronTab", "metadata": {"name": name}, "spec": {"schedule": "* *", **spec}}
    return base if status is None else {**base, "status": status}
