"""Restricts the keywords at the root of a CRD's schema when the status subresource is enabled.

A write to ``/status`` is validated only against the schema of the ``status`` field. Keywords such as ``anyOf`` are
forbidden at the root because such a write would bypass them.
"""

from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.schema.go_structs import schema_struct, set_fields
from crdkit.apimachinery.meta.errors import FieldError, invalid
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject

_ALLOWED: Final = (
    "Description Type Format Title Maximum ExclusiveMaximum Minimum ExclusiveMinimum MaxLength MinLength Pattern "
    "MaxItems MinItems UniqueItems MultipleOf Required Items Properties ExternalDocs Example XPreserveUnknownFields "
    "XValidations"
)
"""The Go names of the allowed fields, as the error message lists them."""


def check_status_root(schema: JsonObject, at: FieldPath) -> Iterator[FieldError]:
    """Check the top level of the schema of a CRD that has a status subresource, and yield the first error.

    Its ``type`` must be ``object``, and keywords such as ``anyOf`` are forbidden there.
    """
    context = "at the root of the schema if the status subresource is enabled"
    for name in set_fields(schema):
        if name == "Type" and schema["type"] != "object":
            detail = f'only "object" is allowed as the type {context}'
            yield invalid(at / "type", schema["type"], detail)
            return
        if name not in _ALLOWED.split():
            detail = f"only [{_ALLOWED}] fields are allowed {context}"
            yield invalid(at, schema_struct(schema), detail)
            return
