"""Keeps tests away from the developer's real clusters, by blocking connections to them.

This catches Kubernetes clients that were configured before the test began and so cannot be redirected.
"""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator
from collections.abc import Set as AbstractSet
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, Final
from unittest.mock import patch
from urllib.parse import urlsplit

from crdkit.apimachinery.gocompat import yaml
from crdkit.testing.errors import WrongCluster

DEFAULT_KUBECONFIG: Final = "~/.kube/config"
_MALFORMED: Final = (AttributeError, LookupError, TypeError, ValueError)


def address_of(url: str) -> tuple[str, str]:
    """Return the host and port of an API server's URL."""
    parts = urlsplit(url if "://" in url else f"https://{url}")
    return parts.hostname or "", str(parts.port or (80 if parts.scheme == "http" else 443))


def configured_clusters() -> set[tuple[str, str]]:
    """Return the addresses of the clusters in the user's kubeconfigs, and of the cluster this process runs in."""
    addresses = {("kubernetes.default.svc", "443")}
    if host := os.environ.get("KUBERNETES_SERVICE_HOST"):
        addresses.add((host, os.environ.get("KUBERNETES_SERVICE_PORT", "443")))
    for path in (*os.environ.get("KUBECONFIG", "").split(os.pathsep), DEFAULT_KUBECONFIG):
        # Clients cannot use a missing or malformed kubeconfig either, but one bad entry leaves the others usable.
        with suppress(OSError, RuntimeError, yaml.YamlError, *_MALFORMED):
            for entry in yaml.read(Path(path).expanduser().read_bytes()).value["clusters"]:
                with suppress(*_MALFORMED):
                    addresses.add(address_of(entry["cluster"]["server"]))
    return addresses


@contextmanager
def block_connections(addresses: AbstractSet[tuple[str, str]]) -> Iterator[None]:
    """Make the `socket` module raise `WrongCluster` when one of the addresses is resolved or connected to."""
    real_getaddrinfo, real_connect = socket.getaddrinfo, socket.socket.connect

    def check(host: object, port: object) -> None:
        name = host.decode() if isinstance(host, bytes) else str(host)
        if (name.lower(), str(port)) in addresses:
            raise WrongCluster(
                f"crdkit blocked a connection to the cluster at {name}:{port}: "
                "create Kubernetes clients during the test, not on import"
            )

    def getaddrinfo(host: Any, port: Any, *args: Any, **kwargs: Any) -> Any:
        check(host, port)
        return real_getaddrinfo(host, port, *args, **kwargs)

    def connect(sock: socket.socket, address: Any) -> None:
        if isinstance(address, tuple):
            check(*address[:2])
        real_connect(sock, address)

    with patch.object(socket, "getaddrinfo", getaddrinfo), patch.object(socket.socket, "connect", connect):
        yield
