"""Build simple CRDs and install them over a `Connection`."""

from __future__ import annotations

from typing import Any

from tests.support.connection import Connection
from tests.support.waiting import eventually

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


async def create_with_retry(connection: Connection, path: str, obj: dict[str, Any]) -> None:
    """Create an object, retrying while a CRD is still being established or deleted."""

    async def created() -> bool:
        code, _ = await connection.request("POST", path, obj)
        return code == 201

    await eventually(created)


async def create_crd(connection: Connection, crd: dict[str, Any]) -> None:
    """Create a CRD and wait until it is established."""

    async def established() -> bool:
        status = (await connection.request_ok("GET", f"{CRDS}/{crd['metadata']['name']}"))["status"]
        return any(
            item["type"] == "Established" and item["status"] == "True" for item in status.get("conditions") or ()
        )

    await create_with_retry(connection, CRDS, crd)
    await eventually(established)
