"""Fixtures for the schema tests."""

from __future__ import annotations

import pytest


@pytest.fixture(params=["always", "never"])
def codegen_mode(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Run a test once with generated code and once with only the interpreters."""
    monkeypatch.setenv("CRDKIT_CODEGEN", request.param)
