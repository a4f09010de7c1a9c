"""The HTTP client of the scripts and the tests."""

import http.client
import json
import ssl
import time
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from scripts.support.waiting import TIMEOUT

CONNECTION_ERRORS = (http.client.HTTPException, OSError)
RECORDED_HEADERS = {"User-Agent": "compat/1.0 (linux/amd64)", "Accept": "application/json"}
"""The headers with which the cases were recorded. The user agent gives a field manager its name."""


class Response(NamedTuple):
    """A response with its whole body, which is decoded or bytes."""

    status: int
    headers: http.client.HTTPMessage
    body: Any


def unverified_tls() -> ssl.SSLContext:
    """Return the settings of a client that accepts any certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def connect(url: str, tls: ssl.SSLContext | None = None, timeout: float = TIMEOUT) -> http.client.HTTPConnection:
    """Return a connection to the host of a URL. Without ``tls``, its certificate is not verified."""
    parts = urlsplit(url)
    if parts.scheme == "https":
        return http.client.HTTPSConnection(parts.netloc, timeout=timeout, context=tls or unverified_tls())
    return http.client.HTTPConnection(parts.netloc, timeout=timeout)


class Client:
    """A keep-alive connection for one thread. Each request has the ``headers``, and the bearer ``token`` if any."""

    def __init__(
        self,
        url: str,
        token: str = "",
        *,
        headers: Mapping[str, str] = RECORDED_HEADERS,
        tls: ssl.SSLContext | None = None,
        timeout: float = TIMEOUT,
    ) -> None:
        self._url = url
        self._tls = tls
        self._headers = dict(headers)
        if token:
            self._headers["Authorization"] = f"Bearer {token}"
        self._connection = connect(url, tls, timeout)

    def close(self) -> None:
        """Close the connection. The next request opens a new one."""
        self._connection.close()

    def send(self, method: str, path: str, body: bytes | None = None, headers: Mapping[str, str] = {}) -> Response:
        """Send a request once, and return the response with its body as bytes."""
        try:
            self._connection.request(method, path, body, {**self._headers, **headers})
            response = self._connection.getresponse()
            return Response(response.status, response.headers, response.read())
        except CONNECTION_ERRORS:
            self.close()
            raise

    def request(self, method: str, path: str, body: bytes | None = None, headers: Mapping[str, str] = {}) -> Response:
        """Send a request, and decode the body of the response. Retry once, since a server closes idle connections."""
        try:
            response = self.send(method, path, body, headers)
        except ConnectionError, ssl.SSLEOFError:
            response = self.send(method, path, body, headers)
        return response._replace(body=self.decode(response.body))

    def decode(self, body: bytes) -> Any:
        """Decode a body as JSON. An empty one becomes None, and any other ``{"text": body}``."""
        try:
            return json.loads(body) if body else None
        except ValueError:
            return {"text": body.decode(errors="replace")}

    @contextmanager
    def stream(
        self, path: str, headers: Mapping[str, str] = {}, timeout: float = TIMEOUT
    ) -> Iterator[http.client.HTTPResponse]:
        """Send a GET request on a connection of its own, and provide the response with its body unread."""
        with closing(connect(self._url, self._tls, timeout)) as connection:
            connection.request("GET", path, headers={**self._headers, **headers})
            yield connection.getresponse()

    def watch(self, path: str, headers: Mapping[str, str], count: int, seconds: float) -> dict[str, Any]:
        """Return a watch's ``status`` with either its error ``body`` or up to ``count`` ``events``."""
        events = []
        # A socket timeout is the normal end of a watch that has no more events.
        with suppress(OSError), self.stream(path, headers, seconds) as response:
            if response.status != 200:
                return {"status": response.status, "body": json.load(response)}
            deadline = time.monotonic() + seconds
            while len(events) < count and time.monotonic() < deadline and (line := response.readline()):
                event = json.loads(line)
                if event.get("type") != "BOOKMARK" or "expectBookmarks" in path:
                    events.append(event)
        return {"status": 200, "events": events}
