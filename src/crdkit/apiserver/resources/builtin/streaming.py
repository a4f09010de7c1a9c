"""The subresources that connect a client to a container or node: attach, exec, log, portforward and proxy."""

from __future__ import annotations

from crdkit.apimachinery.meta.status import StatusError, bad_request, failure, not_found
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.request import Request, Response
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.apiserver.registry.store import Store


async def reject_connection(store: Store, endpoint: Endpoint, request: Request) -> Response:
    """Reject an attach, exec, log, portforward or proxy request with `StatusError` (501), since no nodes run.

    Cases that kube-apiserver handles without contacting a node get its usual response instead: 404 for a missing
    object, 400 for an unknown container, or 204 for the log of an unscheduled pod.
    """
    info, name = endpoint.resource.info, request.name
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
    raise StatusError(failure(501, "NotImplemented", message, {"name": name, "kind": info.plural}))


def _check_container(spec: JsonObject, pod: str, container: str | None) -> None:
    fields = ("initContainers", "containers", "ephemeralContainers")
    choices = [container["name"] for field in fields for container in spec.get(field) or ()]
    if container and container not in choices:
        raise bad_request(f"container {container} is not valid for pod {pod}")
    if not container and len(spec["containers"]) > 1:
        raise bad_request(f"a container name must be specified for pod {pod}, choose one of: [{' '.join(choices)}]")
