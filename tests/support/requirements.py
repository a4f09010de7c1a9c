"""The programs, data and privileges without which some tests are skipped."""

from enum import StrEnum
from typing import Final, NoReturn

import pytest


class Requirement(StrEnum):
    """Something that a machine may lack. CONTRIBUTING.md says how to provide each."""

    ACTIONLINT = "actionlint"
    AXE = "axe-core"
    CARGO = "Cargo"
    CHROMIUM = "Chromium"
    CONTROL_PLANE = "Kubernetes' controllers"
    ETCD = "etcd"
    FLUX = "the flux command"
    GO = "Go"
    HELM = "Helm"
    KUBECTL = "kubectl"
    LANGUAGE_SERVER = "yaml-language-server"
    MAVEN = "Maven"
    MODULE_DATA = "the test data that make tools downloads"
    PYRIGHT = "pyright"
    STRACE = "strace"

    LANDLOCK = "Landlock"
    LOOP_DEVICES = "root and loop devices"
    REAL_CLUSTER = "a real cluster"
    ROOT = "root"
    SHARED_DATA = "the collection of public CRDs"
    USER_NAMESPACES = "user namespaces"

    @property
    def reason(self) -> str:
        """The reason that pytest shows for a skipped test."""
        return f"needs {self}"

    def skip_unless(self, is_met: object) -> pytest.MarkDecorator:
        """Return a mark that skips a test unless the requirement is met."""
        return pytest.mark.skipif(not is_met, reason=self.reason)

    def skip(self) -> NoReturn:
        """Skip the running test."""
        pytest.skip(self.reason)


INSTALLABLE: Final = frozenset(
    {
        Requirement.ACTIONLINT,
        Requirement.AXE,
        Requirement.CARGO,
        Requirement.CHROMIUM,
        Requirement.CONTROL_PLANE,
        Requirement.ETCD,
        Requirement.FLUX,
        Requirement.GO,
        Requirement.HELM,
        Requirement.KUBECTL,
        Requirement.LANGUAGE_SERVER,
        Requirement.MAVEN,
        Requirement.MODULE_DATA,
        Requirement.PYRIGHT,
        Requirement.STRACE,
    }
)
"""The programs and data that ``make test-all`` installs."""
