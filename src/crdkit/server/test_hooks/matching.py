"""Selects requests by their verb, resource and user."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

from crdkit.server.endpoints.request_info import RequestInfo

WRITE_VERBS: Final = ("create", "update", "patch", "delete", "deletecollection")
_VERBS: Final = ("get", "list", "watch", *WRITE_VERBS, "write")


@dataclass(frozen=True, kw_only=True)
class RequestMatcher:
    """Selects API requests, to inject faults into them or to find them in a recording.

    A field that is None matches any value. ``resource`` is a plural name, and the verb ``write`` stands for all
    verbs that modify objects. An unknown verb raises `ValueError`.
    """

    verb: str | None = None
    group: str | None = None
    resource: str | None = None
    subresource: str | None = None
    namespace: str | None = None
    name: str | None = None
    user: str | None = None

    def __post_init__(self) -> None:
        if self.verb not in (None, *_VERBS):
            raise ValueError(f"unknown verb {self.verb!r}: expected one of {', '.join(_VERBS)}")

    def matches(self, info: RequestInfo, user: str) -> bool:
        """Return whether a request by the named user matches."""
        return (
            info.is_resource
            and (info.verb in WRITE_VERBS if self.verb == "write" else self.verb in (None, info.verb))
            and self.group in (None, info.group)
            and self.resource in (None, info.resource)
            and self.subresource in (None, info.subresource)
            and self.namespace in (None, info.namespace)
            and self.name in (None, info.name)
            and self.user in (None, user)
        )
