"""Runs programs such as kustomize and Helm, and parses the manifests that they print."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Sequence
from typing import Final

from crdkit.checkers.manifests import documents
from crdkit.checkers.manifests.documents import Document, DocumentError

_TIMEOUT_SECONDS: Final = 300
_NO_PROXY_HERE: Final = "http://127.0.0.1:0"
_OFFLINE: Final = {
    **dict.fromkeys(("HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"), _NO_PROXY_HERE),
    **dict.fromkeys(("NO_PROXY", "no_proxy"), ""),
    "GIT_ALLOW_PROTOCOL": "none",
}
"""An environment in which downloads fail, such as that of a ``$ref`` in a chart's values.schema.json."""


def run(command: Sequence[str], *, allow_remote: bool, hint: str = "", **variables: str) -> bytes:
    """Run a command with some more environment ``variables``, and return its output.

    Raises `DocumentError` on failure. ``hint`` names the options of crdkit that pass flags to the command.
    """
    name = " ".join(command[:2])
    if shutil.which(command[0]) is None:
        remedy = "pipe the rendered manifests to 'crdkit validate -', or use --exclude"
        raise DocumentError(f"this directory must be rendered with '{name}': install {command[0]}, {remedy}", 1)
    try:
        process = subprocess.run(  # noqa: S603 (a fixed program and an absolute path)
            command,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=_TIMEOUT_SECONDS,
            check=False,
            env={**os.environ, **variables, **({} if allow_remote else _OFFLINE)},
        )
    except (OSError, ValueError, subprocess.TimeoutExpired) as error:
        raise DocumentError(f"'{name}' failed: {error}", 1) from error
    if process.returncode:
        reason = " ".join(process.stderr.decode(errors="replace").split())
        raise DocumentError(f"'{name}' failed: {reason}" + f" (if it needs options, use {hint})" * bool(hint), 1)
    if len(process.stdout) > documents.MAX_BYTES:
        raise DocumentError(f"the output of '{name}' is larger than {documents.MAX_BYTES} bytes", 1)
    return process.stdout


def parse(command: Sequence[str], output: bytes) -> list[Document]:
    """Return the objects in the output of a command. Raises `DocumentError` if it is malformed."""
    rendered, name = [], " ".join(command[:2])
    for document in documents.scan_bytes(output, name):
        if isinstance(document, DocumentError):
            raise DocumentError(f"line {document.line} of the output of '{name}': {document}", 1)
        rendered.append(document)
    return rendered
