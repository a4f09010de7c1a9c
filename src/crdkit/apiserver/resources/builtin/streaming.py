"""The subresources that connect a client to a container or node: attach, exec, log, portforward and proxy."""

from typing import NamedTuple

from crdkit.apimachinery.gocompat import rfc3339
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.status import GroupResource, StatusError, bad_request, failure, invalid, not_found
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme import feature_gates
from crdkit.apiserver.registry.options import flag, integer
from crdkit.apiserver.registry.request import Query, Request, Response
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.apiserver.registry.store import Store


class LogOptions(NamedTuple):
    """The fields of PodLogOptions that select and format the lines of a log."""

    previous: bool
    timestamps: bool
    tail_lines: int | None
    limit_bytes: int | None
    since_seconds: int | None
    since_time: str | None


def log_options(query: Query, pod: str, kube: KubeVersion) -> LogOptions:
    """Parse and validate the query parameters of a request for a pod's log. Raises `StatusError` (400 or 422)."""
    since_time = query.first("sinceTime")
    try:
        since_time = rfc3339.canonical(since_time) if since_time else None
    except rfc3339.TimeError as error:
        raise bad_request(str(error)) from error
    since_seconds = integer(query, "sinceSeconds")
    tail_lines = integer(query, "tailLines")
    limit_bytes = integer(query, "limitBytes")
    field_errors = []
    if tail_lines is not None and tail_lines < 0:
        field_errors.append(errors.invalid(ROOT / "tailLines", tail_lines, "must be greater than or equal to 0"))
    if limit_bytes is not None and limit_bytes < 1:
        field_errors.append(errors.invalid(ROOT / "limitBytes", limit_bytes, "must be greater than 0"))
    if since_seconds is not None and since_time:
        field_errors.append(
            errors.forbidden(ROOT.key(""), "at most one of `sinceTime` or `sinceSeconds` may be specified")
        )
    elif since_seconds is not None and since_seconds < 1:
        field_errors.append(errors.invalid(ROOT / "sinceSeconds", since_seconds, "must be greater than 0"))
    if "stream" in query and not feature_gates.is_enabled("PodLogsQuerySplitStreams", kube):
        field_errors.append(errors.forbidden(ROOT / "stream", "may not be specified"))
    if field_errors:
        raise invalid(GroupResource("", "PodLogOptions"), pod, field_errors, kube)
    return LogOptions(
        flag(query, "previous"), flag(query, "timestamps"), tail_lines, limit_bytes, since_seconds, since_time
    )


class NodeRequired(StatusError):
    """A request has passed admission and every check, and only a node can serve it. Without one, the status is 501."""


async def reject_connection(store: Store, endpoint: Endpoint, request: Request) -> Response:
    """Reject an attach, exec, log, portforward or proxy request with `NodeRequired`.

    The middleware that can reach a kubelet or a simulated pod takes over from there.
    Cases that kube-apiserver handles without contacting a node get its usual response instead: a denial by
    admission, 404 for a missing object, 400 for an unknown container, 422 for invalid log options, or 204 for the log
    of an unscheduled pod.
    """
    info, name = endpoint.resource.info, request.name
    if endpoint.subresource == "log":
        log_options(request.query, name, store.kube)
    else:
        from crdkit.apiserver.resources.builtin.connect_admission import admit_connection  # noqa: PLC0415 (rarely used)

        await admit_connection(store.admission.dynamic, request)
    if endpoint.subresource == "proxy":
        parts = name.split(":")  # name, name:port or scheme:name:port
        name = parts[-2] if len(parts) > 1 else name
    entry = store.cache.get(info.key(request.namespace, name))
    if entry is None:
        raise not_found(info.group_resource, name)
    if endpoint.subresource != "proxy":
        spec = (await endpoint.resource.read(entry))["spec"]
        if endpoint.subresource != "portforward":
            _check_container(spec, name, request.query.first("container"))
        if "nodeName" not in spec:
            if endpoint.subresource == "log":
                return Response(204, b"")
            raise bad_request(f"pod {name} does not have a host assigned")
    message = f"{info.plural}/{endpoint.subresource} is not available: crdkit runs no nodes or containers"
    raise NodeRequired(failure(501, "NotImplemented", message, {"name": name, "kind": info.plural}))


def _check_container(spec: JsonObject, pod: str, container: str | None) -> None:
    fields = ("initContainers", "containers", "ephemeralContainers")
    choices = [container["name"] for field in fields for container in spec.get(field) or ()]
    if container and container not in choices:
        raise bad_request(f"container {container} is not valid for pod {pod}")
    if not container and len(spec["containers"]) > 1:
        raise bad_request(f"a container name must be specified for pod {pod}, choose one of: [{' '.join(choices)}]")
