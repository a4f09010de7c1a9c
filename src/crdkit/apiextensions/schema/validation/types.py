"""Validation of values against a schema's ``type`` keyword, whose error messages also depend on ``format``."""

from typing import Final

from crdkit.apiextensions.schema.formats.recognized import is_recognized
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apiextensions.schema.validation.go_numbers import counts_as_integer
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.version import KubeVersion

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

    Set ``for_default`` if the value is the schema's own ``default``. As in kube-apiserver, the check then ignores
    ``x-kubernetes-int-or-string``, and takes ``format`` into account even if Kubernetes does not know that format.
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
        """Return ``(expected, actual)``, such as ``("string", "integer")``, if a value has the wrong type, or None.

        As in kube-apiserver, a ``format`` in the schema changes the result. With ``type: string, format: date``, the
        number 5 gives ``("date", "int64")``, and a list is accepted.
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
