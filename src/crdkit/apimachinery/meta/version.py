"""The Kubernetes releases that crdkit can emulate."""

from __future__ import annotations

import re
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.features import GATES, SCHEME_NAMES, Feature, SchemeNames


class KubeVersion(NamedTuple):
    """A Kubernetes minor release whose behaviour crdkit emulates, such as ``KubeVersion(1, 34)``.

    `scheme.runtime_config.configure` returns one whose feature gates or APIs differ from the defaults.
    """

    major: int
    minor: int
    flipped_gates: frozenset[str] = frozenset()
    """The feature gates that have the opposite of their default value."""
    apis: frozenset[tuple[str, bool]] = frozenset()
    """The resources that ``--runtime-config`` turns on or off, such as ``("batch/v1/jobs", True)``."""
    patch: int = 0
    """The patch level that the server reports. It changes no behaviour."""

    def __str__(self) -> str:
        return f"{self.major}.{self.minor}"

    @property
    def git_version(self) -> str:
        """The version as a server reports it and as charts see it, such as ``v1.34.3``."""
        return f"v{self}.{self.patch}"

    def has(self, feature: Feature) -> bool:
        """Return whether this release, with its feature gates, has the feature."""
        by_default = self >= feature.since and (feature.before is None or self < feature.before)
        return by_default != (GATES.get(feature) in self.flipped_gates) if self.flipped_gates else by_default

    @property
    def scheme_names(self) -> SchemeNames:
        """The names by which this release's error messages refer to its schemes."""
        return SCHEME_NAMES[self.major, self.minor]

    @property
    def previous(self) -> KubeVersion:
        """The preceding minor release, to which a cluster must be able to roll back."""
        return KubeVersion(self.major, self.minor - 1)

    @classmethod
    def parse(cls, value: str) -> KubeVersion:
        """Parse ``1.34``, ``v1.34.3`` or ``1.34.x``. Raises `ValueError` if unsupported."""
        match = re.fullmatch(r"v?([0-9]+\.[0-9]+)(?:\.(?:x|([0-9]{1,9})(?:[-+][0-9A-Za-z.+-]+)?))?", value)
        for version in SUPPORTED:
            if match and match[1] == str(version):
                return version._replace(patch=int(match[2] or 0))
        supported = ", ".join(str(version) for version in SUPPORTED)
        raise ValueError(f"unsupported Kubernetes version {value!r}: supported versions are {supported}")


V1_33: Final = KubeVersion(1, 33)
V1_34: Final = KubeVersion(1, 34)
V1_35: Final = KubeVersion(1, 35)
V1_36: Final = KubeVersion(1, 36)
V1_37: Final = KubeVersion(1, 37)
SUPPORTED: Final = (V1_33, V1_34, V1_35, V1_36, V1_37)
DEFAULT: Final = V1_36
