"""Validation of ``selectableFields`` (KEP-4358)."""

from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.schema import field_paths, structural
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion

_MAX_FIELDS: Final = 8


def check_selectable_fields(
    fields: list[JsonObject], schema: JsonObject, at: FieldPath, kube: KubeVersion
) -> Iterator[FieldError]:
    """Validate a CRD's selectableFields: at most eight distinct paths to string, boolean or integer fields.

    ``at`` is the path of the object that contains ``selectableFields``, for error messages.
    """
    root = None
    try:
        root = structural.build(schema)
    except structural.NotStructural as error:
        yield errors.invalid(at / "schema" / "openAPIV3Schema", "", str(error))
    seen: set[str] = set()
    for index, field in enumerate(fields):
        path = (at / "selectableFields").index(index) / "jsonPath"
        if not field["jsonPath"]:
            yield errors.required(path)
        elif root is not None:
            yield from _check_path(field["jsonPath"], root, path, seen)
    if len(seen) > _MAX_FIELDS:
        yield errors.too_many(at / "selectableFields", len(seen), _MAX_FIELDS, kube)


def _check_path(json_path: str, root: structural.Structural, at: FieldPath, seen: set[str]) -> Iterator[FieldError]:
    try:
        resolved = field_paths.resolve(json_path, root, brackets=False)
    except field_paths.InvalidFieldPath as error:
        yield errors.invalid(at, json_path, f"is an invalid path: {error}")
        return
    if resolved.names[0] == "metadata":
        yield errors.invalid(at, json_path, "must not point to fields in metadata")
    if resolved.node is None or resolved.node.type not in ("string", "boolean", "integer"):
        detail = (
            "must point to a field of type string, boolean or integer."
            " Enum string fields and strings with formats are allowed."
        )
        yield errors.invalid(at, json_path, detail)
    if str(resolved.path) in seen:
        yield errors.duplicate(at, json_path)
    seen.add(str(resolved.path))
