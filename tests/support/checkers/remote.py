"""A cluster that the remote client connects to."""

from dataclasses import dataclass
from pathlib import Path
from typing import Any

from cryptography.hazmat.primitives.asymmetric import ec

from crdkit.checkers.remote.client import Client
from tests.support.certificates import REVIEWS, issue, name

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


def user_info(client: Client) -> Json:
    review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
    return client.call("POST", REVIEWS, review)["status"]["userInfo"]


def is_admin(client: Client) -> bool:
    return "system:masters" in user_info(client)["groups"]
