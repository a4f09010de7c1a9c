"""The Kubernetes releases that crdkit can emulate."""

from __future__ import annotations

from typing import Final, NamedTuple

from crdkit.meta.features import Feature


class KubeVersion(NamedTuple):
    """A Kubernetes minor release. Use `has` instead of comparing versions."""

    major: int
    minor: int

    def __str__(self) -> str:
        return f"{self.major}.{self.minor}"

    def has(self, feature: Feature) -> bool:
        """Return whether this release has the feature."""
        return self >= feature.since

    @property
    def previous(self) -> KubeVersion:
        """The preceding minor release, to which a cluster must be able to roll back."""
        return KubeVersion(self.major, self.minor - 1)

    @classmethod
    def parse(cls, text: str) -> KubeVersion:
        """Parse a version such as ``"1.36"``. Raises `ValueError` unless it is supported."""
        for version in SUPPORTED:
            if text == str(version):
                return version
        supported = ", ".join(str(version) for version in SUPPORTED)
        raise ValueError(f"unsupported Kubernetes version {text!r}: supported versions are {supported}")


V1_33: Final = KubeVersion(1, 33)
V1_36: Final = KubeVersion(1, 36)
SUPPORTED: Final = (V1_36, V1_33)
DEFAULT: Final = V1_36
