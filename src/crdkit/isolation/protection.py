"""Hides the user's own clusters from the process that runs the tests, and from every program that they start."""

import os
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from functools import wraps
from typing import Any, Final
from unittest.mock import patch

from crdkit.isolation import clients, guard
from crdkit.isolation.clients import Target
from crdkit.isolation.cover import DEAD_END, Cover, changed_environment, cover, python_site_variables
from crdkit.isolation.plan import outer_kubeconfig
from crdkit.isolation.python_site import sitecustomize
from crdkit.isolation.survey import survey

_POD_HOOK: Final = sitecustomize.ImportHook(sitecustomize.POD_PATCHES)
_CURRENT_TEST: Final = "PYTEST_CURRENT_TEST"


class Protection:
    """A `Cover`, with what only the process of the tests can add: it checks connections, and children's variables."""

    def __init__(self, shared_home: Mapping[str, str] | None) -> None:
        self.target: Target | None = None
        """The argument of the innermost block of `redirect`."""
        self._outer_test = os.environ.get(_CURRENT_TEST)
        outer = outer_kubeconfig(os.environ)
        self._outer_addresses = guard.configured_clusters([outer] if outer else [])
        machine = survey()
        addresses = guard.configured_clusters(machine.kubeconfigs) | {guard.address_of(DEAD_END)}
        self._guard = guard.Guard(addresses | (guard.own_cluster() - self._outer_addresses))
        _POD_HOOK.install()
        with ExitStack() as stack:
            self.cover: Cover = stack.enter_context(cover(machine, shared_home=shared_home))
            stack.enter_context(patch.object(subprocess.Popen, "__init__", self._protecting(subprocess.Popen.__init__)))
            if self.cover.home_variables:
                stack.enter_context(_inherited_home(self.cover.home_variables))
            if self.cover.is_hiding:
                stack.enter_context(self._guard.installed())
            self._cleanup = stack.pop_all()

    def close(self) -> None:
        """End the protection."""
        self._cleanup.close()

    @contextmanager
    def redirect(self, target: Target) -> Iterator[None]:
        """Make a test server the default cluster during a ``with`` block, and block the one that was."""
        others = set(self._outer_addresses)
        if (chosen := os.environ.get("KUBECONFIG")) and not outer_kubeconfig(os.environ):  # The suite has set it.
            others |= guard.configured_clusters(chosen.split(os.pathsep))
        with (
            self._guard.allowing_only(guard.address_of(target.url), others if self.cover.is_hiding else set()),
            self._pointing_at(target),
        ):
            yield

    @contextmanager
    def without_cluster(self, reason: str) -> Iterator[None]:
        """Make new clients and subprocesses fail for a reason, during a ``with`` block."""
        target = Target(DEAD_END, "none", str(self.cover.dead_end), None)
        with self._guard.explaining(reason), self._pointing_at(target):
            yield

    @contextmanager
    def _pointing_at(self, target: Target) -> Iterator[None]:
        with ExitStack() as stack:
            stack.callback(setattr, self, "target", self.target)
            self.target = target
            stack.enter_context(clients.pointed_at(target))
            stack.callback(clients.refresh_kopf_login)
            stack.enter_context(self.cover.point_at(target.kubeconfig))
            stack.enter_context(changed_environment(python_site_variables()))
            clients.refresh_kopf_login()
            yield

    def _protecting(self, constructor: Any) -> Any:
        @wraps(constructor)
        def construct(process: Any, args: Any, *others: Any, **kwargs: Any) -> None:
            environment = kwargs.get("env")
            if environment is None and not os.environ.get("KUBECONFIG"):  # A test has cleared the variables.
                environment = os.environ
            if environment is not None:
                given = {os.fsdecode(name): os.fsdecode(value) for name, value in environment.items()}
                if (protected := self.cover.for_child(self._updated(given))) != given:
                    kwargs["env"] = protected
            if self._guard.reason and (kwargs.get("env") or os.environ).get("KUBECONFIG") == str(self.cover.dead_end):
                raise guard.WrongCluster(self._guard.reason)  # A test may take a failure of the child for a denial.
            constructor(process, self._replaced(args), *others, **kwargs)

        return construct

    def _replaced(self, command: Any) -> Any:
        """Return the ``args`` of a child without the user's kubeconfigs, whose paths this process knows."""
        if type(command) in (list, tuple):
            return type(command)(map(self._replaced, command))
        if not isinstance(command, str | os.PathLike):
            return command
        text = os.fsdecode(command)
        return command if (replaced := self.cover.for_argument(text, is_relative=False)) == text else replaced

    def _updated(self, environment: dict[str, str]) -> dict[str, str]:
        """Return a child's variables with the present ``KUBECONFIG``, if they have crdkit's from before the tests.

        With ``crdkit_autostart``, such a copy names the administrator's kubeconfig, as if the test had chosen that.
        """
        # pytest gives this variable a new value for each test.
        is_from_before = environment.get(_CURRENT_TEST) == self._outer_test != os.environ.get(_CURRENT_TEST)
        if is_from_before and (kubeconfig := outer_kubeconfig(environment)):
            return environment | {"KUBECONFIG": os.environ.get("KUBECONFIG") or kubeconfig}
        return environment


@contextmanager
def _inherited_home(variables: Mapping[str, str]) -> Iterator[None]:
    """Let children inherit a separate home during a ``with`` block, while `os.environ` keeps the real one.

    ``os.system``, multiprocessing and uvloop pass on the environment of the C library, which `os.environ` only writes
    to. If a test sets a ``HOME`` of its own, children get that, and none of the other variables.
    """
    real, putenv = os.environ.get("HOME"), os.putenv

    def export(*, is_separate: bool) -> None:
        for name, separate in variables.items():
            value = os.environ.get(name)
            if is_separate and (value is None or name == "HOME"):
                putenv(name, separate)
            elif value is None:
                os.unsetenv(name)
            else:
                putenv(name, value)

    def put(name: str | bytes, value: str | bytes) -> None:
        is_home = os.fsdecode(name) == "HOME"
        if is_home:
            export(is_separate=os.fsdecode(value) == real)
        if not is_home or os.fsdecode(value) != real:
            putenv(name, value)

    export(is_separate=True)
    try:
        with patch.object(os, "putenv", put):
            yield
    finally:
        export(is_separate=False)


_USES: Final[list[Protection]] = []
"""The one protection of this process, once for each ``with`` block of `protected` that has not ended."""


@contextmanager
def protected(shared_home: Mapping[str, str] | None = None) -> Iterator[Protection]:
    """Protect this process during a ``with`` block. The argument is that of `cover`. Raises `OSError`."""
    protection = _USES[0] if _USES else Protection(shared_home)
    _USES.append(protection)
    try:
        yield protection
    finally:
        _USES.pop()
        if not _USES:
            protection.close()


@contextmanager
def redirect_clients(target: Target) -> Iterator[None]:
    """Make a server the default cluster of this process and its subprocesses, and block other clusters."""
    with protected() as protection, protection.redirect(target):
        yield


def refresh() -> None:
    """Undo what kubectl and Helm have kept from before a reset of the test server, if this process is protected."""
    if _USES:
        _USES[0].cover.refresh()
