"""The ASGI application, which passes each request through the same middleware steps as kube-apiserver."""

import asyncio
from collections.abc import Sequence
from functools import partial
from time import perf_counter

from crdkit.apimachinery.meta.offload import run_in_thread
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.timeouts import SharedTimer, Timeout
from crdkit.apimachinery.meta.uids import new_uid
from crdkit.apiserver import filters
from crdkit.apiserver.auth.authentication import Authenticator
from crdkit.apiserver.auth.authorization import Authorizer, forbidden_error
from crdkit.apiserver.auth.impersonation import impersonate
from crdkit.apiserver.auth.user import ANONYMOUS
from crdkit.apiserver.discovery.root import RootHandler
from crdkit.apiserver.endpoints import asgi, request_info
from crdkit.apiserver.endpoints.dispatch import Dispatcher
from crdkit.apiserver.endpoints.messages import Filter, Handler, HttpRequest, HttpResponse, PathHandler
from crdkit.apiserver.endpoints.responses import NOSNIFF, error_response
from crdkit.apiserver.endpoints.web_pages import reject_web_page
from crdkit.apiserver.observability.health import HealthHandler
from crdkit.apiserver.registry.handlers.list_options import has_long_selector
from crdkit.apiserver.resources.registry import Registry


class Application:
    """The ASGI application that serves the Kubernetes API for the resources in ``registry``.

    ``path_handlers`` serve non-resource paths such as ``/openapi``. ``observers``, such as the audit log, see every
    request and response. ``extra_filters`` are middleware that runs after authorization, where it may read the body,
    delay the request or raise `StatusError`. With ``has_trace``, observers also get the body of a Secret that was
    rejected before it was read.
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
        has_trace: bool = False,
    ) -> None:
        self._health = HealthHandler(registry.cache)
        self._dispatcher = Dispatcher(registry, (self._health, RootHandler(registry), *path_handlers))
        self._kube, self._cache = registry.kube, registry.cache
        self._authenticator, self._authorizer, self._observers = authenticator, authorizer, observers
        self._has_trace = has_trace
        self._timer = SharedTimer()
        self._dispatch: Handler = self._dispatcher.dispatch
        for extra_filter in reversed(extra_filters):
            self._dispatch = partial(extra_filter, self._dispatch)

    async def __call__(self, scope: asgi.Scope, receive: asgi.Receive, send: asgi.Send) -> None:
        """Serve one ASGI request."""
        await asgi.serve(self.handle, scope, receive, send)

    async def handle(self, request: HttpRequest) -> HttpResponse:
        """Pass a request through the whole handler chain and return its response, which may report an error."""
        started = perf_counter()
        request.kube = self._kube
        request.audit_id = request.headers.get(b"audit-id")[: filters.MAX_AUDIT_ID_LENGTH] or new_uid()
        timeout = None
        try:
            arguments = request.method, request.path, request.query, self._kube
            if request.query and has_long_selector(request.query):
                request.info = await run_in_thread(request_info.parse, *arguments)
            else:
                request.info = request_info.parse(*arguments)
            seconds = filters.timeout_seconds(request)
            request.deadline = started + seconds
            with Timeout(self._timer, seconds) as timeout:
                if seconds < 0.001:  # below the resolution of timers, but it must still expire
                    await asyncio.sleep(1)
                response = await self._check_access(request) or await self._dispatch(request)
        except Exception as error:  # noqa: BLE001 (logged by exception_response)
            timed_out = isinstance(error, TimeoutError) and timeout is not None and timeout.expired
            response = filters.timeout_response() if timed_out else await filters.exception_response(request, error)
        if response.code >= 400 and self._has_trace:
            await filters.receive_rejected_secret(request)
        filters.add_headers(request, response)
        for observer in self._observers:
            observer.observe(request, response, perf_counter() - started)
        await filters.compress(request, response)
        return response

    async def _check_access(self, request: HttpRequest) -> HttpResponse | None:
        """Authenticate and authorize a request, without reading its body. Return the 403 response if it is denied.

        Raises `StatusError` for invalid credentials, forbidden impersonation, and a web page without credentials,
        and `PlainTextError` if an authorizer has failed.
        """
        try:
            await filters.authenticate(self._authenticator, request)
        except StatusError:
            if not self._cache.shared:
                raise
            await self._cache.catch_up()  # Another server may have just created the token's account or signing key.
            await filters.authenticate(self._authenticator, request)
        if self._cache.shared and filters.needs_current_state(request):
            await self._cache.catch_up()  # RBAC and reads must see the writes of other servers on the same etcd.
        if headers := request.headers.with_prefix(b"impersonate-"):
            request.user = await impersonate(request.user, headers, request.info, self._authorizer, self._kube)
        decision = request.decision = await self._authorizer.authorize(request.user, request.info)
        if decision.allowed:
            if request.authenticated_user is ANONYMOUS:
                reject_web_page(request)
            return None
        if decision.error:
            raise filters.authorization_failure(request, decision)
        return await error_response(request, forbidden_error(request.user, request.info, decision), NOSNIFF)

    def stop(self) -> None:
        """Fail readiness checks and end all watches. Other requests are still served."""
        self._health.stopping = True
        self._dispatcher.end_watches()
