"""Selects requests by their verb, resource and user."""

from collections.abc import Iterable
from dataclasses import replace
from fnmatch import fnmatchcase
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.observability.request_tracer import decode_body
from crdkit.apiserver.trace.entries import Origin, RequestEntry

WRITE_VERBS: Final = ("create", "update", "patch", "delete", "deletecollection")
_VERBS: Final = ("get", "list", "watch", *WRITE_VERBS, "write")


def with_created_name(info: RequestAttributes, body: bytes, content_type: str, kube: KubeVersion) -> RequestAttributes:
    """Give a create request, whose URL has no name, the name or else the generateName in its body."""
    if info.verb != "create" or info.name:
        return info
    try:
        obj = decode_body(body, content_type, kube)
    except ValueError:  # The handler reports a malformed body.
        return info
    return replace(info, name=string_at(obj, "metadata", "name") or string_at(obj, "metadata", "generateName"))


def target_of(request: RequestEntry) -> RequestAttributes:
    """Return the attributes of a request in the trace. A create has the name or generateName in its body."""
    return with_created_name(request.info, request.body, request.content_type, request.kube)


@record(slots=False, kw_only=True)
class RequestMatcher:
    """Selects API requests, to inject faults into them or to find them in a recording.

    A field that is None matches any value. ``resource`` is a plural name, and the verb ``write`` stands for all
    verbs that modify objects. ``name`` may be a shell-style pattern. That of a create is the name or generateName
    in its body. ``path`` selects the requests for a URL such as ``/apis``, which are about no resource and otherwise
    never match. An unknown verb raises `ValueError`.
    """

    verb: str | None = None
    group: str | None = None
    resource: str | None = None
    subresource: str | None = None
    namespace: str | None = None
    name: str | None = None
    user: str | None = None
    path: str | None = None

    def __post_init__(self) -> None:
        if self.verb not in (None, *_VERBS):
            raise ValueError(f"unknown verb {self.verb!r}: expected one of {', '.join(_VERBS)}")

    def matches(self, info: RequestAttributes, user: str) -> bool:
        """Return whether a request by the named user matches."""
        return (
            (info.is_resource if self.path is None else info.path == self.path)
            and (info.verb in WRITE_VERBS if self.verb == "write" else self.verb in (None, info.verb))
            and self.group in (None, info.group)
            and self.resource in (None, info.resource)
            and self.subresource in (None, info.subresource)
            and self.namespace in (None, info.namespace)
            and (self.name is None or fnmatchcase(info.name, self.name))
            and self.user in (None, user)
        )

    def select(self, requests: Iterable[RequestEntry]) -> list[RequestEntry]:
        """Return the requests from the network that match."""
        sent = (request for request in requests if request.origin is Origin.NETWORK)
        return [
            request for request in sent if self.matches(target_of(request) if self.name else request.info, request.user)
        ]
