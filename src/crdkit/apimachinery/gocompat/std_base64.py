"""Base64 decoding as in Go's base64.StdEncoding, which skips line breaks and requires padding."""

import base64
from contextlib import suppress
from typing import Final

_ALPHABET: Final = frozenset("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/")
_LINE_ENDS: Final = "\r\n"


class CorruptInput(ValueError):
    """Raised for invalid base64, with Go's message. ``position`` is the offset at which decoding failed."""

    def __init__(self, position: int) -> None:
        super().__init__(f"illegal base64 data at input byte {position}")
        self.position = position


def decode(encoded: str) -> bytes:
    """Decode standard base64. Raises `CorruptInput`."""
    data = encoded.translate({13: None, 10: None})
    # Python accepts surplus padding after a complete block of four, but Go does not.
    if len(data) % 4 == 0 and not data.endswith("==="):
        with suppress(ValueError):
            return base64.b64decode(data, validate=True)
    raise CorruptInput(_error_offset(encoded))


def _error_offset(encoded: str) -> int:
    """Return the N of Go's message ``illegal base64 data at input byte N``. For example, ``YW!j`` gives 2."""
    count = 0
    position = 0
    while position < len(encoded):
        char = encoded[position]
        if char in _LINE_ENDS:
            position += 1
        elif char == "=":
            return _padding_error_offset(encoded, position, count % 4)
        elif char not in _ALPHABET:
            return position
        else:
            count += 1
            position += 1
    return position - count % 4


def _padding_error_offset(encoded: str, position: int, count: int) -> int:
    """Return the error offset that Go reports for base64 with wrong padding: 1 for ``Y===``, 4 for ``YQ==x``.

    ``position`` is the index of the first ``=``. Base64 is read in blocks of four characters, and ``count`` is the
    number of characters before that ``=`` in its block.
    """
    if count < 2:
        return position
    after = _skip_line_breaks(encoded, position + 1)
    if count == 2:
        if after == len(encoded):
            return after
        if encoded[after] != "=":
            return after - 1
        after = _skip_line_breaks(encoded, after + 1)
    return after


def _skip_line_breaks(encoded: str, position: int) -> int:
    while position < len(encoded) and encoded[position] in _LINE_ENDS:
        position += 1
    return position
