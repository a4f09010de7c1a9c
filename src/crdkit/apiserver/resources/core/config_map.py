"""Validation and table columns for ConfigMaps (core/v1), with the size and immutability checks that Secrets share."""

import base64
from collections.abc import Iterator, Mapping
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy

MAX_DATA_BYTES: Final = 1024 * 1024
"""The limit on the total size of the values of a ConfigMap or Secret."""


class ConfigMapStrategy(BuiltinStrategy):
    """Defaults and validates ConfigMaps, and defines their ``kubectl get`` columns."""

    metadata_rules = CORE_METADATA_RULES
    table_columns = (
        NAME_COLUMN,
        column("Data", "The number of keys.", lambda obj: len(obj.get("data", ())) + len(obj.get("binaryData", ()))),
        AGE_COLUMN,
    )

    @override
    def keeps_empty_values(self, obj: JsonObject) -> bool:
        return bool(obj.get("immutable"))

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        if obj.get("data") == {}:  # Unlike binaryData, kube-apiserver treats this as unset.
            del obj["data"]
        if binary := obj.get("binaryData"):
            obj["binaryData"] = {key: value or "" for key, value in binary.items()}

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        data, binary = obj.get("data", {}), obj.get("binaryData", {})
        for field in ("data", "binaryData"):
            for key in obj.get(field, ()):
                for message in names.config_key(key):
                    yield errors.invalid((ROOT / field).key(key), key, message)
                if field == "data" and key in binary:
                    yield errors.invalid((ROOT / field).key(key), key, "duplicate of key present in binaryData")
        size = len("".join(data.values()).encode("utf-8", "surrogatepass")) + decoded_size(binary)
        if size > MAX_DATA_BYTES:
            yield errors.too_long(ROOT.key(""), MAX_DATA_BYTES, self.kube)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from validate_immutable_data(new, old, "data", "binaryData")
        yield from self.validate_object(new)


def validate_immutable_data(new: JsonObject, old: JsonObject, *fields: str) -> Iterator[FieldError]:
    """Reject an update to an immutable ConfigMap or Secret that changes one of ``fields`` or unsets ``immutable``."""
    if old.get("immutable"):
        for field in ("immutable", *fields):
            if new.get(field) != old.get(field):
                yield errors.forbidden(ROOT / field, "field is immutable when `immutable` is set")


def decoded_size(data: Mapping[str, str]) -> int:
    """Return the total number of bytes in a map of base64 values."""
    return sum(map(len, map(base64.b64decode, data.values())))
