"""The Pod Security policies that the labels of a namespace select."""

import re
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.version import KubeVersion

LABEL_PREFIX: Final = "pod-security.kubernetes.io/"
LEVELS: Final = ("privileged", "baseline", "restricted")
MODES: Final = ("enforce", "audit", "warn")
_VERSION: Final = re.compile(r"latest|v1\.(0|[1-9][0-9]{0,17})")


class Policy(NamedTuple):
    """A level of the Pod Security Standards, as of a version such as ``v1.30`` or ``latest``."""

    level: str
    version: str

    def __str__(self) -> str:
        return f"{self.level}:{self.version}"

    @property
    def strictness(self) -> int:
        """The Pod Security level as a number: 0 for privileged, 1 for baseline and 2 for restricted."""
        return LEVELS.index(self.level)

    def minor(self, kube: KubeVersion) -> int:
        """Return which version of the Pod Security Standards to apply, as a minor number: 30 for ``v1.30``.

        The server's release, ``kube``, is used if the policy asks for ``latest`` or for a newer version than that.
        """
        return kube.minor if self.version == "latest" else min(kube.minor, int(self.version.removeprefix("v1.")))


PRIVILEGED: Final = Policy("privileged", "latest")
"""The policy of a namespace without Pod Security labels, unless the plugin has other defaults."""


class Settings(NamedTuple):
    """The plugin's default policy for each mode, and what is exempt from all policies."""

    defaults: Mapping[str, Policy] = dict.fromkeys(MODES, PRIVILEGED)
    namespaces: Collection[str] = ()
    usernames: Collection[str] = ()
    runtime_classes: Collection[str] = ()

    def policy_for(self, labels: Mapping[str, str], mode: str) -> Policy:
        """Return the policy of a namespace for a mode. One that enforces a level also warns about it by default."""
        default = self.defaults[mode]
        if mode == "warn" and LABEL_PREFIX + mode not in labels and labels.get(f"{LABEL_PREFIX}enforce") in LEVELS:
            default = max(default, self.policy_for(labels, "enforce"), key=lambda policy: policy.strictness)
        return labelled(labels, mode, default)


def labelled(labels: Mapping[str, str], mode: str, default: Policy) -> Policy:
    """Return the level and the version that labels set for a mode, with those of ``default`` for missing ones."""
    level = labels.get(LABEL_PREFIX + mode, default.level)
    version = labels.get(f"{LABEL_PREFIX}{mode}-version", default.version)
    if level not in LEVELS:  # Stored while the plugin was disabled.
        level = "restricted" if mode == "enforce" else "privileged"
    return Policy(level, version if _VERSION.fullmatch(version) else "latest")


def validate_labels(
    labels: Mapping[str, str], path_of: Callable[[str], FieldPath] = (METADATA / "labels").key
) -> Iterator[FieldError]:
    """Validate the Pod Security labels of a namespace."""
    for mode in MODES:
        level, version = LABEL_PREFIX + mode, f"{LABEL_PREFIX}{mode}-version"
        if level in labels and labels[level] not in LEVELS:
            yield errors.invalid(path_of(level), labels[level], f"must be one of {', '.join(LEVELS)}")
        if version in labels and not _VERSION.fullmatch(labels[version]):
            yield errors.invalid(path_of(version), labels[version], 'must be "latest" or "v1.x"')
