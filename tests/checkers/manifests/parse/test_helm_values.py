"""Finding the value that has caused an error."""

import pytest

from crdkit.apimachinery.meta import paths
from crdkit.checkers.manifests.parse import documents, helm_values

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
    values = list(documents.parsed([*documents.parse(VALUES, "defaults.yaml"), *documents.parse(VALUES, "a.yaml")]))
    assert helm_values.find(values, paths.parse(field), value) == (line and ("a.yaml", line))
