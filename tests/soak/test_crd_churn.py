"""Deleting a CRD releases its objects, index entries, OpenAPI documents and metric series."""

import gc
from collections import Counter
from typing import Any

import pytest

from crdkit.apiextensions.crd.model import CRD, CRDVersion
from crdkit.apiextensions.schema.compiled import CompiledSchema
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apiserver.observability.metrics import SWEEP_EVERY
from crdkit.apiserver.openapi.handler import DocumentSource, EncodedDocument
from crdkit.apiserver.registry.encoding.serialization import SerializationCache
from crdkit.apiserver.resources.custom.resource import CustomResource
from crdkit.testing.server import Server
from scripts.support.crds import CRDS, MERGE
from scripts.support.waiting import wait_until
from tests.support.instances import track

pytestmark = pytest.mark.slow

TRACKED_TYPES = (
    CRD,
    CRDVersion,
    CustomResource,
    CompiledSchema,
    Structural,
    SerializationCache,
    EncodedDocument,
    DocumentSource,
)
COUNT = 200


def numbered_crd(number: int) -> dict[str, Any]:
    spec = {
        "type": "object",
        "properties": {
            "lines": {"type": "integer", "maximum": 9},
            "mark": {"type": "string", "pattern": f"^a{number}$"},
        },
        "x-kubernetes-validations": [{"rule": f"self.lines < {number + 100}"}],
    }
    schema = {"type": "object", "properties": {"spec": spec, "status": {"type": "object", "default": {}}}}
    version = {"served": True, "subresources": {"status": {}}, "schema": {"openAPIV3Schema": schema}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"kites{number}.g{number}.example.com"},
        "spec": {
            "group": f"g{number}.example.com",
            "scope": "Namespaced",
            "names": {
                "plural": f"kites{number}",
                "singular": f"kite{number}",
                "kind": f"Kite{number}",
                "listKind": f"Kite{number}List",
            },
            "versions": [{"name": "v1", "storage": True, **version}, {"name": "v2", "storage": False, **version}],
        },
    }


def count_live_objects(server: Server, alive: dict[str, set[int]]) -> Counter[str]:
    """Count the live per-CRD objects, index entries, queued keys and stored objects."""
    gc.collect()
    counts = Counter({name: len(instances) for name, instances in alive.items()})
    registry: Any = server._backend.server.registry
    counts["indexed"] = len(registry.crds.all()) + len(registry.crds._serving)
    counts["cleanups"] = sum(len(controller.queue) for controller in registry._crd_controllers.controllers)
    counts["stored"] = len(registry.cache)
    return counts


def run_crd_lifecycle(server: Server, number: int) -> None:
    """Create a CRD, use it as a client would, and delete it."""
    name, group, plural = f"kites{number}.g{number}.example.com", f"g{number}.example.com", f"kites{number}"
    server.apply(numbered_crd(number))
    namespace = server.request("GET", "/api/v1/namespaces/default").body
    owner = {"apiVersion": "v1", "kind": "Namespace", "name": "default", "uid": namespace["metadata"]["uid"]}
    kites = f"/apis/{group}/v1/namespaces/default/{plural}"
    body = {
        "apiVersion": f"{group}/v1",
        "kind": f"Kite{number}",
        "metadata": {"name": "a", "ownerReferences": [owner]},
        "spec": {"lines": 3, "mark": f"a{number}"},
    }
    assert server.request("POST", kites, body).code == 201
    assert server.request("PATCH", f"{kites}/a", {"spec": {"lines": 4}}, content_type=MERGE).code == 200
    for path in (
        kites,
        f"{kites}/a",
        f"/apis/{group}/v2/{plural}?labelSelector=a",
        f"/apis/{group}/v1",
        f"/openapi/v3/apis/{group}/v1",
    ):
        assert server.request("GET", path).code == 200, path
    if number % 20 == 0:
        for path in ("/openapi/v2", "/metrics", "/apis"):
            assert server.request("GET", path).code == 200, path
    assert server.request("DELETE", f"{CRDS}/{name}").code == 200
    wait_until(lambda: server.request("GET", f"{CRDS}/{name}").code == 404)


def test_deleted_crds_leak_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    alive = {cls.__name__: track(monkeypatch, cls) for cls in TRACKED_TYPES}
    with Server(tls=False) as server:
        run_crd_lifecycle(server, 0)
        server.request("GET", "/openapi/v2")
        before = count_live_objects(server, alive)
        for number in range(1, COUNT + 1):
            run_crd_lifecycle(server, number)
        server.request("GET", "/openapi/v2")
        after = count_live_objects(server, alive)
        collector: Any = next(
            item
            for item in server._backend.server._controllers.controllers
            if type(item).__name__ == "GarbageCollector"
        )
        assert (len(collector._index), len(collector._waitlist), len(collector.queue)) == (0, 0, 0)
        series = server.request("GET", "/metrics").body.count("_request_total{")
    assert after == before
    assert 0 < series < SWEEP_EVERY + 100
