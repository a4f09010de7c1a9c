"""The client that puts load on a server."""

import asyncio
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Final, NamedTuple

import aiohttp
import orjson

from crdkit.apimachinery.meta.types import JsonObject

JSON: Final = "application/json"
PROTOBUF: Final = "application/vnd.kubernetes.protobuf"
TABLE: Final = f"{JSON};as=Table;v=v1;g=meta.k8s.io"
APPLY: Final = "application/apply-patch+yaml"
MERGE_PATCH: Final = "application/merge-patch+json"
JSON_PATCH: Final = "application/json-patch+json"
CORE: Final = "/api/v1/namespaces/default"
APPS: Final = "/apis/apps/v1/namespaces/default"
CONNECTIONS: Final = 8
_WAIT_SECONDS: Final = 300
_POLL_SECONDS: Final = 0.2


class Call(NamedTuple):
    """A request. A body other than bytes is sent as JSON. ``also`` has the error codes that are expected."""

    method: str
    path: str
    body: Any = None
    content_type: str = JSON
    accept: str = JSON
    headers: Mapping[str, str] = {}
    also: tuple[int, ...] = ()


class Client:
    """An administrator's connections to a server that the benchmark has started. A failed request raises an error."""

    def __init__(self, url: str, token: str) -> None:
        self._url = url
        # Go's clients ask for gzip too.
        headers = {"Authorization": f"Bearer {token}", "User-Agent": "operator/v1", "Accept-Encoding": "gzip"}
        connector = aiohttp.TCPConnector(ssl=False, limit=0, keepalive_timeout=60)
        timeout = aiohttp.ClientTimeout(sock_read=_WAIT_SECONDS)
        self._session = aiohttp.ClientSession(connector=connector, headers=headers, timeout=timeout, read_bufsize=2**20)
        self._watches: list[asyncio.Task[None]] = []

    async def close(self) -> None:
        """End the watches and close the connections."""
        for watch in self._watches:
            watch.cancel()
        if self._watches:
            await asyncio.wait(self._watches)
        await self._session.close()

    async def send(self, calls: Iterable[Call], connections: int = CONNECTIONS) -> list[bytes]:
        """Send requests concurrently, and return the bodies of the responses in the same order."""
        pending, bodies = enumerate(calls), dict[int, bytes]()

        async def work() -> None:
            for index, call in pending:
                bodies[index] = await (await self.open(call)).read()

        async with asyncio.TaskGroup() as group:
            for _ in range(connections):
                group.create_task(work())
        return [bodies[index] for index in range(len(bodies))]

    async def call(self, call: Call) -> JsonObject:
        """Send a request, and decode the response from JSON."""
        decoded: JsonObject = orjson.loads(await (await self.open(call)).read())
        return decoded

    async def create(self, path: str, objects: Iterable[JsonObject]) -> None:
        """Create objects in a collection."""
        await self.send(Call("POST", path, obj) for obj in objects)

    async def until(self, call: Call, condition: Callable[[JsonObject], object]) -> None:
        """Repeat a request until its response meets a condition."""
        async with asyncio.timeout(_WAIT_SECONDS):
            while not condition(await self.call(call)):  # noqa: ASYNC110 (polls a server)
                await asyncio.sleep(_POLL_SECONDS)

    async def until_gone(self, path: str) -> None:
        """Wait until an object does not exist."""
        await self.until(Call("GET", path, also=(404,)), lambda response: response.get("code") == 404)

    async def keep_watching(self, call: Call) -> None:
        """Open a watch, and discard its events in the background."""
        response = await self.open(call)

        async def drain() -> None:
            async with response:
                while await response.content.readany():
                    pass

        self._watches.append(asyncio.create_task(drain()))

    async def open(self, call: Call) -> aiohttp.ClientResponse:
        """Send a request, and return its response with the body unread."""
        body = call.body if isinstance(call.body, bytes | None) else orjson.dumps(call.body)
        headers = {"Content-Type": call.content_type, "Accept": call.accept, **call.headers}
        while True:
            response = await self._session.request(call.method, self._url + call.path, data=body, headers=headers)
            if response.ok or response.status in call.also:
                return response
            error = await response.read()
            if response.status != 429:  # kube-apiserver sends 429 while a watch cache starts
                raise RuntimeError(f"{call.method} {self._url}{call.path}: {response.status} {error[:1000]!r}")
            await asyncio.sleep(_POLL_SECONDS)


async def read_events(watch: aiohttp.ClientResponse, count: int) -> None:
    """Read a number of events, and close the watch. Raises `asyncio.IncompleteReadError` if it ends before."""
    async with watch:
        for _ in range(count):
            if watch.content_type == PROTOBUF:
                await watch.content.readexactly(int.from_bytes(await watch.content.readexactly(4)))
            elif not await watch.content.readline():
                raise asyncio.IncompleteReadError(b"", None)
