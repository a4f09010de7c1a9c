"""Duplicate fields in JSON Patch values."""

import pytest

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apimachinery.patch import json_patch
from crdkit.apimachinery.patch.duplicate_fields import find_duplicates

DOCUMENT = b'{"spec":{"bag":{"x":"1"},"list":[{"n":1}],"a/b":{}}}'


@pytest.mark.parametrize(
    ("patch", "expected"),
    [
        (b'[{"op":"add","path":"/spec/bag","value":{"a":"1","a":"2"}}]', ['duplicate field "spec.bag.a"']),
        (
            b'[{"op":"replace","path":"/spec/bag/x","value":{"b":[{"c":1,"c":2}]}}]',
            ['duplicate field "spec.bag.x.b[0].c"'],
        ),
        (b'[{"op":"add","path":"/spec/list/-","value":{"a":1,"a":1}}]', ['duplicate field "spec.list[1].a"']),
        (b'[{"op":"replace","path":"/spec/list/-1","value":{"a":1,"a":1}}]', ['duplicate field "spec.list[0].a"']),
        (b'[{"op":"add","path":"/spec/a~1b","value":{"t~":1,"t~":2}}]', ['duplicate field "spec.a/b.t~"']),
        (b'[{"op":"replace","path":"","value":{"a":1,"a":2}}]', ['duplicate field "a"']),
    ],
)
def test_duplicate_is_reported_at_its_path_in_the_document(patch: bytes, expected: list[str]) -> None:
    assert _repeated(patch) == expected


@pytest.mark.parametrize(
    "patch",
    [
        b'[{"op":"add","path":"/spec/bag","value":{"a":"1","a":"2"}},{"op":"remove","path":"/spec/bag"}]',
        b'[{"op":"add","path":"/spec/bag","value":{"a":"1","a":"2"}},{"op":"add","path":"/spec/bag/c","value":"3"}]',
        b'[{"op":"test","path":"/spec/bag","value":{"x":"2","x":"1"}}]',
        b'[{"op":"add","path":"/spec/bag","path":"/spec/other","value":{"a":"1"}}]',
    ],
)
def test_duplicate_absent_from_the_result_is_not_reported(patch: bytes) -> None:
    assert _repeated(patch) == []


def _repeated(patch: bytes) -> list[str]:
    operations, duplicates = json.decode_strict(patch)
    document = json_patch.apply_patch(json.decode(DOCUMENT), operations, V1_36)
    return find_duplicates(document, operations, duplicates)
