"""Routes the requests of browsers for a server: sessions, tools, changes, and reads of the Kubernetes API."""

import asyncio
from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError, bad_request, failure, unauthorized
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import SUPPORTED
from crdkit.apiserver.endpoints.messages import Handler, HttpRequest, HttpResponse
from crdkit.apiserver.registry.request import Query
from crdkit.apiserver.resources.registry import Registry
from crdkit.console.api_client import ApiClient
from crdkit.console.changes import live_changes
from crdkit.console.site import Site
from crdkit.console.worker_pool import WorkerPool

_BODY_TIMEOUT_SECONDS: Final = 30
_USE_TOOLS: Final[JsonObject] = {
    "resourceAttributes": {"verb": "list", "group": "apiextensions.k8s.io", "resource": "customresourcedefinitions"}
}
_READ_FILE_PROBLEMS: Final[JsonObject] = {"nonResourceAttributes": {"verb": "get", "path": "/console/files"}}


class Gateway(Site):
    """Serves the web console of a running API server.

    ``api`` is the API server's request handler, which decides what each user may see. ``file_problems`` lists the
    problems with manifest files that could not be applied at start-up.
    """

    def __init__(
        self, api: Handler, registry: Registry, workers: WorkerPool, file_problems: Sequence[JsonObject]
    ) -> None:
        super().__init__("server")
        self._api = api
        self._registry = registry
        self._workers = workers
        self._file_problems = file_problems
        self._files_revision = 0

    def files_reloaded(self, problems: Sequence[JsonObject]) -> None:
        """Replace the file problems, and make open pages load the CRDs again."""
        self._file_problems = problems
        self._files_revision += 1

    async def route(self, request: HttpRequest, credential: str) -> HttpResponse | None:
        """Return the response to a request for data, or None if nothing is served at its path. Raises `StatusError`."""
        match request.method, request.path.split("/")[1:]:
            case "POST", ["console", "session"]:
                return await self._sign_in(credential)
            case "GET", ["console", "session"]:
                return await self._describe_session(self._client(credential))
            case "DELETE", ["console", "session"]:
                self.sessions.close(credential)
                return HttpResponse(b"{}")
            case "POST", ["console", "tools"]:
                return await self._run_tool(self._client(credential), request)
            case "GET", ["console", "changes"]:
                return await self._list_changes(self._client(credential), request.query)
            case "GET", ["api" | "apis", *_]:
                return await self._client(credential).forward(request)
            case _, ["api" | "apis", *_]:
                raise StatusError(failure(405, "MethodNotAllowed", "the console is read-only"))
        return None

    def _client(self, session_id: str) -> ApiClient:
        """Return a client for the user of a session. Raises `StatusError` (401)."""
        token = self.sessions.token(session_id)
        if token is None:
            raise unauthorized()
        return ApiClient(self._api, token)

    async def _sign_in(self, code_or_token: str) -> HttpResponse:
        token = self.sessions.redeem_code(code_or_token) or code_or_token
        user = await ApiClient(self._api, token).user_name()
        return HttpResponse(json.encode({"id": self.sessions.open(user, token), "user": user}), 201)

    async def _describe_session(self, client: ApiClient) -> HttpResponse:
        kube = self._registry.kube
        is_newest_patch = kube.release in (version.release for version in SUPPORTED)
        own_version = str(kube) if is_newest_patch else kube.release
        session = {
            "user": await client.user_name(),
            "kubeVersion": own_version,
            "kubeVersions": sorted({own_version, *map(str, SUPPORTED)}),
            "filesRevision": self._files_revision,
            "fileProblems": list(self._file_problems) if await client.is_allowed(_READ_FILE_PROBLEMS) else None,
        }
        return HttpResponse(json.encode(session))

    async def _run_tool(self, client: ApiClient, request: HttpRequest) -> HttpResponse:
        if not await client.is_allowed(_USE_TOOLS):
            raise StatusError(failure(403, "Forbidden", "this needs permission to list customresourcedefinitions"))
        try:
            body = await asyncio.wait_for(request.read_body(), _BODY_TIMEOUT_SECONDS)
        except TimeoutError:
            raise bad_request("timed out reading the request body") from None
        return await self._workers.run(body)

    async def _list_changes(self, client: ApiClient, query: Query) -> HttpResponse:
        group, version, plural = (query.first(name) or "" for name in ("group", "version", "resource"))
        resource = self._registry.find(group, version, plural)
        trace = self._registry.trace
        # A kind that is not stored has an empty prefix, which the keys of all objects would match.
        if trace is None or resource is None or not resource.info.prefix:
            raise StatusError(failure(404, "NotFound", "the server records no changes of this resource"))
        # A RoleBinding must not grant access to a resource that has no namespace.
        namespace = (query.first("namespace") or "") if resource.info.namespaced else ""
        for verb in ("list", "watch"):
            attributes = {"verb": verb, "group": group, "resource": plural, "namespace": namespace}
            if not await client.is_allowed({"resourceAttributes": attributes}):
                raise StatusError(failure(403, "Forbidden", f"this needs permission to list and watch {plural}"))
        return HttpResponse(await live_changes(trace, resource.info, namespace, query))
