"""Fault injection for tests: middleware that fails or delays chosen requests, drops responses and ends watches."""

import asyncio
from collections.abc import Callable
from dataclasses import replace
from typing import Final
from weakref import WeakKeyDictionary

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.offload import SMALL_YAML, run_in_thread_if
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import GroupResource, StatusError, conflict, failure
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.endpoints.messages import Connection, Handler, HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.request_info import RequestInfo
from crdkit.apiserver.endpoints.watch_stream import WatchStream
from crdkit.apiserver.observability.request_tracer import FAULT_ANNOTATION, allows_stale
from crdkit.apiserver.registry.handlers import resource_version
from crdkit.apiserver.registry.request import Query
from crdkit.apiserver.registry.responses.watch_events import event_line
from crdkit.apiserver.test_hooks.control import PREFIX
from crdkit.apiserver.test_hooks.matching import RequestMatcher, with_created_name

MAX_FAULTS: Final = 1000
MAX_DELAY_SECONDS: Final = 3600
_MAX_REMEMBERED_LENGTH: Final = 2048
"""An idle connection must not keep a huge URL in memory."""
_URL_FIELDS: Final = ("group", "version", "resource", "subresource", "namespace", "name", "path")
_MESSAGE: Final = "injected fault"
_REASONS: Final = {
    401: "Unauthorized",
    403: "Forbidden",
    404: "NotFound",
    409: "Conflict",
    410: "Expired",
    429: "TooManyRequests",
    500: "InternalError",
    503: "ServiceUnavailable",
    504: "Timeout",
}


@record(frozen=False, eq=False, slots=False)
class Fault:
    """An error, delay or dropped response to inject into the next ``times`` matching requests (None for all).

    The constructor raises `ValueError` for invalid settings.
    """

    matcher: RequestMatcher
    times: int | None = 1
    delay: float = 0
    """Seconds to delay the request before it is handled or failed."""
    code: int | None = None
    """The HTTP status to respond with instead of handling the request."""
    drop: bool = False
    """Whether to handle the request and, if it succeeds, close the connection without a response."""
    lag: float = 0
    """Seconds by which to delay the events of a watch."""
    stale: str | None = None
    """The resourceVersion at which to serve a list that accepts any version."""
    nth: int = 1
    """The number of the first matching request to affect."""
    changes_only: bool = False
    """Whether only requests that change an object count towards ``nth``, and can lose their response."""
    on_drop: Callable[[], None] | None = None
    """Called between the commit of a write and the loss of its response."""
    hits: int = 0
    """The number of requests affected so far."""
    seen: int = 0
    """The number of matching requests so far."""

    def __post_init__(self) -> None:
        if self.code not in (None, *_REASONS):
            raise ValueError(f"code must be one of {', '.join(map(str, _REASONS))}")
        if self.nth < 1 or (self.times is not None and self.times < 1):
            raise ValueError("nth and times must be at least 1")
        if not all(0 <= seconds <= MAX_DELAY_SECONDS for seconds in (self.delay, self.lag)):
            raise ValueError(f"a delay must be between 0 and {MAX_DELAY_SECONDS} seconds")
        if self.code and self.drop:
            raise ValueError("code and drop are mutually exclusive")
        if not (self.code or self.drop or self.delay or self.lag or self.stale):
            raise ValueError("one of code, delay, drop, lag and stale is required")
        for effect, verb in (("lag", "watch"), ("stale", "list")):
            if getattr(self, effect) and self.matcher.verb != verb:
                raise ValueError(f"{effect} needs the verb {verb}")
        if self.stale is not None and not (self.stale.isascii() and self.stale.isdecimal()):
            raise ValueError("stale must be a resourceVersion")

    @property
    def active(self) -> bool:
        """Whether the fault will affect the next matching request."""
        return self.times is None or self.hits < self.times

    def __str__(self) -> str:
        effects = {f"{self.delay:g}s delay": self.delay, "error": self.code, "response drop": self.drop}
        effects |= {f"{self.lag:g}s lag": self.lag, "stale list": bool(self.stale)}
        return " and ".join(effect for effect, enabled in effects.items() if enabled)


class FaultInjector:
    """Middleware that injects errors, delays and dropped responses into matching requests.

    If several faults match, the oldest active one applies. Direct calls from the server's own process, such as the
    test client's, are never affected.
    """

    def __init__(self) -> None:
        self.faults: list[Fault] = []
        self._watches: WeakKeyDictionary[WatchStream, tuple[RequestInfo, str]] = WeakKeyDictionary()
        self._connections: WeakKeyDictionary[Connection, tuple[RequestInfo, str]] = WeakKeyDictionary()
        """The latest request of each connection, and its user."""

    def add(self, fault: Fault) -> Fault:
        """Start injecting a fault into matching requests, and return it. Raises `ValueError` if too many are active."""
        if len(self.faults) >= MAX_FAULTS:
            self.faults = [other for other in self.faults if other.active]
        if len(self.faults) >= MAX_FAULTS:
            raise ValueError(f"at most {MAX_FAULTS} faults may be active")
        self.faults.append(fault)
        for stream, watch in self._watches.items() if fault.lag else ():
            if fault.active and not stream.ended and fault.matcher.matches(*watch):
                stream.lag, fault.hits = fault.lag, fault.hits + 1
        return fault

    def clear(self) -> None:
        """Remove all faults, and close the silent connections."""
        self.faults = []
        for stream in self._watches:
            stream.lag = 0
        for connection in [connection for connection in self._connections if connection.is_silent]:
            del self._connections[connection]
            connection.abort()

    def silence_connections(self, matcher: RequestMatcher) -> int:
        """Silence the open connections whose latest request ``matcher`` selects, and return how many there were.

        A matcher that names at most a user also selects requests such as discovery, but never the control API's.
        """
        selects_paths = matcher == RequestMatcher(user=matcher.user)
        count = 0
        for connection, (info, user) in list(self._connections.items()):
            is_selected = matcher.user in (None, user) if selects_paths else matcher.matches(info, user)
            if is_selected and not info.path.startswith(PREFIX) and connection.silence():
                count += 1
        return count

    def end_watches(self, matcher: RequestMatcher, *, expire: bool) -> int:
        """Close the open watches that ``matcher`` selects, and return how many there were.

        With ``expire``, each watch first receives a 410 "too old resource version" error.
        """
        status = resource_version.expired(f"too old resource version: {_MESSAGE}").status
        streams = [stream for stream, watch in self._watches.items() if not stream.ended and matcher.matches(*watch)]
        for stream in streams:
            stream.end(event_line("ERROR", json.encode(status)) if expire else b"")
        return len(streams)

    async def __call__(self, call_next: Handler, request: HttpRequest) -> HttpResponse:
        """Pass a request on to ``call_next``, applying a fault if one matches. Track connections and watches."""
        if request.connection is not None:
            self._connections[request.connection] = _truncated(request.info), request.user.name
        matching = await self._matching(request) if self.faults and not request.in_process else []
        fault = next(
            (candidate for candidate in matching if candidate.active and candidate.seen + 1 >= candidate.nth), None
        )
        for candidate in matching:
            candidate.seen += not candidate.changes_only
        response = await (call_next(request) if fault is None else _inject(fault, call_next, request))
        for candidate in matching:
            candidate.seen += candidate.changes_only and request.changed
        if isinstance(response.body, WatchStream):
            response.body.lag = fault.lag if fault else 0
            self._watches[response.body] = request.info, request.user.name
        return response

    async def _matching(self, request: HttpRequest) -> list[Fault]:
        info: RequestAttributes = request.info
        active = [fault for fault in self.faults if fault.active]
        if info.verb == "create" and any(fault.matcher.name for fault in active):
            body = await request.read_body()
            content_type = request.headers.get(b"content-type")
            info = await run_in_thread_if(
                len(body) > SMALL_YAML, with_created_name, info, body, content_type, request.kube
            )
        matching = (fault for fault in active if fault.matcher.matches(info, request.user.name))
        return [fault for fault in matching if not fault.stale or allows_stale(request)]


def _truncated(info: RequestInfo) -> RequestInfo:
    """Return the attributes of a request, with only the start of each that is too long to remember."""
    if len(info.path) + len(info.name) <= _MAX_REMEMBERED_LENGTH:
        return info
    return replace(info, **{field: getattr(info, field)[:_MAX_REMEMBERED_LENGTH] for field in _URL_FIELDS})


async def _inject(fault: Fault, call_next: Handler, request: HttpRequest) -> HttpResponse:
    fault.hits += 1
    request.audit_annotations[FAULT_ANNOTATION] = str(fault)
    await request.read_body()  # so that it is recorded, and still available if the client gives up
    await asyncio.sleep(fault.delay)
    if fault.code:
        raise _status_error(fault.code, request.info)
    if fault.stale:
        request.query = Query(request.query, resourceVersion=[fault.stale], resourceVersionMatch=["Exact"], limit=["0"])
    if not fault.drop:
        return await call_next(request)
    is_lost = False
    try:
        response = await call_next(request)
        is_lost = request.changed or not fault.changes_only
    finally:
        if not is_lost:  # Nothing was committed, so the fault waits for the next request.
            fault.hits -= 1
            del request.audit_annotations[FAULT_ANNOTATION]
    if is_lost:
        if fault.on_drop is not None:
            fault.on_drop()
        assert request.connection is not None
        request.connection.abort()
    return response


def _status_error(code: int, info: RequestInfo) -> StatusError:
    if code == 409:
        return conflict(GroupResource(info.group, info.resource), info.name, _MESSAGE)
    return StatusError(failure(code, _REASONS[code], _MESSAGE, {"retryAfterSeconds": 1} if code == 429 else None))
