"""Connection settings for etcd."""

import ipaddress
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit

from crdkit.apimachinery.meta.records import record
from crdkit.options.declarations import Options
from crdkit.options.syntax import optional_path, split_lists
from crdkit.options.values import InvalidOption, reading_option

ROOT: Final = "/registry"
"""kube-apiserver's default etcd prefix. The driver translates it to the configured prefix."""

_PORT: Final = 2379


class BadEndpoint(ValueError):
    """A string is not a valid etcd endpoint."""


@record
class Endpoint:
    """An etcd member's ``host:port``, and whether to use TLS."""

    target: str
    encrypted: bool

    @classmethod
    def parse(cls, address: str, *, tls: bool = False) -> Endpoint:
        """Parse ``http://host:port``, ``https://host:port`` or ``host:port``. Raises `BadEndpoint`.

        ``tls`` says that TLS options were given. Then the scheme defaults to ``https``, and ``http`` is an error.
        """
        try:
            url = urlsplit(address if "://" in address else f"{'https' if tls else 'http'}://{address}")
            port = url.port or _PORT
        except ValueError as error:
            raise BadEndpoint(f"{address!r} is not a valid etcd endpoint: {error}") from error
        if url.scheme not in ("http", "https") or not url.hostname or url.path.strip("/"):
            raise BadEndpoint(f"{address!r} is not a valid etcd endpoint: expected https://host:2379")
        if tls and url.scheme == "http":
            raise BadEndpoint(f"{address!r} would ignore the TLS options: use https://, or remove them")
        host = f"[{url.hostname}]" if ":" in url.hostname else url.hostname
        return cls(f"{host}:{port}", url.scheme == "https")

    @property
    def is_loopback(self) -> bool:
        """Whether the member is on this machine, so that no proxy may be used for it, as in Go."""
        host = self.target.rpartition(":")[0].strip("[]")
        try:
            address = ipaddress.ip_address(host)
        except ValueError:
            return host == "localhost"
        return (getattr(address, "ipv4_mapped", None) or address).is_loopback


@record(kw_only=True)
class EtcdSettings:
    """How to connect to etcd. ``root`` is the prefix of all keys there, like kube-apiserver's ``--etcd-prefix``."""

    endpoints: tuple[Endpoint, ...]
    root: str = ROOT
    ca_file: Path | None = None
    """CA bundle used to verify etcd's certificate, instead of the system's."""
    certificate: Path | None = None
    key: Path | None = None
    compacts: bool = True
    """Whether this server compacts etcd. Off when a kube-apiserver does."""
    is_shared: bool = False
    """Whether the user allows writes to an etcd that a kube-apiserver uses."""

    @classmethod
    def from_options(cls, options: Options) -> EtcdSettings | None:
        """Return the settings in the ``etcd_*`` options, or None if etcd is not used. Raises `InvalidOption`."""
        if options["etcd_endpoints"] is None:
            return None
        has_tls = bool(options["etcd_cafile"] or options["etcd_certfile"])
        with reading_option("etcd_endpoints"):
            endpoints = tuple(Endpoint.parse(url, tls=has_tls) for url in split_lists([options["etcd_endpoints"]]))
        if not endpoints:  # An unset shell variable must not make a restore overwrite the data directory instead.
            raise InvalidOption("etcd_endpoints", "expected at least one URL")
        prefix = options["etcd_prefix"].strip("/")
        return cls(
            endpoints=endpoints,
            root=f"/{prefix}" if prefix else "",
            ca_file=optional_path(options["etcd_cafile"]),
            certificate=optional_path(options["etcd_certfile"]),
            key=optional_path(options["etcd_keyfile"]),
            compacts=not options["etcd_shared"],
            is_shared=options["etcd_shared"],
        )

    def __str__(self) -> str:
        return f"etcd at {', '.join(endpoint.target for endpoint in self.endpoints)} under {self.root}"
