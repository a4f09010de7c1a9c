"""Finds, merges and reads kubeconfig files as kubectl does.

See https://kubernetes.io/docs/concepts/configuration/organize-cluster-access-kubeconfig/#merging-kubeconfig-files.
"""

import base64
import os
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.gocompat.yaml import YamlError
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.directories import home_directory
from crdkit.checkers.lines import line_of
from crdkit.system import lookup

SERVICE_ACCOUNT: Final = Path("/var/run/secrets/kubernetes.io/serviceaccount")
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
    directory: Path
    """The working directory in which it runs."""


@record
class User:
    """The credentials for a cluster. ``certificate`` has a client certificate and its key, in PEM format."""

    certificate: bytes
    token: str
    token_file: Path | None
    username: str
    password: str
    plugin: ExecPlugin | None


_ANONYMOUS: Final = User(b"", "", None, "", "", None)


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
    """The map at ``field`` in a kubeconfig ``file``. A value of the wrong type raises `ConfigError`, with its line."""

    def __init__(self, values: Json, file: Path, source: str = "", field: FieldPath = ROOT) -> None:
        self.file = file
        self.directory = file.absolute().parent
        self._source = source
        self._field = field
        if not isinstance(values, dict | None):
            raise self._error(f"{field or 'a kubeconfig'} must be a map", field)
        self.values: JsonObject = values or {}

    def _error(self, message: str, field: FieldPath) -> ConfigError:
        line = line_of(yaml.Document(None, [], self._source).node, field) + 1
        return ConfigError(f"cannot read {self.file}:{line}: {message}")

    def get(self, key: str, type_: type = str) -> Json:
        """Return a setting, or the empty value of its type."""
        value = self.values.get(key)
        if value is None:
            return type_()
        if not isinstance(value, type_):
            raise self._error(f"{key} must be {_TYPE_NAMES[type_]}", self._field / key)
        return value

    def strings(self, key: str) -> list[str]:
        values: list[str] = self.get(key, list)
        for index, value in enumerate(self.get(key, list)):
            if not isinstance(value, str):
                raise self._error(f"{key} must be a list of strings", self._field / key / index)
        return values

    def section(self, key: str) -> _Settings:
        return _Settings(self.get(key, dict), self.file, self._source, self._field / key)

    def entries(self, key: str) -> list[_Settings]:
        entries = enumerate(self.get(key, list))
        return [_Settings(entry, self.file, self._source, self._field / key / index) for index, entry in entries]

    def path(self, key: str) -> Path | None:
        return self.directory / self.get(key) if self.get(key) else None

    def content(self, key: str) -> bytes:
        """Return the bytes that ``KEY-data`` embeds, or else those of the file that ``KEY`` names."""
        path = self.path(key)
        if data := self.get(f"{key}-data"):
            if path:
                raise ValueError(f"it has both {key} and {key}-data")
            return base64.b64decode(data)
        return read_file(path) if path else b""


def default_paths() -> list[Path]:
    """Return the kubeconfig files to read: the existing ones in ``KUBECONFIG``, or by default ``~/.kube/config``.

    If ``KUBECONFIG`` lists only missing files, the first is returned, so that reading it reports the mistake.
    Raises `ConfigError` if there is nowhere to look.
    """
    paths = [Path(part) for part in os.environ.get("KUBECONFIG", "").split(os.pathsep) if part]
    if paths:
        return [path for path in paths if lookup.may_exist(path)] or paths[:1]
    if home := home_directory():
        return [home / ".kube" / "config"]
    raise ConfigError("there is no home directory with a kubeconfig: set KUBECONFIG")


def find_context(context_name: str | None = None, *, is_directory_trusted: bool = False) -> Context:
    """Return the context that kubectl would use by default, or the one with a name. Raises `ConfigError`.

    In a pod, that is the pod's ServiceAccount unless a kubeconfig has a current context. See `load_context` for
    ``is_directory_trusted``.
    """
    if not context_name and _is_in_pod():
        paths = [path for path in default_paths() if lookup.may_exist(path)] if _has_search_path() else []
        if not any(_parse(path).get("current-context") for path in paths):
            return _pod_context()
    return load_context(default_paths(), context_name, is_directory_trusted=is_directory_trusted)


def load_context(
    paths: Sequence[Path], context_name: str | None = None, *, is_directory_trusted: bool = False
) -> Context:
    """Return the cluster and user of a context, by default the current one. Raises `ConfigError`.

    A credential plugin runs in the working directory only if that ``is_directory_trusted``, and otherwise in the root
    directory. A version manager or Python would take code from an untrusted checkout.
    """
    files = [_parse(path) for path in paths]
    name = context_name or next(filter(None, (file.get("current-context") for file in files)), None)
    if not name:
        raise ConfigError("the kubeconfig has no current context; select one with --context")
    try:
        context = _find(files, "context", name)
        cluster = _cluster(_find(files, "cluster", context.get("cluster")))
        settings = _find(files, "user", context.get("user")) if context.get("user") else _Settings({}, Path())
        user = _user(settings, Path.cwd() if is_directory_trusted else Path(Path.cwd().anchor))
        namespace = context.get("namespace") or (_pod_namespace() if _is_in_pod() else "")
        # As kubectl, send no credentials that the network could read.
        is_encrypted = cluster.server.lower().startswith("https://")
        return Context(name, cluster, user if is_encrypted else _ANONYMOUS, _impersonation(settings), namespace)
    except ValueError as error:
        raise ConfigError(f"cannot use context {name!r}: {error}") from error


def _has_search_path() -> bool:
    return bool(os.environ.get("KUBECONFIG") or home_directory())


def _is_in_pod() -> bool:
    has_address = os.environ.get("KUBERNETES_SERVICE_HOST") and os.environ.get("KUBERNETES_SERVICE_PORT")
    return bool(has_address) and (SERVICE_ACCOUNT / "token").is_file()


def _pod_context() -> Context:
    host, port = os.environ["KUBERNETES_SERVICE_HOST"], os.environ["KUBERNETES_SERVICE_PORT"]
    settings: JsonObject = {"server": f"https://[{host}]:{port}" if ":" in host else f"https://{host}:{port}"}
    if (SERVICE_ACCOUNT / "ca.crt").exists():
        settings["certificate-authority"] = "ca.crt"
    user = replace(_ANONYMOUS, token_file=SERVICE_ACCOUNT / "token")
    cluster = _cluster(_Settings(settings, SERVICE_ACCOUNT / "config"))
    return Context("in-cluster", cluster, user, Impersonation("", "", [], {}), _pod_namespace())


def _pod_namespace() -> str:
    path = SERVICE_ACCOUNT / "namespace"
    return os.environ.get("POD_NAMESPACE") or (
        read_file(path).decode(errors="replace").strip() if path.exists() else ""
    )


def read_file(path: Path) -> bytes:
    """Read a kubeconfig, or a file that one names. Raises `ConfigError`."""
    try:
        return path.read_bytes()
    except OSError as error:
        raise ConfigError(f"cannot read {path}: {error.strerror}") from error


def _parse(path: Path) -> _Settings:
    try:
        document = yaml.read(read_file(path))
    except YamlError as error:
        raise ConfigError(f"cannot read {path}:{error.line or 1}: {error.explanation}") from error
    return _Settings(document.value, path, document.source)


def _find(files: Sequence[_Settings], kind: str, name: str) -> _Settings:
    """Look up a ``cluster``, ``user`` or ``context`` by name. The first file that has it wins."""
    for file in files:
        entries = [entry for entry in file.entries(f"{kind}s") if entry.get("name") == name]
        if len(entries) > 1:  # kubectl does not choose one either.
            raise ConfigError(f"{file.file} has several {kind}s named {name!r}")
        if entries:
            return entries[0].section(kind)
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
        server = f"http://{server}"  # kubectl chooses the scheme before it reads the settings for TLS.
    extensions = {entry.get("name"): entry.values.get("extension") for entry in settings.entries("extensions")}
    return Cluster(
        server=server,
        certificate_authority=authority,
        insecure=insecure,
        tls_server_name=settings.get("tls-server-name"),
        proxy_url=settings.get("proxy-url"),
        exec_config=extensions.get(f"{_EXEC_GROUP}/exec"),
    )


def _user(settings: _Settings, plugin_directory: Path) -> User:
    provider = settings.section("auth-provider")
    identity_token = provider.section("config").get("id-token") if provider.get("name") == "oidc" else ""
    if provider.values and not identity_token:
        raise ValueError("auth-provider is not supported without an id-token of oidc; use an exec credential plugin")
    has_password = settings.get("username") or settings.get("password")
    if has_password and (settings.get("token") or settings.get("tokenFile")):
        raise ValueError("its user has both a token and a username or password")
    certificate = settings.content("client-certificate")
    if certificate:
        certificate += b"\n" + settings.content("client-key")
    # kubectl does not run a plugin for a user who has other credentials.
    uses_plugin = settings.get("exec", dict) and not any(settings.get(key) for key in _STATIC_CREDENTIALS)
    return User(
        certificate=certificate,
        token=settings.get("token") or identity_token,
        token_file=settings.path("tokenFile"),
        username=settings.get("username"),
        password=settings.get("password"),
        plugin=_plugin(settings.section("exec"), plugin_directory) if uses_plugin else None,
    )


def _plugin(settings: _Settings, directory: Path) -> ExecPlugin:
    if settings.get("apiVersion") not in _EXEC_VERSIONS:
        raise ValueError(f"the apiVersion of its exec plugin must be {' or '.join(_EXEC_VERSIONS)}")
    program = settings.get("command")
    if not program:
        raise ValueError("its exec plugin has no command")
    if os.sep in program:  # A bare name is looked up in PATH.
        program = str(settings.directory / program)
    return ExecPlugin(
        api_version=settings.get("apiVersion"),
        command=[program, *settings.strings("args")],
        env={variable.get("name"): variable.get("value") for variable in settings.entries("env")},
        interactive_mode=settings.get("interactiveMode"),
        provide_cluster_info=settings.get("provideClusterInfo", bool),
        install_hint=settings.get("installHint"),
        directory=directory,
    )


def _impersonation(settings: _Settings) -> Impersonation:
    extra = settings.section("as-user-extra")
    identity = Impersonation(
        user=settings.get("as"),
        uid=settings.get("as-uid"),
        groups=settings.strings("as-groups"),
        extra={key: extra.strings(key) for key in extra.values},
    )
    if not identity.user and (identity.uid or identity.groups or identity.extra):
        raise ValueError("its user has as-uid, as-groups or as-user-extra, but not as")
    return identity
