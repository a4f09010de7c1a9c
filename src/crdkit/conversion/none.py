"""The ``None`` conversion strategy of CRDs, which changes only an object's apiVersion."""

from __future__ import annotations

from collections.abc import Sequence

from crdkit.meta.types import JsonObject


class NoneConverter:
    """Converts objects by changing only their apiVersion."""

    batch_size = 1

    async def convert(self, objects: Sequence[JsonObject], api_version: str) -> list[JsonObject]:
        """Return shallow copies with the new apiVersion."""
        return [{**obj, "apiVersion": api_version} for obj in objects]
