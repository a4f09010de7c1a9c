"""The ASGI application, which passes each request through the same middleware steps as kube-apiserver."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from crdkit.auth.authentication import Authenticator
from crdkit.auth.authorization import Authorizer
from crdkit.resources.registry import Registry
from crdkit.server import filters
from crdkit.server.discovery.root import RootHandler
from crdkit.server.endpoints import asgi
from crdkit.server.endpoints.dispatch import Dispatcher
from crdkit.server.endpoints.messages import Filter, Handler, PathHandler
from crdkit.server.observability.health import HealthHandler


class Application:
    """The ASGI application that serves the Kubernetes API for the resources in ``registry``.

    ``path_handlers`` serve non-resource paths such as ``/openapi``. ``observers``, such as the audit log, see every
    request and response. ``extra_filters`` are middleware that runs after authorization, where it may read the body,
    delay the request or raise `StatusError`.
    """

    def __init__(
        self,
        registry: Registry,
        authenticator: Authenticator,
        authorizer: Authorizer,
        *,
        path_handlers: Sequence[PathHandler] = (),
        observers: Sequence[filters.Observer] = (),
        extra_filters: Sequence[Filter] = (),
    ) -> None:
        self._health = HealthHandler(registry.cache)
        self._dispatcher = Dispatcher(registry, (self._health, RootHandler(registry), *path_handlers))
        chain: list[Filter] = [
            filters.compress,
            partial(filters.observe, observers),
            filters.add_headers,
            filters.handle_errors,
            partial(filters.resolve_request_info, registry.kube),
            filters.enforce_timeout,
            partial(filters.authenticate, authenticator, registry.cache),
            partial(filters.sync_cache, registry.cache),
            partial(filters.impersonate, authorizer),
            partial(filters.authorize, authorizer),
            *extra_filters,
        ]
        self.handle: Handler = self._dispatcher.dispatch
        """The whole chain, for callers in the same process."""
        for step in reversed(chain):
            self.handle = partial(step, self.handle)

    async def __call__(self, scope: asgi.Scope, receive: asgi.Receive, send: asgi.Send) -> None:
        """Serve one ASGI request."""
        await asgi.serve(self.handle, scope, receive, send)

    def stop(self) -> None:
        """Fail readiness checks and end all watches. Other requests are still served."""
        self._health.stopping = True
        self._dispatcher.end_watches()
