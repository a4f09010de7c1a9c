"""The fault injection methods of a test server."""

from __future__ import annotations

from collections.abc import Callable
from typing import Unpack

from crdkit.server.test_hooks.faults import Fault
from crdkit.server.test_hooks.matching import RequestMatcher
from crdkit.testing.backend import Backend
from crdkit.testing.client import Match


class Faults:
    """Disrupts the requests of clients. The test server's own methods and the built-in controllers are not affected.

    A fault affects the next ``times`` matching requests, or all of them if None, and counts them in ``hits``.
    """

    def __init__(self, backend: Backend, matcher: Callable[[Match], RequestMatcher]) -> None:
        self._call, self._injector, self._matcher = backend.call, backend.injector, matcher

    def fail(self, code: int, *, times: int | None = 1, **match: Unpack[Match]) -> Fault:
        """Respond with an error such as 409, 429 or 500 instead of handling the request."""
        return self._call(self._injector.add, Fault(self._matcher(match), times, code=code))

    def delay(self, seconds: float, *, times: int | None = 1, **match: Unpack[Match]) -> Fault:
        """Wait before handling the request."""
        return self._call(self._injector.add, Fault(self._matcher(match), times, delay=seconds))

    def drop_response(self, *, times: int | None = 1, **match: Unpack[Match]) -> Fault:
        """Close the connection after a request has succeeded, without a response. ``verb`` defaults to ``write``."""
        return self._call(self._injector.add, Fault(self._matcher({"verb": "write", **match}), times, drop=True))

    def close_watches(self, **match: Unpack[Match]) -> int:
        """End the open watches as a timeout would, and return their number. Clients should resume them."""
        return self._call(self._injector.end_watches, self._matcher(match), expire=False)

    def expire_watches(self, **match: Unpack[Match]) -> int:
        """End the open watches with 410 Expired, and return their number. Clients should list again."""
        return self._call(self._injector.end_watches, self._matcher(match), expire=True)

    def clear(self) -> None:
        """Remove all faults."""
        self._call(self._injector.clear)
