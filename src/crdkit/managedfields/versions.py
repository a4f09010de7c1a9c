"""Conversion between API versions. A field set is only meaningful in the version in which it was recorded."""

from __future__ import annotations

from typing import NamedTuple, Protocol

from crdkit.managedfields.typed.schema import Type
from crdkit.managedfields.typed.validate import ValidationErrors, validate
from crdkit.meta.types import JsonObject


class ConversionFailed(Exception):
    """An object could not be converted to another version. The message is returned to the client."""


class Versions(Protocol):
    """The API versions of one kind."""

    def merge_type(self, api_version: str) -> Type:
        """Return the merge schema of an existing version."""

    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject | None:
        """Return a converted copy of the object, or None if the version is obsolete. Raises `ConversionFailed`."""


class TypedObject(NamedTuple):
    """An object that has been validated against the merge schema of its API version."""

    value: JsonObject
    type: Type
    api_version: str

    def with_value(self, value: JsonObject) -> TypedObject:
        """Return another object of the same type and version."""
        return TypedObject(value, self.type, self.api_version)

    async def convert(self, api_version: str, versions: Versions, error_prefix: str = "") -> TypedObject | None:
        """Return the object in another version, or None if that version is obsolete. Raises `ConversionFailed`."""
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
