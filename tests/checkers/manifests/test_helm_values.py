"""Finding the value that has caused an error."""

from __future__ import annotations

import pytest

from crdkit.apimachinery.meta import paths
from crdkit.checkers.manifests import helm_values
from crdkit.checkers.manifests.renderers.helm.releases import parse_values

VALUES = b"""\
timeout: 70000
service:
  port: 70000
replicaCount: -1
weight: -1
labels:
  bad key: a
resources:
  limit: {cpu: 1}
host: Shop_1
mode: 0
fsGroup: root
name: a
"""


@pytest.mark.parametrize(
    ("field", "value", "line"),
    [
        ("spec.ports[0].port", 70000, 3),
        ("spec.replicas", -1, 4),
        ("metadata.labels", "bad key", 7),
        ("a[0].resources.limit", "limit", 9),
        ("spec.rules[0].host", "www.Shop_1", 10),
        ("spec.securityContext.fsGroup", None, 12),
        ("spec.ports[0].targetPort", 0, None),
        ("spec.ports[0].name", "", None),
    ],
)
def test_the_line_of_the_cause(field: str, value: object, line: int | None) -> None:
    values = [*parse_values(VALUES, "defaults.yaml", 1), *parse_values(VALUES, "a.yaml", 1)]
    assert helm_values.find(values, paths.parse(field), value) == (line and ("a.yaml", line))


@pytest.mark.parametrize("value", ["[b]", "[]", "{}", "null"])
def test_a_path_is_found_in_the_last_file_that_sets_it(value: str) -> None:
    defaults = parse_values(b"name: a\nhosts: [a]\n", "defaults.yaml", 1)
    values = [*defaults, *parse_values(f"hosts: {value}\n".encode(), "a.yaml", 1)]
    assert helm_values.at(values, ["hosts"]) == ("a.yaml", 1)
    assert helm_values.at(values, ["name"]) == ("defaults.yaml", 1)
    assert helm_values.at(values, ["port"]) is None
