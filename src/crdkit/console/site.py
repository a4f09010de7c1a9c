"""Serves the static files of the web console, and applies its protections to every request."""

import secrets
from abc import ABC, abstractmethod
from importlib import resources
from typing import Final, Literal

from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apiserver.endpoints.messages import TEXT, HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.responses import error_response
from crdkit.console.browser_security import RESPONSE_HEADERS, check_host_and_origin, page_policy
from crdkit.console.sessions import Sessions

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

    async def handle(self, request: HttpRequest) -> HttpResponse:
        """Return the response to a request, with security headers."""
        try:
            response = await self._respond(request)
        except StatusError as error:
            response = await error_response(request, error)
        response.headers = list((RESPONSE_HEADERS | dict(response.headers)).items())
        response.cache_control = "no-store"  # keeps Secrets out of the browser's disk cache
        return response

    async def _respond(self, request: HttpRequest) -> HttpResponse:
        check_host_and_origin(request)
        if request.method in ("GET", "HEAD") and (file := self._static_file(request.path)):
            return file
        credential = request.headers.get(b"authorization").removeprefix("Bearer ")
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
