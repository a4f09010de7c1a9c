"""The attributes of a request that authorization looks at."""

from __future__ import annotations

from typing import Protocol

from crdkit.meta.records import record


class RequestAttributes(Protocol):
    """A request to authorize: a verb on an API resource or on a non-resource path."""

    @property
    def verb(self) -> str:
        """The API verb, or the lower-case HTTP method of a non-resource request."""

    @property
    def path(self) -> str:
        """The URL path."""

    @property
    def is_resource(self) -> bool:
        """Whether the request is for an API resource rather than a path such as ``/healthz``."""

    @property
    def group(self) -> str:
        """The API group; empty for the core group."""

    @property
    def version(self) -> str:
        """The API version, without the group."""

    @property
    def resource(self) -> str:
        """The plural resource name."""

    @property
    def subresource(self) -> str:
        """The subresource, such as ``status``, or empty."""

    @property
    def namespace(self) -> str:
        """The namespace; empty for the cluster scope."""

    @property
    def name(self) -> str:
        """The object name, also set for a list or watch that selects on ``metadata.name``."""


@record
class ResourceAttributes:
    """An action on an API resource that an authorizer is asked to allow, such as ``bind`` on a ClusterRole.

    Use it to check a permission without an HTTP request for that action, as a SubjectAccessReview does.
    """

    verb: str
    group: str
    resource: str
    namespace: str = ""
    name: str = ""
    subresource: str = ""
    version: str = "*"
    path: str = ""
    is_resource: bool = True


@record
class NonResourceAttributes:
    """Describes a request for a non-resource URL to an authorizer, such as ``get`` on ``/healthz``."""

    verb: str
    path: str
    group: str = ""
    resource: str = ""
    namespace: str = ""
    name: str = ""
    subresource: str = ""
    version: str = ""
    is_resource: bool = False
