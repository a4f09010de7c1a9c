"""The fault injection methods of a test server."""

from collections.abc import Callable
from typing import Any, Unpack

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.test_hooks import faults
from crdkit.apiserver.test_hooks.matching import RequestMatcher
from crdkit.testing.backend import Backend
from crdkit.testing.client import Match


@record
class Fault:
    """An injected fault, as the methods of `Faults` return it. ``str()`` names its effect and its requests."""

    _injected: faults.Fault

    @property
    def hits(self) -> int:
        """The number of requests that the fault has affected so far."""
        return self._injected.hits

    def __str__(self) -> str:
        criteria = vars(self._injected.matcher).items()
        return f"{self._injected} for {', '.join(f'{name}={value}' for name, value in criteria if value)}"


class Faults:
    """Injects errors, delays and broken connections, to test how an operator recovers. Use it as ``server.faults``.

    Keyword arguments select the requests, as in ``faults.fail(409, verb="update", kind="Widget")``; see `Match`. If
    ``nth`` is given, a fault begins with that matching request. If several faults match, the oldest applies. The test
    server's own methods and the built-in controllers are never affected. A reset removes all faults.
    """

    def __init__(self, backend: Backend, matcher: Callable[[Match], RequestMatcher]) -> None:
        self._call, self._injector, self._matcher = backend.call, backend.injector, matcher

    def _inject(self, match: Match, times: int | None, **effect: Any) -> Fault:
        return Fault(self._call(self._injector.add, faults.Fault(self._matcher(match), times, **effect)))

    def fail(self, code: int, *, times: int | None = 1, nth: int = 1, **match: Unpack[Match]) -> Fault:
        """Fail the next ``times`` matching requests (None for all) with an HTTP error, without handling them.

        ``code`` is 401, 403, 404, 409, 410, 429, 500, 503 or 504; any other raises `ValueError`. The ``hits`` of the
        returned fault counts the requests affected.
        """
        return self._inject(match, times, code=code, nth=nth)

    def delay(self, seconds: float, *, times: int | None = 1, nth: int = 1, **match: Unpack[Match]) -> Fault:
        """Hold the next ``times`` matching requests (None for all) for ``seconds`` before handling them.

        The ``hits`` of the returned fault counts the requests affected. Raises `ValueError` unless the delay is
        positive and at most an hour.
        """
        return self._inject(match, times, delay=seconds, nth=nth)

    def drop_response(self, *, times: int | None = 1, nth: int = 1, **match: Unpack[Match]) -> Fault:
        """Let the next ``times`` matching requests (None for all) succeed, but disconnect instead of responding.

        The client then cannot know whether its change was stored. ``verb`` defaults to ``write``, and rejected
        requests are not affected. The ``hits`` of the returned fault counts the responses dropped.
        """
        return self._inject({"verb": "write", **match}, times, drop=True, nth=nth)

    def delay_events(self, seconds: float, **match: Unpack[Match]) -> Fault:
        """Deliver the events of the matching watches, open or future, at least ``seconds`` late.

        An informer's cache then lags behind the operator's own writes, as it can on a real cluster.
        """
        return self._inject({**match, "verb": "watch"}, None, lag=seconds)

    def stale_list(self, resource_version: str, *, times: int | None = 1, **match: Unpack[Match]) -> Fault:
        """Serve the next ``times`` matching lists (None for all) as they were at an earlier ``resource_version``.

        Only lists with ``resourceVersion=0`` are affected, such as the first list of a Go informer, because a real
        cluster serves no others from an outdated cache.
        """
        return self._inject({**match, "verb": "list"}, times, stale=resource_version)

    def unused(self) -> list[Fault]:
        """Return the faults that have not affected any request. The ``apiserver`` fixture warns about them."""
        return [Fault(fault) for fault in self._injector.faults if not fault.hits]

    def close_watches(self, **match: Unpack[Match]) -> int:
        """Close the matching open watches, as a server-side timeout would, and return how many there were.

        A correct client resumes from the last resourceVersion that it saw.
        """
        return self._call(self._injector.end_watches, self._matcher(match), expire=False)

    def expire_watches(self, **match: Unpack[Match]) -> int:
        """End the matching open watches with a 410 Expired error, and return how many there were.

        A correct client lists the objects again before it starts a new watch.
        """
        return self._call(self._injector.end_watches, self._matcher(match), expire=True)

    def silence_connections(self, **match: Unpack[Match]) -> int:
        """Let the open connections whose latest request matches die without notice, and return how many there were.

        They deliver nothing more, but are not closed, as when a load balancer forgets them. New connections work. A
        correct client has a timeout of its own.
        """
        return self._call(self._injector.silence_connections, self._matcher(match))

    def clear(self) -> None:
        """Remove all injected faults, so that requests are handled normally again. Silent connections are closed."""
        self._call(self._injector.clear)
