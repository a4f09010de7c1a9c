"""The Kubernetes quantity library: ``quantity('1.5Gi').isGreaterThan(quantity('1G'))``."""

from collections.abc import Callable
from functools import cache
from typing import ClassVar, Final, override

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.quantity import DECIMAL_EXPONENT, Quantity, QuantityError, parse_quantity
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.costs import fixed, traversal
from crdkit.cel.declarations import Library
from crdkit.cel.errors import EvaluationError, no_such_overload, succeeds
from crdkit.cel.types import BOOL, DOUBLE, INT, STRING, Type, object_type
from crdkit.cel.values import Opaque, Value

QUANTITY: Final = object_type("kubernetes.Quantity")
LIBRARY: Final = Library("kubernetes.quantity")
LIBRARY.equality(QUANTITY, fixed(1))


class QuantityValue(Opaque):
    """A Kubernetes quantity, such as ``1.5Gi``, as a CEL value.

    ``is_sum`` marks a result of ``add`` or ``sub``. It is needed to reproduce a quirk of kube-apiserver, where
    ``a.add(b) == c`` works but ``c == a.add(b)`` is an error.
    """

    __slots__ = ("is_sum", "quantity")
    cel_type: ClassVar[Type] = QUANTITY

    def __init__(self, quantity: Quantity, *, is_sum: bool = False) -> None:
        self.quantity = quantity
        self.is_sum = is_sum

    @override
    def equals(self, other: Value) -> bool:
        # kube-apiserver does not recognize a sum on the right-hand side as a quantity.
        if not isinstance(other, QuantityValue) or other.is_sum:
            raise no_such_overload()
        return self.quantity.compare(other.quantity) == 0

    def __str__(self) -> str:
        return str(self.quantity)


@cache
def parser(kube: KubeVersion) -> Library:
    """Return the CEL function ``quantity``, whose range of integers depends on the Kubernetes version."""
    library = Library("kubernetes.quantity.parser")
    uses_full_int64 = kube.has(Feature.CEL_FULL_INT64_QUANTITIES)

    @library.function("quantity", (STRING,), QUANTITY, cost=traversal(0))
    def to_quantity(string: str) -> QuantityValue:
        try:
            return QuantityValue(parse_quantity(string, uses_full_int64=uses_full_int64))
        except QuantityError as error:
            raise EvaluationError(str(error)) from error

    return library


@LIBRARY.member("compareTo", (QUANTITY, QUANTITY), INT)
def compare(left: QuantityValue, right: QuantityValue) -> int:
    """Return -1, 0 or 1 as the quantity ``left`` is less than, equal to or greater than ``right``.

    As in kube-apiserver, comparing has a side effect: if ``right`` is not represented as an int64, for example
    because it has too many digits, ``left.isInteger()`` is false from then on.
    """
    left.quantity.is_int64 &= right.quantity.is_int64
    return left.quantity.compare(right.quantity)


@LIBRARY.member("asInteger", (QUANTITY,), INT)
def as_integer(value: QuantityValue) -> int:
    """Convert a quantity to an int: ``quantity('1Ki').asInteger() == 1024``."""
    number = value.quantity.as_int64()
    if number is None:
        raise EvaluationError("cannot convert value to integer")
    return number


def _declare_arithmetic(name: str, operation: Callable[[Quantity, Quantity], Quantity]) -> None:
    @LIBRARY.member(name, (QUANTITY, INT), QUANTITY)
    @LIBRARY.member(name, (QUANTITY, QUANTITY), QUANTITY)
    def calculate(left: QuantityValue, right: QuantityValue | int) -> QuantityValue:
        operand = Quantity(right, 0, DECIMAL_EXPONENT) if isinstance(right, int) else right.quantity
        try:
            return QuantityValue(operation(left.quantity, operand), is_sum=True)
        except QuantityError as error:
            raise EvaluationError(str(error)) from error


_declare_arithmetic("add", Quantity.add)
_declare_arithmetic("sub", Quantity.subtract)
LIBRARY.function("isQuantity", (STRING,), BOOL, cost=traversal(0))(succeeds(parse_quantity, QuantityError))
LIBRARY.function("sign", (QUANTITY,), INT)(lambda value: value.quantity.sign())
LIBRARY.member("asApproximateFloat", (QUANTITY,), DOUBLE)(lambda value: value.quantity.as_float())
LIBRARY.member("isInteger", (QUANTITY,), BOOL)(lambda value: value.quantity.as_int64() is not None)
LIBRARY.member("isGreaterThan", (QUANTITY, QUANTITY), BOOL)(lambda left, right: compare(left, right) > 0)
LIBRARY.member("isLessThan", (QUANTITY, QUANTITY), BOOL)(lambda left, right: compare(left, right) < 0)
