"""Validation of numbers against ``minimum``, ``maximum``, ``multipleOf`` and the range of a format such as int32."""

from collections.abc import Sequence

from crdkit.apiextensions.schema.formats.recognized import NUMBER_FORMATS
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apiextensions.schema.validation.go_numbers import (
    FLOAT32_OVERFLOW,
    INT32,
    INT64,
    counts_as_integer,
    is_int64,
    to_int64,
)
from crdkit.apiextensions.schema.validation.report import SchemaReport
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import LinkedPath
from crdkit.apimachinery.meta.version import KubeVersion


class NumberConstraint:
    """Validates numbers against a schema node's minimum, maximum, multipleOf and format.

    ``valid_integers`` is a precomputed range of integers that pass all of these checks.
    """

    def __init__(self, schema: Structural, types: Sequence[str], kube: KubeVersion) -> None:
        self._schema = schema
        self._kube = kube
        self._type = types[0] if len(types) == 1 and kube.has(Feature.TYPED_FORMATS) else ""
        self._format = schema.format if schema.format in NUMBER_FORMATS.get(self._type, ()) else ""
        self.valid_integers = self._integer_range()

    def _integer_range(self) -> range:
        schema = self._schema
        bounds = (float(bound) for bound in (schema.minimum, schema.maximum) if bound is not None)
        if schema.multiple_of is not None or not all(map(self._fits, bounds)):
            return range(0)
        limits = INT32 if self._format == "int32" else INT64
        low, high = limits[0], limits[-1]
        if schema.minimum is not None:
            low = to_int64(float(schema.minimum)) + schema.exclusive_minimum
        if schema.maximum is not None:
            high = to_int64(float(schema.maximum)) - schema.exclusive_maximum
        return range(low, high + 1)

    def validate(self, value: float, location: LinkedPath, report: SchemaReport) -> None:
        """Add an error to ``report`` for each of format, multipleOf, minimum and maximum that a number violates."""
        if type(value) is int and value in self.valid_integers:
            return
        schema = self._schema
        self._check_fits(value, "Checked", location, report)
        if schema.multiple_of is not None:
            number, factor = self._operands(value, schema.multiple_of, "MultipleOf", location, report)
            self._check_multiple(number, factor, location, report)
        if schema.minimum is not None:
            number, bound = self._operands(value, schema.minimum, "Minimum boundary", location, report)
            if number < bound or (schema.exclusive_minimum and number == bound):
                relation = "greater than" if schema.exclusive_minimum else "greater than or equal to"
                report.add_invalid(location, number, f"should be {relation} {_format(bound)}")
        if schema.maximum is not None:
            number, bound = self._operands(value, schema.maximum, "Maximum boundary", location, report)
            if number > bound or (schema.exclusive_maximum and number == bound):
                relation = "less than" if schema.exclusive_maximum else "less than or equal to"
                report.add_invalid(location, number, f"should be {relation} {_format(bound)}")

    def _fits(self, value: float) -> bool:
        if self._type == "integer":
            return is_int64(value) and (self._format != "int32" or int(value) in INT32)
        return self._format != "float" or abs(value) < FLOAT32_OVERFLOW

    def _check_fits(self, value: float, subject: str, location: LinkedPath, report: SchemaReport) -> bool:
        if self._fits(value):
            return True
        format_ = f"with format {self._format}" if self._format else "(default format)"
        report.add_at_root(location, lambda name: f"{subject} value must be of type {self._type} {format_} in {name}")
        return False

    def _operands(
        self, value: float, bound: float, subject: str, location: LinkedPath, report: SchemaReport
    ) -> tuple[float, float]:
        """Convert a number and a schema's minimum, maximum or multipleOf (``bound``) to one type, for comparing them.

        As in kube-apiserver, an integer value truncates the bound, so with ``type: number``, 3 and 2.5 give
        ``(3, 2)``. But if the bound does not fit the schema's type and format, both become floats, and ``report`` gets
        an error that calls the bound ``subject``.
        """
        if self._check_fits(float(bound), subject, location, report) and type(value) is int:
            return value, to_int64(float(bound))
        return float(value), float(bound)

    def _check_multiple(self, value: float, factor: float, location: LinkedPath, report: SchemaReport) -> None:
        if factor <= 0:
            detail = f"must be positive: {_format(factor)}"
            report.add(
                location, lambda at, name: errors.invalid(at, factor, f"factor MultipleOf declared for {name} {detail}")
            )
        elif not self._is_multiple(value, factor):
            report.add_invalid(location, value, f"should be a multiple of {_format(factor)}")

    def _is_multiple(self, value: float, factor: float) -> bool:
        if type(value) is int:
            return value % factor == 0
        return counts_as_integer(1 / factor * value if factor < 1 else value / factor, self._kube)


def _format(number: float) -> str:
    return str(number) if type(number) is int else fmt.format_float(number)
