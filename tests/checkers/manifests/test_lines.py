"""Mapping error paths to lines."""

from __future__ import annotations

import pytest

from crdkit.apimachinery.gocompat import yaml
from crdkit.checkers.manifests import documents, lines

TEXT = b"""kind: A
metadata:
  annotations:
    a.b/c: x
    a: y
spec:
  properties:
    port:
      type: integer
  list:
  - name: one
  -
    - inner: 1
"""


@pytest.mark.parametrize(
    ("path", "line"),
    [
        ("", 0),
        ("kind", 0),
        ("metadata.annotations", 2),
        ("metadata.annotations.a.b/c", 3),
        ("metadata.annotations.a", 4),
        ("metadata.annotations[a.b/c]", 3),
        ("spec.properties[port].type", 8),
        (".spec.list[0].name", 10),
        ("spec.list[1][0].inner", 12),
        ("spec.list[5].name", 9),
        ("status.gone", 0),
        ("spec.gone", 5),
    ],
)
def test_finds_the_field_or_its_nearest_ancestor(path: str, line: int) -> None:
    assert lines.find(yaml.read(TEXT).node, path) == line


def test_empty_document_maps_to_the_first_line() -> None:
    assert lines.find(None, "spec") == 0


@pytest.mark.parametrize(
    ("path", "message", "expected"),
    [
        ("spec.a", "Required value", "spec.a"),
        (
            "<nil>",
            'Invalid value: "": "spec.addresses[0]" must validate one and only one schema (oneOf). ScanResult none valid',
            "spec.addresses[0]",
        ),
        (
            "",
            "json: cannot unmarshal number into Go struct field ObjectMeta.annotations of type string",
            "metadata.annotations",
        ),
        ("<nil>", "Invalid value: null: some validation rules were not checked", ""),
    ],
)
def test_extracts_the_path_from_root_errors(path: str, message: str, expected: str) -> None:
    assert lines.error_path(path, message) == expected


def test_only_unquoted_keys_are_resolved_as_yaml_does() -> None:
    (document,) = documents.scan_bytes(b"a: 1\ny: 1\n'on': 1\n010: 1\n", "a.yaml")
    assert [document.line(name) for name in ("true", "on", "8")] == [2, 3, 4]
