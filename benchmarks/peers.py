"""Finds the programs that crdkit is compared with. Each is optional."""

import re
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Final, NamedTuple

from scripts.control_plane.programs import program

_OLDEST_ETCD: Final = (3, 5, 13)
"""With an older one, kube-apiserver reads consistent lists from etcd instead of its cache, which flatters crdkit."""


class RealServer(NamedTuple):
    """kube-apiserver and its etcd. Without a ``release``, Kubernetes' programs are those on the PATH."""

    release: str | None
    version: str
    etcd: Path


@dataclass(frozen=True)
class Peers:
    """The peers that this machine has."""

    server: RealServer | None = None
    kubeconform: Path | None = None

    @property
    def server_label(self) -> str:
        """The names and versions of the real server's programs."""
        if not self.server:
            return "no real server"
        return f"kube-apiserver {self.server.version} with etcd {_version(self.server.etcd)}"

    def describe(self) -> str:
        """Return a phrase that names the peers."""
        return f"{self.server_label}, {'kubeconform' if self.kubeconform else 'no kubeconform'}"


def find(release: str | None, etcd: Path | None, kubeconform: Path | None) -> Peers:
    """Return the given peers, and look for the others on the PATH."""
    return Peers(_real_server(release, etcd), kubeconform.absolute() if kubeconform else _on_path("kubeconform"))


def _real_server(release: str | None, etcd: Path | None) -> RealServer | None:
    apiserver = program(release, "kube-apiserver") if release else _on_path("kube-apiserver")
    etcd = etcd or (program(release, "etcd") if release else _on_path("etcd"))
    if not (apiserver and etcd):
        print("There is no real server: kube-apiserver or etcd is not on the PATH.", file=sys.stderr)
        return None
    if tuple(map(int, _version(etcd).split("."))) < _OLDEST_ETCD:
        oldest = ".".join(map(str, _OLDEST_ETCD))
        print(f"There is no real server: {etcd} is older than {oldest}. Pass --etcd or --release.", file=sys.stderr)
        return None
    return RealServer(release, release or _version(apiserver), etcd.absolute())


def _on_path(name: str) -> Path | None:
    found = shutil.which(name)
    return Path(found).absolute() if found else None


def _version(path: Path) -> str:
    output = subprocess.check_output([path, "--version"], text=True)  # noqa: S603
    version: str = re.findall(r"\d+\.\d+\.\d+", output)[0]
    return version
