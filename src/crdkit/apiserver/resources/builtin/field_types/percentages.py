"""Validation of IntOrString fields that hold a number of pods or a percentage, such as ``maxUnavailable``."""

import re
from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import numeric
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.resources.builtin.checks import NON_NEGATIVE
from crdkit.apiserver.resources.builtin.rules import Scope

_PERCENTAGE: Final = re.compile(r"[0-9]+%")
_NOT_A_PERCENTAGE: Final = (
    "a valid percent string must be a numeric string followed by an ending '%' "
    "(e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')"
)


INT_OR_STRING: Final = "intstr.IntOrString"


def validate_count_or_percentage(value: int | str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate that a value is a non-negative integer or a percentage."""
    if isinstance(value, int):
        yield from NON_NEGATIVE(value, path, scope)
    elif not _PERCENTAGE.fullmatch(value):
        yield errors.invalid(path, error_value(INT_OR_STRING, value, scope.kube), _NOT_A_PERCENTAGE)


def validate_at_most_100_percent(value: int | str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate that a value is not a percentage above 100."""
    if isinstance(value, str) and _PERCENTAGE.fullmatch(value) and numeric.parse_decimal(value[:-1]) > 100:
        yield errors.invalid(path, error_value(INT_OR_STRING, value, scope.kube), "must not be greater than 100%")


def is_zero(value: int | str) -> bool:
    """Return whether a value is 0 or 0%. As in Kubernetes, a string that is not numeric counts as zero."""
    return not re.fullmatch(r"0*[1-9][0-9]*%|[-+]?0*[1-9][0-9]*", str(value))
