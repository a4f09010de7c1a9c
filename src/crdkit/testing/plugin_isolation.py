"""The part of the pytest plugin that keeps tests from the user's clusters, and from what earlier tests have left."""

from __future__ import annotations

# ruff: noqa: PLC0415 (a pytest run that does not use crdkit imports as little as possible)
import atexit
import os
import sys
from collections.abc import Generator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import pytest

if TYPE_CHECKING:
    from crdkit.testing.redirect import Choice
    from crdkit.testing.server import Server

_IS_PROTECTED: Final = pytest.StashKey[bool]()
_SCOPES: Final = ("session", "package", "module", "class", "function")
_CHOICES: Final = pytest.StashKey[dict["pytest.FixtureDef[Any]", "Choice"]]()
"""What each fixture that outlasts a test has made the default of clients."""
_ARE_CHOICES_KNOWN: Final = pytest.StashKey[bool]()
"""Whether nothing but those has chosen a user in this test: no fixture is being set up, and its own have not begun."""
_REDIRECTIONS: Final = pytest.StashKey[list[tuple["Server", ExitStack]]]()
"""The blocks of `redirected` that have not ended."""
_UNFINISHED: Final = pytest.StashKey[dict["pytest.FixtureDef[Any]", Any]]()
"""The fixtures that are set up, each with its request."""


def protect(config: pytest.Config) -> None:
    """Hide the user's own clusters from now on. Raises `pytest.UsageError`."""
    if _IS_PROTECTED in config.stash:
        return
    from crdkit.testing.protection import protected

    stack = ExitStack()
    try:
        stack.enter_context(protected())
    except OSError as error:
        raise pytest.UsageError(f"crdkit cannot hide your own clusters from the tests: {error}") from error
    config.stash[_IS_PROTECTED] = True
    if "PYTEST_XDIST_WORKER" in os.environ or not {"pytest", "py.test"}.isdisjoint(Path(sys.argv[0]).parts[-2:]):
        # A suite's threads and exit handlers outlast the session. A caller of pytest.main() gets its cluster back.
        atexit.register(_close_in, os.getpid(), stack)
    else:
        config.add_cleanup(stack.close)


def _close_in(pid: int, stack: ExitStack) -> None:
    if os.getpid() == pid:  # A forked child may run the exit handlers too.
        stack.close()


@contextmanager
def redirected(config: pytest.Config, server: Server) -> Generator[None]:
    """Point clients at a server during a ``with`` block, as the user that a fixture of a wider scope has chosen."""
    protect(config)
    with server.redirect_clients(), ExitStack() as stack:
        redirections = config.stash.setdefault(_REDIRECTIONS, [])
        redirections.append((server, stack))
        stack.callback(redirections.remove, (server, stack))
        _repeat(config, _choices(config, _SCOPES))
        yield


def _choices(config: pytest.Config, scopes: Sequence[str]) -> list[Choice]:
    """Return the choices of the fixtures with some scopes, in the order of those."""
    choices = config.stash.get(_CHOICES, {})
    return [choice for scope in scopes for fixture, choice in choices.items() if fixture.scope == scope]


def _repeat(config: pytest.Config, choices: Sequence[Choice]) -> None:
    """Make some choices again until the innermost block of `redirected` ends. The last one wins."""
    for server, stack in config.stash.get(_REDIRECTIONS, [])[-1:]:
        for choice in choices:
            stack.enter_context(choice.repeated(server.url, server.redirect_clients))


def pytest_itemcollected(item: pytest.Item) -> None:
    """Protect a project that has no settings for crdkit as soon as a test shows that it uses the server."""
    if "apiserver_session" in getattr(item, "fixturenames", ()):
        protect(item.config)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None]:
    """Note that a test has not chosen a user yet."""
    item.config.stash[_ARE_CHOICES_KNOWN] = True
    try:
        return (yield)
    finally:
        item.config.stash[_ARE_CHOICES_KNOWN] = False


@pytest.hookimpl(wrapper=True, tryfirst=True)  # Its finalizers must run last.
def pytest_fixture_setup(
    fixturedef: pytest.FixtureDef[Any], request: pytest.FixtureRequest
) -> Generator[None, object, object]:
    """Keep track of a fixture, and of the kubeconfig or the configuration that it chooses if it outlasts the test."""
    stash = request.config.stash
    if _IS_PROTECTED not in stash:
        return (yield)
    unfinished = stash.setdefault(_UNFINISHED, {})
    unfinished[fixturedef] = request
    request.addfinalizer(partial(unfinished.pop, fixturedef, None))
    are_known, stash[_ARE_CHOICES_KNOWN] = stash.get(_ARE_CHOICES_KNOWN, False), False
    if request.scope == "function":
        return (yield)
    from crdkit.testing.redirect import Choice

    # If an earlier test has set up narrower fixtures, their choices are made again after this one's. That is not done
    # for a fixture that is requested at run time, because it would also replace a choice that the test has made.
    narrower = _choices(request.config, _SCOPES[_SCOPES.index(fixturedef.scope) + 1 :]) if are_known else []
    for other in reversed(narrower):
        other.end()
    choice, choices = Choice(), stash.setdefault(_CHOICES, {})
    request.addfinalizer(partial(choices.pop, fixturedef, None))
    request.addfinalizer(choice.end)  # pytest ends a parametrized fixture within the next test.
    try:
        with choice.recording():
            return (yield)
    finally:
        choices[fixturedef] = choice
        stash[_ARE_CHOICES_KNOWN] = are_known
        _repeat(request.config, narrower)


@contextmanager
def completed_teardown(item: pytest.Item, nextitem: pytest.Item | None) -> Generator[None]:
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
