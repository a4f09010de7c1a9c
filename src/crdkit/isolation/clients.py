"""Points the Kubernetes clients of this process at a test server, and undoes that afterwards.

Setting ``KUBECONFIG`` is not enough: libraries read it on import, and cache clients and configurations. Private
attributes are used only where a library offers nothing else. If one of them goes, the library keeps its own choice of
a cluster, and the guard still blocks the user's clusters.
"""

import logging
import os
import sys
import traceback
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import wraps
from pathlib import Path
from typing import Any, Final, NamedTuple, SupportsIndex

from crdkit.isolation.python_site.sitecustomize import OFFICIAL_CLIENTS, ImportHook

logger = logging.getLogger(__name__)

_UNCONFIGURED_HOSTS: Final = ("", "http://localhost")  # This depends on the library's version.
_LOADED_ON_IMPORT: Final[set[Any]] = set()
"""The ``Configuration`` classes for which a module has loaded a default. It will not do so again for the next test."""


class Target(NamedTuple):
    """A test server, and one of its users."""

    url: str
    token: str
    kubeconfig: str
    ca_file: Path | None


_ACTIVE: Final[list[Target]] = []
"""The argument of each block of `pointed_at` that has not ended."""


@contextmanager
def pointed_at(target: Target) -> Iterator[None]:
    """Replace what the clients have cached during a ``with`` block. Enter it before changing ``KUBECONFIG``."""
    _HOOK.install()
    with ExitStack() as stack:
        for package in OFFICIAL_CLIENTS:
            _redirect_official_client(stack, package, target)
        # kr8s has no public way to clear its cache of clients.
        stack.enter_context(_replace("kr8s.asyncio:Api", "_instances", {}, initial={}))
        _ACTIVE.append(target)
        stack.callback(_ACTIVE.remove, target)
        yield


def loaded_configurations() -> dict[Any, Any]:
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


def _redirect_official_client(stack: ExitStack, package: str, target: Target) -> None:
    location = _DefaultLocation(target.kubeconfig)
    initial = os.environ.get("KUBECONFIG", "~/.kube/config")
    for module in (f"{package}.config", f"{package}.config.kube_config"):
        stack.enter_context(_replace(module, "KUBE_CONFIG_DEFAULT_LOCATION", location, initial=initial))
    # A program that has loaded no configuration must fail, as it would in a pod.
    configuration = None
    configuration_class = _imported(f"{package}.client:Configuration")
    if configuration_class in _LOADED_ON_IMPORT or configuration_class in loaded_configurations():
        # The name of the key depends on the library's version.
        keys = dict.fromkeys(("authorization", "BearerToken"), f"Bearer {target.token}")
        configuration = configuration_class(host=target.url, api_key=keys)
        configuration.ssl_ca_cert = target.ca_file and str(target.ca_file)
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


def _explain_missing_configuration(module: Any) -> None:
    original = module.RESTClientObject.request

    @wraps(original)
    def request(client: Any, method: str, url: str, *args: Any, **kwargs: Any) -> Any:
        if _ACTIVE and url.startswith(tuple(f"{host}/" for host in _UNCONFIGURED_HOSTS)):
            raise RuntimeError(
                "this Kubernetes client has no configuration: call load_kube_config() or load_incluster_config() "
                "before creating it, in the test or in one of its fixtures"
            )
        return original(client, method, url, *args, **kwargs)

    module.RESTClientObject.request = request


_HOOK: Final = ImportHook(
    {f"{package}.client.configuration": _note_loading_on_import for package in OFFICIAL_CLIENTS}
    | {f"{package}.client.rest": _explain_missing_configuration for package in OFFICIAL_CLIENTS}
    | {f"{package}.config.kube_config": _follow_variable for package in OFFICIAL_CLIENTS}
)


def refresh_kopf_login() -> None:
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
