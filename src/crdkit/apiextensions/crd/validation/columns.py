"""Validation of ``additionalPrinterColumns``."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject

_TYPES: Final = ("boolean", "date", "integer", "number", "string")
_FORMATS: Final = ("byte", "date", "date-time", "double", "float", "int32", "int64", "password")


def check_columns(columns: list[JsonObject] | None, at: FieldPath) -> Iterator[FieldError]:
    """Validate the name, type, format and JSON path of each printer column."""
    for index, column in enumerate(columns or ()):
        yield from _check_column(column, at.index(index))


def _check_column(column: JsonObject, at: FieldPath) -> Iterator[FieldError]:
    if not column["name"]:
        yield errors.required(at / "name")
    one_of = "must be one of " + ",".join(_TYPES)
    if not column["type"]:
        yield errors.required(at / "type", one_of)
    elif column["type"] not in _TYPES:
        yield errors.invalid(at / "type", column["type"], one_of)
    if (format_ := column.get("format")) and format_ not in _FORMATS:
        yield errors.invalid(at / "format", format_, "must be one of " + ",".join(_FORMATS))
    if not column["jsonPath"]:
        yield errors.required(at / "JSONPath")
    elif not column["jsonPath"].startswith("."):
        yield errors.invalid(at / "JSONPath", column["jsonPath"], "must be a simple json path starting with .")
