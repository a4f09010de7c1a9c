"""The part of the pytest plugin that keeps tests from the user's clusters, and from what earlier tests have left.

PYTEST_DONT_REWRITE, or pytest warns that `fixtures` has already imported this module.
"""

# ruff: noqa: PLC0415 (a pytest run that does not use crdkit imports as little as possible)
from __future__ import annotations

import atexit
import os
import sys
from collections.abc import Collection, Generator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import pytest

if TYPE_CHECKING:
    from crdkit.testing.redirect import Choice
    from crdkit.testing.server import Server

_IS_PROTECTED: Final = pytest.StashKey[bool]()
_UNTIL_EXIT: Final[list[ExitStack]] = []
"""Keeps the protection alive. A worker of multiprocessing drops the exit handlers, and collecting it would end it."""
_SCOPES: Final = ("session", "package", "module", "class", "function")
_CHOICES: Final = pytest.StashKey[dict["pytest.FixtureDef[Any]", "Choice"]]()
"""The kubeconfig and the configurations of each fixture that outlasts a test."""
_ARE_CHOICES_KNOWN: Final = pytest.StashKey[bool]()
"""False while a fixture is set up, and from a test's first function fixture or its call on. Those may choose a user."""
_REDIRECTIONS: Final = pytest.StashKey[list["_Redirection"]]()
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
        _UNTIL_EXIT.append(stack)
        atexit.register(_close_in, os.getpid(), stack)
    else:
        config.add_cleanup(stack.close)


def _close_in(pid: int, stack: ExitStack) -> None:
    if os.getpid() == pid:  # A forked child may run the exit handlers too.
        stack.close()


@contextmanager
def redirected(config: pytest.Config, server: Server, requested: Collection[str]) -> Generator[None]:
    """Point clients at a server during a ``with`` block, as the user that a fixture of a wider scope has chosen.

    ``requested`` has the names of the test's fixtures.
    """
    protect(config)
    with server.redirect_clients(), ExitStack() as stack:
        redirection = _Redirection(server, requested, config.stash.setdefault(_CHOICES, {}), stack)
        redirections = config.stash.setdefault(_REDIRECTIONS, [])
        redirections.append(redirection)
        try:
            redirection.repeat_choices(_SCOPES)
            yield
        finally:
            redirections.remove(redirection)


class _Redirection(NamedTuple):
    """A block of `redirected`. Closing its ``stack`` undoes the kubeconfigs that have been repeated in it."""

    server: Server
    requested: Collection[str]
    choices: dict[pytest.FixtureDef[Any], Choice]
    stack: ExitStack

    def repeat_choices(self, scopes: Sequence[str]) -> None:
        """Make the choices of the fixtures with some scopes again. A requested one wins, and then the narrowest."""
        fixtures = [fixture for fixture in self.choices if fixture.scope in scopes]
        for fixture in sorted(fixtures, key=self._precedence):
            self.stack.enter_context(self.choices[fixture].repeated(self.server.url, self.server.redirect_clients))

    def _precedence(self, fixture: pytest.FixtureDef[Any]) -> tuple[bool, int]:
        # Nothing shows beforehand whether this test too will request a fixture at run time.
        is_requested = fixture.argname in self.requested or self.choices[fixture].is_from_run_time
        return is_requested, _SCOPES.index(fixture.scope)


def pytest_itemcollected(item: pytest.Item) -> None:
    """Protect a project that has no settings for crdkit as soon as a test shows that it uses the server."""
    if "apiserver_session" in getattr(item, "fixturenames", ()):
        protect(item.config)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None]:
    """Set `_ARE_CHOICES_KNOWN` for the time in which a test's fixtures are set up."""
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

    choice, choices = Choice(is_from_run_time=not are_known), stash.setdefault(_CHOICES, {})
    # An earlier test may have set up narrower fixtures. Their kubeconfigs are taken back now, and their choices are
    # made again afterwards. For a fixture that is requested at run time, that would replace the test's own choice.
    scopes = _SCOPES[: _SCOPES.index(fixturedef.scope) + 1]
    is_late = are_known and any(fixture.scope not in scopes for fixture in choices)
    redirection = stash[_REDIRECTIONS][-1] if is_late and stash.get(_REDIRECTIONS, []) else None
    if redirection:
        redirection.stack.close()
        redirection.repeat_choices(scopes)
    request.addfinalizer(partial(choices.pop, fixturedef, None))
    request.addfinalizer(choice.end)  # pytest ends a parametrized fixture within the next test.
    try:
        with choice.recording():
            return (yield)
    finally:
        choices[fixturedef] = choice
        stash[_ARE_CHOICES_KNOWN] = are_known
        if redirection:
            redirection.repeat_choices(_SCOPES)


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
