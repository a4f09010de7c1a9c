"""Converts objects between API versions for server-side apply.

Each managedFields entry names fields in the version that its manager used, so changes must be compared in that
version.
"""

from typing import Protocol

from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.apiserver.managedfields.typed.validate import ValidationErrors, validate


class Versions(Protocol):
    """Gives server-side apply the schema of each API version of a kind, and converts objects between the versions."""

    def merge_type(self, api_version: str) -> Type:
        """Return the schema by which server-side apply merges objects of ``api_version``, which must exist."""

    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject | None:
        """Return a copy of ``obj`` converted to ``api_version``, or None if its kind no longer has that version.

        Raises `ConversionFailed`.
        """


@record
class TypedObject:
    """An object together with its API version and the server-side apply schema that it conforms to."""

    value: JsonObject
    type: Type
    api_version: str

    def with_value(self, value: JsonObject) -> TypedObject:
        """Return ``value`` paired with this object's schema and API version, without validating it."""
        return TypedObject(value, self.type, self.api_version)

    async def convert(self, api_version: str, versions: Versions, error_prefix: str = "") -> TypedObject | None:
        """Return the object converted to ``api_version``, or None if the kind no longer has that version.

        Raises `ConversionFailed`, with ``error_prefix`` before the message, if conversion fails or the result is
        invalid.
        """
        if api_version == self.api_version:
            return self
        try:
            value = await versions.convert(self.value, api_version)
            if value is None:
                return None
            type_ = versions.merge_type(api_version)
            validate(type_, value, duplicates=False)
        except (ConversionFailed, ValidationErrors) as error:
            raise ConversionFailed(f"{error_prefix}{error}") from error
        return TypedObject(value, type_, api_version)
