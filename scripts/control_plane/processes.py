"""Runs a disposable control plane on free ports of the loopback interface."""

import json
import subprocess
from collections.abc import Collection, Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager, suppress
from pathlib import Path
from typing import Final

from scripts.control_plane.programs import program
from scripts.support import ROOT, etcd
from scripts.support.client import Client
from scripts.support.waiting import wait_until

TOKENS: Final = ROOT / "tests/compat/tokens.csv"
ADMIN_TOKEN: Final = "admintoken"
_START_SECONDS: Final = 180


class ControlPlane:
    """The real programs of a patch release on a running etcd. Without a release, they are those on the PATH.

    ``directory`` has the log of each program, and ``kubeconfig`` is that of an administrator.
    """

    def __init__(self, release: str | None, store: etcd.Etcd) -> None:
        self._release = release
        self._store = store
        self._gates: list[str] = []
        self._processes: dict[str, subprocess.Popen[bytes]] = {}
        (self._port,) = etcd.free_ports(1)
        self._key = store.directory / "sa.key"
        self.url = f"https://127.0.0.1:{self._port}"
        self.directory = store.directory
        self.kubeconfig = store.directory / "admin.kubeconfig"

    @property
    def pids(self) -> list[int]:
        """The process IDs of all programs, including etcd."""
        return [self._store.pid, *(process.pid for process in self._processes.values())]

    def start_apiserver(
        self, *flags: str, without: Collection[str] = (), path: Path | None = None, env: Mapping[str, str] | None = None
    ) -> None:
        """Start kube-apiserver with further flags, and wait until it is ready. All programs get its feature gates.

        ``without`` names default flags to leave out, and ``path`` is another program to run. Raises `RuntimeError` if
        the server exits.
        """
        self._gates = [flag for flag in flags if flag.startswith("--feature-gates=")]
        subprocess.run(["openssl", "genrsa", "-out", self._key, "2048"], check=True, capture_output=True)
        self._write_kubeconfig()
        defaults = {
            "--etcd-servers": self._store.endpoint,
            "--cert-dir": self.directory,
            "--secure-port": self._port,
            "--bind-address": "127.0.0.1",
            "--advertise-address": "127.0.0.1",
            "--endpoint-reconciler-type": "none",
            "--token-auth-file": TOKENS,
            "--authorization-mode": "RBAC",
            "--service-cluster-ip-range": "10.0.0.0/16",
            "--service-account-key-file": self._key,
            "--service-account-signing-key-file": self._key,
            "--service-account-issuer": "https://kubernetes.default.svc",
            "--allow-privileged": "true",
            "--disable-admission-plugins": "ServiceAccount",
        }
        kept = [f"{name}={value}" for name, value in defaults.items() if name not in without]
        self._start("kube-apiserver", *kept, *flags, path=path, env=env)
        wait_until(lambda: self._exists("/readyz"), seconds=_START_SECONDS)

    def start_controller_manager(self, *flags: str) -> None:
        """Start kube-controller-manager with further flags."""
        keys = (f"--root-ca-file={self.directory / 'apiserver.crt'}", f"--service-account-private-key-file={self._key}")
        self._start_client("kube-controller-manager", *keys, "--pvclaimbinder-sync-period=2s", *flags)

    def start_scheduler(self) -> None:
        """Start kube-scheduler."""
        self._start_client("kube-scheduler")

    def check(self) -> None:
        """Raise `RuntimeError` with the end of its log if a program has exited."""
        self._store.check()
        for name, process in self._processes.items():
            if process.poll() is not None:
                raise RuntimeError(f"{name} has exited:\n{(self.directory / f'{name}.log').read_text()[-2000:]}")

    def close(self) -> None:
        """Stop the programs, except etcd."""
        for process in self._processes.values():
            process.kill()
            process.wait()

    def _start_client(self, name: str, *flags: str) -> None:
        """Start a program, and wait for the Lease that it takes before it begins to work."""
        rates = ("--kube-api-qps=500", "--kube-api-burst=1000")  # They change how soon a state settles, not to what.
        lease = ("--leader-elect-lease-duration=10m", "--leader-elect-renew-deadline=9m")  # For a busy machine.
        self._start(name, f"--kubeconfig={self.kubeconfig}", "--secure-port=0", *rates, *lease, *self._gates, *flags)
        path = f"/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{name}"
        wait_until(lambda: self._exists(path), seconds=_START_SECONDS)

    def _start(self, name: str, *flags: str, path: Path | None = None, env: Mapping[str, str] | None = None) -> None:
        command = [path or program(self._release, name), *flags]
        with (self.directory / f"{name}.log").open("w") as log:
            self._processes[name] = subprocess.Popen(command, stdout=log, stderr=log, env=env)

    def _exists(self, path: str) -> bool:
        self.check()
        with suppress(OSError), closing(Client(self.url, ADMIN_TOKEN)) as client:  # It may not listen yet.
            return client.request("GET", path).status == 200
        return False

    def _write_kubeconfig(self) -> None:
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "real",
            "clusters": [{"name": "real", "cluster": {"server": self.url, "insecure-skip-tls-verify": True}}],
            "users": [{"name": "admin", "user": {"token": ADMIN_TOKEN}}],
            "contexts": [{"name": "real", "context": {"cluster": "real", "user": "admin"}}],
        }
        self.kubeconfig.write_text(json.dumps(config))


@contextmanager
def control_plane(release: str | None, *flags: str, store: etcd.Etcd | None = None) -> Iterator[ControlPlane]:
    """Run a release's kube-apiserver with further flags, on ``store`` or else on a new etcd."""
    program(release, "kube-apiserver")  # Nothing needs to run while it is being built.
    with ExitStack() as stack:
        if store is None:
            store = stack.enter_context(etcd.running(program(release, "etcd")))
        plane = stack.enter_context(closing(ControlPlane(release, store)))
        plane.start_apiserver(*flags)
        yield plane
