"""A JSON client for any Kubernetes API server."""

import re
import threading
import time
from collections.abc import Iterator, Mapping
from http import HTTPStatus
from typing import Final
from urllib.parse import unquote, urlencode

import httpx2
from socksio import SOCKSError

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import storage_errors
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.checkers.remote import connection, credentials
from crdkit.checkers.remote.credentials import Credentials
from crdkit.checkers.remote.kubeconfig import Context

PAGE_SIZE: Final = 500
_RETRIES: Final = 10
_RECONNECT_SECONDS: Final = 1.0
"""These two are client-go's."""
_MAX_RETRY_SECONDS: Final = 30.0
_CLOSED_CONNECTION: Final = (httpx2.ReadError, httpx2.WriteError, httpx2.RemoteProtocolError)
_OBJECT_PATH: Final = re.compile(r"/(?:api|apis/[^/]+)/[^/]+(?>/namespaces/[^/]+(?=/))?+/[^/]+/([^/]+)(?:/status)?")
"""Matches the path of one object, and captures its name."""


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

    def call(
        self,
        method: str,
        path: str,
        body: Json = None,
        *,
        content_type: str = "application/json",
        accept: str = "application/json",
    ) -> JsonObject:
        """Send a request and return the decoded response. Raises `ApiError`, `Unreachable` or `ConfigError`.

        As client-go does, this repeats a request after the delay in the Retry-After header of a 429 or a 5xx, and a GET
        whose connection has been closed. A response that an API server would not send is an `ApiError` too.
        """
        headers = {"Accept": accept, "Content-Type": content_type, "User-Agent": "crdkit"}
        response = self._send_with_retries(method, path, body, headers)
        try:
            decoded = json.decode(response.content)
        except json.JsonError:
            decoded = None
        if response.is_success and isinstance(decoded, dict) and _is_plausible(method, path, decoded):
            return decoded
        code, status = response.status_code, mapping_at(decoded)
        message = string_at(status, "message") or f"unexpected response to {method} {path} (HTTP {code})"
        if code == HTTPStatus.UNAUTHORIZED and not self._context.cluster.server.lower().startswith("https:"):
            message += "; like kubectl, crdkit sends credentials only over HTTPS"
        raise ApiError(code, storage_errors.summarize(message), status)

    def list(self, path: str, *, accept: str = "application/json", **query: str) -> Iterator[JsonObject]:
        """Yield every object of a collection, fetching it page by page. Raises the errors of `call`.

        If the continue token expires, listing resumes from the replacement token that the server offers.
        """
        token, used = "", set()
        while token not in used:
            used.add(token)
            try:
                url = f"{path}?{urlencode({**query, 'limit': PAGE_SIZE, 'continue': token})}"
                page = self.call("GET", url, accept=accept)
            except ApiError as error:
                token = string_at(error.status, "metadata", "continue")
                if error.code != HTTPStatus.GONE or not token:
                    raise
                continue
            if not _is_list(page):
                break
            yield from page["items"] or ()
            token = string_at(page, "metadata", "continue")
            if not token:
                return
        raise ApiError(HTTPStatus.OK, f"unexpected response to GET {path}: it is not the next page of a list", {})

    def _send_with_retries(self, method: str, path: str, body: Json, headers: Mapping[str, str]) -> httpx2.Response:
        retries = _RETRIES
        while True:
            try:
                response = self._send(method, path, body, headers)
            except (httpx2.RequestError, httpx2.InvalidURL, SOCKSError, OSError, UnicodeError) as error:
                if not (retries and method == "GET" and isinstance(error, _CLOSED_CONNECTION)):
                    raise Unreachable(f"cannot reach {self._context.cluster.server}: {error}") from error
                delay = _RECONNECT_SECONDS
            else:
                seconds = response.headers.get("Retry-After", "")
                is_temporary = response.status_code == HTTPStatus.TOO_MANY_REQUESTS or response.is_server_error
                if not (retries and is_temporary and seconds.isdecimal()):
                    return response
                delay = min(float(seconds), _MAX_RETRY_SECONDS)
            retries -= 1
            time.sleep(delay)

    def _send(self, method: str, path: str, body: Json, headers: Mapping[str, str]) -> httpx2.Response:
        """Send a request, and send it once more with new credentials if the server does not accept the present ones."""
        rejected = None
        while True:
            current, http = self._authenticate(rejected)
            authorization = {"Authorization": current.authorization} if current.authorization else {}
            # A redirect would turn a write into a GET, which then seems to have succeeded.
            response = http.request(
                method, path, json=body, headers={**headers, **authorization}, follow_redirects=method == "GET"
            )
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


def _is_plausible(method: str, path: str, response: JsonObject) -> bool:
    """Return whether a successful response has the object that was read or changed, unlike one from a faulty proxy."""
    if response.get("kind") == "Status" and response.get("status") == "Failure":
        return False
    match = _OBJECT_PATH.fullmatch(path.partition("?")[0])
    return not match or method in ("POST", "DELETE") or string_at(response, "metadata", "name") == unquote(match[1])


def _is_list(page: JsonObject) -> bool:
    if "items" not in page or not isinstance(page["items"], list | None):
        return False
    return all(string_at(item, "metadata", "name") for item in page["items"] or ())
