"""The server's HTTP request and response classes, and the signatures of handlers and filters (middleware)."""

import math
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Mapping, Sequence
from dataclasses import field
from typing import Any, Final, Protocol

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError, bad_request, failure
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apiserver.auth.authorization import Decision
from crdkit.apiserver.auth.user import ANONYMOUS, User
from crdkit.apiserver.endpoints.request_info import RequestInfo
from crdkit.apiserver.endpoints.watch_stream import WatchStream
from crdkit.apiserver.registry.chunked_body import ChunkedBody, ListBody
from crdkit.apiserver.registry.request import Query
from crdkit.apiserver.trace.entries import Effects

JSON: Final = "application/json"
YAML: Final = "application/yaml"
PROTOBUF: Final = "application/vnd.kubernetes.protobuf"
TEXT: Final = "text/plain; charset=utf-8"
MAX_BODY_BYTES: Final = 3 * 1024 * 1024
"""The limit on a request body, as in kube-apiserver."""

_UNRESOLVED: Final = RequestInfo.for_path(verb="", path="")


class Headers:
    """Request headers, built from ASGI's list of (lowercase name, value) pairs."""

    __slots__ = ("_fields", "_first")

    def __init__(self, fields: Sequence[tuple[bytes, bytes]]) -> None:
        self._fields = fields
        self._first = dict(reversed(fields))

    def __contains__(self, name: bytes) -> bool:
        return name in self._first

    def get(self, name: bytes) -> str:
        """Return the first value of a header, or an empty string."""
        value = self._first.get(name)
        return value.decode("utf-8", "surrogateescape").strip(" \t") if value else ""

    def tokens(self, name: bytes) -> list[str]:
        """Return the comma-separated items of all the headers with a name."""
        values = (value for field_name, value in self.with_prefix(name) if field_name == name.decode())
        return [token.strip() for value in values for token in value.split(",")]

    def replaced(self, name: bytes, value: str) -> Headers:
        """Return a copy in which a header has just one value."""
        others = [header for header in self._fields if header[0] != name]
        return Headers([*others, (name, value.encode("utf-8", "surrogateescape"))])

    def with_prefix(self, prefix: bytes) -> list[tuple[str, str]]:
        """Return the headers whose names start with ``prefix``, in the order they were sent."""
        if prefix not in b" ".join(self._first):
            return []
        return [
            (name.decode("latin-1"), value.decode("utf-8", "surrogateescape").strip(" \t"))
            for name, value in self._fields
            if name.startswith(prefix)
        ]


@record(frozen=False)
class HttpRequest:
    """An HTTP request. Middleware adds to it along the way, for example the Kubernetes verb and the user."""

    method: str
    path: str
    query: Query
    headers: Headers
    body: bytes | Callable[[], Awaitable[Mapping[str, Any]]] = b""
    """The body, or ASGI's ``receive`` function if it has not been read yet; use `read_body`."""
    client_address: str = ""
    client_certificate: tuple[Mapping[str, Any], bytes] | None = None
    """The verified client certificate, as `ssl.SSLSocket.getpeercert` returns it: parsed, and in DER."""
    connection: Connection | None = None
    raw_query: bytes = b""
    """The query as a client has sent it over the network."""
    is_poll: bool = False
    """Whether the test client sends the request again and again while it waits, so that a trace leaves it out."""

    audit_id: str = ""
    kube: KubeVersion = DEFAULT
    """The Kubernetes version that the server emulates."""
    info: RequestInfo = _UNRESOLVED
    deadline: float = math.inf
    """The value of `time.perf_counter` at which the request times out."""
    authenticated_user: User | None = None
    expired_user: str = ""
    """The name in the request's ServiceAccount token, if that is authentic but has expired."""
    user: User = ANONYMOUS
    """The effective user: the authenticated one, or the one being impersonated."""
    routed: bool = False
    """Whether ``info`` names a resource, subresource and verb that are served."""
    changed: bool = False
    """Whether the request has created, modified or deleted its object."""
    warnings: list[str] = field(default_factory=list)
    decision: Decision | None = None
    """The result of authorization, if the request got that far."""
    audit_annotations: dict[str, str] = field(default_factory=dict)
    audit_bodies: dict[str, bytes | ListBody] | None = None
    """Collects ``requestObject`` and ``responseObject`` as JSON, if the audit log wants them."""
    effects: Effects | None = None
    """Collects what the server does for the request, if it has a trace."""

    @property
    def in_process(self) -> bool:
        """Whether the request is a direct call from this process, such as from the test client, with no connection."""
        return self.connection is None

    @property
    def upgrade_protocol(self) -> str:
        """The protocol to which the client asks to upgrade its connection, in lower case, or the empty string."""
        protocol = self.headers.get(b"upgrade").lower()
        if not protocol or self.in_process:
            return ""
        return protocol if any(option.lower() == "upgrade" for option in self.headers.tokens(b"connection")) else ""

    @property
    def wants_websocket(self) -> bool:
        """Whether the client asks to upgrade its connection to a WebSocket."""
        return self.upgrade_protocol == "websocket"

    async def read_body(self) -> bytes:
        """Return the body, receiving it on the first call. Raises `StatusError` if it is too large or incomplete."""
        if not isinstance(self.body, bytes):
            received = bytearray()
            more = True
            while more and len(received) <= MAX_BODY_BYTES:
                chunk, more = await _receive_chunk(self.body)
                received += chunk
            self.body = bytes(received)
        if len(self.body) > MAX_BODY_BYTES:
            message = f"Request entity too large: limit is {MAX_BODY_BYTES}"
            raise StatusError(failure(413, "RequestEntityTooLarge", message))
        return self.body

    async def body_chunks(self) -> AsyncIterator[bytes]:
        """Yield a body that has not been read, as it arrives and without a limit. Raises `StatusError` if it is cut."""
        assert not isinstance(self.body, bytes)
        more = True
        while more:
            chunk, more = await _receive_chunk(self.body)
            if chunk:
                yield chunk

    async def wait_for_disconnect(self) -> None:
        """Wait until the client closes its connection, and discard what `body_chunks` has left of the body."""
        assert not isinstance(self.body, bytes)
        while (await self.body())["type"] != "http.disconnect":
            pass


async def _receive_chunk(receive: Callable[[], Awaitable[Mapping[str, Any]]]) -> tuple[bytes, bool]:
    """Return the next part of a request's body, and whether more follows."""
    event = await receive()
    if event["type"] != "http.request":
        raise bad_request("the client disconnected before the end of the request body")
    return event.get("body", b""), event.get("more_body", False)


class Connection(Protocol):
    """The connection on which a request has arrived."""

    is_silent: bool

    def abort(self) -> None:
        """Close the connection at once, discarding unsent data."""

    def silence(self) -> bool:
        """End the connection's requests and ignore it, without closing it. Return whether it had been alive."""


class Tunnel(Protocol):
    """The raw bytes of a connection that no longer speaks HTTP."""

    async def read(self) -> bytes:
        """Return the next bytes from the client, or empty bytes once it has disconnected."""

    async def write(self, data: bytes) -> None:
        """Send bytes to the client. Raises `ConnectionError` if it has disconnected."""

    def close(self) -> None:
        """Close the connection after sending what is buffered."""


Upgrade = Callable[[Tunnel], Coroutine[Any, Any, None]]
"""Takes over a connection: sends the 101 response, and then speaks another protocol. May raise `ConnectionError`."""


@record(frozen=False)
class HttpResponse:
    """An HTTP response.

    The body of a watch is a `WatchStream`. Code that discards such a response must close the stream, or it leaks.
    If there is an ``upgrade``, that function sends the whole response, including any such stream.
    """

    body: bytes | ChunkedBody | WatchStream
    code: int = 200
    content_type: str = JSON
    cache_control: str = "no-cache, private"
    headers: Sequence[tuple[str, str]] = ()
    encoded: bool = False
    """Whether the body is final and must not be indented or compressed."""
    status: JsonObject | None = None
    """The Status object of a failed request."""
    upgrade: Upgrade | None = None


Handler = Callable[[HttpRequest], Awaitable[HttpResponse]]
Filter = Callable[[Handler, HttpRequest], Awaitable[HttpResponse]]
"""A step of the handler chain. It is called with the rest of the chain and the request."""


class PathHandler(Protocol):
    """Serves non-resource paths, such as discovery or OpenAPI. It receives requests of every method."""

    async def handle(self, request: HttpRequest, /) -> HttpResponse | None:
        """Return the response, or None if this handler does not serve the path. May raise `StatusError`."""
        ...
