"""Hides the user's own clusters from the process that runs the tests, and from every program that they start."""

import os
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import wraps
from typing import Any, Final
from unittest.mock import patch

from crdkit.isolation.python_site import sitecustomize
from crdkit.simulation.supervision import user_clusters
from crdkit.testing import connection_guard

_POD_HOOK: Final = sitecustomize.ImportHook(sitecustomize.POD_PATCHES)
_CURRENT_TEST: Final = "PYTEST_CURRENT_TEST"


class Protection:
    """A `Cover`, with what only the process of the tests can add: it checks connections, and children's variables."""

    def __init__(self) -> None:
        self._cover = user_clusters.Cover()
        self._outer_test = os.environ.get(_CURRENT_TEST)
        addresses = connection_guard.configured_clusters(self._cover.kubeconfigs)
        addresses.add(connection_guard.address_of(user_clusters.DEAD_END))
        self._outer_addresses: set[connection_guard.Endpoint] = set()
        if outer := self._cover.outer_kubeconfig:
            self._outer_addresses = connection_guard.configured_clusters([outer])
        self._guard = connection_guard.Guard(addresses | (connection_guard.own_cluster() - self._outer_addresses))
        _POD_HOOK.install()
        with ExitStack() as stack:
            stack.enter_context(self._cover)
            stack.enter_context(patch.object(subprocess.Popen, "__init__", self._protecting(subprocess.Popen.__init__)))
            if self._cover.is_hiding:
                stack.enter_context(self._guard.installed())
            self._cleanup = stack.pop_all()

    def close(self) -> None:
        """End the protection."""
        self._cleanup.close()

    def refresh(self) -> None:
        """Call `Cover.refresh`."""
        self._cover.refresh()

    @contextmanager
    def leading_to(self, url: str, kubeconfig: str) -> Iterator[None]:
        """Make a test server the default cluster during a ``with`` block, and block the one that was."""
        others = set(self._outer_addresses)
        chosen = os.environ.get("KUBECONFIG")
        if chosen and chosen != os.environ.get(user_clusters.TEST_KUBECONFIG_VARIABLE):  # The suite has set it.
            others |= connection_guard.configured_clusters(chosen.split(os.pathsep))
        with (
            self._guard.allowing_only(connection_guard.address_of(url), others if self._cover.is_hiding else set()),
            self._cover.leading_to(kubeconfig),
            user_clusters.changed_environment(user_clusters.python_site_variables()),
        ):
            yield

    def _protecting(self, constructor: Any) -> Any:
        @wraps(constructor)
        def construct(process: Any, *args: Any, **kwargs: Any) -> None:
            environment = kwargs.get("env")
            if environment is None and not os.environ.get("KUBECONFIG"):  # A test has cleared the variables.
                environment = os.environ
            if environment is not None:
                given = {os.fsdecode(name): os.fsdecode(value) for name, value in environment.items()}
                if (protected := self._cover.for_child(self._updated(given))) != given:
                    kwargs["env"] = protected
            constructor(process, *args, **kwargs)

        return construct

    def _updated(self, environment: dict[str, str]) -> dict[str, str]:
        """Return a child's variables with the present ``KUBECONFIG``, if they have crdkit's from before the tests.

        With ``crdkit_autostart``, such a copy names the administrator's kubeconfig, as if the test had chosen that.
        """
        # pytest gives this variable a new value for each test.
        is_from_before = environment.get(_CURRENT_TEST) == self._outer_test != os.environ.get(_CURRENT_TEST)
        kubeconfig = environment.get(user_clusters.TEST_KUBECONFIG_VARIABLE)
        if is_from_before and kubeconfig and kubeconfig == environment.get("KUBECONFIG"):
            return environment | {"KUBECONFIG": os.environ.get("KUBECONFIG") or kubeconfig}
        return environment


_USES: Final[list[Protection]] = []
"""The one protection of this process, once for each ``with`` block of `protected` that has not ended."""


@contextmanager
def protected() -> Iterator[Protection]:
    """Protect this process during a ``with`` block. Raises `OSError` if temporary files cannot be written."""
    protection = _USES[0] if _USES else Protection()
    _USES.append(protection)
    try:
        yield protection
    finally:
        _USES.pop()
        if not _USES:
            protection.close()


def refresh() -> None:
    """Undo what kubectl and Helm have kept from before a reset of the test server, if this process is protected."""
    if _USES:
        _USES[0].refresh()
