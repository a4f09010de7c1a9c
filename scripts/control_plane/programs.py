"""Provides the programs of a release's control plane and tests, from the cache or conda-forge, or builds them."""

import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Final

from scripts.control_plane import modules

_KUBERNETES_PROGRAMS: Final = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
PACKAGES: Final = {
    **{name: f"k8s.io/kubernetes/cmd/{name}" for name in _KUBERNETES_PROGRAMS},
    "etcd": "go.etcd.io/etcd/server/v3",
}
"""The Go package of each program. etcd has the version that the release depends on."""
_TEST_PACKAGES: Final = {
    "agnhost": "k8s.io/kubernetes/test/images/agnhost",
    "e2e.test": "k8s.io/kubernetes/test/e2e",
    "kubectl": "k8s.io/kubernetes/cmd/kubectl",
}
"""The Go package of each program of the end-to-end suite."""


def program(release: str | None, name: str) -> Path:
    """Return a program of a patch release such as ``1.37.2``. Without a release, return the one on the PATH.

    The first call for a release can take twenty minutes. Exits with a message if the program cannot be provided.
    """
    if release is None:
        found = shutil.which(name)
        if not found:
            sys.exit(f"{name} is not on the PATH; make tools installs it into .tools/bin")
        return Path(found).absolute()
    path = modules.CACHE / release / "bin" / name
    if not path.exists() and name in _KUBERNETES_PROGRAMS:
        _install_if_packaged(release, path.parent)
    if not path.exists():
        modules.build(release, [(PACKAGES | _TEST_PACKAGES)[name]], path)
    return path


def _install_if_packaged(release: str, directory: Path) -> None:
    """Install Kubernetes' programs into a directory, if micromamba is there and conda-forge has the release."""
    if not shutil.which("micromamba"):
        return
    modules.report(f"Looking for Kubernetes {release} on conda-forge")
    modules.CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=modules.CACHE) as temporary:
        prefix = Path(temporary, "environment")
        options = ["--yes", f"--prefix={prefix}", "--override-channels", "--channel=conda-forge"]
        command = ["micromamba", "create", *options, f"kubernetes-server=={release}"]
        if subprocess.run(command, capture_output=True, check=False).returncode:
            modules.report("  It could not be installed from there.")
            return
        directory.mkdir(parents=True, exist_ok=True)
        for name in _KUBERNETES_PROGRAMS:
            (prefix / "bin" / name).replace(directory / name)
