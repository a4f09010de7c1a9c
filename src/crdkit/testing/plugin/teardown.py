"""Tears down the fixtures that pytest gives up on, so that the next test gets a server that has been reset.

PYTEST_DONT_REWRITE, or pytest warns that `fixtures` has already imported this module.
"""

from __future__ import annotations

from collections.abc import Generator
from contextlib import contextmanager
from functools import partial
from typing import Any, Final

import pytest

from crdkit.testing.plugin.isolation import PROTECTION

_UNFINISHED: Final = pytest.StashKey[dict["pytest.FixtureDef[Any]", Any]]()
"""The fixtures that are set up, each with its request."""


@pytest.hookimpl(tryfirst=True)
def pytest_fixture_setup(fixturedef: pytest.FixtureDef[Any], request: pytest.FixtureRequest) -> None:
    """Keep track of a fixture until it is torn down."""
    if PROTECTION in request.config.stash:
        unfinished = request.config.stash.setdefault(_UNFINISHED, {})
        unfinished[fixturedef] = request
        request.addfinalizer(partial(unfinished.pop, fixturedef, None))


@contextmanager
def completed(item: pytest.Item, nextitem: pytest.Item | None) -> Generator[None]:
    """Tear down the remaining fixtures if pytest gives up in a ``with`` block.

    It does so after a `BaseException` such as `asyncio.CancelledError`. The next test would then get the same values,
    and so a server that has not been reset.
    """
    try:
        yield
    except BaseException as error:
        if not isinstance(error, Exception | KeyboardInterrupt) and _UNFINISHED in item.config.stash:
            _finish_fixtures(item, nextitem, error)
        raise


def _finish_fixtures(item: pytest.Item, nextitem: pytest.Item | None, error: BaseException) -> None:
    remaining = nextitem.listchain() if nextitem else []
    steps = [
        partial(fixture.finish, request)
        for fixture, request in reversed(item.config.stash[_UNFINISHED].items())
        if request.node not in remaining
    ]
    runner: Any = item.config.pluginmanager.get_plugin("runner")
    steps.append(partial(runner.pytest_runtest_teardown, item, nextitem))  # This leaves the test's class and module.
    for step in steps:
        try:
            step()
        except KeyboardInterrupt:
            raise
        except BaseException as other:  # noqa: BLE001 (reported with the first error)
            error.add_note(f"Another teardown failed too: {other!r}")
