"""Go durations."""

import pytest

from crdkit.apimachinery.gocompat.duration import SECOND, DurationError, parse


@pytest.mark.parametrize(
    ("string", "nanoseconds"),
    [
        ("-0", 0),
        ("1h30m", 5400 * SECOND),
        ("-1.5µs", -1500),
        (".5ms1.ns", 500_001),
        ("-9223372036854775808ns", -(2**63)),
    ],
)
def test_valid_duration(string: str, nanoseconds: int) -> None:
    assert parse(string) == nanoseconds


@pytest.mark.parametrize(
    ("string", "problem"),
    [
        ("", "invalid"),
        ("-", "invalid"),
        (".s", "invalid"),
        ("9223372036854775808ns", "invalid"),
        ("1s2", "missing unit in"),
        ("1d", 'unknown unit "d" in'),
    ],
)
def test_invalid_duration(string: str, problem: str) -> None:
    with pytest.raises(DurationError) as raised:
        parse(string)
    assert str(raised.value) == f'time: {problem} duration "{string}"'


def test_long_input() -> None:
    assert parse("1s" * 50_000) == 50_000 * SECOND
    assert parse("0" * 50_000 + "1." + "0" * 50_000 + "s") == SECOND
