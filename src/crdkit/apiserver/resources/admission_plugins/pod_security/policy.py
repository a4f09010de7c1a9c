"""The Pod Security policies that the labels of a namespace select."""

import re
from collections.abc import Iterator, Mapping
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import METADATA
from crdkit.apimachinery.meta.version import KubeVersion

LABEL_PREFIX: Final = "pod-security.kubernetes.io/"
LEVELS: Final = ("privileged", "baseline", "restricted")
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
"""The policy of a namespace without Pod Security labels."""


def policy_for(labels: Mapping[str, str], mode: str) -> Policy:
    """Return the Pod Security level and version that a namespace's labels set for ``enforce``, ``audit`` or ``warn``.

    The default is ``privileged:latest``, except that ``warn`` defaults to the enforced policy.
    """
    level, version = labels.get(LABEL_PREFIX + mode), labels.get(f"{LABEL_PREFIX}{mode}-version", "")
    default = policy_for(labels, "enforce") if mode == "warn" and level is None else PRIVILEGED
    if level is not None and level not in LEVELS:  # Stored while the plugin was disabled.
        level = "restricted" if mode == "enforce" else "privileged"
    return Policy(level or default.level, version if _VERSION.fullmatch(version) else default.version)


def validate_labels(labels: Mapping[str, str]) -> Iterator[FieldError]:
    """Validate the Pod Security labels of a namespace."""
    for mode in ("enforce", "audit", "warn"):
        level, version = LABEL_PREFIX + mode, f"{LABEL_PREFIX}{mode}-version"
        if level in labels and labels[level] not in LEVELS:
            yield errors.invalid((METADATA / "labels").key(level), labels[level], f"must be one of {', '.join(LEVELS)}")
        if version in labels and not _VERSION.fullmatch(labels[version]):
            yield errors.invalid((METADATA / "labels").key(version), labels[version], 'must be "latest" or "v1.x"')
