"""The ``None`` conversion strategy of CRDs, which changes only an object's apiVersion."""

from __future__ import annotations

from crdkit.meta.types import JsonObject


class NoneConverter:
    """Converts objects by changing only their apiVersion."""

    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        """Return a shallow copy with the new apiVersion."""
        return {**obj, "apiVersion": api_version}
