"""Runs programs such as kustomize and Helm, and parses the manifests that they print."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.checkers.manifests import documents
from crdkit.checkers.manifests.documents import Document, DocumentError

_TIMEOUT_SECONDS: Final = 300
_CLOSED_PROXY: Final = "127.0.0.1:0"
BLOCKED_DOWNLOAD: Final = f"proxyconnect tcp: dial tcp {_CLOSED_PROXY}:"
"""The error of Go's HTTP client for a download that `run` has prevented."""
_OFFLINE: Final = {
    **dict.fromkeys(("HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"), f"http://{_CLOSED_PROXY}"),
    **dict.fromkeys(("NO_PROXY", "no_proxy"), ""),
    "GIT_ALLOW_PROTOCOL": "none",
}
"""An environment in which downloads fail, such as that of a ``$ref`` in a chart's values.schema.json."""
_LOG_HEADER: Final = re.compile(
    r"""^(?:
        [IWEF][0-9]{4}\ [0-9:.]++\ ++[0-9]++\ [^\s\]]++\]  # klog: E1226 13:44:39.577384   25825 run.go:72]
        | [0-9]{4}/[0-9]{2}/[0-9]{2}\ [0-9:.]++          # Go's log package: 2026/12/26 13:44:39
        | time="?[0-9]{4}-[0-9T:.+Z-]++"?                # slog and logrus: time=2026-12-26T13:44:39.577Z
    )\ """,
    re.VERBOSE | re.MULTILINE,
)
_LOGGED_ERROR: Final = re.compile(
    r'^"command failed" err=(?:(?P<quoted>".*")|<\n(?P<lines>(?>\t.*+\n)++) >)$', re.MULTILINE
)
"""How Kubernetes' programs log their final error through klog, which some builds of kubectl do too.

A text of one line is quoted. A longer one is indented with tabs, between ``err=<`` and `` >``.
"""
_LIST: Final = re.compile(r"^(?> *+- .*+\n)++", re.MULTILINE)
_TEMPORARY_NAME: Final = re.compile(r"(\$TMPDIR[/\\][A-Za-z_.-]*+)[0-9]++")
"""A file that Go's ``os.CreateTemp`` or ``os.MkdirTemp`` has named: a prefix and a random number."""


def run(command: Sequence[str], *, allow_remote: bool, hint: str = "", **variables: str) -> bytes:
    """Run a command with some more environment ``variables``, and return its output.

    Raises `DocumentError` on failure. ``hint`` names the options of crdkit that pass flags to the command.
    """
    name = " ".join(command[:2])
    if shutil.which(command[0]) is None:
        remedy = "pipe the rendered manifests to 'crdkit validate -', or use --exclude"
        raise DocumentError(f"this directory must be rendered with '{name}': install {command[0]}, {remedy}", 1)
    environment = {**os.environ, **variables, **({} if allow_remote else _OFFLINE)}
    try:
        # A directory of its own keeps the program's temporary paths apart from the user's.
        with tempfile.TemporaryDirectory(prefix="crdkit-", ignore_cleanup_errors=True) as temporary:
            directory = os.path.realpath(temporary)
            process = subprocess.run(  # noqa: S603 (a fixed program and an absolute path)
                command,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                timeout=_TIMEOUT_SECONDS,
                check=False,
                env=environment | dict.fromkeys(("TMPDIR", "TMP"), directory),
            )
    except subprocess.TimeoutExpired as error:
        raise DocumentError(f"'{name}' timed out after {_TIMEOUT_SECONDS} seconds", 1) from error
    except (OSError, ValueError) as error:
        raise DocumentError(f"'{name}' failed: {error}", 1) from error
    if process.returncode:
        reason = _repeatable_message(process.stderr.decode(errors="replace"), directory)
        if hint:
            reason += f" (if it needs options, use {hint})"
        raise DocumentError(f"'{name}' failed: {reason}", 1)
    if len(process.stdout) > documents.MAX_BYTES:
        raise DocumentError(f"the output of '{name}' is larger than {documents.MAX_BYTES} bytes", 1)
    return process.stdout


def _repeatable_message(stderr: str, temporary: str) -> str:
    """Return a program's error output on one line, without the parts that differ from run to run.

    These are times, process IDs, the random names in its ``temporary`` directory, and the order in which Helm lists
    the violations of a schema. A baseline could otherwise never accept the message.
    """
    message = _LOG_HEADER.sub("", stderr)
    message = _LOGGED_ERROR.sub(_plain_error, message)
    message = _LIST.sub(_sorted_list, f"{message}\n")
    message = _TEMPORARY_NAME.sub(r"\1", message.replace(temporary, "$TMPDIR"))
    return " ".join(message.split())


def _sorted_list(match: re.Match[str]) -> str:
    """Return the lines of a nested list with the items of each level sorted."""
    paths: list[list[str]] = []
    ancestors: list[str] = []
    for line in match[0].removesuffix("\n").split("\n"):
        while ancestors and ancestors[-1].index("-") >= line.index("-"):
            ancestors.pop()
        ancestors.append(line)
        paths.append(ancestors.copy())
    return "".join(f"{path[-1]}\n" for path in sorted(paths))


def _plain_error(match: re.Match[str]) -> str:
    """Return an error that klog has formatted in the form that upstream kubectl prints."""
    text = match["lines"] or match["quoted"]
    if match["quoted"]:
        with suppress(json.JsonError):  # A few of Go's escapes are not JSON's. Such a text stays quoted.
            text = json.decode(text.encode())
    return f"error: {text}"


def parse(command: Sequence[str], output: bytes) -> list[Document]:
    """Return the objects in the output of a command. Raises `DocumentError` if it is malformed."""
    rendered, name = [], " ".join(command[:2])
    for document in documents.scan_bytes(output, name):
        if isinstance(document, DocumentError):
            raise DocumentError(f"line {document.line} of the output of '{name}': {document}", 1)
        rendered.append(document)
    return rendered
