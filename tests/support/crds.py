"""Install CRDs over a `Connection`."""

from typing import Any

from scripts.support.crds import CRDS
from scripts.support.waiting import eventually
from tests.support.connection import Connection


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
