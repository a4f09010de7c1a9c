"""PEM blocks are found only where Go finds them."""

import pytest

from crdkit.apimachinery.gocompat import pem

BLOCK = b"-----BEGIN X-----\nYQ==\n-----END X-----"


@pytest.mark.parametrize(
    ("data", "count"),
    [
        (BLOCK, 1),
        (b"text\n" + BLOCK + b" \n" + BLOCK + b"\ntext", 2),
        ((BLOCK + b"\n").replace(b"\n", b"\r\n") * 2, 2),
        (b"  " + BLOCK, 0),
        (BLOCK.replace(b"\n", b"\n  "), 0),
        (b"\xef\xbb\xbf" + BLOCK, 0),
        (BLOCK + BLOCK, 0),
    ],
)
def test_markers_need_lines_of_their_own(data: bytes, count: int) -> None:
    assert [block.body for block in pem.blocks(data)] == [b"a"] * count
