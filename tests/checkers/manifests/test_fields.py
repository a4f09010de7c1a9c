"""Mapping error paths to lines."""

from __future__ import annotations

import pytest

from crdkit.apimachinery.gocompat import yaml
from crdkit.checkers.manifests import documents, fields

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
    assert fields.line_of(yaml.read(TEXT).node, path) == line


def test_empty_document_maps_to_the_first_line() -> None:
    assert fields.line_of(None, "spec") == 0


def test_the_notations_for_a_key_are_equal() -> None:
    assert fields.dotted("data[a.b][0].c") == fields.dotted(fields.field_path(("data", "a.b", 0, "c")))


def test_only_unquoted_keys_are_resolved_as_yaml_does() -> None:
    (document,) = documents.scan_bytes(b"a: 1\ny: 1\n'on': 1\n010: 1\n", "a.yaml")
    assert [document.line(name) for name in ("true", "on", "8")] == [2, 3, 4]
