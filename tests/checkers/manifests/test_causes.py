"""Finding the value that has caused an error."""

from __future__ import annotations

import pytest

from crdkit.checkers.manifests import causes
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
    ("field", "message", "line"),
    [
        ("spec.ports[0].port", "Invalid value: 70000: must be between 1 and 65535", 3),
        ("spec.replicas", "Invalid value: -1: must be greater than or equal to 0", 4),
        ("metadata.labels", 'Invalid value: "bad key": name part must consist of', 7),
        ("a[0].resources.limit", 'unknown field "a[0].resources.limit"', 9),
        ("spec.rules[0].host", 'Invalid value: "www.Shop_1": a lowercase RFC 1123 subdomain', 10),
        ("spec.securityContext.fsGroup", "cannot unmarshal string into Go struct field", 12),
        ("spec.ports[0].targetPort", "Invalid value: 0: must be between 1 and 65535", None),
        ("spec.ports[0].name", "Required value", None),
    ],
)
def test_the_line_of_the_cause(field: str, message: str, line: int | None) -> None:
    values = [*parse_values(VALUES, "defaults.yaml", 1), *parse_values(VALUES, "a.yaml", 1)]
    assert causes.find(values, field, message) == (line and ("a.yaml", line))
