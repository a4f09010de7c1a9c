"""`Server`, the in-process API server that tests start, reset and connect their clients to."""

from __future__ import annotations

import asyncio
import shutil
import tempfile
import warnings
from collections.abc import Callable, Coroutine, Mapping
from contextlib import AbstractContextManager, ExitStack
from dataclasses import replace
from functools import wraps
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, Self, Unpack

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.records import record
from crdkit.apiserver import kubeconfig
from crdkit.apiserver.auth import user
from crdkit.apiserver.directories import CERTIFICATES
from crdkit.apiserver.http import certificates
from crdkit.apiserver.http.tls import SERVICE_ADDRESS, GeneratedCertificate
from crdkit.apiserver.resources.admission_plugins.plugins import check_plugin_names
from crdkit.apiserver.settings import LOOPBACK, Settings
from crdkit.isolation import discovery, protection
from crdkit.isolation.clients import Target
from crdkit.options.declarations import OPTIONS, Options, ServerOptions
from crdkit.options.syntax import Syntax
from crdkit.options.values import check_keywords, complete, emulated_release
from crdkit.simulation.programs.options import resolve_programs
from crdkit.system import own_files
from crdkit.testing.backend import Backend
from crdkit.testing.client import DEFAULT_TIMEOUT
from crdkit.testing.errors import Rejected
from crdkit.testing.faults import Faults
from crdkit.testing.recording import RecordingClient
from crdkit.testing.webhooks import Webhooks

if TYPE_CHECKING:
    from crdkit.testing.simulation import Simulation


@record
class User:
    """The user for whom a token in the ``tokens`` of a `Server` stands."""

    name: str
    """The name to which RBAC binds roles."""
    groups: tuple[str, ...] = ()
    """The user's groups. The server adds ``system:authenticated``."""
    uid: str = ""
    """The UID that admission webhooks and audit events see."""


_TOKENS: Final = Syntax("", (User,), collection=Mapping)
_PRESET: Final[Options] = {"memory": True, "fault_injection": True, "pod_startup_time": 0}


class Server(RecordingClient):
    """An in-memory API server for tests, in a background thread.

    Use it as a context manager::

        with Server() as server:
            server.apply("crds/")
            ...  # connect with server.kubeconfig, or with server.url and server.token

    ``tls=False`` serves plain HTTP, over which kubectl and client-go send no token. ``tokens`` maps additional bearer
    tokens to users. ``timeout`` is the default for waits, in seconds.

    The other keywords are the :doc:`server options </docs/reference/server-options>`, with underscores for hyphens.
    Durations are in seconds, and simulated pods start at once unless you set ``pod_startup_time``. With ``simulate``,
    workloads get pods, which `simulation` controls. In place of a ``kube_version`` that crdkit does not know, it
    emulates the nearest known one, with a warning.

    ``simulation_rules`` is the path of a YAML file with rules for simulated pods. ``exec`` maps image patterns to the
    programs that run in place of those containers, each a command line, a path or a list of words, as in
    ``{"example.com/operator:*": "bin/manager"}``. Both imply ``simulate``. With ``exec``, manifests can run any command
    on this machine. ``exec_allow`` maps each address outside the cluster that those programs may connect to onto the
    one that they then reach, as in ``{"db:5432": "localhost:15432"}``.

    ``feature_gates`` and ``runtime_config`` turn features and optional APIs on or off, as kube-apiserver's flags do:
    ``{"EnvFiles": True}`` and ``{"api/beta": True}``. One that crdkit does not implement causes a warning.

    An invalid value raises `ValueError`, and one of the wrong type `TypeError`.

    The methods act as an administrator, take and return objects as dictionaries, and raise `Rejected` for an error
    response. A ``kind`` is any name that kubectl accepts: ``Deployment``, ``deploy`` or ``deployments.v1.apps``. The
    ``namespace`` is ignored for cluster-scoped kinds. The server must be started before it is used.
    """

    url: str
    """The address of the server, such as ``https://127.0.0.1:41234``."""
    token: str
    """The bearer token of an administrator."""
    kubeconfig: str
    """The path of the administrator's kubeconfig. It is a string because the official client rejects a `Path`."""
    certificate_authority: Path
    """The path of the PEM CA certificate that verifies the server."""
    faults: Faults
    """Injects errors, delays and broken connections into clients' requests."""
    webhooks: Webhooks
    """Registers Python functions and local servers as admission and conversion webhooks."""
    simulates: bool
    """Whether the server simulates a cluster."""
    aio: AsyncMethods
    """Awaitable versions of the blocking methods, for ``async`` tests."""

    def __init__(
        self,
        *,
        tls: bool = True,
        tokens: Mapping[str, User] | None = None,
        timeout: float = DEFAULT_TIMEOUT,
        **options: Unpack[ServerOptions],
    ) -> None:
        check_keywords(options)
        users = {} if tokens is None else tokens
        _TOKENS.check_type("tokens", users)
        for name in OPTIONS["http"].excludes:
            if options.get(name) and not tls:
                raise ValueError(f"{name} needs TLS")
        given = {name: value for name, value in options.items() if value is not None}
        self._options = complete({**_PRESET, **given, "http": not tls}, lambda option: option.name)
        if programs := resolve_programs(self._options):  # The working directory may change before the server starts.
            self._options["exec"] = dict(programs.commands)
        self._kube = emulated_release(self._options, warnings.warn)
        check_plugin_names(self._options, self._kube)
        self._tokens = {token: user.User(entry.name, tuple(entry.groups), entry.uid) for token, entry in users.items()}
        self._cleanup = ExitStack()
        self.timeout = timeout
        self.simulates = self._options["simulate"]
        self.aio = AsyncMethods(self)

    def start(self) -> Self:
        """Start the server and return it once it accepts requests. Raises `OSError` if the port is in use.

        Call `stop` afterwards, or use a ``with`` block, which does both.
        """
        with ExitStack() as cleanup:
            directory = Path(tempfile.mkdtemp(prefix="crdkit-"))
            cleanup.callback(shutil.rmtree, directory, ignore_errors=True)
            # Each server has its own certificate, so that parallel test runs share no files.
            certificates.generate(directory / CERTIFICATES, ["localhost", LOOPBACK, "::1", SERVICE_ADDRESS])
            certificate = GeneratedCertificate(directory / CERTIFICATES, LOOPBACK)
            backend = self._start_backend(directory, certificate)
            cleanup.callback(backend.stop)
            self._backend, self._cleanup = backend, cleanup.pop_all()
        self.url, self.token, self.kubeconfig = (
            backend.address.url,
            backend.address.token,
            str(backend.address.kubeconfig),
        )
        self._saved_kubeconfig = backend.address.kubeconfig.read_bytes()
        self._forget_apis()  # An earlier server may have had this port.
        self._cleanup.callback(discovery.remove_discovery_file, self.url)
        self.certificate_authority = certificate.ca_file
        self.faults = Faults(backend, self._matcher)
        self.webhooks = Webhooks(self, self._resolve, backend.webhook_routes, directory / CERTIFICATES)
        return self

    def _start_backend(self, directory: Path, certificate: GeneratedCertificate) -> Backend:
        settings = Settings(
            options=self._options,
            directory=directory,
            certificate=None if self._options["http"] else certificate,
            tokens=self._tokens,
            kube=self._kube,
            namespace_grace=0,
        )
        if not self.simulates:
            return Backend(settings, None)
        from crdkit.simulation.components import SimulatedComponents  # noqa: PLC0415 (off by default)

        components = SimulatedComponents(self._options)
        return Backend(replace(settings, components=components), components.simulation)

    @property
    def simulation(self) -> Simulation:
        """Advances the clock, and arranges how pods behave. Raises `RuntimeError` without ``simulate``."""
        if self._backend.simulation is None:
            raise RuntimeError("the server simulates no cluster: set crdkit_simulate = true, or pass simulate=True")
        from crdkit.testing.simulation import Simulation  # noqa: PLC0415 (off by default)

        return Simulation(self._backend)

    def stop(self) -> None:
        """Stop the server, discarding its objects, and remove its temporary files. Calling this again does nothing."""
        self._cleanup.close()

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *exception: object) -> None:
        try:
            self._backend.finish_conversions()
        finally:
            self.stop()
        self._backend.raise_handler_error()

    def checkpoint(self) -> None:
        """Save the current objects and webhooks as the state that `reset` returns to, so that tests can share setup.

        With ``exec``, this first waits until the programs are ready, and raises `NotReady` if they cannot be.
        """
        self._backend.run(self._backend.checkpoint(), timeout=None)
        self._saved_kubeconfig = Path(self.kubeconfig).read_bytes()

    def reset(self) -> None:
        """Undo all changes since the last `checkpoint` or the start, regardless of finalizers and webhooks.

        Watches end, and faults and recorded requests are cleared. The URL and token stay valid. Clients forget the
        server's APIs, and changes to the file `kubeconfig` are undone. Programs in pods are restarted without their
        leader election locks. This waits until they are ready, or raises `NotReady`.
        """
        path = Path(self.kubeconfig)
        if not path.is_file() or path.read_bytes() != self._saved_kubeconfig:  # as after kubectl config use-context
            own_files.write(path, self._saved_kubeconfig, own_files.ANY)
        self._backend.run(self._backend.reset(), timeout=None)
        self._forget_apis()

    def _forget_apis(self) -> None:
        discovery.forget(self.url)
        protection.refresh()

    def kubeconfig_for(self, service_account: str, *, namespace: str = "default") -> str:
        """Write a kubeconfig that authenticates as a ServiceAccount, and return its path.

        Run an operator with it to test its RBAC rules. It has a token, and for clients that accept none, a certificate
        for the same user. Raises `Rejected` if the ServiceAccount does not exist.
        """
        # Nothing renews the token in the file, so it has to outlast any advance of the clock.
        request = {"spec": {"expirationSeconds": 2**32}}
        token_path = self._object_path("ServiceAccount", namespace, service_account, "token")
        response = self.request("POST", token_path, request)
        if response.code != 201:
            raise Rejected(response.body)
        token = response.body["status"]["token"]
        path = self._backend.settings.directory / f"kubeconfig.{namespace}.{service_account}"
        ca_bundle = None if self._options["http"] else self.certificate_authority.read_bytes()
        kubeconfig.write(
            path,
            url=self.url,
            token=token,
            ca_bundle=ca_bundle,
            user=service_account,
            namespace=namespace,
            key_pair=self._backend.call(self._backend.server.certificate_for, token),
        )
        return str(path)

    def redirect_clients(self, kubeconfig: str | None = None) -> AbstractContextManager[None]:
        """Return a context manager in which client libraries and subprocesses connect to this server by default.

        They act as the administrator, or with a ``kubeconfig`` from `kubeconfig_for`. Your own clusters are hidden,
        and connections from this process to them raise `WrongCluster`. The ``apiserver`` fixture does this for you.
        """
        path = Path(kubeconfig or self.kubeconfig)
        token = yaml.read(path.read_bytes()).value["users"][0]["user"]["token"] if kubeconfig else self.token
        return protection.redirect_clients(Target(self.url, token, str(path), self.certificate_authority))


# help(Server) would otherwise show only "**options".
Server.__init__.__doc__ = "\n".join(f"{name}: {OPTIONS[name].help}" for name in ServerOptions.__annotations__)


def backend_of(server: Server) -> Backend:
    """Return the internal side of a server that has been started, for the pytest plugin and ``crdkit explore``."""
    return server._backend  # noqa: SLF001 (not a public attribute)


def _awaitable[**P, T](method: Callable[P, T]) -> Callable[P, Coroutine[Any, Any, T]]:
    @wraps(method)
    async def call_in_thread(*args: P.args, **kwargs: P.kwargs) -> T:
        return await asyncio.to_thread(method, *args, **kwargs)

    return call_in_thread


class AsyncMethods:
    """Awaitable versions of the blocking `Server` methods, as in ``await server.aio.wait_for("Pod", "web")``.

    Use them when an operator or a webhook runs on the test's own event loop, which a blocking call would stall. They
    take the same arguments: ``request``, ``apply``, ``get``, ``list``, ``patch``, ``delete``, ``kubeconfig_for``,
    ``wait_for``, ``wait_for_deletion``, ``wait_for_request`` and ``wait_until_idle``.
    """

    def __init__(self, server: Server) -> None:
        self.request = _awaitable(server.request)
        self.apply = _awaitable(server.apply)
        self.get = _awaitable(server.get)
        self.list = _awaitable(server.list)
        self.patch = _awaitable(server.patch)
        self.delete = _awaitable(server.delete)
        self.kubeconfig_for = _awaitable(server.kubeconfig_for)
        self.wait_for = _awaitable(server.wait_for)
        self.wait_for_deletion = _awaitable(server.wait_for_deletion)
        self.wait_for_request = _awaitable(server.wait_for_request)
        self.wait_until_idle = _awaitable(server.wait_until_idle)
