"""Resource quantities such as ``1500m``, ``2Gi`` and ``12e6``: parsing, arithmetic and the canonical form.

See https://kubernetes.io/docs/reference/kubernetes-api/common-definitions/quantity/.
"""

import math
import re
from decimal import Decimal
from typing import Final

DECIMAL_SI: Final = "DecimalSI"
BINARY_SI: Final = "BinarySI"
DECIMAL_EXPONENT: Final = "DecimalExponent"

_QUANTITY: Final = re.compile(r"\A([+-]?)(0*+)([0-9]*+)(?:\.([0-9]*+))?([eEinumkKMGTP]*+[-+]?[0-9]*+)\Z")
_EXPONENT: Final = re.compile(r"\A[eE]([+-]?)(?=[0-9])0*+([0-9]{0,19})\Z")
_DECIMAL_EXPONENTS: Final = {"n": -9, "u": -6, "m": -3, "": 0, "k": 3, "M": 6, "G": 9, "T": 12, "P": 15, "E": 18}
_BINARY_EXPONENTS: Final = {"Ki": 10, "Mi": 20, "Gi": 30, "Ti": 40, "Pi": 50, "Ei": 60}
_DECIMAL_SUFFIXES: Final = {exponent: suffix for suffix, exponent in _DECIMAL_EXPONENTS.items()}
_BINARY_SUFFIXES: Final = {exponent: suffix for suffix, exponent in _BINARY_EXPONENTS.items()}

_MAX_INT: Final = 2**63 - 1
_MIN_INT: Final = -(2**63)
_INT64_DIGITS: Final = 18
_NANO: Final = -9
_MAX_DIGITS: Final = 4000
"""Longer numbers are rejected, unlike in Kubernetes, because Python converts them in quadratic time."""


class QuantityError(ValueError):
    """Raised for an invalid resource quantity, with kube-apiserver's message, or for a sum with too many digits."""


class Quantity:
    """A resource quantity such as ``500m`` or ``2Gi``, with the value ``number * 10 ** exponent``.

    ``format`` is its style of suffix, such as BinarySI, and ``str()`` returns the form that Kubernetes stores.
    ``is_int64`` is false if Kubernetes would hold the number with arbitrary precision instead of in an int64, which
    affects CEL functions such as ``isInteger()``.
    """

    __slots__ = ("_string", "exponent", "format", "is_int64", "number")

    def __init__(
        self,
        number: int,
        exponent: int = 0,
        format: str = DECIMAL_SI,
        *,
        is_int64: bool = True,
        string: str | None = None,
    ) -> None:
        self.number = number
        self.exponent = exponent
        self.format = format
        self.is_int64 = is_int64
        self._string = string

    def compare(self, other: Quantity) -> int:
        """Return -1, 0 or 1 as this quantity is less than, equal to or greater than ``other``."""
        left, right = self.number, other.number
        if self.exponent != other.exponent and left and self.sign() == other.sign():
            # Compare magnitudes first, so that a huge exponent is never expanded.
            shift = self.exponent - other.exponent
            bits = left.bit_length() - right.bit_length() + shift * math.log2(10)
            if abs(bits) > 4:
                return self.sign() if bits > 0 else -self.sign()
            left, right = left * 10 ** max(shift, 0), right * 10 ** max(-shift, 0)
        return (left > right) - (left < right)

    def sign(self) -> int:
        """Return -1, 0 or 1 for a negative, zero or positive quantity."""
        return (self.number > 0) - (self.number < 0)

    def as_int64(self) -> int | None:
        """Return the quantity as an integer, such as 2000 for ``2k``, or None if it is too large or fractional.

        As in Kubernetes, the spelling decides what is fractional, so ``1.0`` and ``1000m`` also give None.
        """
        return _scale_int64(self.number, self.exponent) if self.is_int64 and self.exponent >= 0 else None

    def as_float(self) -> float:
        """Return the approximate value, which may be infinite."""
        try:
            base = float(self.number)
        except OverflowError:
            base = self.sign() * math.inf
        return base * _power_of_ten(self.exponent)

    def add(self, other: Quantity) -> Quantity:
        """Return the sum of two quantities. Raises `QuantityError` if it would have thousands of digits.

        The sum has this quantity's style of suffix (``Mi`` or ``M``), or that of ``other`` if this one is zero.
        """
        format = self.format if self.number else other.format
        exponent = min(self.exponent, other.exponent)
        left_shift, right_shift = self.exponent - exponent, other.exponent - exponent
        if self.is_int64 and other.is_int64:
            if not self.number or not other.number:
                operand = other if other.number else self
                return Quantity(operand.number, operand.exponent, format)
            left, right = _scale_int64(self.number, left_shift), _scale_int64(other.number, right_shift)
            if left is not None and right is not None and _MIN_INT <= left + right <= _MAX_INT:
                return Quantity(left + right, exponent, format)
        if max(left_shift, right_shift) > _MAX_DIGITS:
            raise QuantityError("the sum of the quantities has too many digits")
        return Quantity(self.number * 10**left_shift + other.number * 10**right_shift, exponent, format, is_int64=False)

    def subtract(self, other: Quantity) -> Quantity:
        """Return this quantity minus ``other``. Raises `QuantityError` if that would have thousands of digits."""
        wraps = self.is_int64 and other.is_int64 and other.number == _MIN_INT  # negation overflows in Go
        number = other.number if wraps else -other.number
        return self.add(Quantity(number, other.exponent, other.format, is_int64=other.is_int64))

    def __str__(self) -> str:
        if self._string is None:
            self._string = _format_binary(self) or _format_decimal(self)
        return self._string


def parse_quantity(string: str, *, uses_full_int64: bool = False) -> Quantity:
    """Parse a resource quantity such as ``500m`` or ``2Gi``. Raises `QuantityError` if it is malformed.

    With ``uses_full_int64``, a number of 19 digits is held in an int64 if it fits.
    """
    match = _QUANTITY.match(string)
    if match is None or not string:
        raise QuantityError(
            "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"
        )
    sign, zeros, whole, fraction, suffix = match.groups("")
    exponent, format = _parse_suffix(suffix)
    digits = (whole or "0") + fraction
    if format == BINARY_SI:
        is_short = not fraction and len(digits) + exponent * 3 // 10 <= 14
        factor, scale = 1 << exponent, -len(fraction)
    else:
        is_short = len(digits) <= _INT64_DIGITS
        factor, scale = 1, exponent - len(fraction)
    if is_short and scale >= _NANO and int(digits) * factor <= _MAX_INT:
        spelling = string if _keeps_spelling(digits, scale, format) else None
        return Quantity(int(sign + digits) * factor, scale, format, string=spelling)
    if uses_full_int64 and format != BINARY_SI and len(digits) == _INT64_DIGITS + 1 and scale >= _NANO:
        number = int(sign + digits)
        if _MIN_INT <= number <= _MAX_INT:
            return Quantity(number, scale, format)
    if not (zeros or whole or fraction) or len(digits) > _MAX_DIGITS:
        raise QuantityError("unable to parse numeric part of quantity")
    return _round_to_nanos(int(sign + digits) * factor, scale, format)


def _parse_suffix(suffix: str) -> tuple[int, str]:
    """Return the exponent and format that a quantity's suffix stands for.

    ``k`` gives ``(3, "DecimalSI")``, a power of ten, and ``Ki`` gives ``(10, "BinarySI")``, a power of two.
    """
    if suffix in _DECIMAL_EXPONENTS:
        return _DECIMAL_EXPONENTS[suffix], DECIMAL_SI
    if suffix in _BINARY_EXPONENTS:
        return _BINARY_EXPONENTS[suffix], BINARY_SI
    match = _EXPONENT.match(suffix)
    if match is None or not _MIN_INT <= (exponent := int(f"{match[1]}0{match[2]}")) <= _MAX_INT:
        raise QuantityError("unable to parse quantity's suffix")
    return (exponent + 2**31) % 2**32 - 2**31, DECIMAL_EXPONENT  # Kubernetes truncates it to an int32


def _keeps_spelling(digits: str, scale: int, format: str) -> bool:
    """Return whether Kubernetes stores a quantity exactly as the user wrote it instead of normalizing it.

    For example, ``+1`` is kept, but ``1000m`` becomes ``1``. For the latter, ``digits`` is "1000" and ``scale`` is
    -3.
    """
    if format == BINARY_SI:
        return int(digits) % 8 != 0
    return scale % 3 == 0 and not digits.endswith("000") and digits[0] != "0"


def _round_to_nanos(number: int, scale: int, format: str) -> Quantity:
    """Build the quantity ``number * 10 ** scale``, rounded away from zero to nine decimal places.

    As in Kubernetes, a quantity with a binary suffix such as ``Ei`` is also capped at the largest int64.
    """
    magnitude, shift = abs(number), scale - _NANO
    if magnitude and shift < 0:
        magnitude, scale = 1 if -shift > magnitude.bit_length() else -(-magnitude // 10**-shift), _NANO
    elif magnitude and shift < _MAX_DIGITS:
        magnitude, scale = magnitude * 10**shift, _NANO
    if format == BINARY_SI:
        if magnitude > _MAX_INT * 10**-scale:
            magnitude, scale = _MAX_INT, 0
        elif 0 < magnitude < 10**-scale:
            format = DECIMAL_SI
    return Quantity(-magnitude if number < 0 else magnitude, scale, format, is_int64=False)


def _format_binary(quantity: Quantity) -> str | None:
    """Format a quantity with the largest binary suffix that divides it, so that ``2048Mi`` becomes ``2Gi``.

    Returns None if the quantity is not in binary format, has a fraction or is less than 1024.
    """
    exponent = quantity.exponent
    if quantity.format != BINARY_SI or abs(exponent) > _MAX_DIGITS:
        return None
    number, remainder = divmod(quantity.number * 10 ** max(exponent, 0), 10 ** max(-exponent, 0))
    if remainder or abs(number) < 1024:
        return None
    bits = 0
    while number % 1024 == 0:
        number, bits = number // 1024, bits + 10
    return f"{Decimal(number):f}{_BINARY_SUFFIXES.get(bits, '')}"


def _format_decimal(quantity: Quantity) -> str:
    """Format a quantity with the largest decimal suffix that needs no fraction: 2000 as ``2k``, 1.5 as ``1500m``."""
    if not quantity.number:
        return "0"
    expanded = f"{Decimal(quantity.number):f}"  # str() rejects very long integers
    digits = expanded.rstrip("0")
    exponent = quantity.exponent + len(expanded) - len(digits)
    digits, exponent = digits + "0" * (exponent % 3), exponent - exponent % 3
    if quantity.format == DECIMAL_EXPONENT:
        return f"{digits}e{exponent}" if exponent else digits
    return digits + _DECIMAL_SUFFIXES.get(exponent, "")


def _scale_int64(number: int, exponent: int) -> int | None:
    """Return ``number * 10 ** exponent``, or None if that overflows an int64."""
    if not number or not exponent:
        return number
    if exponent > _INT64_DIGITS:
        return None
    scaled: int = number * 10**exponent
    return scaled if _MIN_INT <= scaled <= _MAX_INT else None


def _power_of_ten(exponent: int) -> float:
    """Return ``10 ** exponent`` as a float, with the same rounding errors as Go's math.Pow10."""
    if exponent < -323:
        return 0.0
    if exponent > 308:
        return math.inf
    high, low = divmod(abs(exponent), 32)
    if exponent < 0:
        return float(f"1e-{32 * high}") / float(f"1e{low}")
    return float(f"1e{32 * high}") * float(f"1e{low}")
