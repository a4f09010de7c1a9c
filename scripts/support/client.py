"""The HTTP client that sends the requests of a case."""

from __future__ import annotations

import http.client
import json
import ssl
import time
from collections.abc import Mapping
from contextlib import closing, suppress
from typing import Any, NamedTuple
from urllib.parse import urlsplit

CONNECTION_ERRORS = (http.client.HTTPException, OSError)


class Response(NamedTuple):
    """A response with a decoded body. A body that is not JSON becomes ``{"text": body}``."""

    status: int
    headers: http.client.HTTPMessage
    body: Any


class Client:
    """A keep-alive connection to an API server, whose certificate is not verified."""

    def __init__(self, url: str, token: str) -> None:
        self._url = urlsplit(url)
        self._headers = {"User-Agent": "compat/1.0 (linux/amd64)", "Accept": "application/json"}
        if token:
            self._headers["Authorization"] = f"Bearer {token}"
        self._connection = self._connect(timeout=30)

    def _connect(self, timeout: float) -> http.client.HTTPConnection:
        if self._url.scheme != "https":
            return http.client.HTTPConnection(self._url.netloc, timeout=timeout)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        return http.client.HTTPSConnection(self._url.netloc, timeout=timeout, context=context)

    def close(self) -> None:
        self._connection.close()

    def request(self, method: str, path: str, body: bytes | None = None, headers: Mapping[str, str] = {}) -> Response:
        """Send a request, and retry it once on a new connection if this one fails."""
        with suppress(*CONNECTION_ERRORS):
            return self._send(method, path, body, headers)
        self._connection.close()
        return self._send(method, path, body, headers)

    def _send(self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]) -> Response:
        self._connection.request(method, path, body, {**self._headers, **headers})
        response = self._connection.getresponse()
        data = response.read()
        try:
            decoded = json.loads(data) if data else None
        except ValueError:
            decoded = {"text": data.decode(errors="replace")}
        return Response(response.status, response.headers, decoded)

    def watch(self, path: str, headers: Mapping[str, str], count: int, seconds: float) -> dict[str, Any]:
        """Return a watch's ``status`` with either its error ``body`` or up to ``count`` ``events``."""
        events = []
        # A socket timeout is the normal end of a watch that has no more events.
        with closing(self._connect(seconds)) as connection, suppress(OSError):
            connection.request("GET", path, headers={**self._headers, **headers})
            response = connection.getresponse()
            if response.status != 200:
                return {"status": response.status, "body": json.load(response)}
            deadline = time.monotonic() + seconds
            while len(events) < count and time.monotonic() < deadline and (line := response.readline()):
                event = json.loads(line)
                if event.get("type") != "BOOKMARK" or "expectBookmarks" in path:
                    events.append(event)
        return {"status": 200, "events": events}
