"""The last step before dispatch, which sends the requests that another server handles to that server."""

# ruff: noqa: PLC0415 (most servers never forward a request, so that code is imported on first use)
from dataclasses import replace

from crdkit.apimachinery.meta.features import Feature
from crdkit.apiserver.auth.authorization import require
from crdkit.apiserver.endpoints.messages import Handler, HttpRequest, HttpResponse
from crdkit.apiserver.proxy.forwarding import Forwarder
from crdkit.apiserver.resources.builtin.streaming import NodeRequired
from crdkit.apiserver.resources.registry import Registry


class ProxyFilter:
    """Forwards requests to extension API servers and, if ``has_real_nodes``, to kubelets. It passes on all others."""

    def __init__(self, registry: Registry, forwarder: Forwarder, *, has_real_nodes: bool) -> None:
        self._registry = registry
        self._forwarder = forwarder
        self._has_real_nodes = has_real_nodes

    async def __call__(self, call_next: Handler, request: HttpRequest) -> HttpResponse:
        """Handle a request. For a pod's stream, the API checks it first, and then raises `NodeRequired`."""
        remote_apis = self._registry.remote_apis
        if remote_apis.by_name and (api := remote_apis.for_path(request.path)):
            from crdkit.apiserver.proxy.extensions import forward_to_extension

            return await forward_to_extension(self._forwarder, self._registry.extensions, api, request)
        try:
            return await call_next(request)
        except NodeRequired:
            if not self._has_real_nodes:
                raise
            from crdkit.apiserver.proxy.kubelets import forward_to_kubelet, kubelet_request

            if (kubelet := kubelet_request(self._registry.cache, request)) is None:
                raise
        if request.info.subresource != "log" and request.kube.has(Feature.UPGRADE_NEEDS_CREATE):
            authorizer = self._registry.access_control.authorizer
            await require(authorizer, request.user, replace(request.info, verb="create"))
        return await forward_to_kubelet(self._forwarder, kubelet, request)
