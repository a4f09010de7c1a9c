"""Mapping error paths to lines."""

import pytest

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, SPEC
from crdkit.checkers.lines import line_of, schema_path
from crdkit.checkers.manifests.parse import documents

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
        (".", 0),
        ("kind", 0),
        ("metadata.annotations", 2),
        ("metadata.annotations.a", 4),
        ("metadata.annotations[a.b/c]", 3),
        ("spec.properties[port].type", 8),
        (".spec.list[0].name", 10),
        ("spec.list[1][0].inner", 12),
        ("spec.list[5].name", 9),
        ("spec.list[one].name", 10),
        ("spec.list[two].name", 9),
        ("status.gone", 0),
        ("spec.gone", 5),
    ],
)
def test_finds_the_field_or_its_nearest_ancestor(path: str, line: int) -> None:
    assert line_of(yaml.read(TEXT).node, paths.parse(path)) == line


def test_empty_document_maps_to_the_first_line() -> None:
    assert line_of(None, SPEC) == 0


def test_only_unquoted_keys_are_resolved_as_yaml_does() -> None:
    (document,) = documents.scan_bytes(b"a: 1\ny: 1\n'on': 1\n010: 1\n", "a.yaml")
    assert [document.line(ROOT / name) for name in ("true", "on", "8")] == [2, 3, 4]


def test_schema_path_leads_through_the_keywords() -> None:
    path = schema_path("v1", paths.parse("spec[a.b][*].*"))
    schema = "properties[spec].properties[a.b].items.additionalProperties"
    assert str(path) == f"spec.versions[v1].schema.openAPIV3Schema.{schema}"
