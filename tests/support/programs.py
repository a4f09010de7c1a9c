"""The marks for tests that need a program."""

import shutil
import subprocess
from typing import Final

import pytest

from scripts.support import etcd
from scripts.support.programs import HELM_VERSIONS, OLDEST_HELM, OLDEST_KUBECTL, version_of
from tests.support.requirements import Requirement

OLDEST_KUBECTL_FOR_KUSTOMIZE: Final = (1, 27)
OLDEST_KUSTOMIZE: Final = (5, 0)


def _has_kustomize() -> bool:
    """Return whether the program that crdkit would render kustomizations with is supported."""
    if shutil.which("kustomize"):
        return version_of("kustomize", "version") >= OLDEST_KUSTOMIZE
    return version_of("kubectl", "version", "--client") >= OLDEST_KUBECTL_FOR_KUSTOMIZE


needs_etcd = Requirement.ETCD.skip_unless(etcd.PROGRAM)
needs_kubectl = Requirement.KUBECTL.skip_unless(version_of("kubectl", "version", "--client") >= OLDEST_KUBECTL)
needs_kustomize = Requirement.KUBECTL.skip_unless(_has_kustomize())
needs_flux = Requirement.FLUX.skip_unless(shutil.which("flux"))
needs_helm = Requirement.HELM.skip_unless(version_of("helm", "version", "--short") >= OLDEST_HELM)


def require_user_namespaces() -> None:
    """Skip the test unless this machine lets a user create namespaces."""
    if subprocess.call("unshare -Urnm mount -t tmpfs none /mnt", shell=True):
        Requirement.USER_NAMESPACES.skip()


def _helm_parameter(major: str) -> object:
    marks = Requirement.HELM.skip_unless(major in HELM_VERSIONS)
    return pytest.param(HELM_VERSIONS.get(major), id=f"helm-{major}", marks=marks)


HELM_3: Final = _helm_parameter("3")
HELM_4: Final = _helm_parameter("4")
