"""Warms up a new server process, so that a client's first CRD and custom resource are created quickly.

It creates a sample of each in separate, temporary storage, which loads the code that is imported on first use.
"""

import asyncio
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver

DELAY_SECONDS: Final = 0.1
"""The delay before the warm-up begins, so that it does not slow down the first requests."""

_GROUP: Final = "crdkit.example.com"
_SCHEMA: Final[JsonObject] = {
    "type": "object",
    "properties": {
        "spec": {
            "type": "object",
            "required": ["size"],
            "properties": {
                "size": {"type": "integer", "minimum": 1, "default": 1},
                "name": {"type": "string", "maxLength": 9, "pattern": "^[a-z]+$"},
                "parts": {
                    "type": "array",
                    "maxItems": 9,
                    "items": {
                        "type": "object",
                        "required": ["name"],
                        "properties": {"name": {"type": "string", "maxLength": 9}},
                    },
                    "x-kubernetes-list-type": "map",
                    "x-kubernetes-list-map-keys": ["name"],
                },
            },
            "x-kubernetes-validations": [
                {"rule": "self.size > 0 || self.parts.exists(part, part.name == 'a')", "message": "too small"}
            ],
        },
        "status": {"type": "object", "properties": {"size": {"type": "integer"}}},
    },
}
_CRD: Final[JsonObject] = {
    "apiVersion": CUSTOM_RESOURCE_DEFINITION.api_version,
    "kind": CUSTOM_RESOURCE_DEFINITION.kind,
    "metadata": {"name": f"samples.{_GROUP}"},
    "spec": {
        "group": _GROUP,
        "scope": "Cluster",
        "names": {"plural": "samples", "singular": "sample", "kind": "Sample"},
        "versions": [
            {
                "name": "v1",
                "served": True,
                "storage": True,
                "schema": {"openAPIV3Schema": _SCHEMA},
                "subresources": {"status": {}},
                "additionalPrinterColumns": [{"name": "Size", "type": "integer", "jsonPath": ".spec.size"}],
            }
        ],
    },
}


_OBJECT: Final[JsonObject] = {
    "apiVersion": f"{_GROUP}/v1",
    "kind": "Sample",
    "metadata": {"name": "sample", "labels": {"app": "sample"}},
    "spec": {"size": 3, "name": "a", "parts": [{"name": "a"}]},
}


async def warm_up(kube: KubeVersion) -> None:
    """Create a throwaway CRD and custom resource in a thread, to load the code that real writes will need."""
    await asyncio.sleep(DELAY_SECONDS)
    await asyncio.to_thread(lambda: asyncio.run(_create_samples(kube)))


async def _create_samples(kube: KubeVersion) -> None:
    cache = Cache(MemoryDriver())
    await cache.start()
    registry = Registry(cache, kube)
    await registry.start(CRDControllers(registry))
    try:
        await registry.handle(_create_request("customresourcedefinitions", _CRD))
        await registry.handle(_create_request("samples", _OBJECT))
    finally:
        await registry.stop()
        await cache.close()


def _create_request(plural: str, obj: JsonObject) -> Request:
    group, version = obj["apiVersion"].split("/")
    return Request("create", group, version, plural, content_type="application/json", body=json.encode(obj))
