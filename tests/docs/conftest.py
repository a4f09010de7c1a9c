"""The fixture that prepares the examples of a page."""

import pytest

from tests.support import examples
from tests.support.reader import programs_of


@pytest.fixture
def build_caches(page: str, tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """Build the Go, Java or Rust example that a page runs, and return the variables that lead to the caches."""
    variables = {}
    for program in programs_of(page) & examples.EXAMPLES.keys():
        examples.build(program, tmp_path_factory.mktemp(program))
        variables |= examples.cache_variables(program)
    return variables
