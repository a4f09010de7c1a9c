"""The protobuf wire format (https://protobuf.dev/programming-guides/encoding/), with Go's error messages."""

from collections.abc import Iterator
from typing import Any, Final

VARINT: Final = 0
FIXED_64: Final = 1
LENGTH: Final = 2
GROUP_START: Final = 3
GROUP_END: Final = 4
FIXED_32: Final = 5

Payload = Any
"""The content of a field: an ``int`` for a varint, and a ``memoryview`` for other wire types."""

_UINT64_MASK: Final = (1 << 64) - 1
_MAX_INT64: Final = (1 << 63) - 1
_TRUNCATED: Final = "unexpected EOF"


class ProtobufError(ValueError):
    """Raised for bytes that are not a valid protobuf message, with the error text that Go gives for them."""


def encode_varint(number: int) -> bytes:
    """Encode an integer in protobuf's variable-length format: 300 becomes the bytes ``AC 02``.

    A negative number is encoded as its 64-bit two's complement.
    """
    if 0 <= number < 0x80:
        return number.to_bytes()
    if 0 <= number < 0x4000:
        return bytes((number & 0x7F | 0x80, number >> 7))
    number &= _UINT64_MASK
    encoded = bytearray()
    while number >= 0x80:
        encoded.append(number & 0x7F | 0x80)
        number >>= 7
    encoded.append(number)
    return bytes(encoded)


def iter_fields(data: memoryview, message: str) -> Iterator[tuple[int, int, Payload]]:
    """Yield ``(field number, wire type, payload)`` for each field of an encoded message. Raises `ProtobufError`.

    ``message`` is the type name to use in errors. Groups and 32-bit fixed fields are skipped, because no Kubernetes
    or etcd message has them.
    """
    offset, end = 0, len(data)
    while offset < end:
        tag, payload, offset = read_field(data, offset, message)
        if payload is not None:
            yield tag >> 3, tag & 7, payload


def read_field(data: memoryview, start: int, message: str) -> tuple[int, Payload, int]:
    """Read the protobuf field at offset ``start``, and return ``(tag, payload, end offset)``.

    The tag is ``field number << 3 | wire type``, so the bytes ``08 05`` (field 1 = 5) give ``(8, 5, 2)``. Groups and
    32-bit fixed fields are skipped, giving the payload None. Raises `ProtobufError`, whose text may include
    ``message``, the name of the message type.
    """
    tag, offset, end = data[start], start + 1, len(data)
    if tag >= 0x80 and offset < end and 0 < data[offset] < 0x80:
        tag, offset = tag & 0x7F | data[offset] << 7, offset + 1
    elif not 8 <= tag < 0x80:
        tag, offset = _read_tag(data, start, message)
    wire_type = tag & 7
    if wire_type == LENGTH:
        if offset < end and (size := data[offset]) < 0x80 and offset + size < end:
            start, offset = offset + 1, offset + 1 + size
        else:
            start, offset = _read_span(data, offset)
        return tag, data[start:offset], offset
    if wire_type == VARINT:
        value, offset = _read_varint(data, offset)
        return tag, value, offset
    if wire_type == GROUP_END:
        raise ProtobufError(f"proto: {message}: wiretype end group for non-group")
    offset = _skip_field(data, start)
    return tag, data[offset - 8 : offset] if wire_type == FIXED_64 else None, offset


def to_int64(number: int) -> int:
    """Interpret an unsigned 64-bit integer as signed."""
    return number - (1 << 64) if number >> 63 else number


def to_int32(number: int) -> int:
    """Interpret the low 32 bits of an integer as signed."""
    low = number & 0xFFFFFFFF
    return low - (1 << 32) if low >> 31 else low


def _read_varint(data: memoryview, offset: int) -> tuple[int, int]:
    """Return a varint's value and the offset after it."""
    try:
        value, shift = data[offset], 7
        while data[offset] >= 0x80:
            if shift >= 64:
                raise ProtobufError("proto: integer overflow")
            offset += 1
            value += (data[offset] - 1) << shift  # subtracting 1 clears the continuation bit of the previous byte
            shift += 7
    except IndexError:
        raise ProtobufError(_TRUNCATED) from None
    return value if shift < 64 else value & _UINT64_MASK, offset + 1


def _read_tag(data: memoryview, offset: int, message: str) -> tuple[int, int]:
    """Read the tag that starts a protobuf field, and return it with the offset after it.

    The tag is ``field number << 3 | wire type``. As in Go, only the low 32 bits of the field number count.
    """
    tag, offset = _read_varint(data, offset)
    if 8 <= tag < 1 << 34:
        return tag, offset
    if (number := to_int32(tag >> 3)) <= 0 and tag & 7 != GROUP_END:
        raise ProtobufError(f"proto: {message}: illegal tag {number} (wire type {tag})")
    return number << 3 | tag & 7, offset


def _read_span(data: memoryview, offset: int) -> tuple[int, int]:
    """Return the start and end offsets of a length-delimited payload."""
    size, start = _read_varint(data, offset)
    end = start + size
    if end > len(data):
        raise ProtobufError("proto: negative length found during unmarshaling" if end > _MAX_INT64 else _TRUNCATED)
    return start, end


def _skip_field(data: memoryview, offset: int) -> int:
    """Skip the protobuf field that starts at ``offset``, with anything nested in it, and return where it ends."""
    depth = 0
    while offset < len(data):
        tag, offset = _read_varint(data, offset)
        wire_type = tag & 7
        if wire_type == VARINT:
            _, offset = _read_varint(data, offset)
        elif wire_type == LENGTH:
            _, offset = _read_span(data, offset)
        elif wire_type in (FIXED_64, FIXED_32):
            offset += 8 if wire_type == FIXED_64 else 4
        elif wire_type in (GROUP_START, GROUP_END):
            depth += 1 if wire_type == GROUP_START else -1
        else:
            raise ProtobufError(f"proto: illegal wireType {wire_type}")
        if not depth:
            break
    if depth or offset > len(data):
        raise ProtobufError(_TRUNCATED)
    return offset
