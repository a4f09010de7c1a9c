"""The Kubernetes releases that crdkit can emulate."""

import re
import warnings
from collections.abc import Callable
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.features import GATES, SCHEME_NAMES, Feature, SchemeNames

_VERSION: Final = r"v?([0-9]{1,9})\.([0-9]{1,9})(?:\.(?:x|([0-9]{1,9})(?:[-+][0-9A-Za-z.+-]+)?))?"


class KubeVersion(NamedTuple):
    """A Kubernetes release whose behaviour crdkit emulates, such as ``KubeVersion(1, 34, 3)``.

    ``KubeVersion(1, 34)`` is 1.34.0, whereas ``KubeVersion.parse("1.34")`` is the newest patch release that crdkit
    knows. ``str()`` gives the minor release.
    """

    major: int
    minor: int
    patch: int = 0
    flipped_gates: frozenset[str] = frozenset()
    """The feature gates that have the opposite of their default value."""
    apis: frozenset[tuple[str, bool]] = frozenset()
    """The resources that ``--runtime-config`` turns on or off, such as ``("batch/v1/jobs", True)``."""
    in_place_of: str = ""
    """The release that was asked for, such as ``1.99``, if crdkit lacks its minor release and emulates this one."""

    def __str__(self) -> str:
        return f"{self.major}.{self.minor}"

    @property
    def release(self) -> str:
        """The full number of the release, such as ``1.34.3``."""
        return f"{self}.{self.patch}"

    @property
    def git_version(self) -> str:
        """The version as a server reports it and as charts see it, such as ``v1.34.3``."""
        return f"v{self.release}"

    @property
    def is_in_place_of_older(self) -> bool:
        """Whether the release that was asked for is older than any that crdkit supports."""
        return bool(self.in_place_of) and tuple(map(int, self.in_place_of.split("."))) < SUPPORTED[0][:2]

    def has(self, feature: Feature) -> bool:
        """Return whether this release, with its feature gates, has the feature."""
        by_default = feature.is_default_in(self[:3])
        if self.flipped_gates and GATES.get(feature) in self.flipped_gates:
            return not by_default
        return by_default

    @property
    def scheme_names(self) -> SchemeNames:
        """The names by which this release's error messages refer to its schemes."""
        return SCHEME_NAMES[self.major, self.minor]

    @property
    def previous(self) -> KubeVersion:
        """The preceding minor release, to which a cluster must be able to roll back."""
        return KubeVersion(self.major, self.minor - 1)

    @classmethod
    def parse(cls, value: str | KubeVersion, warn: Callable[[str], object] = warnings.warn) -> KubeVersion:
        """Return the release that crdkit emulates for a version such as ``1.34``, ``1.34.x`` or ``v1.34.3``.

        A version without a patch number means the newest patch release that crdkit knows. A newer patch release
        behaves like that one, under its own name. For an unknown minor release, the result is the nearest known one,
        and ``warn`` is called with a message that names both. Raises `ValueError` if ``value`` is not a version.
        """
        if isinstance(value, KubeVersion):
            known = cls.parse(value.release, warn)
            return known._replace(flipped_gates=value.flipped_gates, apis=value.apis) if known.in_place_of else value
        if not (match := re.fullmatch(_VERSION, value)):
            raise ValueError(f"{value!r} is not a Kubernetes version, such as {DEFAULT} or {DEFAULT.release}")
        wanted = tuple(int(number) for number in match.groups() if number is not None)
        for kube in SUPPORTED:
            if kube[:2] == wanted[:2]:
                return kube._replace(patch=wanted[2]) if wanted[2:] else kube
        nearest = SUPPORTED[0] if wanted < SUPPORTED[0][:2] else SUPPORTED[-1]
        in_place_of = ".".join(map(str, wanted))
        result = nearest._replace(in_place_of=in_place_of)
        oldest = f"; the oldest supported version is {nearest}" if result.is_in_place_of_older else ""
        warn(f"crdkit does not know Kubernetes {in_place_of}, and emulates {nearest.release} instead{oldest}")
        return result


V1_33: Final = KubeVersion(1, 33, 13)
V1_34: Final = KubeVersion(1, 34, 12)
V1_35: Final = KubeVersion(1, 35, 12)
V1_36: Final = KubeVersion(1, 36, 8)
V1_37: Final = KubeVersion(1, 37, 4)
V1_38: Final = KubeVersion(1, 38, 0)
SUPPORTED: Final = (V1_33, V1_34, V1_35, V1_36, V1_37, V1_38)
"""The minor releases, oldest first, each with the newest patch release whose changes crdkit has."""
DEFAULT: Final = V1_38
"""The newest release that has been compared with its real server in every area."""
