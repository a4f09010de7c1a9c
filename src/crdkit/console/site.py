"""Serves the static files of the web console, and applies its protections to every request."""

import asyncio
import secrets
from abc import ABC, abstractmethod
from functools import partial
from importlib import resources
from typing import Final, Literal

from crdkit.apimachinery.meta.status import StatusError, failure, unauthorized
from crdkit.apiserver.endpoints import asgi
from crdkit.apiserver.endpoints.messages import TEXT, HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.responses import error_response
from crdkit.console.browser_security import RESPONSE_HEADERS, check_host_and_origin, page_policy
from crdkit.console.sessions import Sessions
from crdkit.system import SYSTEM

_CONTENT_TYPES: Final = {
    "css": "text/css; charset=utf-8",
    "js": "text/javascript; charset=utf-8",
    "svg": "image/svg+xml",
    "woff2": "font/woff2",
}


class Site(ABC):
    """Handles the HTTP requests that browsers send. ``mode`` is whether the page shows a server or a trace.

    The static files are served from memory, so that a crafted URL cannot read other files on disk. They hold no
    cluster data, so they need no authentication.
    """

    def __init__(self, mode: Literal["server", "trace"]) -> None:
        directory = resources.files("crdkit.console") / "static"
        self._files = {f"/{file.name}": file.read_bytes() for file in directory.iterdir()}
        self._page = self._files.pop("/index.html").replace(b"CONSOLE_MODE", mode.encode())
        self.sessions = Sessions()

    @abstractmethod
    async def route(self, request: HttpRequest, credential: str) -> HttpResponse | None:
        """Return the response to a request for data, or None if nothing is served at its path. Raises `StatusError`."""

    async def serve(self, scope: asgi.Scope, receive: asgi.Receive, send: asgi.Send) -> None:
        """Serve one ASGI call."""
        await asgi.serve(partial(self._handle, scope), scope, receive, send)

    async def _handle(self, scope: asgi.Scope, request: HttpRequest) -> HttpResponse:
        """Return the response to a request, with security headers."""
        try:
            response = await self._respond(scope, request)
        except StatusError as error:
            response = await error_response(request, error)
        response.headers = list((RESPONSE_HEADERS | dict(response.headers)).items())
        response.cache_control = "no-store"  # keeps Secrets out of the browser's disk cache
        return response

    async def _respond(self, scope: asgi.Scope, request: HttpRequest) -> HttpResponse:
        check_host_and_origin(request)
        if request.method in ("GET", "HEAD") and (file := self._static_file(request.path)):
            return file
        credential = request.headers.get(b"authorization").removeprefix("Bearer ")
        # The code stays valid after this rejection, so another user cannot even keep the browser from signing in.
        if self.sessions.is_exposed(credential) and not await _is_from_own_user(scope):
            raise unauthorized()
        if response := await self.route(request, credential):
            return response
        raise StatusError(failure(404, "NotFound", "the console has no such page"))

    def _static_file(self, path: str) -> HttpResponse | None:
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


async def _is_from_own_user(scope: asgi.Scope) -> bool:
    """Return whether a request comes from a process of the user who runs crdkit."""
    client, server = scope.get("client"), scope.get("server")
    if not (client and server):  # The connection has been reset.
        return False
    return await asyncio.to_thread(SYSTEM.is_own_client, tuple(client), tuple(server))
