"""Hides the schema keywords ``externalDocs`` and ``example`` from CRD validation, as some Kubernetes versions do.

Those versions accept the two keywords even where most others are forbidden, such as in the schema of ``metadata``.
"""

import dataclasses

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import ABSENT
from crdkit.apimachinery.meta.version import KubeVersion


def without_ignored_documentation(node: Structural, kube: KubeVersion) -> Structural:
    """Return a schema node without externalDocs and example, if this Kubernetes version's CRD checks ignore them."""
    if kube.has(Feature.STRUCTURAL_DOCUMENTATION) or (node.external_docs is None and node.example is ABSENT):
        return node
    return dataclasses.replace(node, external_docs=None, example=ABSENT)
