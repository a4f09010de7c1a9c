"""The feature gates of each Kubernetes release, from ``data/feature_gates.txt``.

See https://kubernetes.io/docs/reference/command-line-tools-reference/feature-gates/.
"""

from collections.abc import Mapping
from functools import cache
from typing import NamedTuple

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.table_files import DATA_DIRECTORY, parse_entries


class Gate(NamedTuple):
    """A feature gate in one release."""

    stage: str
    """``Alpha``, ``Beta``, ``GA`` or ``Deprecated``."""
    default: bool
    locked: bool
    inert: bool
    """Whether no code of kube-apiserver reads the gate, so that it cannot change a response."""
    requires: tuple[str, ...]
    """The gates that must be on if this one is."""


@cache
def known_gates(kube: KubeVersion) -> Mapping[str, Gate]:
    """Return the feature gates that a release's kube-apiserver accepts, by name."""
    content = (DATA_DIRECTORY / "feature_gates.txt").read_text(encoding="utf-8")
    return {
        row.words[0]: Gate(
            row.words[1], "on" in row.words, "locked" in row.words, "inert" in row.words, row.split_option("requires")
        )
        for row, _ in parse_entries(content, kube)
    }


def is_enabled(gate: str, kube: KubeVersion) -> bool:
    """Return whether a feature gate, such as ``DRAAdminAccess``, is on. A gate that the release lacks is off."""
    known = known_gates(kube).get(gate)
    return known is not None and known.default != (gate in kube.flipped_gates)


def is_turned_off(gate: str, kube: KubeVersion) -> bool:
    """Return whether the user has turned off a feature gate that is on by default."""
    return gate in kube.flipped_gates and not is_enabled(gate, kube)
