"""The application: answers requests, whichever transport they came by.

The checks stand in the order of the real server: deadline, authentication, impersonation, authorization, path and method, media
types, and only then what the request says.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Sequence
from time import perf_counter
from typing import Final

from crdkit.auth.authentication import Authenticator
from crdkit.auth.authorization import Authorizer, forbidden_error
from crdkit.auth.user import User
from crdkit.gocompat.nesting import MAX_DEPTH
from crdkit.meta.offload import SMALL_YAML
from crdkit.meta.status import PlainTextError, StatusError, bad_request, failure, internal_error
from crdkit.registry.encoding import bodies
from crdkit.registry.request import Request, Response, WatchResponse
from crdkit.registry.resource import Resource
from crdkit.resources.registry import Registry
from crdkit.server import deadlines, storagefailures
from crdkit.server.discovery.root import RootDocuments
from crdkit.server.endpoints import asgi, negotiation, request_info
from crdkit.server.endpoints.messages import BODY_LIMIT, PROTOBUF, HttpRequest, HttpResponse, Outgoing, PathHandler
from crdkit.server.endpoints.negotiation import Endpoint, Media
from crdkit.server.endpoints.request_info import RequestInfo
from crdkit.server.endpoints.routing import READS_OF_MANY, Router, need_name
from crdkit.server.endpoints.watch_stream import WatchStream
from crdkit.server.exchange import NOSNIFF, Exchange
from crdkit.server.observability.health import PATHS as HEALTH_PATHS
from crdkit.server.observability.health import Health
from crdkit.server.observing import Observer
from crdkit.server.underway import Course, Outcome, Underway
from crdkit.storage.errors import StorageError

logger = logging.getLogger(__name__)

WITH_BODY: Final = frozenset({"create", "update", "patch"})
WRITES: Final = frozenset({"POST", "PUT", "PATCH", "DELETE"})
WITH_OPTIONS: Final = frozenset({"delete", "deletecollection"})


class Application:
    """An ASGI application, and the same without ASGI: `answer`.

    ``documents`` are asked, in order, for what is no resource; ``observers`` are told of every request.
    """

    def __init__(
        self,
        registry: Registry,
        authenticator: Authenticator,
        authorizer: Authorizer,
        *,
        documents: Sequence[PathHandler] = (),
        observers: Sequence[Observer] = (),
    ) -> None:
        self._registry = registry
        self._cache = registry.cache
        self._authenticator = authenticator
        self._authorizer = authorizer
        self._router = Router(registry)
        self._documents = (RootDocuments(registry, registry.kube), *documents)
        self._course = Course(observers)
        self._health = Health(lambda: self._stopping, registry.cache)
        self._watches: set[WatchStream] = set()
        self._stopping = False

    async def __call__(self, scope: asgi.Scope, receive: asgi.Receive, send: asgi.Send) -> None:
        await asgi.serve(self, scope, receive, send)

    def stop(self) -> None:
        """Be ready no longer, and end the watches; requests that are being answered go on."""
        self._stopping = True
        for stream in tuple(self._watches):
            stream.end()

    async def answer(self, incoming: HttpRequest) -> Outgoing:
        """Answer a request, in a task. Raises nothing: a bug becomes a 500 that tells no more than that, and is logged."""
        began = perf_counter()
        exchange = Exchange(incoming)
        return await self._course.in_time(exchange, self._outcome(exchange), began)

    def begin(self, incoming: HttpRequest) -> Outcome | Underway:
        return self.answer(incoming)

    async def _outcome(self, exchange: Exchange) -> Outgoing:
        incoming = exchange.incoming
        try:
            info = exchange.info = request_info.parse(incoming.method, incoming.path, incoming.query)
            return await self._answer(exchange, info)
        except StatusError as refusal:
            return await exchange.refuse(refusal)
        except PlainTextError as refusal:
            return exchange.plain(refusal.code, refusal.body)
        except StorageError as error:
            logger.warning("the store failed: %s", error)
            return await exchange.refuse(storagefailures.refusal(error))
        except RecursionError:
            incoming = exchange.incoming
            logger.warning("nested too deeply: %s %s (audit id %s)", incoming.method, incoming.path, exchange.audit_id)
            return await exchange.refuse(bad_request(f"objects may not be nested deeper than {MAX_DEPTH} levels"))
        except Exception:
            incoming = exchange.incoming
            logger.exception("unhandled error: %s %s (audit id %s)", incoming.method, incoming.path, exchange.audit_id)
            return await exchange.refuse(
                internal_error(f"the request failed; the server's log tells why (audit id {exchange.audit_id})")
            )

    async def _answer(self, exchange: Exchange, info: RequestInfo) -> Outgoing:
        query = exchange.incoming.query
        timeout = query.first("timeout") if query else None
        if timeout is None or info.verb == "watch":
            return await self._authorized(exchange, info)
        try:
            async with asyncio.timeout(deadlines.requested(timeout)) as limit:
                await asyncio.sleep(0)  # a deadline that is over already counts, however fast the answer would be
                return await self._authorized(exchange, info)
        except TimeoutError:
            if not limit.expired():
                raise
            return exchange.late(deadlines.timed_out())

    async def _authorized(self, exchange: Exchange, info: RequestInfo) -> Outgoing:
        headers = exchange.incoming.headers
        user = self._authenticated(exchange)
        if headers.impersonates:
            from crdkit.auth.impersonation import impersonate  # noqa: PLC0415 (few requests ask for it)

            user = exchange.acts_as = impersonate(
                user, headers.starting(b"impersonate-"), info, self._authorizer, self._registry.kube
            )
        if self._cache.shared and storagefailures.needs_newest(info, exchange.incoming.query):
            await self._cache.catch_up()
        decision = self._authorizer.authorize(user, info)
        if not decision.allowed:
            return await exchange.refuse(forbidden_error(user, info, decision), more=(NOSNIFF,))
        if info.is_resource:
            return await self._resource(exchange, info, user)
        return await exchange.document(await self._document(exchange.incoming))

    def _authenticated(self, exchange: Exchange) -> User:
        """Who sent the request. Raises `StatusError`."""
        incoming, authenticator = exchange.incoming, self._authenticator
        headers = incoming.headers
        if incoming.certified is not None:
            user = incoming.certified
        elif headers.found is not None and headers.found[0] is authenticator:
            user = headers.found[1]
        else:
            user = authenticator.authenticate(headers.authorization, exchange.warnings)
            if not exchange.warnings:
                headers.found = authenticator, user
        exchange.user = user
        return user

    async def _document(self, incoming: HttpRequest) -> HttpResponse:
        path = incoming.path
        if path.startswith(HEALTH_PATHS) and (health := await self._health.answer(path, incoming.query)):
            return health
        for documents in self._documents:
            if (answer := await documents.handle(incoming)) is not None:
                return answer
        raise self._router.missing(path)

    async def _resource(self, exchange: Exchange, info: RequestInfo, user: User) -> Outgoing:
        incoming = exchange.incoming
        endpoint, resource = self._route(exchange, info)
        exchange.routed = True
        content_type = incoming.headers.content_type
        if info.verb == "patch":
            types = negotiation.BUILTIN_PATCH_TYPES if resource is None else resource.patch_types
            content_type = negotiation.check_patch_type(content_type, types)
            need_name(info)
        try:
            media = negotiation.for_objects(exchange.accept, endpoint)
        except StatusError:
            self._registry.check_read(_request(exchange, info, user, content_type, Media()))
            raise
        if info.verb in WITH_BODY or (info.verb in WITH_OPTIONS and incoming.body != b""):
            if info.verb != "patch":
                try:
                    content_type = negotiation.check_body_type(content_type)
                except StatusError:
                    await self._registry.check_options(_request(exchange, info, user, content_type, media))
                    raise
            if incoming.body is None:
                raise _too_large()
        request = _request(exchange, info, user, content_type, media)
        if len(request.body) > SMALL_YAML and info.verb in WITH_BODY:
            await bodies.parse_in_thread(request)
        return await self._handled(exchange, request, media)

    async def _handled(self, exchange: Exchange, request: Request, media: Media) -> Outgoing:
        reply = await self._registry.handle(request)
        if isinstance(reply, Response):
            return await exchange.objects(reply.code, reply.body, media)
        return self._watch(exchange, reply, media)

    def _route(self, exchange: Exchange, info: RequestInfo) -> tuple[Endpoint, Resource | None]:
        """Make sure that the path and its method exist. Gives back what is there; of what is not built in, the resource."""
        if self._router.builtin(info, exchange.incoming.method) is None:
            return Endpoint.OBJECTS, self._router.defined(info, exchange.warnings)
        if info.verb == "patch":
            negotiation.check_consumed(exchange.incoming.headers.content_type, negotiation.BUILTIN_PATCH_TYPES)
        types = negotiation.BUILTIN_LIST_TYPES if info.verb in READS_OF_MANY else negotiation.OBJECT_TYPES
        if not negotiation.accepts_any(exchange.accept, types):
            raise negotiation.not_produced(types)
        return Endpoint.BUILTIN, None

    def _watch(self, exchange: Exchange, reply: WatchResponse, media: Media) -> Outgoing:
        content_type = negotiation.check_streamed(media).type
        if content_type == PROTOBUF:
            from crdkit.server import framing  # noqa: PLC0415 (most watch in JSON)

            content_type = framing.CONTENT_TYPE
            reply.events = framing.framed(reply.events)
        stream = WatchStream(reply, self._watches)
        if self._stopping:
            stream.end()
        return Outgoing(200, exchange.head(content_type), stream)


def _request(exchange: Exchange, info: RequestInfo, user: User, content_type: str, media: Media) -> Request:
    incoming = exchange.incoming
    return Request(
        info.verb,
        info.group,
        info.version,
        info.resource,
        info.subresource,
        info.namespace,
        info.name if info.named_in_path else "",
        incoming.query,
        content_type,
        incoming.body or b"",
        user,
        exchange.user_agent,
        media.form,
        exchange.warnings,
        exchange.annotations,
    )


def _too_large() -> StatusError:
    return StatusError(failure(413, "RequestEntityTooLarge", f"Request entity too large: limit is {BODY_LIMIT}"))
