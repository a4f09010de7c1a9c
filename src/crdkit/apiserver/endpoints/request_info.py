"""Derives the Kubernetes verb and resource of a request from its method and URL."""

from typing import Final

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import PlainTextError, StatusError
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.registry.handlers.list_options import parse_options
from crdkit.apiserver.registry.options import flag
from crdkit.apiserver.registry.request import NO_QUERY, Query

PATH_VERBS: Final = frozenset({"watch", "proxy"})
"""Verbs that deprecated URLs carry as a path segment."""
_VERBS: Final = {"GET": "get", "HEAD": "get", "POST": "create", "PUT": "update", "PATCH": "patch", "DELETE": "delete"}
_SELECTING_VERBS: Final = frozenset({"list", "watch", "deletecollection"})
_NAMESPACE_SUBRESOURCES: Final = frozenset({"status", "finalize"})


@record
class RequestInfo(RequestAttributes):
    """The attributes of a request that authorization and routing use."""

    named_in_path: bool = False
    """False if there is no name, or if it comes from a field selector."""


def parse(method: str, path: str, query: Query = NO_QUERY, kube: KubeVersion = DEFAULT) -> RequestInfo:
    """Return the Kubernetes verb, resource, namespace and name that an HTTP method and URL refer to.

    ``path`` must already be percent-decoded. Raises `PlainTextError` (500) for a path such as ``/api/v1/watch``,
    which has a verb but no resource.
    """
    segments = path.strip("/").split("/")
    if segments[0] == "apis" and len(segments) > 3:
        group, version, segments = segments[1], segments[2], segments[3:]
    elif segments[0] == "api" and len(segments) > 2:
        group, version, segments = "", segments[1], segments[2:]
    else:
        return RequestInfo.for_path(method.lower(), path)

    verb = segments.pop(0) if segments[0] in PATH_VERBS else _VERBS.get(method, "")
    if not segments:
        reason = f"failed to create RequestInfo: unable to determine kind and namespace from url, {path}"
        raise PlainTextError(500, f"Internal Server Error: {quote(path)}: {reason}\n")
    namespace = ""
    if segments[0] == "namespaces" and len(segments) > 1:
        namespace = segments[1]
        if len(segments) > 2 and segments[2] not in _NAMESPACE_SUBRESOURCES:
            segments = segments[2:]
    name = segments[1] if len(segments) > 1 else ""
    subresource = segments[2] if len(segments) > 2 and verb != "proxy" else ""
    if verb == "get" and not name:
        verb = "watch" if flag(query, "watch") else "list"
        name = _selected_name(query, kube)
    elif verb == "delete" and not name:
        verb = "deletecollection"
    fields = labels = ""
    if query and verb in _SELECTING_VERBS:
        fields, labels = query.first("fieldSelector") or "", query.first("labelSelector") or ""
    return RequestInfo(
        verb, group, segments[0], namespace, name, subresource, version, path, True, fields, labels, len(segments) > 1
    )


def _selected_name(query: Query, kube: KubeVersion) -> str:
    """Return ``web`` for a query like ``fieldSelector=metadata.name=web``, or "" if it does not select one name.

    This lets an RBAC rule with resourceNames authorize such a list or watch. There is no name if any list option is
    malformed, since the server that handles the request might then ignore the selector.
    """
    selector = query.first("fieldSelector")
    if not selector or "metadata.name" not in selector:
        return ""
    try:
        name = parse_options(query, kube).fields.exact("metadata.name")
    except StatusError:
        return ""
    return name if name and name not in {".", ".."} and "/" not in name and "%" not in name else ""
