"""Errors for JSON whose field types do not match a built-in kind, with kube-apiserver's messages.

There are two wordings: that of Go's encoding/json for request bodies, and that of apimachinery's unstructured
converter for the result of a strategic merge patch.
"""

from crdkit.apimachinery.meta.errors import FieldWarning
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json


class UnknownField(FieldWarning):
    """A message such as ``unknown field "spec.a"``, which also knows the path of its field."""

    __slots__ = ()


def unknown_field(path: FieldPath, quoted_path: str = "") -> UnknownField:
    """Return the message for a field that a schema lacks. By default, the path is quoted without escapes."""
    quoted_path = quoted_path or f'"{path}"'
    message = UnknownField(f"unknown field {quoted_path}")
    message.path = path
    return message


class DecodeError(ValueError):
    """Raised when JSON does not fit a built-in Kubernetes type. The message matches kube-apiserver's."""

    path = ROOT
    """The field that does not fit, such as ``spec.ports[0].port``."""


class TypeMismatch(DecodeError):
    """Raised when a JSON value has the wrong type, such as a string for ``spec.replicas``.

    In that example, ``struct`` could be the Go type ``DeploymentSpec``, and ``fields`` is ``("spec", "replicas")``.
    kube-apiserver words the error differently after a strategic merge patch; ``from_converter`` is that wording.
    """

    def __init__(self, actual: str, expected: str, struct: str, fields: tuple[str, ...], from_converter: str) -> None:
        target = f"struct field {struct}.{'.'.join(fields)}" if struct else "value"
        super().__init__(f"json: cannot unmarshal {actual} into Go {target} of type {expected}")
        self.actual, self.expected, self.struct, self.fields = actual, expected, struct, fields
        self.from_converter = from_converter


def converter_message(error: DecodeError) -> str:
    """Return a decoding error's message as kube-apiserver words it for the result of a strategic merge patch."""
    if isinstance(error, TypeMismatch):
        return error.from_converter
    message = str(error)
    return f"error decoding from json: {message}" if message.startswith("illegal base64 data") else message


def converter_mismatch(value: Json, go_name: str, reflect_kind: str) -> str:
    """Return kube-apiserver's message for a value of the wrong type in the result of a strategic merge patch.

    An example is ``cannot restore slice from string``. ``go_name`` is the expected Go type, and ``reflect_kind`` is
    its category, such as ``struct`` or ``slice``.
    """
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
    """Return a non-null JSON value's type as Go's errors name it: bool, string, number, array or object."""
    if isinstance(value, bool):
        return "bool"
    if isinstance(value, str):
        return "string"
    if isinstance(value, int | float):
        return "number"
    return "array" if isinstance(value, list) else "object"


def cannot_unmarshal(value: Json, target: str, go_type: str) -> str:
    """Return a message such as ``json: cannot unmarshal string into Go value of type int32``.

    ``target`` is the part after "Go": either ``value`` or ``struct field <name>``.
    """
    return f"json: cannot unmarshal {json_type_name(value)} into Go {target} of type {go_type}"
