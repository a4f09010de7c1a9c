"""Routes the requests of browsers: static files, sessions, tools, and reads of the Kubernetes API."""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Sequence
from importlib import resources
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError, bad_request, failure, unauthorized
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import SUPPORTED, KubeVersion
from crdkit.apiserver.endpoints.messages import TEXT, Handler, HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.responses import error_response
from crdkit.console.api_client import ApiClient
from crdkit.console.browser_security import RESPONSE_HEADERS, check_host_and_origin, page_policy
from crdkit.console.sessions import Sessions
from crdkit.console.worker_pool import WorkerPool

_BODY_TIMEOUT_SECONDS: Final = 30
_USE_TOOLS: Final[JsonObject] = {
    "resourceAttributes": {"verb": "list", "group": "apiextensions.k8s.io", "resource": "customresourcedefinitions"}
}
_READ_FILE_PROBLEMS: Final[JsonObject] = {"nonResourceAttributes": {"verb": "get", "path": "/console/files"}}
_CONTENT_TYPES: Final = {
    "css": "text/css; charset=utf-8",
    "js": "text/javascript; charset=utf-8",
    "svg": "image/svg+xml",
    "woff2": "font/woff2",
}


class Gateway:
    """Handles the HTTP requests that browsers send to the web console.

    ``api`` is the API server's request handler, which decides what each user may see. ``file_problems`` lists the
    problems with manifest files that could not be applied at start-up.
    """

    def __init__(
        self, api: Handler, kube: KubeVersion, workers: WorkerPool, file_problems: Sequence[JsonObject]
    ) -> None:
        self._api, self._kube, self._workers, self._file_problems = api, kube, workers, file_problems
        self._files_revision = 0
        self._assets = _Assets()
        self.sessions = Sessions()

    def files_reloaded(self, problems: Sequence[JsonObject]) -> None:
        """Replace the file problems, and make open pages load the CRDs again."""
        self._file_problems = problems
        self._files_revision += 1

    async def handle(self, request: HttpRequest) -> HttpResponse:
        """Return the response to a request, with security headers."""
        try:
            response = await self._route(request)
        except StatusError as error:
            response = await error_response(request, error)
        response.headers = list((RESPONSE_HEADERS | dict(response.headers)).items())
        response.cache_control = "no-store"  # keeps Secrets out of the browser's disk cache
        return response

    async def _route(self, request: HttpRequest) -> HttpResponse:
        check_host_and_origin(request)
        if request.method in ("GET", "HEAD") and (asset := self._assets.get(request.path)):
            return asset
        credential = request.headers.get(b"authorization").removeprefix("Bearer ")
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
            case "GET", ["api" | "apis", *_]:
                return await self._client(credential).forward(request)
            case _, ["api" | "apis", *_]:
                raise StatusError(failure(405, "MethodNotAllowed", "the console is read-only"))
        raise StatusError(failure(404, "NotFound", "the console has no such page"))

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
        is_newest_patch = self._kube.release in (version.release for version in SUPPORTED)
        own_version = str(self._kube) if is_newest_patch else self._kube.release
        session = {
            "user": await client.user_name(),
            "kubeVersion": own_version,
            "kubeVersions": sorted({own_version, *map(str, SUPPORTED)}),
            "filesRevision": self._files_revision,
            "fileProblems": list(self._file_problems) if await client.is_allowed(_READ_FILE_PROBLEMS) else [],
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


class _Assets:
    """Serves the web console's static files from memory, so that a crafted URL cannot read other files on disk.

    The files hold no cluster data, so they need no authentication.
    """

    def __init__(self) -> None:
        directory = resources.files("crdkit.console") / "static"
        self._files = {f"/{file.name}": file.read_bytes() for file in directory.iterdir()}
        self._page = self._files.pop("/index.html")

    def get(self, path: str) -> HttpResponse | None:
        """Return the response for a URL path, or None if there is no such file."""
        if path == "/":
            nonce = secrets.token_urlsafe(16)
            return HttpResponse(
                self._page.replace(b"STYLE_NONCE", nonce.encode()),
                content_type="text/html; charset=utf-8",
                headers=[("Content-Security-Policy", page_policy(nonce))],
            )
        if path in self._files:
            return HttpResponse(self._files[path], content_type=_CONTENT_TYPES.get(path.rpartition(".")[2], TEXT))
        return None
