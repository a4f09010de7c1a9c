"""Every verb handles deeply nested values up to a limit, and rejects deeper ones with a clear error."""

import logging
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from crdkit.testing.server import Server
from tests.support.robustness import BOXES, CRDS, box, crd

pytestmark = pytest.mark.slow

MERGE = "application/merge-patch+json"
OPERATIONS = "application/json-patch+json"
APPLY = "application/apply-patch+yaml"


def nested(levels: int) -> str:
    return '{"a":' * levels + "1" + "}" * levels


@pytest.mark.parametrize("levels", [250, 500, 1000])
def test_every_verb_handles_an_object_within_the_limit(server: Server, levels: int) -> None:
    at, content = f"{BOXES}/deep-{levels}", nested(levels)
    assert server.request("POST", BOXES, box(f"deep-{levels}", content)).code == 201
    assert (
        server.request("PATCH", at, f'{{"spec":{{"b":{nested(levels - 10)}}}}}'.encode(), content_type=MERGE).code
        == 200
    )
    operations = f'[{{"op":"add","path":"/spec/c","value":{nested(levels - 10)}}}]'.encode()
    assert server.request("PATCH", at, operations, content_type=OPERATIONS).code == 200
    applied = server.request(
        "PATCH", f"{at}?fieldManager=me&force=true", box(f"deep-{levels}", content), content_type=APPLY
    )
    assert applied.code in (200, 400)  # YAML may nest a little less deeply than JSON
    assert server.request("GET", BOXES).code == 200
    assert server.request("DELETE", at).code == 200


@pytest.mark.parametrize(
    ("content_type", "message"),
    [("application/json", "' exceeded max depth"), ("application/yaml", "yaml: exceeded max depth")],
)
def test_body_beyond_the_limit_is_rejected(server: Server, content_type: str, message: str) -> None:
    response = server.request("POST", BOXES, box("deeper", nested(10_000)), content_type=content_type)
    assert response.code == 400
    assert message in response.body["message"]


def test_patch_cannot_exceed_the_limit(server: Server, caplog: pytest.LogCaptureFixture) -> None:
    assert server.request("POST", BOXES, box("built", nested(900))).code == 201
    where = "/spec" + "/a" * 899
    patch: list[dict[str, Any]] = [
        {"op": "copy", "from": "/spec", "path": f"{where}/b"},
        {"op": "copy", "from": "/spec", "path": "/spec/c"},
    ]
    with caplog.at_level(logging.ERROR):
        response = server.request(
            "PATCH", f"{BOXES}/built", [{"op": "replace", "path": where, "value": {}}, *patch], content_type=OPERATIONS
        )
    assert response.code == 400
    assert response.body["message"] == "objects may not be nested deeper than 1024 levels"
    assert not caplog.records
    assert server.request("GET", f"{BOXES}/built").code == 200


@pytest.mark.parametrize("levels", [100, 300])
def test_a_deep_schema_is_served(server: Server, levels: int) -> None:
    schema: dict[str, Any] = {"type": "string"}
    value: Any = "x"
    for _ in range(levels):
        schema, value = {"type": "object", "properties": {"a": schema}}, {"a": value}
    plural, kind = f"wells{levels}", f"Well{levels}"
    server.apply(crd({"type": "object", "properties": {"spec": schema}}, plural, kind))
    obj = {"apiVersion": "example.com/v1", "kind": kind, "metadata": {"name": "a"}, "spec": value}
    assert server.request("POST", f"/apis/example.com/v1/namespaces/default/{plural}", obj).code == 201
    assert server.request("GET", "/openapi/v3/apis/example.com/v1").code == 200
    assert server.request("DELETE", f"{CRDS}/{plural}.example.com").code == 200


def test_schema_beyond_the_limit_is_rejected(server: Server) -> None:
    schema = b'{"type":"object","properties":{"a":' * 2000 + b'{"type":"string"}' + b"}}" * 2000
    body = b'{"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","spec":' + schema + b"}"
    response = server.request("POST", CRDS, body)
    assert response.code == 400
    assert "' exceeded max depth" in response.body["message"]


ON_A_SMALL_STACK = """
import threading
from crdkit.testing import Server
from tests.support.robustness import CRDS, crd

threading.stack_size(1920 * 1024)
schema, value = {"type": "string", "maxLength": 1}, "too long"
for _ in range(490):
    schema = {"type": "array", "items": {"type": "object", "additionalProperties": schema}}
    value = [{"a": value}]
with Server() as server:
    assert server.request("POST", CRDS, crd({"type": "object", "properties": {"spec": schema}}, "wells", "Well")).code == 201
    path = "/apis/example.com/v1/namespaces/default/wells/a?fieldManager=me"
    obj = {"apiVersion": "example.com/v1", "kind": "Well", "metadata": {"name": "a"}, "spec": value}
    while (response := server.request("PATCH", path, obj, content_type="application/apply-patch+yaml")).code == 404:
        pass
    print(response.code, server.request("GET", "/openapi/v3/apis/example.com/v1").code)
"""


def test_the_deepest_schema_fits_the_stack_size_of_windows() -> None:
    output = subprocess.check_output([sys.executable, "-c", ON_A_SMALL_STACK], cwd=Path(__file__).parents[2], text=True)
    assert output.split() == ["422", "200"]
