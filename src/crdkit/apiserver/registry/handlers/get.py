"""Handles GET requests for a single object or subresource."""

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import bad_request, invalid, not_found, unknown
from crdkit.apiserver.registry import metadata
from crdkit.apiserver.registry.handlers import resource_version
from crdkit.apiserver.registry.handlers.resource_version import InvalidResourceVersion
from crdkit.apiserver.registry.options import flag
from crdkit.apiserver.registry.request import Request, Response
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.apiserver.registry.responses import response_formats
from crdkit.apiserver.registry.store import Store


async def get(store: Store, endpoint: Endpoint, request: Request) -> Response:
    """Return one object from the watch cache, first waiting for the requested resourceVersion if there is one."""
    resource = endpoint.resource
    if flag(request.query, "export"):
        raise bad_request("the export parameter, deprecated since v1.14, is no longer supported")
    metadata.check_path_segment(request.name)
    version = request.query and request.query.first("resourceVersion")
    if version:
        try:
            revision = resource_version.parse(version, store.kube)
        except InvalidResourceVersion as error:
            if store.kube.has(Feature.INVALID_GET_VERSION_REJECTED):
                raise invalid(resource.info.group_resource, request.name, [error.error], store.kube) from error
            raise unknown(str(error)) from error
        await resource_version.wait_for(store.cache, revision)
    entry = store.cache.get(resource.info.key(request.namespace, request.name))
    if entry is None:
        raise not_found(resource.info.group_resource, request.name)
    if resource.cache_health and resource.may_be_unreadable(entry):
        is_from_etcd = resource.cache_health.is_unavailable if version else not resource.reads_objects_from_cache
        await resource.require_readable(entry, refresh=is_from_etcd)
    return Response(200, await response_formats.render_entry(endpoint, request, entry))
