"""Passes what pytest is about to print to `output`, which is imported only if there may be a server.

PYTEST_DONT_REWRITE, or pytest warns that `fixtures` has already imported this module.
"""

import sys
import warnings
from collections.abc import Generator, Iterator
from contextlib import contextmanager

import pytest

# ruff: noqa: PLC0415 (pytest loads this module in every project, also in those without a server)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    """Finish the report of a subtest, which gets its captured output after it has been made."""
    if hasattr(report, "context") and may_have_server():
        from crdkit.testing.plugin import output

        output.finish_sections(report)


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(request: pytest.FixtureRequest) -> Generator[None, object, object]:
    """Let `output` know when a fixture is set up that outlasts its test."""
    if request.scope == "function" or not may_have_server():
        return (yield)
    from crdkit.testing.plugin import output

    with output.wider_fixture():
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    """Finish the report of a module, which may have used a server when it was imported."""
    report = yield
    if (report.longrepr or report.sections) and may_have_server():
        from crdkit.testing.plugin import output

        output.finish(report)
    return report


@pytest.hookimpl(wrapper=True)
def pytest_load_initial_conftests() -> Generator[None]:
    """Let `output` see the error of a ``conftest.py`` that is imported before there are any reports."""
    with _unreported_errors():
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_cmdline_main() -> Generator[None, object, object]:
    """Let `output` see an error that ends the process, such as one in ``pytest_sessionfinish``."""
    with _unreported_errors():
        return (yield)


@contextmanager
def _unreported_errors() -> Iterator[None]:
    try:
        yield
    except Exception as error:
        if may_have_server():
            from crdkit.testing.plugin import output

            output.check_unreported_error(error)
        raise


@pytest.hookimpl(tryfirst=True)
def pytest_internalerror(excrepr: object) -> None:
    """Finish an error in a hook, such as one that installs manifests when the session starts."""
    if may_have_server():
        from crdkit.testing.plugin import output

        output.finish_internal_error(excrepr)


def pytest_runtest_logstart() -> None:
    """Let `output` know that a test begins."""
    if may_have_server():
        from crdkit.testing.plugin import output

        output.begin_test()


@pytest.hookimpl(tryfirst=True)
def pytest_warning_recorded(warning_message: warnings.WarningMessage) -> None:
    """Finish a warning that no test has caught."""
    if may_have_server():
        from crdkit.testing.plugin import output

        output.finish_warning(warning_message)


def may_have_server() -> bool:
    """Return whether this process may have started a server, which can be a test's own."""
    return "crdkit.testing.server" in sys.modules
