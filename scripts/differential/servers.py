"""The two servers under comparison, with matching options, and a client for them."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.protobuf import envelope
from scripts.compat.client import Client, Response
from scripts.fuzz.target import TOKENS
from tests.support import etcd
from tests.support.server_process import server_process
from tests.support.waiting import wait_until

PROGRAM = shutil.which(os.environ.get("KUBE_APISERVER") or "kube-apiserver")
"""The real server: the file that the variable KUBE_APISERVER names, or else the one on the PATH."""


class ProtobufClient(Client):
    """A client that returns the body of a protobuf response as an `envelope.Envelope`."""

    def _send(self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]) -> Response:
        self._connection.request(method, path, body, {**self._headers, **headers})
        response = self._connection.getresponse()
        data = response.read()
        decode = envelope.unwrap if data.startswith(envelope.MAGIC) else json.loads if data[:1] == b"{" else repr
        return Response(response.status, response.headers, decode(data))


class Server(NamedTuple):
    url: str
    kube: KubeVersion

    def connect(self) -> Client:
        return ProtobufClient(self.url, "admintoken")


@contextmanager
def crdkit_server(kube: KubeVersion, *more: str) -> Iterator[Server]:
    """Run crdkit without controllers."""
    options = ("--memory", "--no-controllers", f"--kube-version={kube.release}", f"--token-file={TOKENS}", *more)
    with tempfile.TemporaryDirectory() as directory, server_process(Path(directory), *options) as server:
        yield Server(server.url, kube)


@contextmanager
def kube_apiserver(*more: str) -> Iterator[Server]:
    """Run a real kube-apiserver with its etcd, and with ``more`` flags."""
    if not (PROGRAM and etcd.PROGRAM):
        sys.exit("kube-apiserver and etcd must be on the PATH, and KUBE_APISERVER must be unset or an executable file")
    with etcd.running() as store, kube_apiserver_on(store, *more) as server:
        yield server


@contextmanager
def kube_apiserver_on(store: etcd.Etcd, *more: str) -> Iterator[Server]:
    """Run a real kube-apiserver on a running etcd."""
    program = Path(PROGRAM).absolute()
    kube = KubeVersion.parse(subprocess.check_output([program, "--version"], text=True).split()[-1], print)
    with (store.directory / "apiserver.log").open("w") as log:
        (port,), key = etcd.free_ports(1), store.directory / "sa.key"
        server = Server(f"https://127.0.0.1:{port}", kube)
        subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
        flags = f"""--etcd-servers={store.endpoint} --cert-dir={store.directory} --secure-port={port}
            --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none
            --token-auth-file=tokens.csv --authorization-mode=RBAC --service-cluster-ip-range=10.0.0.0/16
            --service-account-key-file={key} --service-account-signing-key-file={key} --allow-privileged
            --service-account-issuer=https://kubernetes.default.svc --disable-admission-plugins=ServiceAccount"""

        def is_ready() -> bool:
            assert process.poll() is None, Path(log.name).read_text()[-2000:]
            with suppress(OSError), closing(server.connect()) as client:
                return client.request("GET", "/readyz").status == 200

        with subprocess.Popen([program, *flags.split(), *more], stderr=log, cwd=TOKENS.parent) as process:
            try:
                wait_until(is_ready, seconds=120)
                yield server
            finally:
                process.kill()
