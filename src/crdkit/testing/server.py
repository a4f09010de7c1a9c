"""Runs the API server in a background thread of the test process."""

from __future__ import annotations

import asyncio
import shutil
import tempfile
import threading
from collections.abc import Coroutine, Mapping
from concurrent.futures import Future
from pathlib import Path
from types import TracebackType
from typing import Any, Final, NamedTuple, Self, TypeVar

from crdkit.auth.user import User
from crdkit.gocompat import json
from crdkit.meta.types import JsonObject
from crdkit.meta.version import DEFAULT, KubeVersion
from crdkit.registry.encoding.chunked_body import ChunkedBody
from crdkit.registry.request import Query
from crdkit.scheme.kinds import all_kinds
from crdkit.server.directories import CERTIFICATES, default_cache_directory
from crdkit.server.endpoints import target
from crdkit.server.endpoints.messages import Headers, HttpRequest
from crdkit.server.http.tls import GeneratedCertificate
from crdkit.server.process import new_event_loop
from crdkit.server.run import Address
from crdkit.server.run import Server as _Server
from crdkit.server.settings import LOOPBACK, Settings
from crdkit.testing import manifests
from crdkit.testing.manifests import Manifest

T = TypeVar("T")

TIMEOUT_SECONDS: Final = 30.0
SHUTDOWN_SECONDS: Final = 0.2
ESTABLISH_TIMEOUT_SECONDS: Final = 5.0
CONFLICT: Final = 409
FIELD_MANAGER: Final = "crdkit-testing"
CRD_API_VERSION: Final = "apiextensions.k8s.io/v1"


class Rejected(AssertionError):
    """The server rejected an object. The message is that of the server's response."""


class Response(NamedTuple):
    """An HTTP status code and the body: decoded JSON, or a string for other content types."""

    code: int
    body: Any


class Server:
    """An API server for tests.

    Use it as a context manager::

        with Server() as server:
            server.apply("crds/")
            ...  # connect with server.kubeconfig, or with server.url and server.token

    Objects are kept in memory. ``tls=False`` serves plain HTTP, over which kubectl and client-go send no token.
    ``kube_version`` is the Kubernetes version to emulate, and ``controllers`` enables controllers such as the garbage
    collector. ``tokens`` maps additional bearer tokens to users. Port 0 selects a free port.
    """

    def __init__(
        self,
        *,
        tls: bool = True,
        kube_version: KubeVersion | str = DEFAULT,
        controllers: bool = True,
        tokens: Mapping[str, User] | None = None,
        port: int = 0,
    ) -> None:
        self._tls = tls
        self._kube = KubeVersion.parse(kube_version) if isinstance(kube_version, str) else kube_version
        self._controllers = controllers
        self._tokens = dict(tokens or {})
        self._port = port
        self._directory: Path
        self._server: _Server
        self._loop: asyncio.AbstractEventLoop
        self._stop: asyncio.Event
        self._thread: threading.Thread
        self._address: Address

    @property
    def url(self) -> str:
        """The server's base URL."""
        return self._address.url

    @property
    def token(self) -> str:
        """The bearer token of an administrator."""
        return self._address.token

    @property
    def kubeconfig(self) -> Path:
        """The path of a kubeconfig file with administrator credentials."""
        return self._address.kubeconfig

    @property
    def certificate_authority(self) -> Path:
        """The path of the CA certificate that verifies the server."""
        return self._certificate.ca_file

    def start(self) -> Self:
        """Start the server and return once it accepts requests."""
        self._directory = Path(tempfile.mkdtemp(prefix="crdkit-"))
        self._certificate = GeneratedCertificate(_certificate_directory(self._directory), LOOPBACK)
        started: Future[Address] = Future()
        self._thread = threading.Thread(target=self._run, args=(started,), name="crdkit server", daemon=True)
        self._thread.start()
        try:
            self._address = started.result(TIMEOUT_SECONDS)
        except BaseException:
            shutil.rmtree(self._directory, ignore_errors=True)
            raise
        return self

    def stop(self) -> None:
        """Stop the server and remove its temporary files."""
        if not self._thread.is_alive():
            return
        self._loop.call_soon_threadsafe(self._stop.set)
        self._thread.join(TIMEOUT_SECONDS)
        shutil.rmtree(self._directory, ignore_errors=True)

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()

    def reset(self) -> None:
        """Delete all objects, including CRDs, and close open watches. The URL and token stay valid."""
        self._call(self._server.reset())

    def request(self, method: str, path: str, body: Any = None, *, content_type: str = "application/json") -> Response:
        """Send an in-process request as the administrator. ``body`` is bytes or a JSON value.

        Raises `ValueError` for a watch.
        """
        return self._call(self._request(method, path, body, content_type))

    def apply(self, manifest: Manifest) -> list[JsonObject]:
        """Create or replace the objects in a dictionary, file or directory, or an iterable of these, and return them.

        CRDs are applied first and are established on return; namespaces come next. Raises `Rejected` for the first
        object that the server rejects.
        """
        __tracebackhide__ = True
        try:
            return [self._call(self._apply(obj)) for obj in manifests.in_apply_order(manifests.read(manifest))]
        except Rejected as error:
            raise error.with_traceback(None) from None  # show only the caller's frames

    def _run(self, started: Future[Address]) -> None:
        with asyncio.Runner(loop_factory=new_event_loop) as runner:
            runner.run(self._serve(started))

    async def _serve(self, started: Future[Address]) -> None:
        self._loop, self._stop = asyncio.get_running_loop(), asyncio.Event()
        settings = Settings(
            directory=self._directory,
            certificate=self._certificate if self._tls else None,
            port=self._port,
            in_memory=True,
            tokens=self._tokens,
            kube=self._kube,
            controllers=self._controllers,
            namespace_grace=0,
        )
        self._server = _Server(settings)
        try:
            address = await self._server.start()
        except Exception as error:  # noqa: BLE001 (re-raised by start)
            started.set_exception(error)
            return
        started.set_result(address)
        await self._stop.wait()
        await self._server.stop(seconds=SHUTDOWN_SECONDS)

    def _call(self, coroutine: Coroutine[Any, Any, T]) -> T:
        return asyncio.run_coroutine_threadsafe(coroutine, self._loop).result(TIMEOUT_SECONDS)

    async def _request(self, method: str, path: str, body: Any, content_type: str) -> Response:
        decoded, query = target.split(path.encode())
        content = body if isinstance(body, bytes) else b"" if body is None else json.encode(body)
        headers = Headers(
            [(b"authorization", f"Bearer {self.token}".encode()), (b"content-type", content_type.encode())]
        )
        return await self._handle(method, decoded, query, headers, content)

    async def _handle(self, method: str, path: str, query: Query, headers: Headers, content: bytes) -> Response:
        response = await self._server.application.handle(HttpRequest(method, path, query, headers, content))
        body = response.body.joined() if isinstance(response.body, ChunkedBody) else response.body
        if not isinstance(body, bytes):
            await body.aclose()
            msg = f"{path} is a watch: use a Kubernetes client to open it"
            raise ValueError(msg)  # noqa: TRY004 (the path is at fault, not a type)
        is_json = response.content_type.startswith("application/json")
        return Response(response.code, json.decode(body) if is_json else body.decode())

    async def _apply(self, obj: Mapping[str, Any]) -> JsonObject:
        collection, name = self._locate(obj)
        response = await self._request("POST", f"{collection}?fieldManager={FIELD_MANAGER}", obj, "application/json")
        if response.code == CONFLICT and name:
            response = await self._replace(f"{collection}/{name}", obj)
        if response.code not in (200, 201):
            message = response.body.get("message") if isinstance(response.body, dict) else response.body
            raise Rejected(message)
        if obj["apiVersion"] == CRD_API_VERSION:
            await self._wait_until_established(f"{collection}/{name}")
        applied: JsonObject = response.body
        return applied

    async def _replace(self, path: str, obj: Mapping[str, Any]) -> Response:
        current = (await self._request("GET", path, None, "")).body
        metadata = {**obj["metadata"], "resourceVersion": current["metadata"]["resourceVersion"]}
        return await self._request(
            "PUT", f"{path}?fieldManager={FIELD_MANAGER}", {**obj, "metadata": metadata}, "application/json"
        )

    async def _wait_until_established(self, path: str) -> None:
        """Wait until a CRD is established or its names are rejected."""
        async with asyncio.timeout(ESTABLISH_TIMEOUT_SECONDS):
            while True:
                crd = (await self._request("GET", path, None, "")).body
                conditions = {item["type"]: item["status"] for item in crd.get("status", {}).get("conditions", ())}
                if conditions.get("Established") == "True" or conditions.get("NamesAccepted") == "False":
                    return
                await asyncio.sleep(0.002)

    def _locate(self, obj: Mapping[str, Any]) -> tuple[str, str]:
        """Return the URL path of an object's collection, and the object's name."""
        group, _, version = str(obj.get("apiVersion", "")).rpartition("/")
        plural, namespaced = self._plural(group, version, str(obj.get("kind", "")))
        metadata = obj.get("metadata") or {}
        root = f"/apis/{group}/{version}" if group else f"/api/{version}"
        namespace = f"/namespaces/{metadata.get('namespace', 'default')}" if namespaced else ""
        return f"{root}{namespace}/{plural}", metadata.get("name", "")

    def _plural(self, group: str, version: str, kind: str) -> tuple[str, bool]:
        for builtin in all_kinds(self._kube):
            if (builtin.group, builtin.version, builtin.kind) == (group, version, kind):
                return builtin.plural, builtin.namespaced
        for crd in self._server.registry.crds.all():
            if crd.group == group and crd.names.kind == kind:
                return crd.names.plural, crd.namespaced
        if not kind:
            raise Rejected("Object 'Kind' is missing")
        msg = f'no matches for kind "{kind}" in version "{f"{group}/" if group else ""}{version}": apply its CRD first'
        raise Rejected(msg)


def _certificate_directory(directory: Path) -> Path:
    """Return the directory that caches certificates between runs, or a temporary one if it cannot be created."""
    cache = default_cache_directory() / "testing"
    try:
        cache.parent.mkdir(parents=True, exist_ok=True)
    except OSError:
        return directory / CERTIFICATES
    return cache
