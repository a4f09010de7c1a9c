"""Records recent API requests in memory, so that tests can check what an operator sent."""

from __future__ import annotations

from collections import deque
from typing import Any, Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.user import ANONYMOUS
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.request_info import RequestInfo
from crdkit.apiserver.test_hooks.faults import AUDIT_ANNOTATION, allows_stale
from crdkit.apiserver.test_hooks.matching import RequestMatcher, decode_body, with_created_name

MAX_BYTES: Final = 32 * 1024 * 1024
_RECORD_OVERHEAD: Final = 1024
_MAX_MESSAGE_LENGTH: Final = 500


class RecordingOverflow(RuntimeError):
    """The request recorder reached its memory limit and discarded old requests, so results would be incomplete."""


@record(kw_only=True)
class RecordedRequest:
    """A request and its outcome. ``info`` has the verb, group, version, resource, subresource, namespace and name."""

    info: RequestInfo
    user: str
    code: int
    message: str
    """The beginning of the error message, if the request failed."""
    fault: str
    """A description of the injected fault, if any."""
    content_type: str
    raw_body: bytes
    in_process: bool
    kube: KubeVersion
    changed: bool
    """Whether the request created, modified or deleted an object."""
    allows_stale: bool
    """Whether this is a list with ``resourceVersion=0``, which a real cluster may serve from an outdated cache."""

    @property
    def body(self) -> Any:
        """The object or patch that was sent, or None if the server read no body."""
        return decode_body(self.raw_body, self.content_type, self.kube)

    @property
    def target(self) -> RequestInfo:
        """The request's attributes. Unlike in ``info``, a create has the name or generateName in its body."""
        return with_created_name(self.info, self.raw_body, self.content_type, self.kube)

    def matches(self, matcher: RequestMatcher) -> bool:
        """Return whether ``matcher`` selects this request. The test's own in-process requests never match."""
        return not self.in_process and matcher.matches(self.target if matcher.name else self.info, self.user)

    def __repr__(self) -> str:
        line = f"{self.code} {self.info.verb} {self.info.path} by {'the test' if self.in_process else self.user}"
        return (
            line + (f" [injected {self.fault}]" if self.fault else "") + (f": {self.message}" if self.message else "")
        )


class RequestRecorder:
    """Records API requests as they finish, for tests to inspect. Above `MAX_BYTES`, the oldest are discarded."""

    def __init__(self) -> None:
        self.recent: deque[RecordedRequest] = deque()
        self._size = 0
        self._overflowed = False

    def observe(self, request: HttpRequest, response: HttpResponse, seconds: float) -> None:
        """Record a finished request.

        The test's own in-process GETs are skipped, because polling would push everything else out of the recording.
        So are requests without valid credentials, which anyone can send, unless they were allowed to use a resource.
        """
        if request.in_process and request.method == "GET":
            return
        if request.authenticated_user in (None, ANONYMOUS) and not request.routed:
            return
        recorded = RecordedRequest(
            info=request.info,
            user=request.user.name,
            code=response.code,
            message=(response.status or {}).get("message", "")[:_MAX_MESSAGE_LENGTH],
            fault=request.audit_annotations.get(AUDIT_ANNOTATION, ""),
            content_type=request.headers.get(b"content-type"),
            raw_body=request.body if isinstance(request.body, bytes) and not request.in_process else b"",
            in_process=request.in_process,
            kube=request.kube,
            changed=request.changed,
            allows_stale=allows_stale(request),
        )
        self.recent.append(recorded)
        self._size += _size_of(recorded)
        while self._size > MAX_BYTES:
            self._size -= _size_of(self.recent.popleft())
            self._overflowed = True

    def select(self, matcher: RequestMatcher) -> list[RecordedRequest]:
        """Return the recorded network requests that ``matcher`` selects, oldest first.

        Raises `RecordingOverflow` if any request has been discarded for lack of space.
        """
        if self._overflowed:
            raise RecordingOverflow(f"more than {MAX_BYTES >> 20} MiB of requests were recorded; clear them more often")
        return [request for request in self.recent if request.matches(matcher)]

    def clear(self) -> None:
        """Discard all recorded requests."""
        self.recent.clear()
        self._size, self._overflowed = 0, False


def _size_of(request: RecordedRequest) -> int:
    parts = (request.raw_body, request.content_type, request.message, request.user, request.info.name)
    # The segments of the path are kept a second time, as the group, namespace and so on.
    return _RECORD_OVERHEAD + sum(map(len, parts)) + 2 * len(request.info.path)
