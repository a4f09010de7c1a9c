"""POST endpoints that perform an action instead of storing their body, such as access reviews."""

from collections.abc import Awaitable, Callable

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.admission import RequestAdmission
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.encoding.codec import Codec
from crdkit.apiserver.registry.handlers.create import decode_new_object
from crdkit.apiserver.registry.limits import needs_thread
from crdkit.apiserver.registry.metadata import with_null_creation_timestamp
from crdkit.apiserver.registry.options import write_options
from crdkit.apiserver.registry.request import Request, Response
from crdkit.apiserver.registry.resource import Endpoint, Resource
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.registry.strategy import Strategy

type ActionHandler = Callable[[Store, Resource, WriteContext, JsonObject], Awaitable[JsonObject]]
"""Performs an action, given the decoded and admitted body, and returns the response object. Raises `StatusError`."""


class ActionEndpoint(Endpoint):
    """A POST endpoint that passes the request's object to ``handler`` instead of storing it, as TokenReview does."""

    has_own_kind = True

    def __init__(
        self, resource: Resource, codec: Codec, strategy: Strategy, subresource: str, handler: ActionHandler
    ) -> None:
        super().__init__(resource, codec, strategy, subresource)
        self.handler = handler


async def perform_action(store: Store, endpoint: ActionEndpoint, request: Request) -> Response:
    """Handle a POST whose body is acted on instead of stored, such as a TokenReview. Raises `StatusError`.

    The body is decoded, goes through admission, and is passed to ``endpoint.handler``.
    """
    options = write_options(request, store.kube)
    ctx = WriteContext(endpoint.resource.info, request, options, store.cluster, needs_thread(request))
    body = await decode_new_object(ctx, endpoint)
    admission = RequestAdmission(store.admission, ctx, endpoint, None)
    body = await admission.mutate(body)
    await admission.validate(body)
    result = await endpoint.handler(store, endpoint.resource, ctx, body)
    return Response(
        201, json.encode(result if result["kind"] == "Status" else with_null_creation_timestamp(result, store.kube))
    )
