"""The protobuf encoding of built-in kinds."""

from contextlib import suppress
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.protobuf_wire import ProtobufError
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apimachinery.scheme.decoding import normalize
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apimachinery.scheme.protobuf import envelope
from crdkit.apimachinery.scheme.protobuf.codec import MAX_DEPTH
from crdkit.apimachinery.scheme.protobuf.messages import codec_for
from crdkit.apimachinery.scheme.types import type_name_for_kind
from tests.support.apimachinery.samples import VERSIONS, sample

SCHEMA = "apiextensions.v1.JSONSchemaProps"


def decode_message(name, data):
    return codec_for(name, DEFAULT).decode(memoryview(data))


@pytest.mark.slow
@pytest.mark.parametrize("kube", VERSIONS, ids=str)
@pytest.mark.parametrize("zero", [False, True])
def test_every_field_of_every_kind_survives_a_round_trip(kube, zero):
    for kind in all_kinds(kube):
        obj = sample(kind.type_name, kube, zero=zero) | {"apiVersion": kind.api_version, "kind": kind.kind}
        expected = normalize(kind.type_name, obj, kube=kube) if zero else obj
        decoded = envelope.decode(envelope.unwrap(envelope.encode(expected, kube)), kube)
        assert normalize(kind.type_name, decoded, kube=kube) == expected


@pytest.mark.parametrize(
    "schema",
    [
        {"items": [{"type": "string"}], "additionalProperties": {}, "dependencies": {"a": {}}},
        {"items": {}, "additionalProperties": False, "dependencies": {"a": ["b"]}, "enum": [None, 0, ""]},
    ],
)
def test_schema_unions_survive_a_round_trip(schema):
    decoded = decode_message(SCHEMA, codec_for(SCHEMA, DEFAULT).encode(schema))
    assert normalize(SCHEMA, decoded, kube=DEFAULT) == schema


@pytest.mark.parametrize("name", ["pod", "deployment", "controllerrevision"])
def test_encodings_match_responses_recorded_from_kube_apiserver(name):
    kube, recorded = KubeVersion(1, 34), Path(__file__).with_name("recorded")
    as_json, as_protobuf = (recorded / f"{name}.json").read_bytes(), (recorded / f"{name}.pb").read_bytes()
    assert envelope.encode(json.decode(as_json), kube) == as_protobuf
    obj = envelope.decode(envelope.unwrap(as_protobuf), kube)
    assert json.encode(normalize(type_name_for_kind(obj["apiVersion"], obj["kind"]), obj, kube=kube)) == as_json.strip()


def test_status_matches_the_bytes_of_kube_apiserver() -> None:
    status = {
        "kind": "Status",
        "apiVersion": "v1",
        "metadata": {},
        "status": "Failure",
        "message": "no",
        "reason": "NotAcceptable",
        "code": 406,
    }
    raw = b'\n\x06\n\x00\x12\x00\x1a\x00\x12\x07Failure\x1a\x02no"\rNotAcceptable0\x96\x03'
    assert (
        envelope.encode(status)
        == b"k8s\x00\n\x0c\n\x02v1\x12\x06Status\x12" + bytes((len(raw),)) + raw + b'\x1a\x00"\x00'
    )


def test_watch_event_has_a_length_prefix() -> None:
    framed = envelope.encode_watch_event(
        "ADDED", envelope.encode({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}})
    )
    assert int.from_bytes(framed[:4], "big") == len(framed) - 4
    assert framed[4:11] == b"\n\x05ADDED"
    assert b"k8s\x00\n\x0f\n\x02v1\x12\tConfigMap" in framed


@pytest.mark.parametrize(
    ("data", "message"),
    [
        (b"", "empty data"),
        (b"k8s\x00", "empty body"),
        (b"nonsense", "provided data does not appear to be a protobuf message, expected prefix [107 56 115 0]"),
        (b"k8s\x00\x0a\x05ab", "unexpected EOF"),
        (b"k8s\x00\x08\x01", "proto: wrong wireType = 0 for field TypeMeta"),
        (b"k8s\x00\x0c", "proto: Unknown: wiretype end group for non-group"),
        (b"k8s\x00\x02\x00", "proto: Unknown: illegal tag 0 (wire type 2)"),
        (b"k8s\x00\x12" + b"\xff" * 11, "proto: integer overflow"),
        (b"k8s\x00\x12" + b"\xff" * 9 + b"\x01", "proto: negative length found during unmarshaling"),
        (b"k8s\x00\x7e\x00", "proto: illegal wireType 6"),
        (b"k8s\x00\x7b\x7c\x0a\x01", "unexpected EOF"),
    ],
)
def test_malformed_envelope_is_rejected_with_the_go_message(data: bytes, message: str) -> None:
    with pytest.raises(ProtobufError) as raised:
        envelope.unwrap(data)
    assert str(raised.value) == message


@pytest.mark.slow
@pytest.mark.parametrize("name", ["core.v1.Container", "apiextensions.v1.CustomResourceDefinition"])
@given(data=st.data())
@settings(max_examples=150, deadline=None)
def test_corrupt_message_is_decoded_or_rejected(name, data):
    encoded = bytearray(codec_for(name, DEFAULT).encode(sample(name, DEFAULT)))
    position = data.draw(st.integers(0, len(encoded) - 1))
    garbage = data.draw(st.binary(min_size=1, max_size=12))
    encoded[position : position + len(garbage)] = garbage
    with suppress(ProtobufError):
        assert json.encode(decode_message(name, encoded)).startswith(b"{")


def test_deep_nesting_is_rejected():
    schema = {}
    for _ in range(MAX_DEPTH + 1):
        schema = {"not": schema}
    with pytest.raises(ProtobufError, match="exceeded the maximum nesting depth"):
        decode_message(SCHEMA, codec_for(SCHEMA, DEFAULT).encode(schema))


def test_repeated_occurrences_of_a_message_are_merged():
    decoded = decode_message("meta.v1.PartialObjectMetadata", b"\x0a\x03\x0a\x01a\x0a\x03\x1a\x01n")
    assert decoded == {"metadata": {"name": "a", "namespace": "n"}}


def test_later_empty_value_overrides_an_earlier_one():
    assert decode_message("meta.v1.ObjectMeta", b"\x0a\x01a\x0a\x00\x1a\x00") == {"name": ""}


def test_unknown_fields_are_skipped():
    unknown = b"\x7a\x01x" + b"\x7b\x08\x01\x7c" + b"\x78\x05" + b"\x7d1234" + b"\x7912345678"
    assert decode_message("meta.v1.ShardInfo", unknown + b"\x0a\x01a") == {"selector": "a"}


@pytest.mark.parametrize(
    ("name", "zeros", "values"),
    [
        ("resource.Quantity", b"\x0a\x00", ("", "0")),
        ("meta.v1.Time", b"\x08\x00\x10\x00", ("1970-01-01T00:00:00Z", None)),
    ],
)
def test_explicit_zero_values_differ_from_an_empty_message(name, zeros, values):
    assert (decode_message(name, zeros), decode_message(name, b"")) == values


def test_free_form_json_has_the_escapes_of_go():
    revision = {"apiVersion": "apps/v1", "kind": "ControllerRevision", "data": {"run": "a && b <c >d \u2028é"}}
    encoded = envelope.encode(revision)
    assert r'{"run":"a \u0026\u0026 b \u003cc \u003ed \u2028é"}'.encode() in encoded
    assert envelope.decode(envelope.unwrap(encoded), DEFAULT)["data"] == revision["data"]
