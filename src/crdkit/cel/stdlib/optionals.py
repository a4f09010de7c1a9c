"""CEL's optional values and their functions, such as ``optional.of(x)``, ``hasValue()`` and ``orValue(y)``."""

from typing import Final

from crdkit.cel import macros
from crdkit.cel.declarations import Library, Overload
from crdkit.cel.errors import EvaluationError
from crdkit.cel.indexing import describe_value
from crdkit.cel.limits import ELEMENT_BYTES, reserve
from crdkit.cel.time_values import MIN_SECONDS, NANOS
from crdkit.cel.types import BOOL, DYN, INT, OPTIONAL, STRING, list_of, map_of, optional_of, parameter
from crdkit.cel.values import LISTS, MAPS, NONE, Duration, Optional, Timestamp, Uint, Value

LIBRARY: Final = Library("optionals")
LIBRARY.macros += macros.OPTIONAL
LIBRARY.types.append(optional_of(DYN))

LEGACY: Final = Library("legacy optionals")
"""Overrides for Kubernetes versions in which ``dyn(1).orValue(2)`` is 1, and ``optional_type`` has no parameter."""
LEGACY.types.append(OPTIONAL)
LEGACY.declare("or").special_form = "lenient or"
LEGACY.declare("orValue").special_form = "lenient orValue"

_K: Final = parameter("K")
_V: Final = parameter("V")
_OPTIONAL: Final = optional_of(_V)
_LIST: Final = list_of(_V)
_MAP: Final = map_of(_K, _V)
_OPTIONALS: Final = list_of(_OPTIONAL)


LIBRARY.function("optional.of", (_V,), _OPTIONAL)(Optional)
LIBRARY.function("optional.none", (), _OPTIONAL)(lambda: NONE)
LIBRARY.member("hasValue", (_OPTIONAL,), BOOL)(lambda optional: optional is not NONE)


@LIBRARY.function("optional.ofNonZeroValue", (_V,), _OPTIONAL)
def of_non_zero(value: Value) -> Optional:
    """Return an optional of the value, or the empty optional for a zero value such as null, 0 or ``''``."""
    return NONE if _is_zero(value) else Optional(value)


def _is_zero(value: Value) -> bool:
    if value.__class__ in (bool, int, Uint, float, str, bytes, type(None)):
        return not value
    if isinstance(value, (*LISTS, *MAPS)):
        return not len(value)
    if value.__class__ is Duration:
        return bool(value.nanos == 0)
    if value.__class__ is Timestamp:
        return bool(value.nanos == MIN_SECONDS * NANOS)
    return value is NONE


@LIBRARY.member("value", (_OPTIONAL,), _V)
def value_of(optional: Optional) -> Value:
    """Return the value of an optional, which must not be empty."""
    if optional is NONE:
        raise EvaluationError("optional.none() dereference")
    return optional.unwrap()


LIBRARY.declare("or", Overload((_OPTIONAL, _OPTIONAL), _OPTIONAL, member=True))
LIBRARY.declare("orValue", Overload((_OPTIONAL, _V), _V, member=True))

LIBRARY.declare("_?._", Overload((DYN, STRING), _OPTIONAL))
LIBRARY.declare(
    "_[?_]",
    Overload((_LIST, INT), _OPTIONAL),
    Overload((optional_of(_LIST), INT), _OPTIONAL),
    Overload((_MAP, _K), _OPTIONAL),
    Overload((optional_of(_MAP), _K), _OPTIONAL),
)
LIBRARY.declare("_[_]", Overload((optional_of(_LIST), INT), _OPTIONAL), Overload((optional_of(_MAP), _K), _OPTIONAL))


@LIBRARY.member("last", (_LIST,), _OPTIONAL)
def last(values: Value) -> Optional:
    """Return the last element of a list as an optional."""
    return Optional(values[len(values) - 1]) if len(values) else NONE


@LIBRARY.member("first", (_LIST,), _OPTIONAL)
def first(values: Value) -> Optional:
    """Return the first element of a list as an optional."""
    return Optional(values[0]) if len(values) else NONE


@LIBRARY.function("optional.unwrap", (_OPTIONALS,), _LIST)
@LIBRARY.member("unwrapOpt", (_OPTIONALS,), _LIST)
def unwrap(optionals: Value) -> list[Value]:
    """Extract the values from a list of CEL optionals: ``[optional.of(1), optional.none()]`` gives ``[1]``."""
    reserve(len(optionals) * ELEMENT_BYTES)
    values = []
    for optional in optionals:
        if optional.__class__ is not Optional:
            raise EvaluationError(f"value {describe_value(optional)} is not optional")
        if optional is not NONE:
            values.append(optional.value)
    return values
