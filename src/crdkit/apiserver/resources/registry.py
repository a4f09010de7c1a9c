"""The entry point for resource requests: finds the resource and dispatches to the verb's handler."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from typing import Final, Protocol

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import PageNotFound, StatusError, bad_request, failure, not_found
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import MIGRATION, BuiltinKind, all_kinds
from crdkit.apiserver.admission.admission import Admission
from crdkit.apiserver.aggregation.client import ExtensionClient
from crdkit.apiserver.aggregation.remote_apis import RemoteAPIs
from crdkit.apiserver.auth.access_control import AccessControl
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.registry import tracing
from crdkit.apiserver.registry.admission import AdmissionChain
from crdkit.apiserver.registry.handlers import create, delete, get, listing, patch, update, watch
from crdkit.apiserver.registry.handlers.action import ActionEndpoint, perform_action
from crdkit.apiserver.registry.handlers.list_options import list_options
from crdkit.apiserver.registry.handlers.virtual import VirtualEndpoint
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.options import write_options
from crdkit.apiserver.registry.request import Request, Response, WatchResponse
from crdkit.apiserver.registry.resource import Endpoint, Resource, ResourceChanged
from crdkit.apiserver.registry.responses.cache_sweeper import sweep_periodically
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.resources.admission_plugins.plugins import AdmissionPlugins, load_settings
from crdkit.apiserver.resources.apiextensions.crd_index import CRDIndex
from crdkit.apiserver.resources.apiextensions.crd_resource import CRDResource
from crdkit.apiserver.resources.bootstrap.objects import bootstrap_objects
from crdkit.apiserver.resources.bootstrap.seeding import seed
from crdkit.apiserver.resources.builtin.resource import BuiltinResource
from crdkit.apiserver.resources.policy_params import Params
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.trace.trace import Trace
from crdkit.options.declarations import Options
from crdkit.options.values import DEFAULT_OPTIONS

_MAX_ATTEMPTS: Final = 20
"""The maximum number of attempts for a request whose CRD or namespace changes while it is in progress."""

_OBJECT_VERBS: Final = ("get", "update", "patch")

type _Handler = Callable[[Store, Endpoint, Request], Awaitable[Response | WatchResponse]]
_HANDLERS: Final[Mapping[str, _Handler]] = {
    "get": get.get,
    "update": update.update,
    "patch": patch.patch,
    "create": create.create,
    "delete": delete.delete,
    "deletecollection": delete.delete_collection,
    "list": lambda store, endpoint, request: listing.list_(store, endpoint.resource, request),
    "watch": lambda store, endpoint, request: watch.watch(store, endpoint.resource, request),
}


class KindNotServed(LookupError):
    """A controller has tried to use a built-in kind that is turned off."""


class CRDReconciler(Protocol):
    """The interface to the controllers that mark CRDs as established and clean up after deleted ones.

    `crdkit.apiserver.controllers.manager.CRDControllers` implements it.
    """

    async def start(self) -> None:
        """Start reconciling the status and finalizers of CRDs in the background."""

    async def sync(self) -> None:
        """Wait until the status of every CRD is up to date."""

    async def stop(self) -> None:
        """Stop reconciling CRDs."""


class Registry:
    """All built-in and custom resources of one server.

    ``controllers`` says whether the built-in controllers run. Without ``extensions``, as in the offline checkers, no
    extension API server is called. A ``trace`` gets the writes of controllers, and what each request has done.
    """

    def __init__(  # noqa: PLR0913 (independent parts)
        self,
        cache: Cache,
        kube: KubeVersion,
        *,
        controllers: bool = True,
        access_control: AccessControl | None = None,
        conversion: ConverterFactory | None = None,
        extensions: ExtensionClient | None = None,
        options: Options = DEFAULT_OPTIONS,
        trace: Trace | None = None,
    ) -> None:
        self.cache = cache
        self.trace = trace
        self.kube = kube
        self.options = options
        self.controllers = controllers
        self.access_control = access_control or AccessControl()
        conversion = conversion or ConverterFactory()
        self.crd_resource = CRDResource(kube)
        self.crds = CRDIndex(cache, self.crd_resource, conversion)
        self.remote_apis = RemoteAPIs()
        self.extensions = extensions
        # Where the migration API is optional, it is served only if a controller will carry migrations out.
        by_default = controllers or kube.has(Feature.MIGRATION_API_BY_DEFAULT)
        self._kinds = [
            kind
            for kind in all_kinds(kube)
            if kind.kind != MIGRATION.kind or dict(kube.apis).get(kind.resource_path, by_default)
        ]
        self._builtin = {(kind.group, kind.version, kind.plural): self._create_resource(kind) for kind in self._kinds}
        self.plugin_settings = load_settings(options, kube, controllers=controllers)
        self.admission = Admission(
            cache,
            kube,
            conversion.caller,
            self.access_control.authorizer,
            source=Params(cache, self.find_kind),
            options=options,
            plugin_settings=self.plugin_settings,
        )
        self.store = Store(self, kube, AdmissionChain(self.admission, AdmissionPlugins(self).for_endpoint), trace)
        self._crd_controllers: CRDReconciler | None = None
        self._sweeper: asyncio.Task[None] | None = None

    def _create_resource(self, kind: BuiltinKind) -> BuiltinResource:
        if kind.kind == self.crd_resource.info.kind:
            return self.crd_resource
        return BuiltinResource(kind, self.kube, self.options)

    async def start(self, crd_controllers: CRDReconciler) -> None:
        """Load the stored CRDs and admission configuration, create the bootstrap objects and start background work."""
        self.crds.start()
        self.remote_apis.start(self.cache)
        self.admission.configurations.start()
        await seed(self.cache, self.builtin(), bootstrap_objects(self.kube, self._kinds, self.options))
        self._crd_controllers = crd_controllers
        await crd_controllers.start()
        await crd_controllers.sync()
        sweeping = sweep_periodically(self.cache, lambda: [*self.builtin(), *self.crds.active_resources()])
        self._sweeper = asyncio.create_task(sweeping, name="cache sweeper")

    async def stop(self) -> None:
        """Stop background work and end all watches."""
        if self._sweeper is not None:
            self._sweeper.cancel()
            await asyncio.wait([self._sweeper])
        if self._crd_controllers is not None:
            await self._crd_controllers.stop()
        self.crds.stop()
        self.remote_apis.stop()
        self.admission.configurations.stop()
        for resource in self._builtin.values():
            resource.close()

    def find(self, group: str, version: str, plural: str) -> Resource | None:
        """Return the built-in or custom resource with these names, or None if it is not served."""
        return self._builtin.get((group, version, plural)) or self.crds.resource(group, version, plural)

    def find_kind(self, api_version: str, kind: str) -> Resource | None:
        """Return the built-in or custom resource of a kind, or None if it is not served."""
        for builtin in self._kinds:
            if builtin.kind == kind and builtin.api_version == api_version:
                return self.resource_of(builtin)
        group, _, version = api_version.rpartition("/")
        crds = [crd for crd in self.crds.all() if crd.group == group and crd.names.kind == kind and crd.established]
        return self.crds.resource(group, version, min(crds, key=lambda crd: crd.name).names.plural) if crds else None

    def resolve_kind(self, api_version: str, kind: str) -> ResourceInfo | None:
        """Describe the resource for a kind, or return None. As in client-go, the kind may be in lower case."""
        if kind.islower():
            served = (*(builtin.kind for builtin in self._kinds), *(crd.names.kind for crd in self.crds.served()))
            kind = next((name for name in served if name.lower() == kind), kind)
        resource = self.find_kind(api_version, kind)
        return resource.info if resource else None

    def resource_of(self, kind: BuiltinKind) -> BuiltinResource:
        """Return the REST resource that serves a built-in kind. Raises `KindNotServed` if it is turned off."""
        if (resource := self._builtin.get((kind.group, kind.version, kind.plural))) is None:
            raise KindNotServed(f"{kind.resource_path} is turned off")
        return resource

    def builtin(self) -> list[Resource]:
        """Return the served built-in resources."""
        return list(self._builtin.values())

    def kinds(self) -> list[BuiltinKind]:
        """Return the served built-in kinds, in discovery order."""
        return self._kinds

    def namespaced(self) -> list[Resource]:
        """Return all namespaced API resources, built-in and custom.

        Only the first served version of a CRD is listed.
        """
        custom = [
            self.crds.resource(crd.group, crd.served_versions[0].name, crd.names.plural)
            for crd in self.crds.served()
            if crd.established and crd.namespaced and crd.served_versions
        ]
        return [resource for resource in (*self.builtin(), *custom) if resource and resource.info.namespaced]

    async def handle(self, request: Request) -> Response | WatchResponse:
        """Route an authorized request to the handler for its resource and verb, and return the response.

        The request is retried if its CRD or namespace changes meanwhile. Raises `StatusError` for an API error, or
        `PageNotFound` for an unknown resource.
        """
        if self.trace is None:
            return await self._handle(request)
        return await tracing.handle(self.trace, request, self._handle)

    async def _handle(self, request: Request) -> Response | WatchResponse:
        earlier_warnings = len(request.warnings)
        for _ in range(_MAX_ATTEMPTS):
            try:
                endpoint = self.route(request)
                response = await self._dispatch(endpoint, request)
            except ResourceChanged:
                del request.warnings[earlier_warnings:]
                continue
            wrote_crd = endpoint.resource is self.crd_resource and request.verb not in ("get", "list", "watch")
            if wrote_crd and self._crd_controllers is not None:
                await self._crd_controllers.sync()
            return response
        message = "the resource's CRD or namespace keeps changing; please try again"
        raise StatusError(failure(503, "ServiceUnavailable", message))

    def check_read(self, request: Request) -> None:
        """Validate list or watch parameters, in releases that do so before they check the Accept header.

        Call this before rejecting an Accept header, so that a request with both faults gets the same `StatusError`
        as from kube-apiserver.
        """
        if request.verb in ("list", "watch") and not self.kube.has(Feature.NEGOTIATE_BEFORE_LIST_OPTIONS):
            list_options(request, self.kube)

    async def check_options(self, request: Request) -> None:
        """Raise `StatusError` if an update or deletecollection request has invalid query parameters.

        Call this before rejecting a Content-Type: if a request has both faults, kube-apiserver reports the
        parameters.
        """
        resource = self.find(request.group, request.version, request.resource)
        if request.verb == "update":
            write_options(request, self.kube)
        elif request.verb == "deletecollection" and resource is not None:
            await listing.parse_options(self.store, resource, request)

    def route(self, request: Request) -> Endpoint:
        """Return the endpoint that serves a request, and add a warning to the request if its API is deprecated.

        Raises `PageNotFound` for an unknown resource, and `StatusError` for an unknown subresource (404) or
        an unsupported verb (405).
        """
        resource = self.find(request.group, request.version, request.resource)
        if resource is None or not _matches_scope(resource.info, request):
            raise PageNotFound
        if warning := resource.main.strategy.deprecation_warning():
            request.warnings.append(warning)
        endpoint = resource.endpoint(request.subresource)
        if endpoint is None:
            raise not_found(resource.info.group_resource, request.name)
        if not _supports(endpoint, request.verb):
            info = resource.info
            message = f'{request.verb} is not supported on resources of kind "{info.group_resource}"'
            details = {"group": info.group, "kind": info.plural} if info.group else {"kind": info.plural}
            raise StatusError(failure(405, "MethodNotAllowed", message, details))
        return endpoint

    def _dispatch(self, endpoint: Endpoint, request: Request) -> Awaitable[Response | WatchResponse]:
        if isinstance(endpoint, VirtualEndpoint):
            return endpoint.handler(self.store, endpoint, request)
        if isinstance(endpoint, ActionEndpoint):
            return perform_action(self.store, endpoint, request)
        if request.verb in _OBJECT_VERBS and not request.name:
            raise bad_request("name must be provided")
        return _HANDLERS[request.verb](self.store, endpoint, request)


def _supports(endpoint: Endpoint, verb: str) -> bool:
    if isinstance(endpoint, VirtualEndpoint):
        return True
    if isinstance(endpoint, ActionEndpoint):
        return verb == "create"
    return verb in (_OBJECT_VERBS if endpoint.subresource else endpoint.resource.info.verbs)


def _matches_scope(info: ResourceInfo, request: Request) -> bool:
    """Return whether a request's URL suits the resource's scope, which is namespaced or cluster-wide.

    For example, getting a pod needs a namespace in the URL, but listing or watching pods does not.
    """
    if info.namespaced:
        return bool(request.namespace) or request.verb in ("list", "watch")
    return not request.namespace or info.typed  # A Namespace's own URL looks namespaced.
