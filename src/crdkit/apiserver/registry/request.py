"""The request and response types used by the handlers of API verbs, such as create, list and watch.

They do not depend on the HTTP server.
"""

from collections.abc import AsyncIterator, Sequence
from dataclasses import field
from typing import Final
from urllib.parse import parse_qs

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.scheme.sent_values import SentValues
from crdkit.apiserver.auth.user import ANONYMOUS, User
from crdkit.apiserver.registry.chunked_body import ListBody
from crdkit.apiserver.trace.entries import Effects


class Query(dict[str, Sequence[str]]):
    """The query parameters of a URL, each with all of its values. Treat it as immutable."""

    __slots__ = ()

    @classmethod
    def parse(cls, query_string: str) -> Query:
        """Parse a URL query string."""
        return cls(parse_qs(query_string, keep_blank_values=True)) if query_string else NO_QUERY

    def first(self, name: str) -> str | None:
        """Return a parameter's first value, or None if it is absent."""
        values = self.get(name)
        return values[0] if values else None

    def all(self, name: str) -> Sequence[str]:
        """Return all values of a parameter."""
        return self.get(name, ())


NO_QUERY: Final = Query()


@record
class ResponseFormat:
    """The representation that a client requests with an Accept header such as ``application/json;as=Table;v=v1``.

    ``kind`` is the ``as`` parameter and ``version`` is ``v``. An empty kind means the ordinary object.
    """

    kind: str = ""
    version: str = "v1"


OBJECT_FORMAT: Final = ResponseFormat()


@record(frozen=False)
class Request:
    """An authenticated and authorized request for a resource."""

    verb: str
    group: str
    version: str
    resource: str
    subresource: str = ""
    namespace: str = ""
    name: str = ""
    query: Query = field(default_factory=Query)
    user: User = ANONYMOUS
    user_agent: str = ""
    warnings: list[str] = field(default_factory=list)
    """Collects the warnings for the client, which error responses carry too."""
    annotations: dict[str, str] = field(default_factory=dict)
    """Collects the audit annotations that admission adds."""
    sent_values: SentValues | None = field(default=None, kw_only=True)
    """The original values of the fields that decoding has normalized in the request's built-in object."""
    audit_bodies: dict[str, bytes | ListBody] | None = field(default=None, kw_only=True)
    """Collects the decoded object as JSON under ``requestObject``, if the audit log wants it."""
    path: str = field(default="", kw_only=True)
    """The decoded URL path. It is set only for a connection, such as one through the proxy subresource."""
    content_type: str = ""
    body: bytes = b""
    response_format: ResponseFormat = OBJECT_FORMAT
    changed: bool = False
    """Whether the request has created, modified or deleted its object."""
    effects: Effects | None = field(default=None, kw_only=True)
    """Collects what the server does for a client's request, if it has a trace."""
    charged_quotas: frozenset[str] = frozenset()
    """The storage keys of the ResourceQuotas that already count this write, in case it has to start again."""


@record(frozen=False)
class Response:
    """An HTTP status code and a body of compact JSON."""

    code: int
    body: bytes | ListBody


@record(frozen=False)
class WatchResponse:
    """A stream of watch events, in which each item is one or more complete lines of JSON.

    The consumer calls ``events.aclose()`` after ``timeout`` seconds or when the client disconnects.
    """

    events: AsyncIterator[bytes]
    timeout: float
