"""Base64 decoding with Go's rules for padding and line breaks."""

import pytest

from crdkit.apimachinery.gocompat import std_base64


@pytest.mark.parametrize(("encoded", "data"), [("", b""), ("YWJj", b"abc"), ("YQ\r\n==\n", b"a")])
def test_decodes(encoded: str, data: bytes) -> None:
    assert std_base64.decode(encoded) == data


@pytest.mark.parametrize(("encoded", "offset"), [("YWJj=", 4), ("YWJj====", 4), ("YQ===", 4), ("YQ", 0), ("YW!j", 2)])
def test_reports_the_offset_of_an_error(encoded: str, offset: int) -> None:
    with pytest.raises(std_base64.CorruptInput, match=f"at input byte {offset}$"):
        std_base64.decode(encoded)
