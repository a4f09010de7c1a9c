"""The ``application/vnd.kubernetes.protobuf`` format: a magic number and a ``runtime.Unknown`` that names the kind.

See https://kubernetes.io/docs/reference/using-api/api-concepts/#protobuf-encoding.
"""

from collections.abc import Callable, Iterable
from functools import lru_cache
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat.protobuf_wire import LENGTH, ProtobufError, encode_varint
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apimachinery.scheme.protobuf.codec import BYTES, STRING, Codec, Field, InlineField, Message
from crdkit.apimachinery.scheme.protobuf.messages import codec_for
from crdkit.apimachinery.scheme.types import find_type_name

MAGIC: Final = b"k8s\x00"

_TYPE_META: Final = Message(
    "TypeMeta", lambda: (Field("apiVersion", 1, STRING, go_name="APIVersion"), Field("kind", 2, STRING, go_name="Kind"))
)
_UNKNOWN: Final = Message(
    "Unknown",
    lambda: (
        InlineField("TypeMeta", 1, _TYPE_META),
        Field("Raw", 2, BYTES),
        Field("ContentEncoding", 3, STRING, always=True),
        Field("ContentType", 4, STRING, always=True),
    ),
)
_RAW_TAG: Final = encode_varint(2 << 3 | LENGTH)
_TRAILER: Final = STRING.field_encoder(3)("") + STRING.field_encoder(4)("")
"""The empty ContentEncoding and ContentType that end every envelope."""
_encode_event_type: Final = STRING.field_encoder(1)
_encode_event_object: Final = BYTES.field_encoder(2)
_encode_raw_extension: Final = BYTES.field_encoder(1)


class Envelope(NamedTuple):
    """A protobuf request body, split into its apiVersion, its kind and the still encoded object (``raw``).

    The apiVersion and kind are empty if the sender omitted them.
    """

    api_version: str
    kind: str
    raw: memoryview


def encode(obj: JsonObject, kube: KubeVersion = DEFAULT) -> bytes:
    """Encode an object as a Kubernetes protobuf body. Raises `KeyError` if its kind is not built in."""
    encoder = encoder_for(obj.get("apiVersion", "v1"), obj["kind"], kube)
    return encoder.enclose(encoder.codec.encode(obj))


class KindEncoder(NamedTuple):
    """Encodes the objects of one kind: ``codec`` gives the message, which the other methods make a protobuf body.

    The ``header`` consists of the ``k8s`` magic number, the apiVersion, the kind and the tag of the message.
    """

    header: bytes
    codec: Codec

    def enclose(self, message: bytes) -> bytes:
        """Return the protobuf body that holds an object's message."""
        return b"".join((self.header, encode_varint(len(message)), message, _TRAILER))

    def enclose_list(self, empty: JsonObject, encode_items: Callable[[Codec], Iterable[bytes]]) -> list[bytes]:
        """Return the protobuf body of a list, in parts. ``empty`` is the list without its items.

        ``encode_items`` is given the codec of the items, and returns the message of each.
        """
        assert isinstance(self.codec, Message)
        before, field, after = self.codec.split_at("items", empty)
        tag, parts = encode_varint(field.number << 3 | LENGTH), [before]
        for item in encode_items(field.codec):
            parts += (tag + encode_varint(len(item)), item)
        parts.append(after)
        return [self.header, encode_varint(sum(map(len, parts))), *parts, _TRAILER]


@lru_cache(maxsize=256)
def encoder_for(api_version: str, kind: str, kube: KubeVersion) -> KindEncoder:
    """Return the encoder of a kind. Raises `KeyError` if the kind is not built in."""
    type_name = find_type_name(api_version, kind, kube)
    if type_name is None:
        raise KeyError(f"{api_version} {kind} has no protobuf message")
    header = MAGIC + _TYPE_META.field_encoder(1)({"apiVersion": api_version, "kind": kind}) + _RAW_TAG
    return KindEncoder(header, codec_for(type_name, kube))


def encode_watch_event(event_type: str, obj: bytes) -> bytes:
    """Encode one event of a protobuf watch: a four-byte length, then a WatchEvent that holds ``obj``."""
    content = _encode_event_type(event_type) + _encode_event_object(_encode_raw_extension(obj))
    return len(content).to_bytes(4, "big") + content


def unwrap(data: bytes) -> Envelope:
    """Split a Kubernetes protobuf body into apiVersion, kind and the still encoded object. Raises `ProtobufError`."""
    if not data:
        raise ProtobufError("empty data")
    if not data.startswith(MAGIC):
        prefix = " ".join(map(str, MAGIC))
        raise ProtobufError(f"provided data does not appear to be a protobuf message, expected prefix [{prefix}]")
    if data == MAGIC:
        raise ProtobufError("empty body")
    fields = _UNKNOWN.decode(memoryview(data)[len(MAGIC) :])
    return Envelope(fields.get("apiVersion", ""), fields.get("kind", ""), fields.get("Raw", memoryview(b"")))


def decode(envelope: Envelope, kube: KubeVersion) -> JsonObject | None:
    """Decode the object in a protobuf body to JSON, or return None if its kind is not built in.

    Unset fields may be missing or hold zero values; pass the result to `scheme.decoding.decode` to normalize
    them. Raises `ProtobufError`.
    """
    type_name = find_type_name(envelope.api_version, envelope.kind, kube)
    if type_name is None:
        return None
    fields = codec_for(type_name, kube).decode(envelope.raw)
    return {"kind": envelope.kind, "apiVersion": envelope.api_version, **fields}
