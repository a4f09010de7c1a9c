"""The interface for converting custom resources between the versions of their CRD, whatever the strategy."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject

if TYPE_CHECKING:
    from crdkit.apiextensions.crd.model import CRDVersion


class Converter(Protocol):
    """Converts between the versions of one CRD. It knows no schemas, so the caller must prune the results."""

    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        """Convert an object to another apiVersion. Raises `ConversionFailed`.

        The input is not modified, but the result may share values with it.
        """


class NoneConverter:
    """The ``None`` conversion strategy, which converts objects by changing only their apiVersion."""

    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        """Return a shallow copy with the new apiVersion."""
        return {**obj, "apiVersion": api_version}


async def convert_and_prune(
    converter: Converter, obj: JsonObject, version: CRDVersion
) -> tuple[JsonObject, list[FieldPath]]:
    """Convert a custom resource to ``version``, and prune it by that version's schema.

    Returns the result and the paths of the pruned fields. The input may be modified. Raises `ConversionFailed`.
    """
    if obj["apiVersion"] == version.api_version:
        return obj, []
    converted = await converter.convert(obj, version.api_version)
    try:
        return converted, version.compiled.coerce(converted)
    except ValueError as error:
        raise ConversionFailed(str(error)) from error


def webhook_error(obj: JsonObject, detail: str) -> ConversionFailed:
    """Build the error for a webhook that failed to convert an object."""
    return ConversionFailed(f"conversion webhook for {obj.get('apiVersion', '')}, Kind={obj['kind']} {detail}")
