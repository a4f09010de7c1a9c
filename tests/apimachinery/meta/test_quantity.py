from decimal import Decimal

import pytest
from hypothesis import given
from hypothesis import strategies as st

from crdkit.apimachinery.meta.quantity import Quantity, QuantityError, parse_quantity

EXPONENTS = {"n": -9, "u": -6, "m": -3, "": 0, "k": 3, "M": 6, "G": 9, "T": 12, "P": 15, "E": 18}


@pytest.mark.parametrize(
    ("string", "canonical"),
    [
        ("1", "1"),
        ("+1", "+1"),
        ("1.5", "1500m"),
        ("1.5Gi", "1536Mi"),
        ("0.5Ki", "512"),
        ("1024Ki", "1Mi"),
        ("1000k", "1M"),
        ("12e6", "12e6"),
        ("1e4", "10e3"),
        ("0.0000000001", "1n"),
        ("-0.0000000001", "-1n"),
        ("9999999999999999999Ki", "9223372036854775807"),
        ("k", "0"),
        ("-", "0"),
        (".", "0"),
        ("1E", "1E"),
        pytest.param("1e" + "0" * 5000 + "4", "10e3", id="padded exponent"),
        ("1000E", "1"),
        ("1e4294967297", "10"),
    ],
)
def test_canonical_form(string: str, canonical: str) -> None:
    assert str(parse_quantity(string)) == canonical


@pytest.mark.parametrize(
    ("string", "message"),
    [
        ("", "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"),
        ("1 ", "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"),
        ("1.2.3", "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"),
        ("1K", "unable to parse quantity's suffix"),
        ("1e", "unable to parse quantity's suffix"),
        ("1+5", "unable to parse quantity's suffix"),
        ("1e99999999999999999999", "unable to parse quantity's suffix"),
        (".e-10", "unable to parse numeric part of quantity"),
        pytest.param("1" * 100_001, "unable to parse numeric part of quantity", id="long"),
    ],
)
def test_invalid_quantities(string: str, message: str) -> None:
    with pytest.raises(QuantityError) as raised:
        parse_quantity(string)
    assert str(raised.value) == message


numbers = st.decimals(min_value=-(10**20), max_value=10**20, places=3, allow_nan=False, allow_infinity=False)
strings = st.tuples(numbers, st.sampled_from(sorted(EXPONENTS)))


def value(quantity: Quantity) -> Decimal:
    return Decimal(quantity.number).scaleb(quantity.exponent)


@given(strings, strings)
def test_arithmetic_matches_decimal(one: tuple[Decimal, str], other: tuple[Decimal, str]) -> None:
    first, second = (parse_quantity(f"{number:f}{suffix}") for number, suffix in (one, other))
    a, b = value(first), value(second)
    assert first.compare(second) == (a > b) - (a < b)
    assert value(first.add(second)) == a + b
    assert value(first.subtract(second)) == a - b


@given(strings)
def test_canonical_form_round_trips(string: tuple[Decimal, str]) -> None:
    number, suffix = string
    quantity = parse_quantity(f"{number:f}{suffix}")
    if abs(value(quantity)) < 10**20:
        assert value(parse_quantity(str(quantity))) == value(quantity)


def test_as_int64_does_not_normalize() -> None:
    assert parse_quantity("1Ki").as_int64() == 1024
    assert parse_quantity("2e3").as_int64() == 2000
    assert parse_quantity("1.0").as_int64() is None
    assert parse_quantity("0.5").add(parse_quantity("0.5")).as_int64() is None
    assert parse_quantity("9223372036854775807").as_int64() is None


def test_huge_exponents_are_compared_but_not_added() -> None:
    huge = parse_quantity("1e1000000000")
    assert huge.compare(parse_quantity("1")) == 1
    assert str(parse_quantity("1e-1000000000")) == "1e-9"
    with pytest.raises(QuantityError, match="too many digits"):
        huge.add(parse_quantity("1"))


def test_as_float() -> None:
    assert parse_quantity("1.5").as_float() == 1.5
    assert parse_quantity("1e400").as_float() == float("inf")
    assert parse_quantity("100m").as_float() == 0.1


@pytest.mark.parametrize("digit", "01")
def test_a_long_invalid_quantity_does_not_backtrack(digit: str) -> None:
    with pytest.raises(QuantityError, match="must match"):
        parse_quantity(digit * 1_000_000 + "!")
