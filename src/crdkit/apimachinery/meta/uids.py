"""Object UIDs and other random identifiers."""

import os


def new_uid() -> str:
    """Return a random (version 4) UUID, as in RFC 9562. Every request needs one, and `uuid.uuid4` is much slower."""
    data = bytearray(os.urandom(16))
    data[6] = data[6] & 0x0F | 0x40  # the version
    data[8] = data[8] & 0x3F | 0x80  # the variant
    digits = data.hex()
    return f"{digits[:8]}-{digits[8:12]}-{digits[12:16]}-{digits[16:20]}-{digits[20:]}"
