"""The spellings of a Kubernetes version."""

from __future__ import annotations

import pytest

from crdkit.apimachinery.meta.version import V1_34, KubeVersion


@pytest.mark.parametrize(
    ("value", "patch"),
    [("1.34", 0), ("v1.34", 0), ("1.34.x", 0), ("v1.34.3", 3), ("v1.34.1-eks-3cfe0ce", 1), ("1.34.2+k3s1", 2)],
)
def test_parse_keeps_the_patch_level_without_a_suffix(value: str, patch: int) -> None:
    kube = KubeVersion.parse(value)
    assert (kube._replace(patch=0), kube.git_version) == (V1_34, f"v1.34.{patch}")


@pytest.mark.parametrize("value", ["", "1", "1.3", "1.32", "1.38.0", "1.340", "1.34.", "1.34.3.1", "latest"])
def test_parse_rejects_other_versions(value: str) -> None:
    with pytest.raises(ValueError, match="unsupported Kubernetes version"):
        KubeVersion.parse(value)
