"""A server that accepts tokens and client certificates, and a client that asks it who the user is."""

from __future__ import annotations

import base64
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from crdkit.checkers.remote.client import Client
from crdkit.checkers.remote.kubeconfig import load_context
from tests.apiserver.http.test_client_certificates import REVIEWS, issue, name
from tests.support.kubeconfigs import write_kubeconfig
from tests.support.server_process import server_process

Json = Any


@dataclass(frozen=True)
class Cluster:
    """A running server. ``settings`` are those of a kubeconfig's cluster, and ``directory`` has the server's data."""

    settings: dict[str, str]
    token: str
    directory: Path
    client_ca_key: ec.EllipticCurvePrivateKey

    def certificate(self, user: str) -> str:
        """Return a client certificate and its key."""
        return issue(self.directory, name("clients"), self.client_ca_key, name(user)).read_text()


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


def user_info(client: Client) -> Json:
    review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
    return client.call("POST", REVIEWS, review)["status"]["userInfo"]


def is_admin(client: Client) -> bool:
    return "system:masters" in user_info(client)["groups"]
