"""Finds, merges and reads kubeconfig files as kubectl does.

See https://kubernetes.io/docs/concepts/configuration/organize-cluster-access-kubeconfig/#merging-kubeconfig-files.
"""

from __future__ import annotations

import base64
import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.gocompat.yaml import YamlError
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.directories import home_directory

_EXEC_GROUP: Final = "client.authentication.k8s.io"
_EXEC_VERSIONS: Final = (f"{_EXEC_GROUP}/v1", f"{_EXEC_GROUP}/v1beta1")
_STATIC_CREDENTIALS: Final = ("token", "tokenFile", "username", "client-certificate", "client-certificate-data")
_TYPE_NAMES: Final = {str: "a string", bool: "a boolean", list: "a list", dict: "a map"}


class ConfigError(Exception):
    """A kubeconfig, or a file or plugin that it names, cannot be used."""


@record
class Cluster:
    """The address of an API server, and how to verify it. ``certificate_authority`` is in PEM format."""

    server: str
    certificate_authority: bytes
    insecure: bool
    tls_server_name: str
    proxy_url: str
    exec_config: Json
    """The settings that the cluster has for credential plugins."""


@record
class ExecPlugin:
    """A program that prints credentials. ``command`` includes its arguments."""

    api_version: str
    command: list[str]
    env: dict[str, str]
    interactive_mode: str
    provide_cluster_info: bool
    install_hint: str


@record
class User:
    """The credentials for a cluster. ``certificate`` has a client certificate and its key, in PEM format."""

    certificate: bytes
    token: str
    token_file: Path | None
    username: str
    password: str
    plugin: ExecPlugin | None


@record
class Impersonation:
    """The identity to act as. All fields are empty if the user acts as itself."""

    user: str
    uid: str
    groups: list[str]
    extra: dict[str, list[str]]


@record
class Context:
    """A cluster, and the user who connects to it."""

    name: str
    cluster: Cluster
    user: User
    impersonation: Impersonation
    namespace: str


class _Settings:
    """A map in a kubeconfig file in ``directory``. The methods raise `TypeError` for a value of the wrong type."""

    def __init__(self, values: Json, directory: Path) -> None:
        if not isinstance(values or {}, dict):
            raise TypeError("an entry is not a map")
        self.values: JsonObject = values or {}
        self.directory = directory

    def get(self, key: str, type_: type = str) -> Json:
        """Return a setting, or the empty value of its type."""
        value = self.values.get(key) or type_()
        if not isinstance(value, type_):
            raise TypeError(f"{key} must be {_TYPE_NAMES[type_]}")
        return value

    def strings(self, key: str) -> list[str]:
        values: list[str] = self.get(key, list)
        if not all(isinstance(value, str) for value in values):
            raise TypeError(f"{key} must be a list of strings")
        return values

    def section(self, key: str) -> _Settings:
        return _Settings(self.get(key, dict), self.directory)

    def entries(self, key: str) -> list[_Settings]:
        return [_Settings(entry, self.directory) for entry in self.get(key, list)]

    def path(self, key: str) -> Path | None:
        return self.directory / self.get(key) if self.get(key) else None

    def content(self, key: str) -> bytes:
        """Return the bytes that ``KEY-data`` embeds, or else those of the file that ``KEY`` names."""
        if data := self.get(f"{key}-data"):
            return base64.b64decode(data)
        path = self.path(key)
        return read_file(path) if path else b""


def default_paths() -> list[Path]:
    """Return the kubeconfig files to read: the existing ones in ``KUBECONFIG``, or by default ``~/.kube/config``.

    If ``KUBECONFIG`` lists only missing files, the first is returned, so that reading it reports the mistake.
    Raises `ConfigError` if there is nowhere to look.
    """
    paths = [Path(part) for part in os.environ.get("KUBECONFIG", "").split(os.pathsep) if part]
    if paths:
        return [path for path in paths if path.exists()] or paths[:1]
    if home := home_directory():
        return [home / ".kube" / "config"]
    raise ConfigError("there is no home directory with a kubeconfig: set KUBECONFIG")


def load_context(paths: Sequence[Path], context_name: str | None = None) -> Context:
    """Return the cluster and user of a context, by default the current one. Raises `ConfigError`."""
    files = {path.absolute(): _parse(path) for path in paths}
    name = context_name or next(filter(None, (file.get("current-context") for file in files.values())), None)
    if not name:
        raise ConfigError("the kubeconfig has no current context; select one with --context")
    try:
        context = _find(files, "context", name)
        cluster = _find(files, "cluster", context.get("cluster"))
        user = _find(files, "user", context.get("user")) if context.get("user") else _Settings({}, Path())
        return Context(name, _cluster(cluster), _user(user), _impersonation(user), context.get("namespace"))
    except (TypeError, ValueError) as error:
        raise ConfigError(f"cannot use context {name!r}: {error}") from error


def read_file(path: Path) -> bytes:
    """Read a kubeconfig, or a file that one names. Raises `ConfigError`."""
    try:
        return path.read_bytes()
    except OSError as error:
        raise ConfigError(f"cannot read {path}: {error.strerror}") from error


def _parse(path: Path) -> JsonObject:
    try:
        config = yaml.decode(read_file(path))[0] or {}
    except YamlError as error:
        raise ConfigError(f"cannot read {path}:{error.line or 1}: {error.explanation}") from error
    if not isinstance(config, dict):
        raise ConfigError(f"{path} is not a kubeconfig")
    return config


def _find(files: Mapping[Path, JsonObject], kind: str, name: str) -> _Settings:
    """Look up a ``cluster``, ``user`` or ``context`` by name. The first file that has it wins."""
    for path, file in files.items():
        for entry in _Settings(file, path.parent).entries(f"{kind}s"):
            if entry.values.get("name") == name:
                return entry.section(kind)
    raise ConfigError(f"the kubeconfig has no {kind} named {name!r}")


def _cluster(settings: _Settings) -> Cluster:
    server = settings.get("server")
    authority = settings.content("certificate-authority")
    insecure = settings.get("insecure-skip-tls-verify", bool)
    if not server:
        raise ValueError("its cluster has no server URL")
    if authority and insecure:
        raise ValueError("its cluster has both a certificate authority and insecure-skip-tls-verify")
    if "://" not in server:
        server = f"https://{server}" if authority or insecure else f"http://{server}"
    extensions = {entry.get("name"): entry.values.get("extension") for entry in settings.entries("extensions")}
    return Cluster(
        server=server,
        certificate_authority=authority,
        insecure=insecure,
        tls_server_name=settings.get("tls-server-name"),
        proxy_url=settings.get("proxy-url"),
        exec_config=extensions.get(f"{_EXEC_GROUP}/exec"),
    )


def _user(settings: _Settings) -> User:
    if settings.get("auth-provider", dict):
        raise ValueError("auth-provider is not supported; use an exec credential plugin")
    certificate = settings.content("client-certificate")
    if certificate:
        certificate += b"\n" + settings.content("client-key")
    # kubectl does not run a plugin for a user who has other credentials.
    uses_plugin = settings.get("exec", dict) and not any(settings.get(key) for key in _STATIC_CREDENTIALS)
    return User(
        certificate=certificate,
        token=settings.get("token"),
        token_file=settings.path("tokenFile"),
        username=settings.get("username"),
        password=settings.get("password"),
        plugin=_plugin(settings.section("exec")) if uses_plugin else None,
    )


def _plugin(settings: _Settings) -> ExecPlugin:
    if settings.get("apiVersion") not in _EXEC_VERSIONS:
        raise ValueError(f"the apiVersion of its exec plugin must be {' or '.join(_EXEC_VERSIONS)}")
    program = settings.get("command")
    if os.sep in program:  # A bare name is looked up in PATH.
        program = str(settings.directory / program)
    return ExecPlugin(
        api_version=settings.get("apiVersion"),
        command=[program, *settings.strings("args")],
        env={variable.get("name"): variable.get("value") for variable in settings.entries("env")},
        interactive_mode=settings.get("interactiveMode"),
        provide_cluster_info=settings.get("provideClusterInfo", bool),
        install_hint=settings.get("installHint"),
    )


def _impersonation(settings: _Settings) -> Impersonation:
    extra = settings.section("as-user-extra")
    return Impersonation(
        user=settings.get("as"),
        uid=settings.get("as-uid"),
        groups=settings.strings("as-groups"),
        extra={key: extra.strings(key) for key in extra.values},
    )
