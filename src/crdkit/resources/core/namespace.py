"""The fields of Namespaces (core/v1), and those that a cluster has from the start."""

from __future__ import annotations

from typing import Final

INITIAL: Final = ("default", "kube-node-lease", "kube-public", "kube-system")
NAME_LABEL: Final = "kubernetes.io/metadata.name"
"""Every namespace has its name as a label, so that selectors can choose it."""
FINALIZER: Final = "kubernetes"
"""In ``spec.finalizers``: keeps a namespace that is being deleted until what it holds is gone."""
ACTIVE: Final = "Active"
TERMINATING: Final = "Terminating"
