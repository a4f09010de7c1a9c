"""Saves and restores the state of Kubernetes clients around each test and fixture.

A fixture is set up and torn down in a state of its own. What it has changed there is its `Choice`, from which
the state of each test is made anew. So nothing depends on the order in which pytest ends fixtures.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from functools import partial
from typing import TYPE_CHECKING, Any, Final

import pytest

from crdkit.isolation.protection import Protection
from crdkit.testing.plugin import choices
from crdkit.testing.plugin.choices import Choice, State

if TYPE_CHECKING:
    from crdkit.testing.server import Server

_SCOPES: Final = ("session", "package", "module", "class", "function")


class Users:
    """The choices of the fixtures that are set up, for the server of a pytest session."""

    def __init__(self, protection: Protection) -> None:
        self.server: Server | None = None
        """It is None until a test or a fixture needs it."""
        self._protection = protection
        self._choices: dict[pytest.FixtureDef[Any], Choice] = {}
        self._dependencies: dict[str, set[str]] = {}
        self._run_time: set[str] = set()
        """The fixtures that came from ``getfixturevalue``. Nothing shows whether a later test will request them too."""
        self._requested: Collection[str] = ()
        self._test: ExitStack | None = None
        """Closing this undoes the state of the present test."""
        self._is_in_setup = False
        self.conflict = ""
        """Why the present test has no user, if it has none."""

    @property
    def has_chosen(self) -> bool:
        """Whether a fixture that is set up has chosen a user."""
        return any(choice.user for choice in self._choices.values())

    @contextmanager
    def during_test(self, requested: Collection[str]) -> Iterator[None]:
        """Point clients at the server during a ``with`` block, for a test that requests some fixtures."""
        with ExitStack() as state:
            self._test, self._requested = state, requested
            try:
                self._renew_test()
                yield
            finally:
                self._test, self._requested, self.conflict = None, (), ""

    @contextmanager
    def setting_up(self, fixture: pytest.FixtureDef[Any], request: pytest.FixtureRequest) -> Iterator[None]:
        """Record the choice of a fixture that is set up in a ``with`` block."""
        name = fixture.argname
        dependencies = {other for direct in fixture.argnames for other in (direct, *self._dependencies.get(direct, ()))}
        self._dependencies[name] = dependencies
        # It would keep the user of a narrower fixture after that has ended.
        scopes = _SCOPES[: _SCOPES.index(fixture.scope) + 1]
        earlier = [choice for other, choice in self._choices.items() if other.scope in scopes]
        inherited = choices.applicable(earlier, dependencies, self._all_requested())
        # A fixture from getfixturevalue continues in the state of its caller, which may have chosen a user by itself.
        is_requested = name in self._requested and not self._is_in_setup
        # The state of the test suits a fixture of that test alone, until two users have been chosen.
        has_own_state = is_requested and (fixture.scope != "function" or bool(self.conflict))
        teardown, choice = ExitStack(), None
        request.addfinalizer(partial(self._end, fixture, teardown))  # Finalizers run in reverse order.
        was_in_setup, self._is_in_setup = self._is_in_setup, True
        try:
            with self._applied(inherited) if has_own_state else nullcontext():
                before = State.of(self._protection)
                yield
                after = State.of(self._protection)
            if self.server and (choice := choices.between(before, after, self.server, name, dependencies - {name})):
                inherited.append(choice._replace(dependencies=[other.fixture for other in inherited]))  # for teardown
                self._add(fixture, choice, is_requested=is_requested, has_own_state=has_own_state)
        finally:
            self._is_in_setup = was_in_setup
            is_redirected = self.server and (self._test or "apiserver_session" in request.fixturenames)
            if is_redirected and (choice or has_own_state or fixture.scope != "function"):
                request.addfinalizer(partial(teardown.enter_context, self._applied(inherited)))

    def _add(self, fixture: pytest.FixtureDef[Any], choice: Choice, *, is_requested: bool, has_own_state: bool) -> None:
        self._choices[fixture] = choice
        if not is_requested:
            self._run_time.add(fixture.argname)
        elif has_own_state or choices.conflict(self._applicable()):
            self._renew_test()

    def _end(self, fixture: pytest.FixtureDef[Any], teardown: ExitStack) -> None:
        teardown.close()
        self._run_time.discard(fixture.argname)
        if self._choices.pop(fixture, None):  # pytest ends a parametrized fixture within the next test.
            self._renew_test()

    def _all_requested(self) -> set[str]:
        return {*self._requested, *self._run_time}

    def _applicable(self) -> list[Choice]:
        return choices.applicable(list(self._choices.values()), self._all_requested())

    def _renew_test(self) -> None:
        if self._test:
            self._test.close()
            applicable = self._applicable()
            self.conflict = choices.conflict(applicable)
            self._test.enter_context(self._applied(applicable))

    def _applied(self, applicable: list[Choice]) -> AbstractContextManager[None]:
        assert self.server
        return choices.applied(applicable, self.server, self._protection)
