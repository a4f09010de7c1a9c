"""Makes ``load_incluster_config()`` of the official Python clients use the crdkit server that ``KUBECONFIG`` names.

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
    from typing import Any

MODULES = tuple(f"{name}.config.incluster_config" for name in ("kubernetes", "kubernetes.aio", "kubernetes_asyncio"))


def write_service_account(kubeconfig: str) -> tuple[str, dict[str, str]] | None:
    """Write the files that a pod would have, beside a kubeconfig. Return their directory and the pod's variables.

    Returns None unless crdkit wrote the kubeconfig, for a server with TLS.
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
    directory = tempfile.mkdtemp(prefix="serviceaccount-", dir=os.path.dirname(kubeconfig))
    for name, content in files.items():
        Path(directory, name).write_bytes(content)
    url = urlsplit(cluster["cluster"]["server"])
    return directory, {"KUBERNETES_SERVICE_HOST": url.hostname, "KUBERNETES_SERVICE_PORT": str(url.port)}


def redirected(constructor: Any) -> Any:
    """Return a version of ``InClusterConfigLoader.__init__`` that takes its credentials from ``KUBECONFIG``."""

    def wrapper(*args: Any, **kwargs: Any) -> None:
        import inspect

        call = inspect.signature(constructor).bind(*args, **kwargs)
        if account := write_service_account(os.environ.get("KUBECONFIG", "")):
            directory, environment = account
            call.arguments["token_filename"] = os.path.join(directory, "token")
            call.arguments["cert_filename"] = os.path.join(directory, "ca.crt")
            call.arguments["environ"] = environment
        constructor(*call.args, **call.kwargs)

    wrapper.__wrapped__ = constructor  # type: ignore[attr-defined]  # so that it can be wrapped again
    return wrapper


class ImportHook:
    """An entry for `sys.meta_path` that patches each of `MODULES` when it is imported."""

    def find_spec(self, name: str, path: Any, target: Any = None) -> ModuleSpec | None:
        """Find one of `MODULES` as usual, and make its loader patch it."""
        spec: Any = PathFinder.find_spec(name, path) if name in MODULES else None
        if spec is None:
            return None
        execute = spec.loader.exec_module

        def execute_and_patch(module: Any) -> None:
            execute(module)
            module.InClusterConfigLoader.__init__ = redirected(module.InClusterConfigLoader.__init__)

        spec.loader.exec_module = execute_and_patch
        return spec  # type: ignore[no-any-return]


def _run_hidden_module() -> None:
    """Run the ``sitecustomize`` module that Python would have found without this one."""
    later = sys.path[sys.path.index(os.path.dirname(__file__)) + 1 :]
    if (spec := PathFinder.find_spec(__name__, later)) and spec.loader:
        from importlib.util import module_from_spec

        sys.modules[__name__] = module_from_spec(spec)
        spec.loader.exec_module(sys.modules[__name__])


if __name__ == "sitecustomize":
    sys.meta_path.insert(0, ImportHook())
    _run_hidden_module()
