"""Validation of field manager names and of the entries in ``metadata.managedFields``."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion

_MAX_NAME_BYTES: Final = 128
_MAX_SUBRESOURCE_BYTES: Final = 256


def check_name(name: str, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield errors unless a field manager's name is printable and at most 128 bytes long."""
    too_long = len(name.encode(errors="replace")) > _MAX_NAME_BYTES
    if too_long:
        yield errors.too_long(path, _MAX_NAME_BYTES, kube)
    if name.isprintable():
        return
    position = 0
    for char in name:
        if not char.isprintable():
            yield errors.invalid(path, name, f"invalid character U+{ord(char):04X} (at position {position})")
            if too_long:  # each further error would quote the whole name again
                return
        position += len(char.encode(errors="replace"))


def _is_valid_name(name: str) -> bool:
    return name.isprintable() and len(name.encode()) <= _MAX_NAME_BYTES


def check_managed_fields(entries: list[JsonObject], path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield the errors in managedFields entries. The content of ``fieldsV1`` is not checked."""
    for index, entry in enumerate(entries):
        if (operation := entry.get("operation") or "") not in ("Apply", "Update"):
            yield errors.invalid(path.index(index) / "operation", operation, "must be `Apply` or `Update`")
        if (fields_type := entry.get("fieldsType") or "") not in ("", "FieldsV1"):
            yield errors.invalid(path.index(index) / "fieldsType", fields_type, "must be `FieldsV1`")
        if not _is_valid_name(name := entry.get("manager") or ""):
            yield from check_name(name, path.index(index) / "manager", kube)
        if len((entry.get("subresource") or "").encode()) > _MAX_SUBRESOURCE_BYTES:
            yield errors.too_long(path.index(index) / "subresource", _MAX_SUBRESOURCE_BYTES, kube)
