"""Serves the web console's HTML, scripts and styles. They hold no cluster data, so they need no authentication."""

from __future__ import annotations

import secrets
from importlib import resources
from typing import Final

from crdkit.apiserver.endpoints.messages import TEXT, HttpResponse
from crdkit.console.browser_security import page_policy

_CONTENT_TYPES: Final = {
    "css": "text/css; charset=utf-8",
    "js": "text/javascript; charset=utf-8",
    "svg": "image/svg+xml",
    "woff2": "font/woff2",
}


class Assets:
    """Serves the web console's static files from memory, so that a crafted URL cannot read other files on disk."""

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
