"""Errors for JSON that does not fit a Go type, worded like encoding/json or apimachinery's unstructured converter."""

from __future__ import annotations

from typing import Final

from crdkit.meta.types import Json

TYPE_META: Final = (
    'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }'
)
"""The anonymous Go struct that kube-apiserver first decodes a body into, to find its kind."""


class DecodeError(ValueError):
    """A value cannot be decoded into its Go type. The message is Go's."""


class TypeMismatch(DecodeError):
    """A JSON value has the wrong type (Go's UnmarshalTypeError).

    ``struct`` is the innermost struct, and ``fields`` the path from the root without indexes and map keys.
    """

    def __init__(self, actual: str, expected: str, struct: str, fields: tuple[str, ...], from_converter: str) -> None:
        target = f"struct field {struct}.{'.'.join(fields)}" if struct else "value"
        super().__init__(f"json: cannot unmarshal {actual} into Go {target} of type {expected}")
        self.actual, self.expected, self.struct, self.fields = actual, expected, struct, fields
        self.from_converter = from_converter


def converter_message(error: DecodeError) -> str:
    """Word an error like the unstructured converter, which decodes the result of a strategic merge patch."""
    if isinstance(error, TypeMismatch):
        return error.from_converter
    message = str(error)
    return f"error decoding from json: {message}" if message.startswith("illegal base64 data") else message


def converter_mismatch(value: Json, go_name: str, reflect_kind: str) -> str:
    """Return the unstructured converter's message for a value that does not fit a Go type."""
    actual = json_type_name(value)
    actual = {"array": "slice", "object": "map", "number": "int64" if type(value) is int else "float64"}.get(
        actual, actual
    )
    if reflect_kind == "struct":
        return f"cannot restore struct from: {actual}"
    if reflect_kind in ("slice", "map"):
        return f"cannot restore {reflect_kind} from {actual}"
    both_numeric = actual in ("int64", "float64") and reflect_kind.startswith(("int", "float"))
    if both_numeric or (actual, reflect_kind) == ("int64", "string"):
        return f"cannot convert {actual} to {go_name}"
    return f"unrecognized type: {reflect_kind}"


def json_type_name(value: Json) -> str:
    """Return the word that encoding/json uses in errors for the type of a value other than null."""
    if isinstance(value, bool):
        return "bool"
    if isinstance(value, str):
        return "string"
    if isinstance(value, int | float):
        return "number"
    return "array" if isinstance(value, list) else "object"
