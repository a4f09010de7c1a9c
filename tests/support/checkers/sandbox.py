"""Fixtures for the tests of the sandbox around Helm and kustomize."""

import os
from pathlib import Path

import pytest

from crdkit.checkers.sandbox import access
from tests.support.programs import HELM_3, HELM_4
from tests.support.requirements import Requirement

needs_sandbox = Requirement.LANDLOCK.skip_unless(not access.why_not_enforced())


def install(directory: Path, name: str, text: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """Put a script at the front of the PATH."""
    directory.mkdir(parents=True, exist_ok=True)
    (directory / name).write_text(text)
    (directory / name).chmod(0o700)
    monkeypatch.setenv("PATH", str(directory), prepend=os.pathsep)


@pytest.fixture(params=[HELM_3, HELM_4])
def each_helm(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Run the test with each major version of Helm at the front of the PATH, and provide the program's real path."""
    directory = tmp_path / "each-helm"
    directory.mkdir()
    (directory / "helm").symlink_to(request.param)
    monkeypatch.setenv("PATH", str(directory), prepend=os.pathsep)
    return (directory / "helm").resolve()
