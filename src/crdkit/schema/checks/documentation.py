"""Whether externalDocs and example count where a node must have nothing else set."""

from __future__ import annotations

import dataclasses

from crdkit.meta.features import Feature
from crdkit.meta.version import KubeVersion
from crdkit.schema.structural import ABSENT, Structural


def without_overlooked(node: Structural, kube: KubeVersion) -> Structural:
    """The node as comparisons see it."""
    if kube.has(Feature.STRUCTURAL_DOCUMENTATION):
        return node
    return dataclasses.replace(node, external_docs=None, example=ABSENT)
