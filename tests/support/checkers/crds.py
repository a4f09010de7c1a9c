"""Loads a CRD in the form that the checkers take."""

from typing import Any

import crdkit
from crdkit.checkers.dry_run.crd import InternalCRD


def load_crd(source: Any, kube_version: Any = None) -> InternalCRD:
    return InternalCRD.from_public(crdkit.load(source, kube_version))
