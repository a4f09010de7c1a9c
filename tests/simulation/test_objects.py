"""The functions that read objects."""

import pytest

from crdkit.simulation.objects import integer


@pytest.mark.parametrize("number", [0, -5, 3546343826724305832, 2**63 - 1, -(2**63)])
def test_integer_reads_any_int64(number: int) -> None:
    assert integer(str(number), default=7) == number


@pytest.mark.parametrize("string", [None, "", "-", "1.0", " 1", "1_0", "²", str(2**63), "9" * 5000])
def test_integer_gives_the_default_for_anything_else(string: str | None) -> None:
    assert integer(string, default=7) == 7
