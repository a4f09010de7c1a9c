"""Normalization of metadata."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from crdkit.apiextensions.schema.metadata import decode_metadata
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apimachinery.scheme import decoding
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.types import OBJECT_META

NAMES = [
    "name",
    "namespace",
    "generateName",
    "uid",
    "resourceVersion",
    "generation",
    "labels",
    "annotations",
    "finalizers",
    "selfLink",
]
STRING = st.sampled_from(["", "a", "2026-01-31T12:00:00Z"])
VALUES = st.none() | STRING | st.integers(-1, 1) | st.booleans() | st.lists(STRING | st.just(1), max_size=2)
METADATA = st.dictionaries(
    st.sampled_from([*NAMES, "creationTimestamp", "unknown"]),
    VALUES | st.dictionaries(st.sampled_from("ab"), STRING | st.none() | st.just(1)),
)


OWNER = {"apiVersion": "v1", "kind": "K", "name": "n", "uid": "u", "controller": False}
OWNERS = st.lists(
    st.dictionaries(st.sampled_from([*OWNER, "unknown"]), VALUES, max_size=1).flatmap(
        lambda change: st.sampled_from([change, OWNER | change])
    ),
    max_size=2,
)


@given(METADATA | st.fixed_dictionaries({"ownerReferences": OWNERS}))
def test_skipping_canonical_fields_does_not_change_the_result(metadata: dict[str, Any]) -> None:
    try:
        expected = decoding.decode(OBJECT_META, metadata, kube=V1_36)
    except DecodeError:
        with pytest.raises(DecodeError):
            decode_metadata(metadata, V1_36)
    else:
        assert decode_metadata(metadata, V1_36) == (expected.value, sorted(expected.strict_paths))


def test_typical_operator_metadata_is_not_decoded() -> None:
    metadata = {"name": "a", "labels": {"a": ""}, "finalizers": ["a.io/b"], "generation": 1, "ownerReferences": [OWNER]}
    assert decode_metadata(metadata, V1_36).value is metadata


def test_fields_are_decoded_in_sorted_order() -> None:
    assert decode_metadata({"zeal": 1, "name": "a", "age": 2}, V1_36).unknown == [ROOT / "age", ROOT / "zeal"]
    with pytest.raises(DecodeError, match=r"object into Go struct field ObjectMeta\.labels"):
        decode_metadata({"name": 1, "labels": {"b": 1, "a": {}}}, V1_36)


def test_integral_floats_decode_as_integers() -> None:
    assert decode_metadata({"generation": 1.0, "deletionGracePeriodSeconds": 1e2}, V1_36).value["generation"] == 1
    with pytest.raises(DecodeError, match=r"number 1\.5 into Go struct field ObjectMeta\.generation of type int64"):
        decode_metadata({"generation": 1.5}, V1_36)
    with pytest.raises(DecodeError, match="number 9223372036854776000 into Go"):
        decode_metadata({"generation": float(1 << 63)}, V1_36)
