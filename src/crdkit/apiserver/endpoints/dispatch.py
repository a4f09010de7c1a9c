"""Passes an authorized request to the code that serves it: an API verb, or a handler for a path like ``/version``."""

from collections.abc import Sequence
from functools import partial

from crdkit.apimachinery.meta.status import PlainTextError, StatusError
from crdkit.apimachinery.scheme.kinds import STREAMING_SUBRESOURCES
from crdkit.apiserver.endpoints import negotiation, protobuf, rendering
from crdkit.apiserver.endpoints.messages import JSON, MAX_BODY_BYTES, PROTOBUF, HttpRequest, HttpResponse, PathHandler
from crdkit.apiserver.endpoints.negotiation import Media, Payload
from crdkit.apiserver.endpoints.responses import render_body
from crdkit.apiserver.endpoints.routing import Router
from crdkit.apiserver.endpoints.watch_stream import WatchStream
from crdkit.apiserver.registry.chunked_body import ListBody
from crdkit.apiserver.registry.request import Request, WatchResponse
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.trace.entries import Effects, Origin


class Dispatcher:
    """Sends each authorized request to its handler, and encodes the response as the client asked.

    Requests for resources go to ``registry``. For other paths, such as ``/version``, ``path_handlers`` are tried in
    order.
    """

    def __init__(self, registry: Registry, path_handlers: Sequence[PathHandler]) -> None:
        self._registry = registry
        self._router = Router(registry)
        self._path_handlers = path_handlers
        self._watches: set[WatchStream] = set()
        self._stopping = False

    def end_watches(self) -> None:
        """End all open watches because the server is shutting down. Watches that start later end immediately."""
        self._stopping = True
        for stream in self._watches:
            stream.end()

    async def dispatch(self, request: HttpRequest) -> HttpResponse:
        """Return the response to an authorized request. Raises `StatusError` or `PlainTextError`."""
        if not request.info.is_resource:
            return await self._serve_path(request)
        api_request = _api_request(request)
        if self._registry.trace is not None:
            request.effects = api_request.effects = Effects(Origin.TEST if request.in_process else Origin.NETWORK)
        payload = self._route(request, api_request)
        is_write = api_request.verb not in ("get", "list", "watch")
        # A log is plain text, but kube-apiserver negotiates as for an object, and so rejects Accept: text/plain.
        if api_request.subresource in STREAMING_SUBRESOURCES and api_request.subresource != "log":
            media = Media()
            api_request.path = request.path
        else:
            media = self._negotiate(request, api_request, payload)
            api_request.response_format = media.response_format
            if is_write:
                await self._read_body(request, api_request)
        result = await self._registry.handle(api_request)
        if isinstance(result, WatchResponse):
            return self._start_watch(request, result, media)
        if is_write:
            request.changed = api_request.changed
            await self._registry.cache.flush_watches()  # Operators expect their informers to have their own writes.
        if request.audit_bodies is not None:
            body = result.body
            request.audit_bodies["responseObject"] = (
                body.joined() if isinstance(body, ListBody) and len(body) <= MAX_BODY_BYTES else body
            )
        if not result.body:
            return HttpResponse(b"", result.code)
        return HttpResponse(await render_body(request, result.body, media), result.code, media.type)

    def _route(self, request: HttpRequest, api_request: Request) -> Payload:
        try:
            payload = self._router.route(request, api_request)
        except (StatusError, PlainTextError) as error:
            if request.effects is not None:
                request.effects.is_unserved = error.code == 404
            raise
        request.routed = True
        return payload

    async def _serve_path(self, request: HttpRequest) -> HttpResponse:
        for handler in self._path_handlers:
            if (response := await handler.handle(request)) is None:
                continue
            body = response.body
            if isinstance(body, bytes) and body and response.content_type.startswith(JSON) and not response.encoded:
                response.body = await render_body(request, body, Media())
            return response
        raise self._router.not_found(request.path)

    def _negotiate(self, request: HttpRequest, api_request: Request, payload: Payload) -> Media:
        try:
            return negotiation.for_objects(request.headers.get(b"accept"), payload)
        except StatusError:
            self._registry.check_read(api_request)  # some errors in the options take precedence
            raise

    async def _read_body(self, request: HttpRequest, api_request: Request) -> None:
        """Read the HTTP request's body and content type into ``api_request``. The body of a DELETE is optional."""
        verb = api_request.verb
        if verb in ("delete", "deletecollection") and not await request.read_body():
            return
        content_type = request.headers.get(b"content-type")
        if verb == "patch":
            api_request.content_type = content_type.partition(";")[0]  # validated by the router
        else:
            try:
                api_request.content_type = negotiation.check_body_type(content_type)
            except StatusError:
                await self._registry.check_options(api_request)  # some errors in the options take precedence
                raise
        api_request.body = await request.read_body()

    def _start_watch(self, request: HttpRequest, watch: WatchResponse, media: Media) -> HttpResponse:
        content_type = negotiation.stream_type(media)
        if not request.wants_websocket:
            return HttpResponse(self._open_stream(watch, media), content_type=content_type)
        from crdkit.apiserver.endpoints import websocket  # noqa: PLC0415 (start-up time)

        socket = websocket.negotiate_watch(request)
        split = protobuf.split_events if media.type == PROTOBUF else rendering.split_json_events
        return websocket.stream_response(socket, self._open_stream(watch, media), split)

    def _open_stream(self, watch: WatchResponse, media: Media) -> WatchStream:
        transcode = partial(protobuf.render_events, self._registry.kube) if media.type == PROTOBUF else None
        stream = WatchStream(watch.events, watch.timeout, self._watches, transcode)
        if self._stopping:
            stream.end()
        return stream


def _api_request(request: HttpRequest) -> Request:
    info = request.info
    return Request(
        info.verb,
        info.group,
        info.version,
        info.resource,
        info.subresource,
        info.namespace,
        info.name if info.named_in_path else "",
        request.query,
        request.user,
        request.headers.get(b"user-agent"),
        request.warnings,
        request.audit_annotations,
        audit_bodies=request.audit_bodies,
    )
