"""Writes the fake ``kube-apiserver``, ``etcd`` and ``kubectl`` programs that ``KUBEBUILDER_ASSETS`` points to."""

import hashlib
import os
import platform
import re
import shlex
import shutil
import sys
import tempfile
from collections.abc import Sequence
from importlib import metadata
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.testing.envtest.stand_in import HELP, PARENT_VARIABLE

_VERSIONS: Final = "k8s"
"""The subdirectory in which a suite looks for its version. It is read-only, so that no real server is downloaded."""
_READ_ONLY: Final = 0o555
_GO_ARCHITECTURES: Final = {"x86_64": "amd64", "aarch64": "arm64"}


@record
class Assets:
    """Writes the shell scripts that make envtest start crdkit in place of kube-apiserver and etcd."""

    version: str
    """The Kubernetes version that the suite asks for, such as ``1.34`` or ``1.34.1``, which crdkit may not know."""
    server_options: Sequence[str] = ()
    """Options of ``crdkit serve``, with absolute paths."""

    def write(self, directory: Path) -> None:
        """Write the scripts that stand in for ``kube-apiserver``, ``etcd`` and ``kubectl`` to ``directory``.

        For Java tests that use fabric8, the subdirectory ``k8s/VERSION-OS-ARCH`` gets links to the scripts.
        """
        versioned = directory / _VERSIONS / self._versioned_name()
        versioned.mkdir(parents=True)
        for name, script in self._scripts().items():
            (directory / name).write_bytes(os.fsencode(script))
            (directory / name).chmod(0o755)
            (versioned / name).symlink_to(f"../../{name}")
        (directory / _VERSIONS).chmod(_READ_ONLY)

    def downloaded_versions(self, directory: Path) -> list[str]:
        """Return the versions of kube-apiserver that a suite has downloaded beside the scripts, as root can."""
        return [path.name.partition("-")[0] for path in self._downloads(directory)]

    def _downloads(self, directory: Path) -> list[Path]:
        return sorted(path for path in (directory / _VERSIONS).glob("[0-9]*") if path.name != self._versioned_name())

    def install(self, cache: Path) -> Path:
        """Return a permanent directory for ``KUBEBUILDER_ASSETS``, creating it in ``cache`` on first use.

        Its name depends only on the options and on crdkit's version, since Go's test cache records it. Files that are
        missing or damaged, for example by a cache cleaner, are written again, and downloaded servers are removed.
        """
        identity = repr((self._scripts(), self._versioned_name(), metadata.version("crdkit")))
        directory = cache / hashlib.sha256(identity.encode()).hexdigest()[:16]
        if not self._is_intact(directory):
            versioned = Path(_VERSIONS, self._versioned_name())
            if not (directory / versioned).is_dir():
                (directory / _VERSIONS).mkdir(parents=True, exist_ok=True)
                (directory / _VERSIONS).chmod(0o755)
                (directory / versioned).mkdir(exist_ok=True)
            with tempfile.TemporaryDirectory(dir=cache) as temporary:
                self.write(Path(temporary))
                # Each file appears atomically, since other processes may be installing or running them.
                for name in self._scripts():
                    for path in (Path(name), versioned / name):
                        Path(temporary, path).replace(directory / path)
        for download in self._downloads(directory):
            shutil.rmtree(download)
        (directory / _VERSIONS).chmod(_READ_ONLY)
        return directory

    def _is_intact(self, directory: Path) -> bool:
        return all(
            path.is_file() and os.access(path, os.R_OK | os.X_OK) and path.read_bytes() == os.fsencode(script)
            for name, script in self._scripts().items()
            for path in (directory / name, directory / _VERSIONS / self._versioned_name() / name)
        )

    def _versioned_name(self) -> str:
        version = ".".join([*re.findall(r"[0-9]+", self.version), "0"][:3])
        return f"{version}-{sys.platform}-{_GO_ARCHITECTURES.get(platform.machine(), platform.machine())}"

    def _scripts(self) -> dict[str, str]:
        scripts = {
            "kube-apiserver": _script("crdkit.cli.kube_apiserver", self.version, *self.server_options, "--"),
            "etcd": _script("crdkit.testing.envtest.etcd"),
            "kubectl": _script("crdkit.testing.envtest.kubectl"),
        }
        if kubectl := shutil.which("kubectl"):
            scripts["kubectl"] = f'#!/bin/sh\nexec {shlex.quote(str(Path(kubectl).absolute()))} "$@"\n'
        return scripts


def _script(module: str, *arguments: str) -> str:
    """Return a shell script for envtest that runs ``python -m <module> <arguments> "$@"``.

    To save time, the script handles ``--help`` itself, since envtest calls that before every start.
    """
    return f"""#!/bin/sh
case "$1" in -h | --help)
    echo "{HELP}"
    exit 0
esac
export {PARENT_VARIABLE}="$PPID"
exec {shlex.join((sys.executable, "-P", "-m", module, *arguments))} "$@"
"""


def environment(directory: Path) -> dict[str, str]:
    """Return environment variables, such as KUBEBUILDER_ASSETS, that make Go and Java tests use crdkit.

    ``directory`` holds the scripts that stand in for kube-apiserver and etcd.
    """
    return {
        "KUBEBUILDER_ASSETS": str(directory),
        # kubebuilder's Makefile overwrites KUBEBUILDER_ASSETS, but these take precedence.
        "TEST_ASSET_KUBE_APISERVER": str(directory / "kube-apiserver"),
        "TEST_ASSET_ETCD": str(directory / "etcd"),
        "ENVTEST_USE_ENV": "true",  # setup-envtest downloads nothing
        "USE_EXISTING_CLUSTER": "false",
        "KUBE_API_TEST_DIR": str(directory),
    }
