"""A machine whose every default way to find a cluster leads to a server that only counts its visitors."""

import json
import os
import shlex
import socketserver
import subprocess
import sys
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from enum import StrEnum
from pathlib import Path

from crdkit.isolation.plan import SERVICE_ACCOUNT

USER = 1000


class Rights(StrEnum):
    """What crdkit may do on the machine."""

    ROOT = "root"
    USER = "user"
    """An ordinary user, who can mount only in a user namespace."""
    NO_MOUNTS = "no-mounts"
    """An ordinary user without user namespaces, as in a container."""


class Decoy(socketserver.ThreadingTCPServer):
    """Stands for the user's cluster. ``visits`` has the first bytes of each request."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Visit)
        self.visits: list[bytes] = []
        self.port = self.server_address[1]
        self.url = f"http://127.0.0.1:{self.port}"

    def write_kubeconfig(self, path: Path) -> Path:
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "real", "cluster": {"server": self.url}}],
            "users": [{"name": "real", "user": {"token": "real"}}],
            "contexts": [{"name": "real", "context": {"cluster": "real", "user": "real"}}],
            "current-context": "real",
        }
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(json.dumps(config))
        return path


class _Visit(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        with suppress(ConnectionError):
            while data := self.request.recv(65536):
                self.server.visits.append(data[:60])
                self.request.sendall(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 2\r\n\r\n{}")


@contextmanager
def running_decoy() -> Iterator[Decoy]:
    with Decoy() as decoy:
        threading.Thread(target=decoy.serve_forever, args=(0.01,), daemon=True).start()
        yield decoy
        decoy.shutdown()


class Machine:
    """Runs commands in ``directory/project``, as a user whose home directory, also in passwd, is ``directory/home``.

    Without ``rights``, only the variables are replaced. That works on every machine, with the rights that it has.
    """

    def __init__(self, directory: Path, decoy: Decoy, rights: Rights | None) -> None:
        from tests.support.programs import require_user_namespaces  # It runs programs on import.

        if rights:
            require_user_namespaces()
        self._directory, self._decoy, self._rights = directory, decoy, rights
        self.home, self.project = directory / "home", directory / "project"
        self.project.mkdir()
        decoy.write_kubeconfig(self.home / ".kube/config")
        passwd = "".join(f"user{uid}:x:{uid}:{uid}::{self.home}:/bin/sh\n" for uid in (0, USER))
        (directory / "passwd").write_text(passwd)
        self.setup = [f"mount --bind {directory}/passwd /etc/passwd"]
        if Path("/etc/ssh").is_dir():  # Some of its files would keep crdkit from using a user namespace.
            self.setup.append("mount -t tmpfs none /etc/ssh")
        self.variables = {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}", "HOME": str(self.home)}

    def add_variables(self) -> None:
        """Name the decoy in another kubeconfig, and in the variables that take precedence over that."""
        self.variables["KUBECONFIG"] = str(self._decoy.write_kubeconfig(self._directory / "elsewhere/config"))
        for name in ("KUBERNETES_MASTER", "HELM_KUBEAPISERVER", "KUBE_RS_DEBUG_OVERRIDE_URL"):
            self.variables[name] = self._decoy.url

    def add_pod(self) -> None:
        """Make the machine a pod in the decoy."""
        from crdkit.apiserver.http import certificates

        files = self._directory / "account"
        certificates.generate(files, ["127.0.0.1"])
        (files / "token").write_text("real")
        (files / "namespace").write_text("default")
        self.setup += ["mount -t tmpfs none /var/run", f"mkdir -p {SERVICE_ACCOUNT}", f"cp {files}/* {SERVICE_ACCOUNT}"]
        self.variables |= {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(self._decoy.port)}

    def run(self, command: str | Sequence[str], **variables: str) -> subprocess.CompletedProcess[str]:
        """Run a command. ``stdout`` includes standard error."""
        steps = list(self.setup)
        if self._rights is Rights.NO_MOUNTS:
            steps.append("echo 1 > /proc/sys/user/max_user_namespaces")  # The next step takes that one.
        as_user = "" if self._rights is Rights.ROOT else f"unshare --map-user={USER} --map-group={USER}"
        script = " && ".join([*steps, f'exec {as_user} "$@"'])
        prefix = ["unshare", "-Urm", "sh", "-c", script, "-"] if self._rights else []
        return subprocess.run(
            [*prefix, *(shlex.split(command) if isinstance(command, str) else command)],
            cwd=self.project,
            env=self.variables | variables,
            stdin=subprocess.DEVNULL,
            start_new_session=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
