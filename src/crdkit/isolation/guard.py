"""Keeps this process away from the developer's real clusters, by blocking connections to them.

This catches the clients that cannot be redirected: those that were configured before the test began, and without a
mount, those that open ``~/.kube/config`` by its name.
"""

import os
import re
import socket
import stat
from collections.abc import Callable, Iterable, Iterator
from collections.abc import Set as AbstractSet
from contextlib import ExitStack, contextmanager, suppress
from functools import wraps
from pathlib import Path
from typing import Any, Final
from unittest.mock import patch
from urllib.parse import urlsplit

from crdkit.isolation.cover import DEAD_END
from crdkit.isolation.plan import ALLOW_VARIABLE, proxies

type Endpoint = tuple[str, str]
"""A host and a port."""

_MALFORMED: Final = (AttributeError, LookupError, TypeError, ValueError)
_TUNNEL_REQUEST: Final = re.compile(rb"(?:CONNECT |[A-Z]+ http://)\[?([^ /\]]+)\]?:([0-9]+)[ /]")
"""The beginning of a request to an HTTP proxy, which names the host and the port of the server."""


class WrongCluster(RuntimeError):
    """Raised when a test tries to connect to a real cluster. It is not an `OSError`, which clients would retry."""


def address_of(url: str) -> Endpoint:
    """Return the host and port of an API server's URL."""
    parts = urlsplit(url if "://" in url else f"https://{url}")
    return parts.hostname or "", str(parts.port or (80 if parts.scheme == "http" else 443))


def own_cluster() -> set[Endpoint]:
    """Return the addresses of the cluster that this process runs in, if it does."""
    addresses = {("kubernetes.default.svc", "443")}
    if host := os.environ.get("KUBERNETES_SERVICE_HOST"):
        addresses.add((host, os.environ.get("KUBERNETES_SERVICE_PORT", "443")))
    return addresses


def configured_clusters(kubeconfigs: Iterable[str | Path]) -> set[Endpoint]:
    """Return the addresses of the clusters in some kubeconfigs, and of the proxies that they name."""
    addresses = set()
    for path in kubeconfigs:
        from crdkit.apimachinery.gocompat import yaml  # noqa: PLC0415 (start-up time)

        # Clients cannot use a missing or malformed kubeconfig either, but one bad entry leaves the others usable.
        with suppress(OSError, RuntimeError, yaml.YamlError, *_MALFORMED):
            for entry in yaml.read(Path(path).expanduser().read_bytes()).value["clusters"]:
                for key in ("server", "proxy-url"):
                    with suppress(*_MALFORMED):
                        addresses.add(address_of(entry["cluster"][key]))
    return addresses - _proxy_addresses()  # Other requests go through those too.


def _proxy_addresses() -> set[Endpoint]:
    addresses = set()
    for url in proxies(os.environ):
        with suppress(ValueError):  # No client can use it.
            addresses.add(address_of(url if "://" in url else f"http://{url}"))
    return addresses


class Guard:
    """Makes the `socket` module raise `WrongCluster` for some addresses, while it is `installed`."""

    def __init__(self, addresses: AbstractSet[Endpoint]) -> None:
        self._addresses = addresses
        self.reason = ""
        """The argument of `explaining`, during its block."""

    @contextmanager
    def installed(self) -> Iterator[None]:
        """Block the addresses during a ``with`` block, and end the connections to them that are open already."""
        with ExitStack() as stack:
            for owner, name, check in self._checks():
                stack.enter_context(patch.object(owner, name, _checked(getattr(owner, name), check)))
            _disconnect(self._addresses | _proxy_addresses())  # A tunnel does not show where it leads.
            yield

    @contextmanager
    def allowing_only(self, server: Endpoint, others: AbstractSet[Endpoint]) -> Iterator[None]:
        """Block ``others`` too during a ``with`` block, but not the address of a test server."""
        previous = self._addresses
        self._addresses = (previous | others) - {server}
        try:
            _disconnect(self._addresses - previous)
            yield
        finally:
            self._addresses = previous

    @contextmanager
    def explaining(self, reason: str) -> Iterator[None]:
        """Give a connection to `DEAD_END` another message during a ``with`` block."""
        previous, self.reason = self.reason, reason
        try:
            yield
        finally:
            self.reason = previous

    def _checks(self) -> Iterator[tuple[object, str, Callable[..., None]]]:
        yield socket, "getaddrinfo", self._check
        yield socket.socket, "connect", self._check_connection
        yield socket.socket, "connect_ex", self._check_connection
        if proxies(os.environ):
            yield socket.socket, "send", self._check_data
            yield socket.socket, "sendall", self._check_data

    def _check(self, host: object = None, port: object = None, *_: object, **__: object) -> None:
        name = host.decode() if isinstance(host, bytes) else str(host)
        if (name.lower(), str(port)) not in self._addresses:
            return
        is_dead_end = (name, str(port)) == address_of(DEAD_END)
        if is_dead_end and self.reason:
            raise WrongCluster(self.reason)
        raise WrongCluster(
            f"crdkit blocked a connection to {'your own cluster' if is_dead_end else f'the cluster at {name}:{port}'}: "
            "create Kubernetes clients during a test that uses the fixture apiserver, or set crdkit_autostart, and "
            f"let them follow KUBECONFIG instead of opening ~/.kube/config. For a real cluster, set {ALLOW_VARIABLE}=1"
        )

    def _check_connection(self, _: socket.socket, address: object) -> None:
        if isinstance(address, tuple):
            self._check(*address[:2])

    def _check_data(self, _: socket.socket, data: object, *__: object) -> None:
        if isinstance(data, bytes | bytearray) and (request := _TUNNEL_REQUEST.match(data)):
            self._check(request[1].decode("latin-1"), request[2].decode())


def _checked(function: Callable[..., Any], check: Callable[..., None]) -> Callable[..., Any]:
    @wraps(function)
    def check_and_call(*args: Any, **kwargs: Any) -> Any:
        check(*args, **kwargs)
        return function(*args, **kwargs)

    return check_and_call


def _disconnect(addresses: AbstractSet[Endpoint]) -> None:
    """Shut down this process's connections to some addresses. A client then connects again, which can be blocked."""
    if not addresses:
        return
    for connection in _open_sockets():
        with suppress(OSError):  # It is not connected, or the name cannot be resolved.
            host, port = connection.getpeername()[:2]
            names = [name for name, blocked_port in addresses if blocked_port == str(port)]
            if host in names or any(host in _resolve(name) for name in names):
                connection.shutdown(socket.SHUT_RDWR)


def _open_sockets() -> Iterator[socket.socket]:
    """Yield this process's Internet sockets, or none on a system without /dev/fd."""
    descriptors: list[str] = []
    with suppress(OSError):
        descriptors = os.listdir("/dev/fd")  # noqa: PTH208
    for descriptor in map(int, descriptors):
        try:
            if not stat.S_ISSOCK(os.fstat(descriptor).st_mode):
                continue
            is_blocking = os.get_blocking(descriptor)
            connection = socket.socket(fileno=descriptor)
        except OSError:  # It has been closed.
            continue
        try:
            os.set_blocking(descriptor, is_blocking)  # A default timeout has changed that.
            if connection.family in (socket.AF_INET, socket.AF_INET6):
                yield connection
        finally:
            connection.detach()


def _resolve(name: str) -> list[str]:
    try:
        return [str(address[0]) for *_, address in socket.getaddrinfo(name, None)]
    except OSError, UnicodeError:  # Then no connection was made through this name.
        return []
