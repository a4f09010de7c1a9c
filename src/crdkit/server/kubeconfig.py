"""The administrator's credentials: a bearer token, and a kubeconfig that uses it."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

from crdkit.server.directories import write_private
from crdkit.supervision.environment import encode_kubeconfig


def load_or_create_token(path: Path) -> str:
    """Return the token stored at ``path``, generating it once so that kubeconfigs survive restarts."""
    with contextlib.suppress(FileNotFoundError):
        if token := path.read_text(encoding="utf-8").strip():
            return token
    token = os.urandom(24).hex()
    write_private(path, f"{token}\n".encode())
    return token


def write(
    path: Path, *, url: str, token: str, ca_bundle: bytes | None, user: str = "admin", namespace: str = "default"
) -> None:
    """Write a kubeconfig with one cluster and one user, as JSON with mode 0600. Raises `OSError`."""
    write_private(path, encode_kubeconfig(url, token, ca_bundle, user, namespace))
