"""Building blocks that convert between JSON values and protobuf messages.

The output matches Go's generated code byte for byte: fields are ordered by number and map entries by key.
"""

import base64
import math
import struct
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable
from functools import cached_property
from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.apimachinery.gocompat.protobuf_wire import (
    FIXED_64,
    LENGTH,
    VARINT,
    Payload,
    ProtobufError,
    encode_varint,
    read_field,
    to_int32,
    to_int64,
)
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.scheme.protobuf.memo import memoize

MAX_DEPTH: Final = 200
"""The limit on nested messages, which keeps decoding within the interpreter's recursion limit."""
_SHORT_LENGTHS: Final = [encode_varint(size) for size in range(0x80)]
_SHORT_LENGTH_TAGS: Final = frozenset(number << 3 | LENGTH for number in range(1, 16))
_SHORT_VARINT_TAGS: Final = frozenset(number << 3 | VARINT for number in range(1, 16))

type Encoder = Callable[[Json], bytes]


class Codec(ABC):
    """Converts between a JSON value and the content of a protobuf field, without the field's tag and length prefix."""

    wire_type = LENGTH

    @abstractmethod
    def encode(self, value: Json) -> bytes:
        """Encode a JSON value as the content of a protobuf field. None is encoded as the type's zero value."""

    @abstractmethod
    def decode(self, payload: Payload, previous: Json = None, depth: int = 0) -> Json:
        """Decode the content of a protobuf field to a JSON value. Raises `ProtobufError`.

        If a message field occurs twice, protobuf merges the two: ``previous`` is the value decoded so far. ``depth``
        is the current nesting level, which is limited.
        """

    def field_encoder(self, number: int) -> Encoder:
        """Return a function that encodes a value as the field with this number, including its tag and length."""
        tag, encode_payload = encode_varint(number << 3 | LENGTH), self.encode

        def encode(value: Json) -> bytes:
            size = len(payload := encode_payload(value))
            return tag + (_SHORT_LENGTHS[size] if size < 0x80 else encode_varint(size)) + payload

        return encode


class Scalar(Codec):
    """A codec for a protobuf scalar, such as an integer or a bool, built from an encode and a decode function."""

    def __init__(self, wire_type: int, encode: Callable[[Json], bytes], decode: Callable[[Payload], Json]) -> None:
        self.wire_type, self._encode, self._decode = wire_type, encode, decode

    @override
    def encode(self, value: Json) -> bytes:
        return self._encode(value)

    @override
    def decode(self, payload: Payload, previous: Json = None, depth: int = 0) -> Json:
        return self._decode(payload)

    @override
    def field_encoder(self, number: int) -> Encoder:
        if self.wire_type == LENGTH:
            return super().field_encoder(number)
        tag, encode = encode_varint(number << 3 | self.wire_type), self._encode
        return lambda value: tag + encode(value)


def _decode_double(payload: Payload) -> float:
    value: float = struct.unpack("<d", payload)[0]
    if not math.isfinite(value):
        raise ProtobufError(f"json: unsupported value: {value}")
    return value


def _decode_json(payload: Payload) -> Json:
    try:
        return json.decode(bytes(payload)) if payload else None
    except json.JsonError as error:
        raise ProtobufError(str(error)) from error


class _String(Codec):
    @override
    def encode(self, value: Json) -> bytes:
        string: str = value or ""
        return string.encode("utf-8", "surrogatepass")

    @override
    def decode(self, payload: Payload, previous: Json = None, depth: int = 0) -> Json:
        return str(payload, "utf-8", "crdkit.go")

    @override
    def field_encoder(self, number: int) -> Encoder:
        tag, encode_any = encode_varint(number << 3 | LENGTH), super().field_encoder(number)

        def encode(value: str | None) -> bytes:
            if value and len(value) < 0x80 and value.isascii():
                return tag + _SHORT_LENGTHS[len(value)] + value.encode()
            return encode_any(value)

        return encode


STRING: Final = _String()
BOOL: Final = Scalar(VARINT, lambda value: b"\x01" if value else b"\x00", bool)
INT32: Final = Scalar(VARINT, lambda value: encode_varint(value or 0), to_int32)
INT64: Final = Scalar(VARINT, lambda value: encode_varint(value or 0), to_int64)
DOUBLE: Final = Scalar(FIXED_64, lambda value: struct.pack("<d", value or 0), _decode_double)
BYTES: Final = Scalar(LENGTH, bytes, memoryview)
BASE64: Final = Scalar(
    LENGTH, lambda value: base64.b64decode(value or ""), lambda data: base64.b64encode(data).decode()
)
RAW_JSON: Final = Scalar(LENGTH, lambda value: json.escape_html(json.encode(value)), _decode_json)
"""Free-form JSON. Go clients compare the data of a ControllerRevision with the bytes that they would write."""


class Field:
    """Maps the key ``name`` of a JSON object to the non-repeated protobuf field ``number``.

    If ``always`` is true, the field is written even when the key is missing, with a zero value such as 0 or "".
    ``go_name`` is the field's name in error messages.
    """

    def __init__(self, name: str, number: int, codec: Codec, *, always: bool = False, go_name: str = "") -> None:
        self.name, self.number, self.codec, self.always = name, number, codec, always
        self.go_name = go_name or name

    def encoder(self) -> Encoder:
        """Return a function that encodes the field's value, including tags and lengths."""
        return self.codec.field_encoder(self.number)

    def decode_into(self, obj: JsonObject, payload: Payload, depth: int) -> None:
        """Decode one occurrence of this protobuf field and store it in ``obj``, the JSON form of its message."""
        obj[self.name] = self.codec.decode(payload, obj.get(self.name), depth)


class InlineField(Field):
    """A nested protobuf message whose fields appear directly in the parent object in JSON.

    For example, a Volume's ``volumeSource.hostPath`` in protobuf is just ``hostPath`` in JSON.
    """

    @override
    def decode_into(self, obj: JsonObject, payload: Payload, depth: int) -> None:
        self.codec.decode(payload, obj, depth)


class RepeatedField(Field):
    """A repeated protobuf field, which is a list in JSON. Each item, even a number, is written with its own tag."""

    @override
    def encoder(self) -> Encoder:
        encode_item = super().encoder()
        return lambda items: b"".join(map(encode_item, items))

    @override
    def decode_into(self, obj: JsonObject, payload: Payload, depth: int) -> None:
        obj.setdefault(self.name, []).append(self.codec.decode(payload, None, depth))


class MapField(Field):
    """A protobuf map field with string keys and string, bytes or message values. It is an object in JSON."""

    def __init__(self, name: str, number: int, codec: Codec, *, go_name: str = "") -> None:
        super().__init__(name, number, BYTES, go_name=go_name)
        self._key, self._value = Field("key", 1, STRING), Field("value", 2, codec)
        self._entry = Message(name, lambda: (self._key, self._value))

    @override
    def encoder(self) -> Encoder:
        entry, key, value = super().encoder(), self._key.encoder(), self._value.encoder()
        return lambda items: b"".join([entry(key(name) + value(items[name])) for name in sorted(items)])

    @override
    def decode_into(self, obj: JsonObject, payload: Payload, depth: int) -> None:
        entry = self._entry.decode(payload, None, depth)
        obj.setdefault(self.name, {})[entry.get("key", "")] = entry.get("value")


class Message(Codec):
    """Converts between a protobuf message and a JSON object, skipping unknown fields in both directions.

    ``fields`` returns the field definitions. It is called on first use, so that a message can contain itself.
    If it ``memoizes``, it remembers the bytes of recent lists, maps and messages in its fields.
    """

    def __init__(self, name: str, fields: Callable[[], Iterable[Field]], *, memoizes: bool = False) -> None:
        self._name, self._make_fields, self._memoizes = name, fields, memoizes

    @cached_property
    def _fields(self) -> dict[int, Field]:
        return {field.number: field for field in self._make_fields()}

    @cached_property
    def _encoders(self) -> tuple[list[bytes], dict[str, tuple[int, Encoder]], list[tuple[int, Encoder]]]:
        """The tables ``(unset, named, inline)``, precomputed to encode this protobuf message quickly.

        Encoding starts from ``unset``, which has each field's bytes for when it has no value, and replaces the
        entries of fields that are set. ``named`` maps a JSON key to ``(index in unset, encoder)``. ``inline`` lists
        such a pair for each `InlineField`, which has no JSON key.
        """
        unset, named, inline = [], {}, []
        for position, field in enumerate(sorted(self._fields.values(), key=lambda field: field.number)):
            encode = field.encoder()
            unset.append(encode(None) if field.always else b"")
            if isinstance(field, InlineField):
                inline.append((position, encode))
            else:
                is_composite = type(field) is not Field or isinstance(field.codec, Message) or field.codec is RAW_JSON
                named[field.name] = position, memoize(encode) if self._memoizes and is_composite else encode
        return unset, named, inline

    @cached_property
    def _decoders(self) -> dict[int, tuple[Field, str, bool, bool]]:
        """The fields of this protobuf message, keyed by the tag that precedes each of them in encoded data.

        To speed up decoding, each value is a tuple: the field, its ``name`` and ``always`` attributes, and whether
        it holds a single string.
        """
        return {
            field.number << 3 | field.codec.wire_type: (
                field,
                field.name,
                field.always,
                type(field) is Field and field.codec is STRING,
            )
            for field in self._fields.values()
        }

    @override
    def encode(self, value: Json) -> bytes:
        unset, named, inline = self._encoders
        parts = unset.copy()
        for name, item in value.items() if value else ():
            if item is not None and name in named:
                position, encode = named[name]
                parts[position] = encode(item)
        for position, encode in inline:
            parts[position] = encode(value)
        return b"".join(parts)

    def split_at(self, name: str, value: JsonObject) -> tuple[bytes, Field, bytes]:
        """Encode a value that has no items in the repeated field ``name``, so that they can be added one by one.

        Returns the bytes that precede the items, the field, and the bytes that follow.
        """
        field = next(field for field in self._fields.values() if field.name == name)
        data = self.encode(value)
        start = 0
        while start < len(data):
            tag, _, end = read_field(memoryview(data), start, self._name)
            if tag >> 3 > field.number:
                break
            start = end
        return data[:start], field, data[start:]

    @override
    def decode(self, payload: Payload, previous: Json = None, depth: int = 0) -> Json:
        if depth > MAX_DEPTH:
            raise ProtobufError(f"proto: {self._name}: exceeded the maximum nesting depth of {MAX_DEPTH}")
        obj, decoders = {} if previous is None else previous, self._decoders
        offset, end = 0, len(payload)
        while offset < end:
            # Most fields have a one-byte tag, followed by a one-byte length or number.
            tag, start = payload[offset], offset + 2
            content: Payload = payload[offset + 1] if start <= end else 0x80
            if tag in _SHORT_LENGTH_TAGS and content < 0x80 and start + content <= end:
                offset = start + content
                content = payload[start:offset] if content else b""
            elif tag in _SHORT_VARINT_TAGS and content < 0x80:
                offset = start
            else:
                tag, content, offset = read_field(payload, offset, self._name)
            if tag not in decoders:
                self._check_unknown(tag, content)
                continue
            field, name, always, is_string = decoders[tag]
            if always and not content and name not in obj:
                continue  # Go writes these fields even when they are unset.
            if is_string:
                obj[name] = str(content, "utf-8", "crdkit.go")
            else:
                field.decode_into(obj, content, depth + 1)
        return obj

    def _check_unknown(self, tag: int, content: Payload) -> None:
        """Check that a protobuf field with an unrecognized ``tag`` may be skipped.

        A tag combines a field number and a wire type. If the number is known, the wire type must be wrong, and this
        raises `ProtobufError`.
        """
        if content is not None and (field := self._fields.get(tag >> 3)):
            raise ProtobufError(f"proto: wrong wireType = {tag & 7} for field {field.go_name}")


class Adapter(Codec):
    """A codec for a protobuf message with a special JSON form, such as a timestamp, which is a string in JSON.

    ``to_fields`` converts the JSON value to a dict of the message's fields, and ``from_fields`` converts it back.
    """

    def __init__(
        self, message: Codec, to_fields: Callable[[Json], JsonObject], from_fields: Callable[[JsonObject], Json]
    ) -> None:
        self._message, self._to_fields, self._from_fields = message, to_fields, from_fields
        # Timestamps and quantities repeat, within an object and across objects.
        self._encode_string = cache_short_strings(lambda value: message.encode(to_fields(value)))

    @override
    def encode(self, value: Json) -> bytes:
        return self._encode_string(value) if type(value) is str else self._message.encode(self._to_fields(value))

    @override
    def decode(self, payload: Payload, previous: Json = None, depth: int = 0) -> Json:
        return self._from_fields(self._message.decode(payload, None, depth))


def one_of(choose: Callable[[Json], str], *fields: Field) -> Codec:
    """Return a codec for a protobuf message in which only one field is set. Its JSON form is that field's value.

    For encoding, ``choose`` takes the JSON value and returns the name of the field to set.
    """
    message = Message(fields[0].name, lambda: fields)
    return Adapter(message, lambda value: {choose(value): value}, lambda obj: next(iter(obj.values()), None))


def wrapper(field: Field) -> Codec:
    """Return the codec of a message with a single field. Its JSON form is the value of that field."""
    return one_of(lambda _: field.name, field)
