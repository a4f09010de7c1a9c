"""Checks that the path and method of a resource request exist.

kube-apiserver routes built-in groups and custom resources in different components, so their errors differ: an unknown
path gets a Status in a built-in group and plain text elsewhere.
"""

from typing import Final

from crdkit.apimachinery.meta.status import PageNotFound, StatusError, bad_request, failure
from crdkit.apimachinery.scheme.kinds import STREAMING_SUBRESOURCES, BuiltinKind
from crdkit.apiserver.endpoints import negotiation
from crdkit.apiserver.endpoints.messages import HttpRequest
from crdkit.apiserver.endpoints.negotiation import Payload
from crdkit.apiserver.endpoints.request_info import PATH_VERBS, RequestInfo
from crdkit.apiserver.registry.encoding.patch_types import BUILTIN_PATCH_TYPES, check_patch_type
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.resources.registry import Registry

_LIST_VERBS: Final = frozenset({"list", "watch"})
_COLLECTION_VERBS: Final = _LIST_VERBS | {"create", "deletecollection"}
_OBJECT_VERBS: Final = frozenset({"get", "update", "patch", "delete"})
_SUBRESOURCES_WITHOUT_TABLE: Final = frozenset(
    {"approval", "binding", "ephemeralcontainers", "eviction", "finalize", "resize", "token"}
)
_STATUS_WITHOUT_TABLE: Final = frozenset({"apiservices", "customresourcedefinitions", "resourceclaims"})


def method_not_allowed() -> StatusError:
    """Return the 405 error for an HTTP method that a built-in resource or a discovery path does not support."""
    message = "the server does not allow this method on the requested resource"
    return StatusError(failure(405, "MethodNotAllowed", message, {}))


class Router:
    """Checks that a request names a served resource and a verb that it supports, with kube-apiserver's errors."""

    def __init__(self, registry: Registry) -> None:
        self._registry = registry
        self._builtin = {(kind.group, kind.version, kind.plural): kind for kind in registry.kinds()}
        self._builtin_groups = frozenset(kind.group for kind in registry.kinds() if kind.group)

    def route(self, request: HttpRequest, api_request: Request) -> Payload:
        """Check a request's path, method and patch type, and return what its response holds.

        Raises `StatusError` or `PlainTextError` if a check fails.
        """
        info = request.info
        if (not info.group or info.group in self._builtin_groups) and self._is_builtin(info.path):
            self._route_builtin(request)
            kind = self._builtin[info.group, info.version, info.resource]
            return Payload.BUILTIN if _has_table(kind, info.subresource) else Payload.BUILTIN_WITHOUT_TABLE
        self._route_custom(request, api_request)
        return Payload.CUSTOM

    def not_found(self, path: str) -> StatusError | PageNotFound:
        """Return the 404 error for a path that does not exist."""
        if self._is_builtin(path):
            return StatusError(failure(404, "NotFound", "the server could not find the requested resource", {}))
        return PageNotFound()

    def _is_builtin(self, path: str) -> bool:
        if path.startswith("/apis/"):
            return path == "/apis/" or path.split("/", 3)[2] in self._builtin_groups
        return path in ("/api", "/apis", "/version") or path.startswith(("/api/", "/version/"))

    def _route_builtin(self, request: HttpRequest) -> None:
        info = request.info
        kind = self._builtin.get((info.group, info.version, info.resource))
        if kind is None:
            raise self.not_found(info.path)
        segments = info.path.strip("/").split("/")[3 if info.group else 2 :]
        if segments[0] in PATH_VERBS:  # the deprecated /watch/... form
            is_watch = info.verb == "watch" and not info.subresource
            exists = is_watch and "watch" in kind.verbs and bool(_verbs_at(kind, info, segments[1:]))
            allowed = request.method == "GET"
        else:
            verbs = _verbs_at(kind, info, segments)
            exists = bool(verbs)
            allowed = info.verb in verbs and (request.method != "HEAD" or info.subresource == "proxy")
        if not exists:
            raise self.not_found(info.path)
        if not allowed:
            raise method_not_allowed()
        if info.subresource == "log":
            negotiation.check_route_produces(request.headers.get(b"accept"), ("text/plain", *negotiation.OBJECT_TYPES))
        if info.subresource in STREAMING_SUBRESOURCES:
            return

        content_type = request.headers.get(b"content-type")
        if info.verb == "patch":
            negotiation.check_route_consumes(content_type, BUILTIN_PATCH_TYPES)
        produced = negotiation.BUILTIN_LIST_TYPES if info.verb in _LIST_VERBS else negotiation.OBJECT_TYPES
        negotiation.check_route_produces(request.headers.get(b"accept"), produced)
        if info.verb == "patch":
            check_patch_type(content_type, BUILTIN_PATCH_TYPES)

    def _route_custom(self, request: HttpRequest, api_request: Request) -> None:
        info = request.info
        if not info.group or not info.path.startswith("/apis/"):
            raise self.not_found(info.path)
        resource = self._registry.route(api_request).resource
        if info.verb == "patch":
            check_patch_type(request.headers.get(b"content-type"), resource.patch_types)
        if info.verb in _OBJECT_VERBS and not info.name:
            raise bad_request("name must be provided")


def _has_table(kind: BuiltinKind, subresource: str) -> bool:
    """Return whether kube-apiserver can respond with a Table. It cannot for reviews and for some subresources."""
    if subresource == "status":
        return kind.plural not in _STATUS_WITHOUT_TABLE
    return "list" in kind.verbs and subresource not in _SUBRESOURCES_WITHOUT_TABLE


def _verbs_at(kind: BuiltinKind, info: RequestInfo, segments: list[str]) -> frozenset[str]:
    """Return the verbs that a built-in kind allows at a URL path, or an empty set if the path does not exist.

    ``segments`` are the parts of the path after the API version, such as ``["namespaces", "default", "pods"]``.
    """
    is_namespace_kind = kind.plural == "namespaces"
    in_namespace = bool(info.namespace) and not is_namespace_kind
    if in_namespace and not kind.namespaced:
        return frozenset()
    prefix_length = 2 if segments[0] == "namespaces" and not is_namespace_kind else 0
    if len(segments) != prefix_length + 1 + info.named_in_path + bool(info.subresource) and info.subresource != "proxy":
        return frozenset()  # only proxies and custom resources accept extra segments
    if kind.namespaced and not in_namespace:
        verbs = _COLLECTION_VERBS.intersection(() if info.named_in_path else kind.verbs)
        return verbs & _LIST_VERBS or verbs
    if info.subresource:
        return frozenset(verb for entry in kind.subresources if entry.name == info.subresource for verb in entry.verbs)
    return (_OBJECT_VERBS if info.named_in_path else _COLLECTION_VERBS).intersection(kind.verbs)
