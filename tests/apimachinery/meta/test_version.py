"""The spellings of a Kubernetes version."""

from __future__ import annotations

import pytest

from crdkit.apimachinery.meta.version import V1_34, KubeVersion


@pytest.mark.parametrize(
    "value", ["1.34", "v1.34", "1.34.0", "v1.34.3", "1.34.x", "v1.34.1-eks-3cfe0ce", "1.34.2+k3s1"]
)
def test_parse_ignores_the_prefix_and_patch_level(value: str) -> None:
    assert KubeVersion.parse(value) == V1_34


@pytest.mark.parametrize("value", ["", "1", "1.3", "1.32", "1.38.0", "1.340", "1.34.", "1.34.3.1", "latest"])
def test_parse_rejects_other_versions(value: str) -> None:
    with pytest.raises(ValueError, match="unsupported Kubernetes version"):
        KubeVersion.parse(value)
