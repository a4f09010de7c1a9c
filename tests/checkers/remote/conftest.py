"""A server that accepts tokens and client certificates."""

import base64
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from crdkit.checkers.remote.client import Client
from crdkit.checkers.remote.kubeconfig import load_context
from scripts.support.server_process import server_process
from tests.support.certificates import issue, name
from tests.support.checkers.remote import Cluster, Json
from tests.support.kubeconfigs import write_kubeconfig


@pytest.fixture(scope="package")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    directory, key = tmp_path_factory.mktemp("cluster"), ec.generate_private_key(ec.SECP256R1())
    client_ca = issue(directory, name("clients"), key, name("clients"), ca=True)
    with server_process(directory, "--memory", "--no-controllers", f"--client-ca-file={client_ca}") as server:
        authority = load_context([Path(server.kubeconfig)]).cluster.certificate_authority
        settings = {"server": server.url, "certificate-authority-data": base64.b64encode(authority).decode()}
        yield Cluster(settings, server.token, directory, key)


@pytest.fixture
def connect(cluster: Cluster, tmp_path: Path) -> Iterator[Callable[..., Client]]:
    """Provide a function that returns a client for a user, by default the administrator, with more cluster settings."""
    with ExitStack() as stack:

        def connect(user: Json = None, settings: Json = None) -> Client:
            path = write_kubeconfig(tmp_path, cluster.settings | (settings or {}), user or {"token": cluster.token})
            return stack.enter_context(closing(Client(load_context([path]))))

        yield connect
