"""The two servers under comparison, with matching options, and a client for them."""

import json
import os
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import NamedTuple

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.protobuf import envelope
from scripts.control_plane import modules
from scripts.control_plane.processes import ADMIN_TOKEN, TOKENS, control_plane
from scripts.support import etcd
from scripts.support.client import Client
from scripts.support.server_process import server_process

RELEASE = modules.resolve(os.environ["KUBE_RELEASE"]) if os.environ.get("KUBE_RELEASE") else None
"""The release that the tests compare with. Without one, they use the programs on the PATH, and build nothing."""
IS_AVAILABLE = bool(RELEASE or (shutil.which("kube-apiserver") and etcd.PROGRAM))


class ProtobufClient(Client):
    """A client that returns the body of a protobuf response as an `envelope.Envelope`."""

    def decode(self, body: bytes) -> object:
        if body.startswith(envelope.MAGIC):
            return envelope.unwrap(body)
        return json.loads(body) if body.startswith(b"{") else repr(body)


class Server(NamedTuple):
    url: str
    kube: KubeVersion

    def connect(self) -> Client:
        return ProtobufClient(self.url, ADMIN_TOKEN)


@contextmanager
def crdkit_server(kube: KubeVersion, *more: str) -> Iterator[Server]:
    """Run crdkit without controllers."""
    options = ("--memory", "--no-controllers", f"--kube-version={kube.release}", f"--token-file={TOKENS}", *more)
    with tempfile.TemporaryDirectory() as directory, server_process(Path(directory), *options) as server:
        yield Server(server.url, kube)


@contextmanager
def kube_apiserver(*more: str, release: str | None = RELEASE, store: etcd.Etcd | None = None) -> Iterator[Server]:
    """Run a real kube-apiserver with ``more`` flags, on ``store`` or else on a new etcd."""
    with control_plane(release, *more, store=store) as plane:
        with closing(Client(plane.url, ADMIN_TOKEN)) as client:
            version = client.request("GET", "/version").body["gitVersion"]
        yield Server(plane.url, KubeVersion.parse(version, print))
