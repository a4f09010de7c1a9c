"""The spellings of a Kubernetes version, and the release that each selects."""

import pytest

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.version import SUPPORTED, V1_34, KubeVersion


@pytest.mark.parametrize("value", ["1.34", "v1.34", "1.34.x"])
def test_a_minor_release_means_its_newest_known_patch(value: str) -> None:
    assert KubeVersion.parse(value) == V1_34
    assert V1_34.patch > 0


@pytest.mark.parametrize(
    ("value", "patch"), [("1.34.0", 0), ("v1.34.3", 3), ("v1.34.1-eks-3cfe0ce", 1), ("1.34.2+k3s1", 2)]
)
def test_parse_keeps_the_patch_level_without_a_suffix(value: str, patch: int) -> None:
    kube = KubeVersion.parse(value)
    assert (kube, kube.git_version) == (KubeVersion(1, 34, patch), f"v1.34.{patch}")


@pytest.mark.parametrize("newest", SUPPORTED, ids=str)
def test_a_newer_patch_release_is_the_newest_known_one_under_its_own_name(newest: KubeVersion) -> None:
    kube = KubeVersion.parse(f"{newest}.99", pytest.fail)
    assert (kube.git_version, kube.in_place_of) == (f"v{newest}.99", "")
    assert KubeVersion.parse(kube, pytest.fail) == kube
    assert [feature for feature in Feature if kube.has(feature) != newest.has(feature)] == []


@pytest.mark.parametrize(
    ("value", "nearest"),
    [
        ("1.3", SUPPORTED[0]),
        ("1.32.9", SUPPORTED[0]),
        ("1.99.0", SUPPORTED[-1]),
        ("2.0", SUPPORTED[-1]),
    ],
)
def test_an_unknown_release_means_the_nearest_known_one(value: str, nearest: KubeVersion) -> None:
    warnings: list[str] = []
    kube = KubeVersion.parse(value, warnings.append)
    assert kube == nearest._replace(in_place_of=value)
    assert KubeVersion.parse(kube, warnings.append) == kube
    oldest = "; the oldest supported version is 1.33" if value in ("1.3", "1.32.9") else ""
    assert warnings == [f"crdkit does not know Kubernetes {value}, and emulates {nearest.release} instead{oldest}"]


def test_an_unknown_release_that_was_constructed_keeps_its_gates() -> None:
    with pytest.warns(UserWarning, match=r"crdkit does not know Kubernetes 1\.99\.0"):
        kube = KubeVersion.parse(KubeVersion(1, 99, flipped_gates=frozenset({"WatchList"})))
    assert kube == SUPPORTED[-1]._replace(flipped_gates=frozenset({"WatchList"}), in_place_of="1.99.0")


@pytest.mark.parametrize(
    "value", ["", "1", "1.34.", "1.34.3.1", "latest", "1,34", "1." + "3" * 5000], ids=lambda value: value[:9]
)
def test_parse_rejects_text_that_is_not_a_version(value: str) -> None:
    with pytest.raises(ValueError, match="is not a Kubernetes version"):
        KubeVersion.parse(value)
