"""A JSON client for any Kubernetes API server, using lightkube's connection and credential handling."""

from __future__ import annotations

# ruff: noqa: PLC0415 (lightkube is optional)
import base64
import copy
import ssl
import tempfile
from collections.abc import Iterator
from http import HTTPStatus
from pathlib import Path
from typing import TYPE_CHECKING, Final
from urllib.parse import urlencode

import httpx2

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject

if TYPE_CHECKING:
    from lightkube import SingleConfig

PAGE_SIZE: Final = 500
_TIMEOUT_SECONDS: Final = 60.0


class ApiError(Exception):
    """The server rejected a request. ``status`` is its Status object, or empty if it sent none."""

    def __init__(self, code: int, message: str, status: JsonObject) -> None:
        super().__init__(message)
        self.code, self.status = code, status


class Unreachable(Exception):
    """The server did not send a response."""


def _http_client(config: SingleConfig) -> httpx2.Client:
    """Return an HTTP client with the server address, certificates and credentials of a kubeconfig context."""
    cluster, user = copy.copy(config.cluster), copy.copy(config.user)
    from lightkube.config import client_adapter

    params = client_adapter.ConnectionParams(timeout=httpx2.Timeout(_TIMEOUT_SECONDS))
    # lightkube would put embedded certificates in temporary files that it keeps open, which Windows cannot read.
    with tempfile.TemporaryDirectory() as directory:
        for entry, field in ((cluster, "certificate_auth"), (user, "client_cert"), (user, "client_key")):
            if data := getattr(entry, f"{field}_data", None):
                path = Path(directory, field)
                path.write_bytes(base64.b64decode(data))
                setattr(entry, field, str(path))
                setattr(entry, f"{field}_data", None)
        arguments = params.httpx_params(config._replace(cluster=cluster, user=user))
    # From Python 3.13 the default is to reject certificates that kubectl accepts, such as those without key IDs.
    arguments["verify"].verify_flags &= ~ssl.VERIFY_X509_STRICT
    return httpx2.Client(**arguments)


class Client:
    """A thread-safe client for one cluster. Raises lightkube's `ConfigError` if the credentials are unusable."""

    def __init__(self, config: SingleConfig) -> None:
        self._config = config
        try:
            self._http = _http_client(config)
        except (OSError, TypeError, ValueError, httpx2.InvalidURL) as error:
            from lightkube import ConfigError

            raise ConfigError(f"cannot use context {config.context_name!r}: {error}") from error

    def close(self) -> None:
        """Close all connections."""
        self._http.close()

    def call(
        self, method: str, path: str, body: JsonObject | None = None, *, content_type: str = "application/json"
    ) -> JsonObject:
        """Send a request and return the decoded response. Raises `ApiError`, `Unreachable` or `ConfigError`."""
        headers = {"Accept": "application/json", "Content-Type": content_type, "User-Agent": "crdkit"}
        response = self._send(self._http.build_request(method, path, json=body, headers=headers))
        try:
            decoded = json.decode(response.content)
        except json.JsonError:
            decoded = None
        if response.is_success and isinstance(decoded, dict):
            return decoded
        code, status = response.status_code, decoded if isinstance(decoded, dict) else {}
        raise ApiError(code, status.get("message") or f"unexpected response to {method} {path} (HTTP {code})", status)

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

    def _send(self, request: httpx2.Request) -> httpx2.Response:
        try:
            return self._http.send(request)
        except httpx2.RequestError as error:
            raise Unreachable(f"cannot reach {self._config.cluster.server}: {error}") from error
        # lightkube runs credential plugins during the request and does not wrap their errors.
        except OSError as error:
            from lightkube import ConfigError

            raise ConfigError(f"cannot get credentials: {error}") from error
        except (KeyError, TypeError, ValueError) as error:
            from lightkube import ConfigError

            raise ConfigError("cannot get credentials: the plugin did not return a bearer token") from error
