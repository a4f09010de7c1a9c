"""Parsing of very long numbers."""

import pytest

from crdkit.apimachinery.gocompat import json, numeric, yaml
from crdkit.apimachinery.gocompat.yaml import scalars
from crdkit.apimachinery.meta.selectors import label_selectors
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apimachinery.patch import json_patch

LONG = "9" * 5000
ZEROS = "0" * 5000


@pytest.mark.parametrize(
    "text", ["0", "-0", "+7", "007", "-9223372036854775808", "18446744073709551615", "9" * 40, f"-{'1' * 39}"]
)
@pytest.mark.parametrize("zeros", ["", "0" * 60])
def test_parse_decimal(text: str, zeros: str) -> None:
    sign = text[0] if text[0] in "+-" else ""
    assert numeric.parse_decimal(sign + zeros + text.removeprefix(sign)) == int(text)


@pytest.mark.parametrize("digits", ["1" + "0" * 40, LONG])
def test_huge_numbers_stay_out_of_range(digits: str) -> None:
    assert numeric.parse_decimal(digits) >= 2**64
    assert numeric.parse_decimal(f"+{digits}") >= 2**64
    assert numeric.parse_decimal(f"-{digits}") < -(2**64)


@pytest.mark.parametrize(
    ("text", "value"),
    [
        (LONG, LONG),
        (f"-{LONG}", f"-{LONG}"),
        ("1" * 30, float("1" * 30)),
        (f"0x{'f' * 400}", f"0x{'f' * 400}"),
        (f"0x{'f' * 16}", float(2**64 - 1)),
        (f"0b{'1' * 2000}", f"0b{'1' * 2000}"),
        (f"0o{'7' * 600}", f"0o{'7' * 600}"),
        (f"0{'7' * 30}", float("7" * 30)),
    ],
)
def test_huge_yaml_numbers_become_floats_or_strings(text: str, value: object) -> None:
    assert scalars.resolve(text) == value


def test_long_numbers_in_keys_are_written() -> None:
    assert yaml.decode(yaml.encode({f"a{LONG[:900]}": 1, f"a{ZEROS[:900]}": 2}))[0] == {
        f"a{LONG[:900]}": 1,
        f"a{ZEROS[:900]}": 2,
    }


def test_long_numbers_select_nothing() -> None:
    selector = label_selectors.parse("a>1", V1_36)
    assert not selector.matches({"a": LONG})


@pytest.mark.parametrize(
    ("token", "reason"),
    [
        (LONG, "value out of range"),
        (f"-{LONG}", "value out of range"),
        ("1_0", "invalid syntax"),
        ("\u0663", "invalid syntax"),
    ],
)
def test_invalid_json_patch_index(token: str, reason: str) -> None:
    with pytest.raises(json_patch.PatchFailed) as failed:
        json_patch.apply_patch({"l": [1]}, [{"op": "add", "path": f"/l/{token}", "value": 1}], V1_36)
    assert reason in str(failed.value)


def test_overflow_error_carries_the_document() -> None:
    with pytest.raises(json.NumberError) as raised:
        json.decode(b'{"a":[-1e400,1,9e999]}')
    assert raised.value.value == {"a": [float("-inf"), 1, float("inf")]}
    assert "number -1e400 into" in str(raised.value)
