"""Finds the PEM blocks (RFC 7468), such as certificates, in a file's content, ignoring any text between them."""

import base64
from typing import NamedTuple


class Block(NamedTuple):
    """A PEM block. ``body`` is None if it is not valid base64."""

    type: str
    has_headers: bool
    body: bytes | None


def blocks(data: bytes) -> list[Block]:
    """Parse each ``-----BEGIN X-----`` ... ``-----END X-----`` block in PEM data, skipping unterminated ones.

    As in Go, each of the two markers must have a line of its own, without indentation.
    """
    result = []
    for section in (b"\n" + data).split(b"\n-----BEGIN ")[1:]:
        first_line, _, rest = section.partition(b"\n")
        label = first_line.rstrip(b" \t\r")
        content, end, trailer = (b"\n" + rest).partition(b"\n-----END ")
        if end and label.endswith(b"-----") and trailer.partition(b"\n")[0].rstrip(b" \t\r") == label:
            result.append(Block(label[:-5].decode(errors="replace"), b":" in content, _decode_body(content)))
    return result


def _decode_body(content: bytes) -> bytes | None:
    try:
        return base64.b64decode(b"".join(content.split()), validate=True)
    except ValueError:
        return None
