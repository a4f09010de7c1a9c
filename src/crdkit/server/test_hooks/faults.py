"""Fault injection for tests: middleware that fails or delays chosen requests, drops responses and ends watches."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass
from typing import Final
from weakref import WeakKeyDictionary

from crdkit.gocompat import json
from crdkit.meta.status import GroupResource, StatusError, conflict, failure
from crdkit.registry.handlers import resource_version
from crdkit.registry.responses.watch_events import event_line
from crdkit.server.endpoints.messages import Handler, HttpRequest, HttpResponse
from crdkit.server.endpoints.request_info import RequestInfo
from crdkit.server.endpoints.watch_stream import WatchStream
from crdkit.server.test_hooks.matching import RequestMatcher

AUDIT_ANNOTATION: Final = "crdkit/injected-fault"
MAX_FAULTS: Final = 1000
MAX_DELAY_SECONDS: Final = 3600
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


@dataclass(eq=False)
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
    hits: int = 0
    """The number of requests affected so far."""

    def __post_init__(self) -> None:
        if self.code not in (None, *_REASONS):
            raise ValueError(f"code must be one of {', '.join(map(str, _REASONS))}")
        if self.times is not None and self.times < 1:
            raise ValueError("times must be at least 1")
        if not 0 <= self.delay <= MAX_DELAY_SECONDS:
            raise ValueError(f"delay must be between 0 and {MAX_DELAY_SECONDS} seconds")
        if self.code and self.drop:
            raise ValueError("code and drop are mutually exclusive")
        if not (self.code or self.drop or self.delay):
            raise ValueError("one of code, delay and drop is required")

    @property
    def active(self) -> bool:
        """Whether the fault will affect the next matching request."""
        return self.times is None or self.hits < self.times

    def __str__(self) -> str:
        effects = {f"{self.delay:g}s delay": self.delay, "error": self.code, "response drop": self.drop}
        return " and ".join(effect for effect, enabled in effects.items() if enabled)


class FaultInjector:
    """Middleware that injects errors, delays and dropped responses into matching requests.

    If several faults match, the oldest active one applies. Direct calls from the server's own process, such as the
    test client's, are never affected.
    """

    def __init__(self) -> None:
        self.faults: list[Fault] = []
        self._watches: WeakKeyDictionary[WatchStream, tuple[RequestInfo, str]] = WeakKeyDictionary()

    def add(self, fault: Fault) -> Fault:
        """Start injecting a fault into matching requests, and return it. Raises `ValueError` if too many are active."""
        if len(self.faults) >= MAX_FAULTS:
            self.faults = [other for other in self.faults if other.active]
        if len(self.faults) >= MAX_FAULTS:
            raise ValueError(f"at most {MAX_FAULTS} faults may be active")
        self.faults.append(fault)
        return fault

    def clear(self) -> None:
        """Remove all faults."""
        self.faults = []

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
        """Pass a request on to ``call_next``, applying a fault if one matches. Track watches for `end_watches`."""
        fault = self._find(request)
        response = await (call_next(request) if fault is None else _inject(fault, call_next, request))
        if isinstance(response.body, WatchStream):
            self._watches[response.body] = request.info, request.user.name
        return response

    def _find(self, request: HttpRequest) -> Fault | None:
        if request.in_process:
            return None
        active = (fault for fault in self.faults if fault.active)
        return next((fault for fault in active if fault.matcher.matches(request.info, request.user.name)), None)


async def _inject(fault: Fault, call_next: Handler, request: HttpRequest) -> HttpResponse:
    fault.hits += 1
    request.audit_annotations[AUDIT_ANNOTATION] = str(fault)
    await request.read_body()  # so that it is recorded, and still available if the client gives up
    await asyncio.sleep(fault.delay)
    if fault.code:
        raise _status_error(fault.code, request.info)
    if not fault.drop:
        return await call_next(request)
    try:
        response = await call_next(request)
    except Exception:
        fault.hits -= 1  # Nothing was committed, so the fault waits for the next request.
        del request.audit_annotations[AUDIT_ANNOTATION]
        raise
    assert request.abort_connection is not None
    request.abort_connection()
    return response


def _status_error(code: int, info: RequestInfo) -> StatusError:
    if code == 409:
        return conflict(GroupResource(info.group, info.resource), info.name, _MESSAGE)
    return StatusError(failure(code, _REASONS[code], _MESSAGE, {"retryAfterSeconds": 1} if code == 429 else None))
