"""Predicting pruned fields from two schemas."""

import pytest

from crdkit.apiextensions.schema.structural import build
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.conversion.losses import find_pruned_fields

STRING = {"type": "string"}
PRESERVE: JsonObject = {"x-kubernetes-preserve-unknown-fields": True}


def fields(**properties: JsonObject) -> JsonObject:
    return {"type": "object", "properties": properties}


@pytest.mark.parametrize(
    ("source", "target", "paths"),
    [
        (fields(a=fields(b=STRING)), fields(c=STRING), ["spec.a"]),
        (fields(a=fields(b=STRING)), PRESERVE, []),
        (fields(a=STRING), {"additionalProperties": STRING}, []),
        ({"additionalProperties": fields(a=STRING)}, {"additionalProperties": fields()}, ["spec.*.a"]),
        ({"items": fields(a=STRING)}, {"items": fields()}, ["spec[*].a"]),
        ({"items": fields(a=STRING)}, PRESERVE | {"items": fields()}, []),
        (PRESERVE, fields(), ["spec.*"]),
        (PRESERVE, PRESERVE | fields(a=fields()), ["spec.a.*"]),
        ({"x-kubernetes-embedded-resource": True}, fields(), ["spec.apiVersion", "spec.kind", "spec.metadata"]),
    ],
)
def test_pruned_fields(source, target, paths):
    root = build(fields(spec=source, metadata=fields()))
    assert list(map(str, find_pruned_fields(root, build(fields(spec=target))))) == paths
    assert list(find_pruned_fields(root, root)) == []
