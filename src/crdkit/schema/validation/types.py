"""Validation of values against a schema's ``type`` keyword, whose error messages also depend on ``format``."""

from __future__ import annotations

from typing import Final

from crdkit.meta.features import Feature
from crdkit.meta.types import Json
from crdkit.meta.version import KubeVersion
from crdkit.schema.formats.recognized import is_recognized
from crdkit.schema.structural import Structural
from crdkit.schema.validation.go_numbers import counts_as_integer

_JSON_TYPES: Final[dict[type, str]] = {
    bool: "boolean",
    str: "string",
    int: "integer",
    float: "number",
    list: "array",
    dict: "object",
}
_GO_FORMATS: Final[dict[type, str]] = {int: "int64", float: "float64"}


class TypeConstraint:
    """Checks values against the ``type`` of a schema node.

    ``names`` holds the allowed OpenAPI types, and ``classes`` their Python types. ``for_default`` is for checking
    the schema's own default, where kube-apiserver ignores ``x-kubernetes-int-or-string`` and keeps unknown formats.
    """

    def __init__(self, schema: Structural, kube: KubeVersion, *, for_default: bool) -> None:
        self._kube = kube
        self._nullable = schema.nullable
        self.names: tuple[str, ...] = (schema.type,) if schema.type else ()
        self.format = schema.format
        if schema.int_or_string and not for_default:
            self.names = ("integer", "string")
        if schema.format and not for_default:
            format_type = schema.type if kube.has(Feature.TYPED_FORMATS) and not schema.int_or_string else ""
            self.format = schema.format if is_recognized(schema.format, format_type, kube) else ""
        self.classes = tuple(cls for cls, name in _JSON_TYPES.items() if name in self.names)

    def mismatch(self, value: Json) -> tuple[str, str] | None:
        """Return ``(expected type, actual type)`` for an error message, or None if the value has an allowed type.

        Two quirks of kube-apiserver apply if the schema has a ``format``. Every string and list is accepted, unless
        the schema's type is numeric. For other values, the error may name formats instead of types.
        """
        names, kind = self.names, type(value)
        if value is None:
            return (",".join(names), "null") if names and not self._nullable else None
        if kind in self.classes or not (names or self.format) or self._is_convertible(value):
            return None
        if kind is str or kind is list:
            if self.format and "integer" not in names and "number" not in names:
                return None
        elif self.format and self.format != _GO_FORMATS.get(kind):
            return self.format, _GO_FORMATS.get(kind, "")
        return ",".join(names), _JSON_TYPES[kind]

    def _is_convertible(self, value: Json) -> bool:
        if type(value) is int:
            return "number" in self.names
        return type(value) is float and "integer" in self.names and counts_as_integer(value, self._kube)
