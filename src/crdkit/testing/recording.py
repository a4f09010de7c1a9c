"""Queries and assertions on the requests that clients have sent to a test server."""

from __future__ import annotations

import time
from collections.abc import Sequence
from typing import Final, Unpack

from crdkit.server.test_hooks.recorder import RecordedRequest
from crdkit.server.test_hooks.roles import minimal_roles
from crdkit.testing import waiting
from crdkit.testing.client import Client, Match
from crdkit.testing.errors import WaitTimeout

__tracebackhide__ = True  # pytest then points at the test's own line

_SHOWN_REQUESTS: Final = 20


class RecordingClient(Client):
    """Queries recorded requests, which exclude discovery, the built-in controllers and the test's own calls."""

    def requests(self, **match: Unpack[Match]) -> list[RecordedRequest]:
        """Return the matching requests since the last reset or `clear_requests`, oldest first."""
        return self._backend.call(self._backend.recorder.select, self._matcher(match))

    def clear_requests(self) -> None:
        """Discard the requests recorded so far."""
        self._backend.call(self._backend.recorder.clear)

    def wait_for_request(
        self, *, count: int = 1, timeout: float | None = None, **match: Unpack[Match]
    ) -> RecordedRequest:
        """Wait until ``count`` matching requests have been recorded, and return the last. Raises `WaitTimeout`."""
        for _ in waiting.attempts(self.timeout if timeout is None else timeout):
            if len(requests := self.requests(**match)) >= count:
                return requests[count - 1]
        raise WaitTimeout(f"timed out with {len(requests)} of {count} requests that match {match}")

    def wait_until_idle(self, quiet: float = 1.0, *, timeout: float | None = None, **match: Unpack[Match]) -> None:
        """Wait for ``quiet`` seconds without a write. Raises `WaitTimeout` if writes continue after the timeout.

        Rejected and no-op writes count. Leases, which leader election renews forever, count only if ``kind`` is given.
        """
        seen, last_write = 0, time.monotonic()
        criteria: Match = {"verb": "write", **match}
        for _ in waiting.attempts(quiet + (self.timeout if timeout is None else timeout)):
            writes = [each for each in self.requests(**criteria) if "kind" in match or each.info.resource != "leases"]
            if len(writes) != seen:
                seen, last_write = len(writes), time.monotonic()
            elif time.monotonic() - last_write >= quiet:
                return
        raise WaitTimeout(f"clients did not stop writing for {quiet:g}s\n{_section('writes', writes)}")

    def minimal_role(self, *, user: str | None = None, name: str = "operator") -> str:
        """Return YAML with the smallest ClusterRole and Roles that allow a user's requests, even the forbidden ones.

        By default, all users are included. Raises `LookupError` if there are no such requests.
        """
        requests = self.requests() if user is None else self.requests(user=user)
        if not requests:
            raise LookupError(f"no requests were recorded for {user or 'any user'}")
        return minimal_roles(requests, name)

    def request_log(self) -> str:
        """Format the last requests and rejections, including the test's own writes, for a failure report."""
        recent = self._backend.recorder.recent.copy()  # atomic, and possible even if the server is stuck or stopped
        requests = [request for request in recent if request.info.is_resource or request.code >= 400]
        rejections = [request for request in requests if request.code >= 400]
        return f"{_section('requests', requests)}\n{_section('rejections', rejections)}"


def _section(title: str, requests: Sequence[RecordedRequest]) -> str:
    shown = requests[-_SHOWN_REQUESTS:]
    heading = f"Last {len(shown)} of {len(requests)} {title}:" if requests else f"No {title}."
    return "\n  ".join([heading, *map(repr, shown)])
