"""Points the Kubernetes clients of this process at a test server, and undoes that afterwards.

Setting ``KUBECONFIG`` is not enough: libraries read it on import, and cache clients and configurations. Private
attributes are used only where a library offers nothing else. If one of them goes, the library keeps its own choice of
a cluster, and `protected` still blocks the user's clusters.
"""

from __future__ import annotations

import logging
import os
import sys
import traceback
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, SupportsIndex

from crdkit.isolation.python_site.sitecustomize import OFFICIAL_CLIENTS, ImportHook
from crdkit.simulation.supervision import user_clusters
from crdkit.testing import connection_guard
from crdkit.testing.protection import protected

if TYPE_CHECKING:
    from crdkit.apiserver.run import Address

logger = logging.getLogger(__name__)

_UNCONFIGURED_HOSTS: Final = ("", "http://localhost")  # This depends on the library's version.
_LOADED_ON_IMPORT: Final[set[Any]] = set()
"""The ``Configuration`` classes for which a module has loaded a default. It will not do so again for the next test."""
_ACTIVE: Final[list[Address]] = []
"""The argument of each block of `redirect_clients` that has not ended."""


@contextmanager
def redirect_clients(address: Address, ca_file: Path) -> Iterator[None]:
    """Make ``address`` the default cluster of this process and its subprocesses, and block other clusters."""
    _HOOK.install()
    with ExitStack() as stack:
        protection = stack.enter_context(protected())
        for package in OFFICIAL_CLIENTS:
            _redirect_official_client(stack, package, address, ca_file)
        # kr8s has no public way to clear its cache of clients.
        stack.enter_context(_replace("kr8s.asyncio:Api", "_instances", {}, initial={}))
        stack.callback(_refresh_kopf_login)
        stack.enter_context(protection.leading_to(address.url, str(address.kubeconfig)))
        _refresh_kopf_login()
        _ACTIVE.append(address)
        stack.callback(_ACTIVE.remove, address)
        yield


class Choice:
    """The kubeconfig that a fixture has set for clients, and the default configurations that it has loaded."""

    def __init__(self, *, is_from_run_time: bool) -> None:
        self.is_from_run_time = is_from_run_time
        """Whether the fixture was requested through ``getfixturevalue``."""
        self._search_path = ""
        self._is_redirection = False
        """Whether the kubeconfig was given to `redirect_clients`, and not only put in ``KUBECONFIG``."""
        self._servers: set[connection_guard.Endpoint] = set()
        self._configurations: dict[Any, Any] = {}
        self._repetitions: list[ExitStack] = []

    @contextmanager
    def recording(self) -> Iterator[None]:
        """Note what a ``with`` block changes, and has not undone at its end."""
        earlier, depth, before = os.environ.get("KUBECONFIG"), len(_ACTIVE), _default_configurations()
        yield
        if (search_path := os.environ.get("KUBECONFIG")) and (search_path != earlier or len(_ACTIVE) > depth):
            self._search_path = search_path
            self._is_redirection = search_path == os.environ.get(user_clusters.TEST_KUBECONFIG_VARIABLE)
            self._servers = connection_guard.configured_clusters(search_path.split(os.pathsep))
        after = _default_configurations()
        self._configurations = {key: value for key, value in after.items() if value is not before.get(key)}

    @contextmanager
    def repeated(self, url: str, redirect: Callable[[str], AbstractContextManager[None]]) -> Iterator[None]:
        """Make the same changes for a ``with`` block, as far as they are for the server at an address."""
        with ExitStack() as stack:
            if connection_guard.address_of(url) in self._servers:
                variable = user_clusters.changed_environment({"KUBECONFIG": self._search_path})
                stack.enter_context(redirect(self._search_path) if self._is_redirection else variable)
            for configuration_class, configuration in self._configurations.items():
                if configuration.host == url:
                    configuration_class.set_default(configuration)
            self._repetitions.append(stack)
            stack.callback(self._repetitions.remove, stack)
            yield

    def end(self) -> None:
        """End the blocks of `repeated` early. Ending a redirection also undoes what has been loaded during it."""
        while self._repetitions:
            self._repetitions[-1].close()


def _default_configurations() -> dict[Any, Any]:
    """Return the default ``Configuration`` of each official client that has loaded one, by its class."""
    defaults = {}
    for package in OFFICIAL_CLIENTS:
        configuration_class = _imported(f"{package}.client:Configuration")
        default = getattr(configuration_class, "_default", None)
        if default and default.host not in _UNCONFIGURED_HOSTS:
            defaults[configuration_class] = default
    return defaults


class _DefaultLocation(str):
    """The default kubeconfig of an official client. It follows ``KUBECONFIG``, if a test sets that to choose a user."""

    __slots__ = ()

    def split(self, sep: str | None = None, maxsplit: SupportsIndex = -1) -> list[str]:
        """Return the paths of the kubeconfigs."""
        return str(os.environ.get("KUBECONFIG") or self).split(sep, maxsplit)


def _redirect_official_client(stack: ExitStack, package: str, address: Address, ca_file: Path) -> None:
    location = _DefaultLocation(address.kubeconfig)
    initial = os.environ.get("KUBECONFIG", "~/.kube/config")
    for module in (f"{package}.config", f"{package}.config.kube_config"):
        stack.enter_context(_replace(module, "KUBE_CONFIG_DEFAULT_LOCATION", location, initial=initial))
    # A program that has loaded no configuration must fail, as it would in a pod.
    configuration = None
    configuration_class = _imported(f"{package}.client:Configuration")
    if configuration_class in _LOADED_ON_IMPORT or configuration_class in _default_configurations():
        # The name of the key depends on the library's version.
        keys = dict.fromkeys(("authorization", "BearerToken"), f"Bearer {address.token}")
        configuration = configuration_class(host=address.url, api_key=keys)
        configuration.ssl_ca_cert = str(ca_file)
        configuration.proxy = None
    # The public get_default() creates an object if there is none, so it cannot save the present state.
    stack.enter_context(_replace(f"{package}.client:Configuration", "_default", configuration, initial=None))
    stack.enter_context(_replace(f"{package}.client:ApiClient", "_default", None, initial=None))


def _note_loading_on_import(module: Any) -> None:
    original = module.Configuration.set_default.__func__

    def set_default(cls: Any, default: Any) -> None:
        if any(frame.f_code.co_filename.startswith("<frozen importlib") for frame, _ in traceback.walk_stack(None)):
            _LOADED_ON_IMPORT.add(cls)
        original(cls, default)

    module.Configuration.set_default = classmethod(set_default)


def _follow_variable(module: Any) -> None:
    module.KUBE_CONFIG_DEFAULT_LOCATION = _DefaultLocation(module.KUBE_CONFIG_DEFAULT_LOCATION)


_HOOK: Final = ImportHook(
    {f"{package}.client.configuration": _note_loading_on_import for package in OFFICIAL_CLIENTS}
    | {f"{package}.config.kube_config": _follow_variable for package in OFFICIAL_CLIENTS}
)


def _refresh_kopf_login() -> None:
    """Make the kopf operator framework, if it is imported, choose again how to authenticate.

    It chooses on import, which may be before the test server's kubeconfig existed.
    """
    kopf = _imported("kopf")
    if kopf is None:
        return
    registry = kopf.get_default_registry()
    try:  # kopf has no public way to list or remove handlers.
        handlers = registry._activities._handlers  # noqa: SLF001
        defaults = type(registry)()._activities._handlers  # noqa: SLF001
        custom = [handler for handler in handlers if not handler._fallback]  # noqa: SLF001
    except AttributeError as error:
        logger.warning("cannot make this version of kopf log in again (%s); try --crdkit-autostart", error)
        return
    handlers[:] = defaults + custom


@contextmanager
def _replace(place: str, attribute: str, value: object, *, initial: object) -> Iterator[None]:
    """Patch an attribute of a module or class during a ``with`` block, if it is imported and has that attribute.

    ``place`` has the form ``module`` or ``module:Class``. If the module is first imported inside the block, there is
    no old value to restore, so the attribute is set to ``initial`` on exit.
    """
    if hasattr(target := _imported(place), attribute):
        initial = getattr(target, attribute)
        setattr(target, attribute, value)
    try:
        yield
    finally:
        if hasattr(target := _imported(place), attribute):
            setattr(target, attribute, initial)


def _imported(name: str) -> Any:
    module, _, member = name.partition(":")
    return getattr(sys.modules.get(module), member, None) if member else sys.modules.get(module)
