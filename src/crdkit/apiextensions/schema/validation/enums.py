"""Validation of values against a schema's ``enum`` keyword."""

from collections.abc import Sequence
from functools import cached_property

from crdkit.apiextensions.schema.validation.go_numbers import to_int64
from crdkit.apiextensions.schema.validation.report import SchemaReport
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.paths import LinkedPath
from crdkit.apimachinery.meta.types import Json


class EnumConstraint:
    """Validates values against a schema's ``enum``. Null never matches, even if the enum lists it."""

    def __init__(self, values: Sequence[Json]) -> None:
        self._values = values
        self._keys = frozenset(_key(value) for value in values if value is not None)

    def allows(self, value: Json) -> bool:
        """Return whether a value is in the enum.

        kube-apiserver first casts a number to the type of each enum entry, and so does this method. Thus 1.5 matches
        the entry 1, and 65 matches "A", whose code point it is.
        """
        if (value if type(value) is str else _key(value)) in self._keys:
            return True
        if type(value) is int:
            return _key(float(value)) in self._keys or _rune(value) in self._keys
        return type(value) is float and _key(to_int64(value)) in self._keys

    def validate(self, value: Json, location: LinkedPath, report: SchemaReport) -> None:
        """Add an "Unsupported value" error to ``report`` if the value is not in the enum."""
        if not self.allows(value):
            report.add(location, lambda at, _: errors.not_supported(at, value, self._supported))

    @cached_property
    def _supported(self) -> list[str]:
        return [value if isinstance(value, str) else fmt.to_json(value) for value in self._values]


def _key(value: Json) -> object:
    """Return a hashable form of a value in which 1, 1.0 and true differ."""
    if type(value) is str:
        return value
    if type(value) is dict:
        return frozenset((name, _key(item)) for name, item in value.items())
    return type(value), tuple(map(_key, value)) if type(value) is list else value


def _rune(code: int) -> str:
    """Cast an integer to a string as Go does: 65 becomes ``"A"``, and an invalid code point becomes U+FFFD."""
    return chr(code) if 0 <= code < 0xD800 or 0xE000 <= code <= 0x10FFFF else "\ufffd"
