"""The protobuf wire format (https://protobuf.dev/programming-guides/encoding/), with Go's error messages."""

from __future__ import annotations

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
    """Encode an integer as a varint, using 64-bit two's complement if it is negative."""
    if 0 <= number < 0x80:
        return number.to_bytes()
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
        start, tag = offset, data[offset]
        tag, offset = (tag, offset + 1) if tag < 0x80 else _read_varint(data, offset)
        number, wire_type = tag >> 3 if tag < 1 << 34 else to_int32(tag >> 3), tag & 7
        if wire_type == GROUP_END:
            raise ProtobufError(f"proto: {message}: wiretype end group for non-group")
        if number <= 0:
            raise ProtobufError(f"proto: {message}: illegal tag {number} (wire type {tag})")
        if wire_type == LENGTH:
            start, offset = _read_span(data, offset)
            yield number, wire_type, data[start:offset]
        elif wire_type == VARINT:
            value, offset = _read_varint(data, offset)
            yield number, wire_type, value
        else:
            offset = _skip_field(data, start)
            if wire_type == FIXED_64:
                yield number, wire_type, data[offset - 8 : offset]


def to_int64(number: int) -> int:
    """Interpret an unsigned 64-bit integer as signed."""
    return number - (1 << 64) if number >> 63 else number


def to_int32(number: int) -> int:
    """Interpret the low 32 bits of an integer as signed."""
    low = number & 0xFFFFFFFF
    return low - (1 << 32) if low >> 31 else low


def _read_varint(data: memoryview, offset: int) -> tuple[int, int]:
    """Return a varint's value and the offset after it."""
    end = len(data)
    if offset < end and (first := data[offset]) < 0x80:
        return first, offset + 1
    value = 0
    for shift in range(0, 64, 7):
        if offset >= end:
            raise ProtobufError(_TRUNCATED)
        byte = data[offset]
        offset += 1
        value |= (byte & 0x7F) << shift
        if byte < 0x80:
            return value & _UINT64_MASK, offset
    raise ProtobufError("proto: integer overflow")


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
