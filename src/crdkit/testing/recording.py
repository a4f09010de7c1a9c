"""Queries and assertions on the requests that clients have sent to a test server."""

import glob
import time
from collections import Counter
from collections.abc import Sequence
from functools import partial
from typing import Any, Final, Unpack

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.observability.request_tracer import decode_body
from crdkit.apiserver.test_hooks.matching import target_of
from crdkit.apiserver.test_hooks.needs import Needs
from crdkit.apiserver.test_hooks.role_check import RoleCheck, check_role
from crdkit.apiserver.test_hooks.roles import minimal_roles
from crdkit.apiserver.trace.entries import Category, RequestEntry, Subject, Wait
from crdkit.testing import loops, waiting
from crdkit.testing.client import Client, Match
from crdkit.testing.errors import WaitTimeout

__tracebackhide__ = True  # pytest then points at the test's own line

_SHOWN_REQUESTS: Final = 20
_SHOWN_WRITES: Final = 5


@record(kw_only=True)
class RecordedRequest:
    """A request that a client has sent, and its outcome. The attributes that do not apply to it are empty."""

    verb: str
    """The verb as RBAC sees it, such as ``list`` or ``patch``."""
    group: str
    """The API group, which is empty for the core group."""
    version: str
    """The API version without the group, such as ``v1``."""
    resource: str
    """The plural name of the resource, such as ``deployments``."""
    subresource: str
    """The subresource, such as ``status``."""
    namespace: str
    """The namespace in the URL."""
    user: str
    """The name of the user who sent the request."""
    code: int
    """The HTTP status of the response."""
    message: str
    """The beginning of the error message, if the request failed."""
    fault: str
    """A description of the injected fault that affected the request."""
    changed: bool
    """Whether the request created, modified or deleted an object."""
    _recorded: RequestEntry

    @property
    def name(self) -> str:
        """The name of the object. For a create, it is the name or generateName in the body."""
        return target_of(self._recorded).name

    @property
    def body(self) -> Any:
        """The object or patch that was sent, or None if the server read no body."""
        return decode_body(self._recorded.body, self._recorded.content_type, self._recorded.kube)

    def __repr__(self) -> str:
        return f"{self._recorded!r}: {self.message}" if self.message else repr(self._recorded)


def _public(request: RequestEntry) -> RecordedRequest:
    """Return the public form of the server's record of a request."""
    info = request.info
    return RecordedRequest(
        verb=info.verb,
        group=info.group,
        version=info.version,
        resource=info.resource,
        subresource=info.subresource,
        namespace=info.namespace,
        user=request.user,
        code=request.code,
        message=request.short_message,
        fault=request.fault,
        changed=request.changed,
        _recorded=request,
    )


class RecordingClient(Client):
    """The methods of `crdkit.testing.Server` that inspect the requests which an operator or other client has sent."""

    _loop_free_time = 0.0
    """When `wait_until_idle` last found that what looked like a loop was none."""

    def requests(self, **match: Unpack[Match]) -> list[RecordedRequest]:
        """Return the requests that clients have sent since the last reset or `clear_requests`, oldest first.

        Keyword arguments filter them, as in ``requests(verb="write", kind="Pod")``; see `Match`. Discovery, the
        built-in controllers and calls of this server's own methods are left out. Raises `RuntimeError` if the
        recording has outgrown 32 MiB.
        """
        return [_public(request) for request in self._recorded(match)]

    def _recorded(self, match: Match) -> list[RequestEntry]:
        return self._matcher(match).select(self._backend.call(self._backend.trace.requests))

    def clear_requests(self) -> None:
        """Discard the requests recorded so far."""
        self._backend.call(self._backend.trace.forget_requests)

    def wait_for_request(
        self, *, count: int = 1, timeout: float | None = None, **match: Unpack[Match]
    ) -> RecordedRequest:
        """Wait until clients have sent ``count`` matching requests, and return the last of those.

        Keyword arguments filter the requests, as in ``verb="create", kind="Pod"``; see `Match`. Requests recorded
        before this call count too. Raises `WaitTimeout` after ``timeout`` seconds (by default ``server.timeout``).
        """
        timeout = self._wait_for_kind(match.get("kind"), timeout)
        subject = Subject("", "", "")
        if "kind" in match:
            name = match.get("name", "")
            is_pattern = glob.escape(name) != name
            subject = self._subject(match["kind"], match.get("namespace", ""), "" if is_pattern else name)
        criteria = ", ".join(f"{key}={value}" for key, value in match.items())
        quantity = "a request" if count == 1 else f"{count} requests"
        goal = f"for {quantity} with {criteria}" if criteria else f"for {quantity}"
        with self._recorded_wait(subject, goal):
            for _ in waiting.attempts(timeout):
                if len(requests := self.requests(**match)) >= count:
                    return requests[count - 1]
            raise WaitTimeout(f"timed out with {len(requests)} of {count} requests that match {match}")

    def wait_until_idle(self, quiet: float = 2.0, *, timeout: float | None = None, **match: Unpack[Match]) -> None:
        """Wait until clients have sent no write for ``quiet`` seconds, which shows that an operator has settled.

        If a client has already written one object again and again at longer intervals, without a write of this
        server's methods between them, this also waits until its next write is overdue.

        Timestamps have whole seconds, so an operator that sets one on each pass changes its object about once a
        second. A ``quiet`` below the default can miss that loop.

        Keyword arguments narrow the requests that count; see `Match`. Rejected and no-op writes count. Leases, which
        leader election renews forever, count only if ``kind`` is given. Raises `WaitTimeout` if writes continue for
        more than ``timeout`` seconds (by default the server's), or if a ``timeout`` that you give ends before a loop
        would have written again.
        """
        has_limit = timeout is not None
        timeout = self._wait_for_kind(match.get("kind"), timeout)
        matcher = self._matcher({"verb": "write", **match})

        def counted(requests: Sequence[RequestEntry]) -> list[RequestEntry]:
            return [
                request for request in matcher.select(requests) if "kind" in match or request.info.resource != "leases"
            ]

        trace = self._backend.trace
        start = time.time()
        last_write = time.monotonic()
        deadline = last_write + timeout
        seen = None
        due = 0.0
        while True:
            writes = counted(self._backend.call(trace.requests))
            now = time.monotonic()
            if len(writes) != seen:
                if seen is not None and now > deadline:
                    problem = f"clients kept writing, without a pause of {max(quiet, due - last_write):.3g}s"
                    break
                seen, last_write = len(writes), now
                # The requests that a test has cleared show a loop too.
                earlier = [request for request in trace.kept_requests() if request.time > self._loop_free_time]
                due = last_write + loops.next_write_time(counted(earlier), earlier) - time.time()
            elif now >= max(last_write + quiet, due):
                if due > last_write + quiet:  # This long pause must not make the next call wait even longer.
                    self._loop_free_time = time.time()
                return
            elif has_limit and now >= max(last_write + quiet, deadline):
                problem = (
                    f"a client has rewritten an object at intervals, and may again within {due - last_write:.3g}s. "
                )
                problem += "Pass a longer timeout or none, or narrow the writes that count"
                break
            time.sleep(waiting.POLL_SECONDS)
        self._record(Wait(_most_written(writes, start), "for clients to stop writing", start, has_failed=True))
        frequent = Counter(repr(_public(write)) for write in writes).most_common(_SHOWN_WRITES)
        lines = [f"{count:,} of {len(writes):,} writes: {write}" for write, count in frequent]
        raise WaitTimeout("\n  ".join([problem, *lines]))

    def minimal_role(
        self,
        *,
        user: str | None = None,
        name: str = "operator",
        cluster_wide: bool = False,
        whole_session: bool = False,
    ) -> str:
        """Return YAML for the smallest roles that allow the clients' requests on every supported release.

        Requests that were denied count too. Pass ``user`` to consider only that user's requests. ``name`` becomes the
        roles' ``metadata.name``. With ``cluster_wide``, there is only a ClusterRole. ``whole_session`` is as in
        `check_role`. Raises `LookupError` if no request was recorded.
        """
        uses = [use for use in self._needs(whole_session).uses if user in (None, use.user)]
        if not uses:
            raise LookupError(f"no requests were recorded for {user or 'any user'}")
        return minimal_roles(uses, name, cluster_wide=cluster_wide)

    def check_role(self, user: str, *, whole_session: bool = False) -> RoleCheck:
        """Compare the permissions that a user's requests have needed with the RBAC rules that it had at the time.

        ``user`` is a name such as ``system:serviceaccount:default:operator``. The requests since the last `reset` or
        `clear_requests` count, or with ``whole_session`` all since the server started. Raises `LookupError` if there
        are none.
        """
        return check_role(self._needs(whole_session), user)

    def _needs(self, whole_session: bool) -> Needs:
        hooks = self._backend.server.hooks
        assert hooks is not None
        return self._backend.call(partial(hooks.ledger.needs, whole_session=whole_session))

    def summary(self) -> str:
        """Return the facts that may explain a failed test, about all that has happened since the last reset.

        They are those that the pytest plugin adds to the report of a failed test, in at most 30 lines.
        """
        from crdkit.testing.traces import live, summary  # noqa: PLC0415 (start-up time)

        backend = self._backend
        section = live.LiveSection(backend.server, backend.settings, backend.simulation, "", first_number=0)
        return "\n".join(summary.render(backend.run(section.capture(has_failed=True)).summarize()))

    def request_log(self) -> str:
        """Return a readable list of the last 20 requests and the last 20 rejections, including the test's own writes.

        It ends with the remedy for each webhook that had no server.
        """
        trace = self._backend.trace  # These calls are possible even if the server is stuck or stopped.
        requests = [request for request in trace.latest_requests() if request.info.is_resource or request.code >= 400]
        rejections = [request for request in requests if request.code >= 400]
        hints = sorted({note.message for note in trace.latest_notes() if note.category is Category.NO_SERVER})
        return "\n".join([_section("requests", requests), _section("rejections", rejections), *hints])


def _most_written(writes: Sequence[RequestEntry], start: float) -> Subject:
    """Return the object that most of the last writes since a time went to, or its list if the names are generated."""
    subjects = Counter(
        Subject(
            "",
            write.info.namespace,
            "" if write.effects.generate_name else write.name,
            write.info.group,
            write.info.resource,
        )
        for write in writes[-_SHOWN_REQUESTS:]
        if write.time >= start
    )
    return max(subjects, key=subjects.__getitem__, default=Subject("", "", ""))


def _section(title: str, requests: Sequence[RequestEntry]) -> str:
    shown = requests[-_SHOWN_REQUESTS:]
    heading = f"Last {len(shown)} of {len(requests)} {title}:" if requests else f"No {title}."
    return "\n  ".join([heading, *map(repr, shown)])
