"""Makes the Python clients use the crdkit server that ``KUBECONFIG`` names, where they would use a pod's files.

Python imports this module at start-up in the programs that crdkit runs. They may use another interpreter, so it
needs only the standard library, and imports most of it late.
"""

from __future__ import annotations

# ruff: noqa: PLC0415, PTH118, PTH120 (start-up must stay fast)
import os
import sys
from importlib.machinery import ModuleSpec, PathFinder

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping
    from typing import Any

OFFICIAL_CLIENTS = ("kubernetes", "kubernetes.aio", "kubernetes_asyncio")


def write_service_account(kubeconfig: str, loaded: Any = None) -> tuple[str, dict[str, str]] | None:
    """Write the files that a pod would have, beside a kubeconfig. Return their directory and the pod's variables.

    Returns None unless crdkit wrote the kubeconfig, for a server with TLS. If that is the administrator's, and the
    official client has ``loaded`` a ``Configuration`` for the same server, the files have the token of that instead.
    """
    import base64
    import json
    import tempfile
    from pathlib import Path
    from urllib.parse import urlsplit

    try:
        config = json.loads(Path(kubeconfig).read_bytes())
        (cluster, *_), (user, *_), (context, *_) = config["clusters"], config["users"], config["contexts"]
        files = {
            "ca.crt": base64.b64decode(cluster["cluster"]["certificate-authority-data"]),
            "token": user["user"]["token"].encode(),
            "namespace": context["context"].get("namespace", "default").encode(),
        }
    except (OSError, ValueError, LookupError, TypeError):
        return None
    if cluster["name"] != "crdkit":
        return None
    is_service_account = files["token"].count(b".") == 2  # a JSON Web Token
    if loaded and loaded.host == cluster["cluster"]["server"] and not is_service_account:
        header = loaded.api_key.get("BearerToken") or loaded.api_key.get("authorization")
        files["token"] = header.split()[-1].encode() if header else files["token"]
    directory = tempfile.mkdtemp(prefix="serviceaccount-", dir=os.path.dirname(kubeconfig))
    for name, content in files.items():
        Path(directory, name).write_bytes(content)
    url = urlsplit(cluster["cluster"]["server"])
    return directory, {"KUBERNETES_SERVICE_HOST": url.hostname, "KUBERNETES_SERVICE_PORT": str(url.port)}


def _is_under_test() -> bool:
    """Return whether crdkit has chosen this process's cluster. The patches below have no effect otherwise."""
    return "CRDKIT_KUBECONFIG" in os.environ


def _redirect_in_cluster_loader(module: Any) -> None:
    """Make ``load_incluster_config()`` of an official client take its credentials from ``KUBECONFIG``."""
    constructor = module.InClusterConfigLoader.__init__

    def construct(*args: Any, **kwargs: Any) -> None:
        import inspect

        call = inspect.signature(constructor).bind(*args, **kwargs)
        kubeconfig = os.environ.get("KUBECONFIG", "")
        if _is_under_test() and (account := write_service_account(kubeconfig, module.Configuration.get_default_copy())):
            directory, environment = account
            call.arguments["token_filename"] = os.path.join(directory, "token")
            call.arguments["cert_filename"] = os.path.join(directory, "ca.crt")
            call.arguments["environ"] = environment
        constructor(*call.args, **call.kwargs)

    construct.__wrapped__ = constructor  # type: ignore[attr-defined]  # so that it can be wrapped again
    module.InClusterConfigLoader.__init__ = construct


def _hide_pod_from_lightkube(module: Any) -> None:
    original = module.KubeConfig.from_service_account.__func__

    def from_service_account(cls: Any, service_account: Any = module.SERVICE_ACCOUNT) -> Any:
        if _is_under_test() and service_account == module.SERVICE_ACCOUNT:
            raise module.exceptions.ConfigError("crdkit hides the pod's credentials during a test: use KUBECONFIG")
        return original(cls, service_account)

    module.KubeConfig.from_service_account = classmethod(from_service_account)


def _hide_pod_from_kopf(module: Any) -> None:
    """Keep kopf from sending the pod's token to kubernetes.default.svc, for which it needs no variable."""
    original = module.login_with_service_account

    def login_with_service_account(**kwargs: Any) -> Any:
        return None if _is_under_test() else original(**kwargs)

    module.login_with_service_account = login_with_service_account


POD_PATCHES: Mapping[str, Callable[[Any], None]] = {
    **{f"{package}.config.incluster_config": _redirect_in_cluster_loader for package in OFFICIAL_CLIENTS},
    "lightkube.config.kubeconfig": _hide_pod_from_lightkube,
    "kopf._core.intents.piggybacking": _hide_pod_from_kopf,
}


class ImportHook:
    """Calls a function on each of some modules, whether that is imported already or later."""

    def __init__(self, patches: Mapping[str, Callable[[Any], None]]) -> None:
        self._patches = patches
        self._is_installed = False

    def install(self) -> None:
        """Begin to patch, for the rest of the process. Calling this again does nothing."""
        if self._is_installed:
            return
        self._is_installed = True
        sys.meta_path.insert(0, self)
        for name in self._patches.keys() & sys.modules.keys():
            self._patch(name, sys.modules[name])

    def find_spec(self, name: str, path: Any, target: Any = None) -> ModuleSpec | None:
        """Find one of the modules as usual, and make its loader patch it."""
        spec: Any = PathFinder.find_spec(name, path) if name in self._patches else None
        if spec is None:
            return None
        execute = spec.loader.exec_module

        def execute_and_patch(module: Any) -> None:
            execute(module)
            self._patch(name, module)

        spec.loader.exec_module = execute_and_patch
        return spec  # type: ignore[no-any-return]

    def _patch(self, name: str, module: Any) -> None:
        try:
            self._patches[name](module)
        except AttributeError as error:
            import logging

            logging.getLogger("crdkit").warning("cannot point this version of %s at the test server: %s", name, error)


def _run_hidden_module() -> None:
    """Run the ``sitecustomize`` module that Python would have found without this one."""
    later = sys.path[sys.path.index(os.path.dirname(__file__)) + 1 :]
    if (spec := PathFinder.find_spec(__name__, later)) and spec.loader:
        from importlib.util import module_from_spec

        sys.modules[__name__] = module_from_spec(spec)
        spec.loader.exec_module(sys.modules[__name__])


if __name__ == "sitecustomize":
    ImportHook(POD_PATCHES).install()
    _run_hidden_module()
