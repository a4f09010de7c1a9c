"""Defines `Server`, which starts and stops all parts of an API server: storage, resources, controllers and HTTP."""

# ruff: noqa: PLC0415 (optional parts are imported on first use, to keep start-up short)
from __future__ import annotations

import asyncio
import ssl
from collections.abc import Callable, Sequence
from contextlib import AsyncExitStack, nullcontext
from functools import cache, cached_property, partial
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple, cast

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.scheme.kinds import CONFIG_MAP, find_kind
from crdkit.apiserver import kubeconfig
from crdkit.apiserver.aggregation.client import ExtensionClient
from crdkit.apiserver.app import Application
from crdkit.apiserver.auth.access_control import AccessControl
from crdkit.apiserver.auth.authentication import Authenticator, read_token_file
from crdkit.apiserver.auth.authorization import Authorizer
from crdkit.apiserver.auth.front_proxy import RequestHeaderConfig
from crdkit.apiserver.auth.service_accounts.key_source import STORAGE_PREFIX
from crdkit.apiserver.auth.setup import AccessSetup
from crdkit.apiserver.auth.user import MASTERS, User
from crdkit.apiserver.controllers.crd_registration import CRDRegistrationController
from crdkit.apiserver.controllers.manager import ControllerManager, ControllerSet, CRDControllers
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.directories import ADMIN_NAME, ADMIN_TOKEN
from crdkit.apiserver.endpoints.messages import Filter, HttpRequest, HttpResponse, PathHandler
from crdkit.apiserver.filters import Observer
from crdkit.apiserver.front_proxy import FrontProxy
from crdkit.apiserver.http import sockets, tls
from crdkit.apiserver.http.listener import Listener
from crdkit.apiserver.local_webhooks import LocalCaller
from crdkit.apiserver.observability.metrics import Metrics
from crdkit.apiserver.proxy.forwarding import Forwarder
from crdkit.apiserver.proxy.middleware import ProxyFilter
from crdkit.apiserver.resources.bootstrap.address import advertised_address, external_address, publish_address
from crdkit.apiserver.resources.bootstrap.authentication_config import publish_authentication_config
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.settings import SHUTDOWN_GRACE_SECONDS, Settings
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Entry, SharedDriver
from crdkit.apiserver.stores import ElectedControllers, open_store
from crdkit.apiserver.trace.decisions import note_needs
from crdkit.apiserver.trace.trace import Trace
from crdkit.apiserver.webhooks.caller import Caller
from crdkit.apiserver.webhooks.client import HttpCaller
from crdkit.apiserver.webhooks.client_config import Service
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.options.declarations import Options
from crdkit.options.syntax import output_path

if TYPE_CHECKING:
    from crdkit.apiserver.cluster_components import Routes
    from crdkit.apiserver.observability.access_log import AccessLog
    from crdkit.apiserver.observability.audit_log import AuditLog
    from crdkit.apiserver.storage.etcd.driver import EtcdDriver
    from crdkit.apiserver.test_hooks.handler import HooksHandler

ADMIN: Final = User(ADMIN_NAME, (MASTERS,), "admin")


@record
class Address:
    """The URL of a running server and its administrator's credentials."""

    url: str
    token: str
    kubeconfig: Path


class Snapshot(NamedTuple):
    """The stored objects of a server at one moment, and a function that restores its cluster components."""

    entries: Sequence[Entry]
    restore_components: Callable[[], None] | None


class Server:
    """An API server on the running event loop. ``registry`` and ``application`` are available after `start`.

    ``filters`` are extra HTTP middleware that runs after authorization. ``wrap_caller`` receives the client that
    calls webhooks and returns the one to use instead, which lets tests intercept those calls. Raises `TokenFileError`
    or `OSError` if a file of credentials is invalid.
    """

    registry: Registry
    application: Application

    def __init__(
        self,
        settings: Settings,
        *,
        filters: Sequence[Filter] = (),
        wrap_caller: Callable[[Caller], Caller] = lambda caller: caller,
    ) -> None:
        self._settings, self._filters, self._wrap_caller = settings, filters, wrap_caller
        options = settings.options
        self._tokens = read_token_file(Path(options["token_file"])) if options["token_file"] else {}
        self._tokens.update(settings.tokens)
        self._services = ServiceResolver(options["service_resolver"], options["skip_unresolved_webhooks"])
        self.trace = settings.trace or _needed_trace(options)
        self.hooks = _create_hooks(self.trace) if self.trace and options["fault_injection"] else None
        self._handlers = [create(self, settings) for create in settings.handlers]
        self._logs: dict[str, AccessLog | AuditLog] = {}
        self._observers: list[Observer] = []
        self._components = settings.components
        self._routes: Routes | None = None
        self._forwarder = Forwarder(settings.request_header)
        self._front_proxy = FrontProxy(settings, self._publish_authentication_config)
        self._controllers: ControllerSet | ElectedControllers | None = None
        self._registration = ControllerSet()
        """The controller for the APIServices of CRDs. It needs no leader, but has to stop during a roll-back."""
        self._backend = AsyncExitStack()

    async def start(self) -> Address:
        """Open storage, write the kubeconfig and listen. Nothing is left open after an error.

        Raises `OSError`, `StorageError`, or `InvalidOption` for an invalid configuration file.
        """
        settings = self._settings
        options = settings.options
        async with AsyncExitStack() as cleanup:
            sock = cleanup.enter_context(sockets.bind(options["host"], options["port"] or 0))
            address = self._address = _address(settings, port=sock.getsockname()[1])
            cleanup.push_async_callback(self._close)
            if options["access_log"] and self.trace:
                from crdkit.apiserver.observability.access_log import AccessLog

                access_log = self._logs["access"] = AccessLog()
                self.trace.listeners.append(access_log.add)
            if options["audit_log_path"]:
                from crdkit.apiserver.observability.audit_log import AuditLog
                from crdkit.apiserver.observability.audit_policy import AuditPolicy

                policy = AuditPolicy.load(Path(options["audit_policy_file"])) if options["audit_policy_file"] else None
                audit_log = self._logs["audit"] = AuditLog(output_path(options["audit_log_path"]), policy)
                self._observers.append(audit_log)
                self._filters = (audit_log.collect_bodies, *self._filters)
            with self._components.use_clock() if self._components else nullcontext():
                await self._open(*sock.getsockname()[:2])
            self._listener = Listener(self.application, sock, self._tls)
            kubeconfig.write(
                address.kubeconfig,
                url=address.url,
                token=address.token,
                ca_bundle=settings.certificate.ca_bundle() if settings.certificate else None,
                key_pair=self._admin_key_pair,
            )
            self._listener.start()
            cleanup.pop_all()
        return address

    async def stop(self, *, seconds: float = SHUTDOWN_GRACE_SECONDS) -> None:
        """Stop listening, end all watches, give other requests up to ``seconds`` to finish, and close storage."""
        self._end_streams()
        await self._listener.stop(seconds)
        await self._close()

    async def snapshot(self) -> Snapshot:
        """Return everything in storage, once the controllers have caught up."""
        await self._crd_controllers.drain()
        if isinstance(self._controllers, ControllerSet):
            await self._controllers.drain()
        await self._registration.drain()
        return Snapshot(self._cache.list("").entries, self._components.checkpoint() if self._components else None)

    async def roll_back(self, snapshot: Snapshot) -> None:
        """Reset storage to the contents that an earlier call to `snapshot` returned, for example between tests.

        Open watches end. Connections and the administrator's credentials stay valid.
        """
        self._end_streams()
        await self._stop_controllers()
        await self._crd_controllers.drain()
        # The token signing key is generated on first use, so it may be newer than the snapshot.
        keys = [entry for entry in self._cache.list(STORAGE_PREFIX).entries if entry not in snapshot.entries]
        await self._cache.roll_back([*snapshot.entries, *keys])
        for resource in self.registry.crds.active_resources():
            resource.reset_watch_cache(self._cache.revision)
        if self._tls is None:  # The front proxy's certificate is then published on first use too.
            await self._front_proxy.publish()
        self._access_setup.forget_results()
        if snapshot.restore_components:
            snapshot.restore_components()
        await self._start_controllers()
        self.application = self._listener.app = self._new_application()

    def _end_streams(self) -> None:
        self.application.stop()
        self._forwarder.end_streams()
        if self._routes is not None:
            self._routes.end_streams()

    async def _open(self, ip: str, port: int) -> None:
        settings, on_close = self._settings, self._backend.push_async_callback
        self._driver = await open_store(settings)
        self._cache = Cache(self._driver)
        on_close(self._cache.close)
        await self._cache.start()

        caller: Caller = (http_caller := HttpCaller(self._services, self._has_service, self._resolve))
        on_close(http_caller.close)
        access = self._create_access_control(http_caller)
        if settings.local_webhooks:
            caller = LocalCaller(caller, self._services, settings.local_webhooks)
        if self._components:
            caller = self._components.wrap_caller(caller, self._services)
        self.registry = Registry(
            self._cache,
            settings.kube,
            controllers=settings.controllers,
            access_control=access,
            conversion=ConverterFactory(self._wrap_caller(caller), stand_in=settings.conversion),
            extensions=self._extension_client(),
            options=settings.options,
            trace=self.trace,
        )
        self._crd_controllers = CRDControllers(self.registry)
        await self.registry.start(self._crd_controllers)
        on_close(self.registry.stop)
        advertised = advertised_address(settings.options) or tls.WILDCARD_HOSTS.get(ip, ip)
        has_endpoints = settings.options["endpoint_reconciler_type"] != "none"
        await publish_address(self._cache, self.registry.builtin(), advertised if has_endpoints else None, port)
        if self._components:
            self._components.connect(tls.WILDCARD_HOSTS.get(ip, ip), port, settings.directory)
        if self._tls is not None:
            await self._front_proxy.publish()
        if self.trace is not None:
            self._start_trace(self.trace)
        await self._start_controllers()
        on_close(self._stop_controllers)
        self._new_application = partial(self._build_application, access.authenticator, access.authorizer)
        self.application = self._new_application()

    def _start_trace(self, trace: Trace) -> None:
        """Record from now on, so that the trace is not filled with the objects that every server starts with."""
        from crdkit.apiserver.observability.request_tracer import RequestTracer

        settings = self._settings
        trace.follow(self._cache, [self._address.token, *self._tokens])
        self._observers.append(RequestTracer(trace))
        if self.hooks and (escalation := self.registry.access_control.escalation):
            self._observers.append(self.hooks.follow(escalation.resolver))
        if path := settings.options["trace_file"]:
            from crdkit.apiserver.observability.trace_file import TraceFile

            start = settings.start_line(settings.trace_title or str(Path.cwd()))
            file = TraceFile(trace, Path(path), start, is_part=settings.trace_is_part)
            self._backend.push_async_callback(file.close)

    def _extension_client(self) -> ExtensionClient | None:
        # A failed call of ours would make an APIService unavailable for the whole of a real cluster.
        if self._settings.shares_real_cluster:
            return None
        client = ExtensionClient(self._services, self._resolve, self._front_proxy.certificate)
        self._backend.push_async_callback(client.close)
        return client

    async def _publish_authentication_config(self, client_ca_file: Path | None, config: RequestHeaderConfig) -> None:
        await publish_authentication_config(self._cache, self.registry.resource_of(CONFIG_MAP), client_ca_file, config)

    def _has_service(self, service: Service) -> bool:
        return self._stored_service(service) is not None

    def _stored_service(self, service: Service) -> Entry | None:
        return self._cache.get(f"{find_kind('v1', 'Service').prefix}{service.namespace}/{service.name}")

    async def _resolve(self, service: Service) -> str | None:
        """Return the ``host:port`` of an endpoint, an external name or a program, or None. Raises `LookupError`."""
        entry = self._stored_service(service)
        if entry and self._settings.options["enable_aggregator_routing"] and not self._components:
            from crdkit.apiserver.proxy.endpoint_routing import find_endpoint

            return find_endpoint(self._cache, json.decode(entry.value), service.port, self._settings.kube)
        if entry and b'"ExternalName"' in entry.value:
            spec = json.decode(entry.value)["spec"]
            if spec["type"] == "ExternalName":
                return f"{spec['externalName']}:{service.port}"
        return await self._components.resolve(service) if self._components else None

    async def _start_controllers(self) -> None:
        if not self._settings.shares_real_cluster:  # There, kube-apiserver registers the CRDs.
            self._registration = ControllerSet(CRDRegistrationController(self.registry))
            await self._registration.start()
        if not (self._settings.controllers or self._components):
            return
        if isinstance(self._driver, SharedDriver):
            self._controllers = ElectedControllers(
                self.registry, cast("EtcdDriver", self._driver), self._new_controllers
            )
        else:
            self._controllers = self._new_controllers()
        await self._controllers.start()

    def _new_controllers(self) -> ControllerSet:
        built_in = ControllerSet()
        if self._settings.controllers:
            built_in = ControllerManager(
                self.registry,
                grace=self._settings.namespace_grace,
                collection_delay=self._settings.collection_delay,
                root_ca=self._root_ca(),
                has_kubelet=self._components is not None,
            )
        return self._components.controllers(self.registry, built_in) if self._components else built_in

    async def _stop_controllers(self) -> None:
        if self._controllers is not None:
            await self._controllers.stop()
        await self._registration.stop()

    @cached_property
    def _tls(self) -> ssl.SSLContext | None:
        return _tls_context(self._settings)

    @cached_property
    def _admin_key_pair(self) -> tls.KeyPair | None:
        """The administrator's client certificate, which is generated together with the serving certificate."""
        certificate = self._settings.certificate
        if isinstance(certificate, tls.GeneratedCertificate) and self._tls:
            return certificate.admin_key_pair()
        return None

    def _root_ca(self) -> str | None:
        """Return the CA bundle for the ``kube-root-ca.crt`` ConfigMaps, or None if those are turned off.

        The server's CA is generated if it does not exist yet. A server without TLS returns "".
        """
        if not self._settings.options["publish_root_ca"]:
            return None
        certificate = self._settings.certificate
        return certificate.ca_bundle().decode(errors="replace") if self._tls and certificate else ""

    def certificate_for(self, token: str) -> tls.KeyPair | None:
        """Return a new client certificate that counts as a token, or None without TLS.

        So its user has the same groups and UID, and it is rejected once the token is. It names no user itself.
        """
        from crdkit.apiserver.http.certificates import issue_client_certificate

        if self._tls is None:
            return None
        issued = issue_client_certificate("crdkit:token", "crdkit:tokens")
        self._tls.load_verify_locations(cadata=issued.ca.decode())
        authenticator = self.registry.access_control.authenticator
        authenticator.certificate_tokens[ssl.PEM_cert_to_DER_cert(issued.certificate.decode())] = token
        return tls.KeyPair(issued.certificate, issued.key)

    def _create_access_control(self, caller: HttpCaller) -> AccessControl:
        settings = self._settings
        self._access_setup = AccessSetup(settings.options, settings.kube, self._cache, caller, self._backend)
        access = self._access_setup.create({self._address.token: ADMIN, **self._tokens}, note_needs)
        if settings.request_header.client_ca_file is not None:
            from crdkit.apiserver.auth.request_header import RequestHeaderAuthenticator

            proxy = RequestHeaderAuthenticator(settings.request_header, settings.client_ca_file)
            access.authenticator.front_proxy = proxy
        if key_pair := self._admin_key_pair:
            access.authenticator.admin_certificate = ssl.PEM_cert_to_DER_cert(key_pair.certificate.decode())
        return access

    async def _close(self) -> None:
        await self._backend.aclose()
        for log in self._logs.values():
            await asyncio.to_thread(log.close)

    def _build_application(self, authenticator: Authenticator, authorizer: Authorizer) -> Application:
        registry = self.registry
        metrics = Metrics(partial(_is_served, registry))

        def discovery_handler() -> PathHandler:
            from crdkit.apiserver.discovery.handler import DiscoveryHandler

            host_port = external_address(self._address.url.partition("://")[2], registry.options)
            return DiscoveryHandler(
                registry.crds, registry.kinds(), registry.kube, address=host_port, remote=registry.remote_apis
            )

        def openapi_handler() -> PathHandler:
            from crdkit.apiserver.openapi.handler import OpenAPIHandler

            return OpenAPIHandler(registry.crds, registry.kinds(), registry.kube, registry.remote_apis)

        def metrics_handler() -> PathHandler:
            from crdkit.apiserver.observability.exposition import MetricsHandler

            return MetricsHandler(metrics, registry, self._logs)

        handlers: list[PathHandler] = [
            _LazyHandler("/api", discovery_handler),
            _LazyHandler("/openapi", openapi_handler),
            _LazyHandler("/metrics", metrics_handler),
            *self._handlers,
        ]
        observers: list[Observer] = [metrics, *self._observers]
        filters = list(self._filters)
        if self.hooks is not None:
            handlers.append(self.hooks)
            filters.append(self.hooks.injector)
        if self._components:
            self._routes = self._components.routes(registry, authorizer, self._forwarder)
            handlers = [*self._routes.handlers, *handlers]
            filters += self._routes.filters
        filters.append(ProxyFilter(registry, self._forwarder, has_real_nodes=self._components is None))
        return Application(
            registry,
            authenticator,
            authorizer,
            path_handlers=handlers,
            observers=observers,
            extra_filters=filters,
            has_trace=self.trace is not None and self.trace.keeps_entries,
        )


class _LazyHandler:
    """Serves the URL paths under ``prefix`` with an HTTP handler that is created only when first needed."""

    def __init__(self, prefix: str, create: Callable[[], PathHandler]) -> None:
        self._prefix, self._handler = prefix, cache(create)

    async def handle(self, request: HttpRequest) -> HttpResponse | None:
        return await self._handler().handle(request) if request.path.startswith(self._prefix) else None


def _needed_trace(options: Options) -> Trace | None:
    if options["fault_injection"] or options["trace_file"]:
        return Trace()
    return Trace(keeps_entries=False) if options["access_log"] else None


def _create_hooks(trace: Trace) -> HooksHandler:
    from crdkit.apiserver.test_hooks.handler import HooksHandler

    return HooksHandler(trace)


def _address(settings: Settings, port: int) -> Address:
    scheme = "https" if settings.certificate else "http"
    host = tls.WILDCARD_HOSTS.get(settings.options["host"], settings.options["host"])
    return Address(
        url=f"{scheme}://[{host}]:{port}" if ":" in host else f"{scheme}://{host}:{port}",
        token=kubeconfig.load_or_create_token(settings.directory / ADMIN_TOKEN),
        kubeconfig=settings.directory / "kubeconfig",
    )


def _tls_context(settings: Settings) -> ssl.SSLContext | None:
    if settings.certificate is None:
        return None
    context = settings.certificate.load()
    for ca_file in filter(None, (settings.client_ca_file, settings.request_header.client_ca_file)):
        tls.accept_client_certificates(context, ca_file)
    return context


def _is_served(registry: Registry, group: str, version: str, resource: str) -> bool:
    try:
        return registry.find(group, version, resource) is not None
    except StatusError:  # the CRD exists, but its conversion webhook is misconfigured
        return True
