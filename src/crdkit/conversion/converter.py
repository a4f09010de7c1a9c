"""The interface for converting custom resources between the versions of their CRD, whatever the strategy."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from crdkit.meta.errors import ConversionFailed
from crdkit.meta.types import JsonObject


class Converter(Protocol):
    """Converts between the versions of one CRD. It knows no schemas, so the caller must prune the results."""

    batch_size: int
    """The preferred number of objects per call."""

    async def convert(self, objects: Sequence[JsonObject], api_version: str) -> list[JsonObject]:
        """Convert objects that share one apiVersion to another. Raises `ConversionFailed` if any of them fails.

        The inputs are not modified, but the results may share values with them.
        """


def webhook_error(obj: JsonObject, detail: str) -> ConversionFailed:
    """Build the error for a webhook that failed to convert an object."""
    return ConversionFailed(f"conversion webhook for {obj.get('apiVersion', '')}, Kind={obj['kind']} {detail}")
