"""What pytest loads in every environment that has crdkit. It must not harm a suite whose pytest is too old."""

import inspect

import pytest

if hasattr(pytest, "StashKey") and "wrapper" in inspect.signature(pytest.hookimpl).parameters:
    pytest_plugins = ["crdkit.testing.plugin"]
else:

    @pytest.fixture(scope="session")
    def apiserver_session() -> None:
        """Fail, because crdkit needs a newer pytest."""
        pytest.fail("crdkit needs pytest 7 and pluggy 1.2: pip install --upgrade pytest pluggy", pytrace=False)

    @pytest.fixture
    def apiserver(apiserver_session: None) -> None:
        """Fail, because crdkit needs a newer pytest."""
