"""No test imports another, and the helpers that several modules share are in tests/support."""

import grimp
import pytest


@pytest.fixture(scope="module")
def importers() -> dict[str, set[str]]:
    """Map each module of the tests to the tests and tools that import it."""
    graph = grimp.build_graph("tests", "scripts", "benchmarks", cache_dir=None)
    return {module: graph.find_modules_that_directly_import(module) for module in graph.find_descendants("tests")}


def test_no_test_module_is_imported(importers: dict[str, set[str]]) -> None:
    tests = [module for module in importers if module.rpartition(".")[2].startswith(("test_", "conftest"))]
    assert __name__ in tests
    assert {module: importers[module] for module in tests if importers[module]} == {}


def test_shared_helpers_are_in_the_support_package(importers: dict[str, set[str]]) -> None:
    shared = [module for module, users in importers.items() if len(users) > 1]
    assert "tests.support.programs" in shared
    assert [module for module in shared if not module.startswith("tests.support")] == []


def test_scripts_and_benchmarks_import_no_tests(importers: dict[str, set[str]]) -> None:
    assert {user.partition(".")[0] for users in importers.values() for user in users} == {"tests"}
