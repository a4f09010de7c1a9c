"""Reads the kubeconfig files that give a server the address of a webhook, or the credentials for it."""

import base64
from dataclasses import replace
from pathlib import Path

import msgspec

from crdkit.apimachinery.gocompat import net_url
from crdkit.apimachinery.gocompat.certificate import parse_bundle
from crdkit.apiserver import config_files
from crdkit.apiserver.webhooks.certificates import client_tls_context
from crdkit.apiserver.webhooks.client_config import ClientConfig, Credentials, clean_path


class _Section(msgspec.Struct, rename="kebab", frozen=True):
    """The base of the types of a kubeconfig, in which client-go ignores unknown fields."""


class _Cluster(_Section, frozen=True):
    server: str = ""
    tls_server_name: str = ""
    insecure_skip_tls_verify: bool = False
    certificate_authority: str = ""
    certificate_authority_data: bytes = b""
    proxy_url: str = ""


class _User(_Section, frozen=True):
    token: str = ""
    token_file: str = msgspec.field(default="", name="tokenFile")
    username: str = ""
    password: str = ""
    client_certificate: str = ""
    client_certificate_data: bytes = b""
    client_key: str = ""
    client_key_data: bytes = b""
    impersonated: str = msgspec.field(default="", name="as")
    exec: object = None
    auth_provider: object = None


class _Context(_Section, frozen=True):
    cluster: str = ""
    user: str = ""


class _Entry(_Section, frozen=True):
    """An item of ``clusters``, ``users`` or ``contexts``."""

    name: str = ""
    cluster: _Cluster = _Cluster()
    user: _User = _User()
    context: _Context = _Context()


class _Content(_Section, frozen=True):
    clusters: tuple[_Entry, ...] = ()
    users: tuple[_Entry, ...] = ()
    contexts: tuple[_Entry, ...] = ()
    current_context: str = ""


class Kubeconfig:
    """A kubeconfig file. The constructor and the methods raise `OSError` or `ValueError` if it is invalid."""

    def __init__(self, path: Path) -> None:
        self._directory = path.absolute().parent
        content = config_files.convert(config_files.parse(path.read_bytes()) or {}, _Content)
        self._clusters = {entry.name: entry.cluster for entry in content.clusters}
        self._users = {entry.name: entry.user for entry in content.users}
        contexts = {"": _Context()} | {entry.name: entry.context for entry in content.contexts}
        if content.current_context not in contexts:
            raise ValueError(f"context was not found for specified context: {content.current_context}")
        self._context = contexts[content.current_context]

    @property
    def current_user(self) -> str:
        """The name of the user of the current context."""
        return self._context.user

    def credentials(self) -> dict[str, Credentials]:
        """Return the credentials of each user by its name."""
        return {name: self._credentials(user) for name, user in self._users.items()}

    def client_config(self) -> ClientConfig:
        """Return how to call the server of the current context. Redirects would lead elsewhere, so they fail."""
        cluster = self._clusters.get(self._context.cluster, _Cluster())
        if not cluster.server:
            raise ValueError("invalid configuration: the current context names no cluster with a server")
        if cluster.proxy_url:
            raise ValueError("crdkit does not call webhooks through a proxy-url")
        ca_bundle = self._read(cluster.certificate_authority, cluster.certificate_authority_data)
        if ca_bundle and cluster.insecure_skip_tls_verify:
            raise ValueError("specifying a root certificates file with the insecure flag is not allowed")
        if ca_bundle and not parse_bundle(ca_bundle):
            raise ValueError("unable to load root certificates: no valid certificate authority data seen")
        credentials = self._credentials(self._users.get(self.current_user, _User()))
        has_tls = ca_bundle or credentials.key_pair or cluster.insecure_skip_tls_verify
        implied_scheme = "" if "://" in cluster.server else "https://" if has_tls else "http://"
        url = net_url.parse(implied_scheme + cluster.server, net_url.LENIENT)
        config = ClientConfig(url.host, clean_path(url.escaped_path), scheme=url.scheme, follows_redirects=False)
        if url.scheme != "https":  # client-go sends no credentials without TLS.
            return config
        return replace(
            config,
            ca_bundle=ca_bundle,
            credentials=credentials,
            server_name=cluster.tls_server_name,
            verifies=not cluster.insecure_skip_tls_verify,
        )

    def _credentials(self, user: _User) -> Credentials:
        if user.exec or user.auth_provider or user.impersonated:
            raise ValueError("crdkit supports only a token, a password and a client certificate for a webhook")
        token = user.token or self._read(user.token_file, b"").decode().strip()
        if token and (user.username or user.password):
            raise ValueError("more than one authentication method found; only one of a token and a password is allowed")
        basic = base64.b64encode(f"{user.username}:{user.password}".encode()).decode()
        authorization = f"Bearer {token}" if token else f"Basic {basic}" if user.username else ""
        certificate = self._read(user.client_certificate, user.client_certificate_data)
        key_pair = certificate and certificate + b"\n" + self._read(user.client_key, user.client_key_data)
        if key_pair:
            client_tls_context(None, key_pair)  # An invalid certificate or key stops the start.
        return Credentials(authorization, key_pair)

    def _read(self, name: str, data: bytes) -> bytes:
        """Return ``data`` or the content of the file ``name``, which is relative to the kubeconfig."""
        if name and data:
            raise ValueError(f"a field has both data and the file {name}")
        return (self._directory / name).read_bytes() if name else data
