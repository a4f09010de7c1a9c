"""Defines `VirtualEndpoint`, an API endpoint that computes its responses instead of serving stored objects."""

from collections.abc import Awaitable, Callable

from crdkit.apiserver.registry.encoding.codec import Codec
from crdkit.apiserver.registry.request import Request, Response
from crdkit.apiserver.registry.resource import Endpoint, Resource
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.registry.strategy import Strategy

type VirtualHandler = Callable[[Store, Endpoint, Request], Awaitable[Response]]


class VirtualEndpoint(Endpoint):
    """An API endpoint whose responses ``handler`` computes. Requests bypass decoding, admission and storage."""

    def __init__(
        self, resource: Resource, codec: Codec, strategy: Strategy, subresource: str, handler: VirtualHandler
    ) -> None:
        super().__init__(resource, codec, strategy, subresource)
        self.handler = handler
