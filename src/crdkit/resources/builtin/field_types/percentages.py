"""Validation of IntOrString fields that hold a number of pods or a percentage, such as ``maxUnavailable``."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from crdkit.gocompat import numeric
from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import FieldPath
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.resources.builtin.checks import non_negative
from crdkit.scheme.error_values import error_value

_PERCENTAGE: Final = re.compile(r"[0-9]+%")
_NOT_A_PERCENTAGE: Final = (
    "a valid percent string must be a numeric string followed by an ending '%' "
    "(e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')"
)


def invalid(struct: JsonObject, path: FieldPath, name: str, detail: str, kube: KubeVersion) -> FieldError:
    """Return an "Invalid value" error with the message ``detail`` for the IntOrString field ``struct[name]``."""
    return errors.invalid(path / name, error_value("intstr.IntOrString", struct[name], kube), detail)


def validate(struct: JsonObject, path: FieldPath, name: str, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate that the named field, if set, is a non-negative integer or a percentage."""
    if not isinstance(struct.get(name), str):
        yield from non_negative(struct, path, name)
    elif not _PERCENTAGE.fullmatch(struct[name]):
        yield invalid(struct, path, name, _NOT_A_PERCENTAGE, kube)


def validate_at_most_100(struct: JsonObject, path: FieldPath, name: str, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate that the named field is not a percentage above 100."""
    value = struct.get(name)
    if isinstance(value, str) and _PERCENTAGE.fullmatch(value) and numeric.parse_decimal(value[:-1]) > 100:
        yield invalid(struct, path, name, "must not be greater than 100%", kube)


def is_zero(value: int | str) -> bool:
    """Return whether a value is 0 or 0%. As in Kubernetes, a string that is not numeric counts as zero."""
    return not re.fullmatch(r"0*[1-9][0-9]*%|[-+]?0*[1-9][0-9]*", str(value))
