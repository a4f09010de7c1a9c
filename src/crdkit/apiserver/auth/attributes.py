"""The attributes of a request that authorization looks at."""

from typing import Self

from crdkit.apimachinery.meta.records import record


@record
class RequestAttributes:
    """A request to authorize: a verb on an API resource, such as ``bind`` on a ClusterRole, or on a URL path."""

    verb: str
    """The API verb, or the lower-case HTTP method of a non-resource request. Empty for an unknown method."""
    group: str
    """The API group; empty for the core group."""
    resource: str
    """The plural resource name."""
    namespace: str = ""
    """The namespace; empty for the cluster scope."""
    name: str = ""
    """The object name, also set for a list or watch that selects on ``metadata.name``."""
    subresource: str = ""
    """The subresource, such as ``status``, or empty."""
    version: str = "*"
    """The API version, without the group."""
    path: str = ""
    """The URL path."""
    is_resource: bool = True
    """Whether the request is for an API resource rather than a path such as ``/healthz``."""
    field_selector: str = ""
    """The field selector of a list, a watch or a deletecollection, as in a query. It may be malformed."""
    label_selector: str = ""
    """The label selector of such a request."""

    @classmethod
    def for_path(cls, verb: str, path: str) -> Self:
        """Describe a request for a non-resource URL, such as ``get`` on ``/healthz``."""
        return cls(verb, group="", resource="", version="", path=path, is_resource=False)
