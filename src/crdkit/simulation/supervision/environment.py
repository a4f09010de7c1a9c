"""The environment variables that point a program's Kubernetes clients at one server."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

_OVERRIDING_VARIABLES: Final = ("KUBERNETES_SERVICE_", "KUBERNETES_MASTER", "HELM_KUBE", "HELM_NAMESPACE")
"""Prefixes of the environment variables that take precedence over a kubeconfig."""
PYTHON_SITE: Final = str(Path(__file__).with_name("python_site"))
"""The directory that makes the official Python clients use ``KUBECONFIG``, if it is on ``PYTHONPATH``."""


def client_environment(kubeconfig: Path, cache: Path, *, patch_python: bool = True) -> dict[str, str]:
    """Return this process's environment, changed so that clients use ``kubeconfig``.

    kubectl keeps its discovery cache in ``cache``, so that it does not remember the CRDs of another server. With
    ``patch_python``, the official Python clients' ``load_incluster_config()`` uses the kubeconfig too.
    """
    variables = {name: value for name, value in os.environ.items() if not name.startswith(_OVERRIDING_VARIABLES)}
    search_path = [variables["PYTHONPATH"]] if variables.get("PYTHONPATH") else []
    if patch_python and PYTHON_SITE not in "".join(search_path):
        variables["PYTHONPATH"] = os.pathsep.join([PYTHON_SITE, *search_path])
    return variables | {"KUBECONFIG": str(kubeconfig), "KUBECACHEDIR": str(cache)}


def isolated_environment(kubeconfig: str, home: Path, *, patch_python: bool = True) -> dict[str, str]:
    """Return an environment in which every default way to find a cluster leads to ``kubeconfig``.

    Some programs read ``~/.kube/config`` whatever ``KUBECONFIG`` says. So ``home`` is made a copy of the user's home
    directory, by symbolic links, apart from that file.
    """
    (home / ".kube").mkdir(parents=True)
    (home / ".kube" / "config").symlink_to(kubeconfig)
    for entry in Path.home().glob("*"):
        if entry.name != ".kube":
            (home / entry.name).symlink_to(entry)
    environment = client_environment(Path(kubeconfig), home / ".kube" / "cache", patch_python=patch_python)
    return environment | {"HOME": str(home), "PYTHONUNBUFFERED": "1"}
