"""The administrator's credentials: a bearer token, and a kubeconfig that has it and a client certificate."""

import base64
import contextlib
import errno
import os
import re
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, value_at
from crdkit.apiserver.http.tls import KeyPair
from crdkit.system import lookup, own_files

_SECTIONS: Final = ("clusters", "users", "contexts")
_KEYS: Final = frozenset(["apiVersion", "kind", "preferences", "current-context", "extensions", *_SECTIONS])
_BLANK: Final = re.compile(rb"\A\s*+\Z")
_SIGNATURE: Final = re.compile(rb'(?m)\bname"?: ?"?crdkit(?:-admin)?(?:[",}]|\r?$)')
"""Recognizes a kubeconfig with an entry of crdkit, also after kubectl or an editor has rewritten it."""


def load_or_create_token(path: Path) -> str:
    """Return the token stored at ``path``, generating it once so that kubeconfigs survive restarts."""
    with contextlib.suppress(FileNotFoundError):
        if token := path.read_text(encoding="utf-8").strip():
            return token
    token = os.urandom(24).hex()
    own_files.write(path, f"{token}\n".encode(), _BLANK)
    return token


def encode_kubeconfig(
    url: str, token: str, ca_bundle: bytes | None, user: str, namespace: str, key_pair: KeyPair | None = None
) -> bytes:
    """Return a kubeconfig with one cluster and one user, as JSON. ``key_pair`` is the user's client certificate."""
    cluster = {"server": url}
    if ca_bundle is not None:
        cluster["certificate-authority-data"] = base64.b64encode(ca_bundle).decode()
    credentials = {"token": token}
    if key_pair is not None:
        credentials["client-certificate-data"] = base64.b64encode(key_pair.certificate).decode()
        credentials["client-key-data"] = base64.b64encode(key_pair.key).decode()
    user = f"crdkit-{user}"  # Other tools can add their own admin to the file.
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "crdkit", "cluster": cluster}],
        "users": [{"name": user, "user": credentials}],
        "contexts": [{"name": "crdkit", "context": {"cluster": "crdkit", "user": user, "namespace": namespace}}],
        "current-context": "crdkit",
    }
    return json.encode(config) + b"\n"


def write(
    path: Path,
    *,
    url: str,
    token: str,
    ca_bundle: bytes | None,
    user: str = "admin",
    namespace: str = "default",
    key_pair: KeyPair | None = None,
) -> None:
    """Write a kubeconfig with one cluster and one user, as JSON with mode 0600. Raises `OSError`.

    The entries that other tools have added are kept, since a user's ``KUBECONFIG`` names this file.
    """
    own_files.check(path, _SIGNATURE)
    config = json.decode(encode_kubeconfig(url, token, ca_bundle, user, namespace, key_pair))
    try:
        content = json.encode(merged(path, config)) + b"\n"
    except ValueError as error:
        raise OSError(errno.EINVAL, "it is not a valid kubeconfig", str(path)) from error
    own_files.write(path, content, _SIGNATURE)


def merged(path: Path, new: JsonObject) -> JsonObject:
    """Return the kubeconfig in a file, if any, with the entries and the current context of a new one.

    Raises `OSError` or `ValueError`.
    """
    data = path.read_bytes() if lookup.may_exist(path) else b""
    if not data.strip():
        return new
    if data.startswith(b"{"):
        old = json.decode(data)
    else:
        from crdkit.apimachinery.gocompat import yaml  # noqa: PLC0415 (start-up time)

        old = yaml.read(data).value or {}
    if not isinstance(old, dict) or not _KEYS.issuperset(old):
        raise ValueError(f"{path} is not a kubeconfig")
    config = new | old | {"current-context": new["current-context"]}
    for section in _SECTIONS:
        names = [entry["name"] for entry in new[section]]
        others = [entry for entry in items_at(old, section) if value_at(entry, "name") not in names]
        config[section] = new[section] + others  # Simple clients take the first entry.
    return config
