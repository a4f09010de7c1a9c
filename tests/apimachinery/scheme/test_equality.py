"""Semantic equality of built-in values."""

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apimachinery.scheme.equality import semantic_equal


@pytest.mark.parametrize(
    ("first", "second", "equal"),
    [
        ({"overhead": {"memory": "1Ki"}}, {"overhead": {"memory": "1024"}}, True),
        ({"overhead": {"memory": "1Ki"}}, {"overhead": {"memory": "1k"}}, False),
        ({"overhead": {"memory": "0"}}, {}, False),
        ({"nodeSelector": {"size": "1Ki"}}, {"nodeSelector": {"size": "1024"}}, False),
        ({"containers": [], "hostPID": False}, {"containers": None}, True),
        ({"containers": [{"name": "a"}, {"name": "b"}]}, {"containers": [{"name": "b"}, {"name": "a"}]}, False),
        ({"affinity": {}}, {}, False),
        ({"priority": 0}, {}, False),
    ],
)
def test_compares_pod_specs(first: JsonObject, second: JsonObject, equal: bool) -> None:
    assert semantic_equal("core.v1.PodSpec", first, second, V1_36) is equal
    assert semantic_equal("core.v1.PodSpec", second, first, V1_36) is equal
