import pytest

from crdkit.gocompat import nesting

# The parser raises the limit on first use, and Hypothesis warns if that happens during a test.
nesting.raise_recursion_limit()


@pytest.fixture(params=["never", "always"])
def codegen_mode(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> str:
    """Run a test once with the interpreter and once with generated code."""
    monkeypatch.setenv("CRDKIT_CODEGEN", request.param)
    return request.param
