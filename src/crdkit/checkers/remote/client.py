"""A JSON client for any Kubernetes API server."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from http import HTTPStatus
from typing import Final
from urllib.parse import urlencode

import httpx2
from socksio import SOCKSError

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import storage_errors
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.checkers.remote import connection, credentials
from crdkit.checkers.remote.credentials import Credentials
from crdkit.checkers.remote.kubeconfig import Context

PAGE_SIZE: Final = 500
_THROTTLED_RETRIES: Final = 10
_MAX_RETRY_SECONDS: Final = 30


class ApiError(Exception):
    """The server rejected a request. ``status`` is its Status object, or empty if it sent none."""

    def __init__(self, code: int, message: str, status: JsonObject) -> None:
        super().__init__(message)
        self.code, self.status = code, status


class Unreachable(Exception):
    """The server did not send a response."""


class Client:
    """A thread-safe client for one cluster. It obtains credentials on first use, and again when they expire."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self.namespace = context.namespace
        """The namespace of the kubeconfig context, or "" if it has none."""
        self._lock = threading.Lock()
        self._credentials: Credentials | None = None
        self._http: dict[bytes, httpx2.Client] = {}
        """An HTTP client for each client certificate, since requests may still use one that has been replaced."""

    def close(self) -> None:
        """Close all connections."""
        for http in self._http.values():
            http.close()

    def call(self, method: str, path: str, body: Json = None, *, content_type: str = "application/json") -> JsonObject:
        """Send a request and return the decoded response. Raises `ApiError`, `Unreachable` or `ConfigError`.

        A request that the server throttles is repeated after the delay in its Retry-After header.
        """
        response = self._send(method, path, body, content_type)
        for _ in range(_THROTTLED_RETRIES):
            delay = response.headers.get("Retry-After", "")
            if response.status_code != HTTPStatus.TOO_MANY_REQUESTS or not delay.isdecimal():
                break
            time.sleep(min(int(delay), _MAX_RETRY_SECONDS))
            response = self._send(method, path, body, content_type)
        try:
            decoded = json.decode(response.content)
        except json.JsonError:
            decoded = None
        if response.is_success and isinstance(decoded, dict):
            return decoded
        code, status = response.status_code, decoded if isinstance(decoded, dict) else {}
        message = status.get("message") or f"unexpected response to {method} {path} (HTTP {code})"
        raise ApiError(code, storage_errors.summarize(str(message)), status)

    def list(self, path: str) -> Iterator[JsonObject]:
        """Yield every object of a collection, fetching it page by page. Raises the errors of `call`.

        If the continue token expires, listing resumes from the replacement token that the server offers.
        """
        token = ""
        while True:
            try:
                page = self.call("GET", f"{path}?{urlencode({'limit': PAGE_SIZE, 'continue': token})}")
            except ApiError as error:
                token = (error.status.get("metadata") or {}).get("continue", "")
                if error.code != HTTPStatus.GONE or not token:
                    raise
                continue
            yield from page.get("items") or ()
            token = page["metadata"].get("continue", "")
            if not token:
                return

    def _send(self, method: str, path: str, body: Json, content_type: str) -> httpx2.Response:
        """Send a request, and send it once more with new credentials if the server does not accept the present ones."""
        rejected = None
        while True:
            current, http = self._authenticate(rejected)
            headers = {"Accept": "application/json", "Content-Type": content_type, "User-Agent": "crdkit"}
            if current.authorization:
                headers["Authorization"] = current.authorization
            try:
                response = http.request(method, path, json=body, headers=headers)
            except (httpx2.RequestError, SOCKSError, OSError, UnicodeError) as error:
                raise Unreachable(f"cannot reach {self._context.cluster.server}: {error}") from error
            if response.status_code != HTTPStatus.UNAUTHORIZED or rejected:
                return response
            rejected = current

    def _authenticate(self, rejected: Credentials | None) -> tuple[Credentials, httpx2.Client]:
        """Return unexpired credentials other than ``rejected``, and the HTTP client that has their certificate."""
        with self._lock:
            if self._credentials is None or self._credentials is rejected or self._credentials.is_expired:
                self._credentials = credentials.obtain(self._context)
            certificate = self._credentials.certificate
            if certificate not in self._http:
                self._http[certificate] = connection.http_client(self._context, certificate)
            return self._credentials, self._http[certificate]
