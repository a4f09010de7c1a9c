"""Obtains the credentials of a kubeconfig user, from the kubeconfig itself, a token file or an exec plugin.

See https://kubernetes.io/docs/reference/access-authn-authz/authentication/#client-go-credential-plugins.
"""

import base64
import os
import re
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.remote.kubeconfig import Cluster, ConfigError, Context, ExecPlugin, read_file
from crdkit.checkers.sandbox import processes
from crdkit.checkers.sandbox.processes import Command, ProcessError
from crdkit.system import lookup

_TOKEN_FILE_LIFETIME: Final = timedelta(minutes=1)
_HEADER_VALUE: Final = re.compile(r"[ -~]+")


@record
class Credentials:
    """The value of the Authorization header, and a client certificate with its key in PEM format. Both are optional."""

    authorization: str
    certificate: bytes
    expiry: datetime | None = None

    @property
    def is_expired(self) -> bool:
        """Whether the credentials must be obtained again."""
        return self.expiry is not None and self.expiry <= datetime.now(UTC)


def obtain(context: Context) -> Credentials:
    """Return the current credentials of a context's user, running its plugin if it has one. Raises `ConfigError`."""
    user = context.user
    if user.plugin:
        return _parse_output(user.plugin, _run(user.plugin, context.cluster))
    if user.token_file and (lookup.may_exist(user.token_file) or not user.token):
        token = read_file(user.token_file).decode(errors="replace")
        return Credentials(_bearer(token), user.certificate, datetime.now(UTC) + _TOKEN_FILE_LIFETIME)
    if user.username:
        encoded = base64.b64encode(f"{user.username}:{user.password}".encode()).decode()
        return Credentials(f"Basic {encoded}", user.certificate)
    return Credentials(_bearer(user.token), user.certificate)


def _bearer(token: str) -> str:
    token = token.strip()
    if not token:
        return ""
    if not _HEADER_VALUE.fullmatch(token):  # The HTTP client's own error would show the token.
        raise ConfigError("the bearer token has characters that are not allowed in an HTTP header")
    return f"Bearer {token}"


def _run(plugin: ExecPlugin, cluster: Cluster) -> bytes:
    """Run a credential plugin and return its output. Its prompts and errors go directly to standard error."""
    program = plugin.command[0]
    is_interactive = plugin.interactive_mode != "Never" and sys.stdin is not None and sys.stdin.isatty()
    if plugin.interactive_mode == "Always" and not is_interactive:
        raise ConfigError(f"the credential plugin {program} needs a terminal on standard input")
    spec: JsonObject = {"interactive": is_interactive}
    if plugin.provide_cluster_info:
        spec["cluster"] = _cluster_info(cluster)
    request = json.encode({"kind": "ExecCredential", "apiVersion": plugin.api_version, "spec": spec})
    environment = os.environ | plugin.env | {"KUBERNETES_EXEC_INFO": request.decode()}
    path = Path(program).absolute() if Path(program).name != program else processes.which(program) or program
    command = Command([str(path), *plugin.command[1:]], environment, plugin.directory)
    try:
        result = processes.run_interactively(command, sys.stdin if is_interactive else None)
    except ProcessError as error:
        raise ConfigError(
            f"cannot run the credential plugin: {error.__cause__}\n{plugin.install_hint}".strip()
        ) from error
    if result.status:
        raise ConfigError(f"the credential plugin {program} exited with status {result.status}")
    return result.stdout


def _cluster_info(cluster: Cluster) -> JsonObject:
    info = {
        "server": cluster.server,
        "tls-server-name": cluster.tls_server_name,
        "insecure-skip-tls-verify": cluster.insecure,
        "certificate-authority-data": base64.b64encode(cluster.certificate_authority).decode(),
        "proxy-url": cluster.proxy_url,
        "config": cluster.exec_config,
    }
    return {name: value for name, value in info.items() if value}


def _parse_output(plugin: ExecPlugin, output: bytes) -> Credentials:
    subject = f"the credential plugin {plugin.command[0]}"
    response: Json
    try:
        response = json.decode(output)
    except json.JsonError:  # Its message could quote a secret.
        response = None
    if not isinstance(response, dict) or response.get("apiVersion") != plugin.api_version:
        raise ConfigError(f"{subject} did not print an ExecCredential of {plugin.api_version}")
    token = string_at(response, "status", "token")
    certificate = string_at(response, "status", "clientCertificateData")
    if not (token or certificate):
        raise ConfigError(f"{subject} returned neither a token nor a client certificate")
    key = string_at(response, "status", "clientKeyData")
    if bool(certificate) != bool(key):
        raise ConfigError(f"{subject} returned only one of a client certificate and its key")
    if certificate:
        certificate += f"\n{key}"
    timestamp = string_at(response, "status", "expirationTimestamp")
    try:
        expiry = datetime.fromisoformat(timestamp).astimezone(UTC) if timestamp else None
    except (ValueError, OverflowError) as error:
        raise ConfigError(f"{subject} returned an invalid expirationTimestamp: {timestamp}") from error
    return Credentials(_bearer(token), certificate.encode(), expiry)
