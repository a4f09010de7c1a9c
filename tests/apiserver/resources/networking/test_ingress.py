"""Validation of Ingresses and IngressClasses."""

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from tests.support.apiserver.resources import create_errors


@pytest.mark.parametrize(
    ("path", "error"),
    [
        ({"path": "/"}, "pathType: Required value: pathType must be specified"),
        ({"pathType": "Exact"}, 'path: Invalid value: "": must be an absolute path'),
        ({"pathType": "Prefix", "path": "/a//"}, "path: Invalid value: \"/a//\": must not contain '//'"),
        ({"pathType": "ImplementationSpecific", "path": "/a//"}, None),
    ],
)
def test_http_path(path: JsonObject, error: str | None) -> None:
    backend = {"service": {"name": "a", "port": {"number": 80}}}
    ingress = {"spec": {"rules": [{"http": {"paths": [{**path, "backend": backend}]}}]}}
    assert create_errors("Ingress", ingress) == ([f"spec.rules[0].http.paths[0].{error}"] if error else [])


def test_class_parameters_default_to_cluster_scope() -> None:
    spec = {"controller": "example.com/a", "parameters": {"kind": "Config", "name": "a", "namespace": "a"}}
    assert create_errors("IngressClass", {"spec": spec}) == [
        "spec.parameters.namespace: Forbidden: `parameters.scope` is set to 'Cluster'"
    ]
