"""Clients that read, write and watch a few objects, and record what they see."""

import asyncio
import itertools
import json
import random
from collections import Counter
from collections.abc import Callable, Iterable
from contextlib import aclosing, suppress
from typing import Any, Final

from scripts.support.crds import CRDS
from scripts.support.waiting import eventually
from tests.support.connection import StreamRejected, connected
from tests.support.e2e.history_checker import Event, Operation, State, Write
from tests.support.e2e.server_pair import CONNECTION_ERRORS, Servers, kite, kite_crd, kites

PATIENCE: Final = 180.0
"""Seconds to wait for progress. Only a server that is stuck should take this long."""
CLIENTS_PER_SERVER: Final = 3
NAMES: Final = ("a", "b", "c")
_RETRY_DELAY: Final = 0.05
_GATEWAY_TIMEOUT: Final = 504


class Workload:
    """Sends requests to ``servers`` and records them. The random clients run only as far as `allow` lets them."""

    def __init__(self, servers: Servers, rng: random.Random) -> None:
        self.operations: list[Operation] = []
        self.watches: dict[str, list[Event]] = {replica: [] for replica in servers.replicas}
        self._servers, self._rng = servers, rng
        self._clock = itertools.count(1)
        self._seen: dict[str, State] = {}
        self._allowed: Counter[str] = Counter()
        self._allowance = asyncio.Condition()
        self._tasks: list[asyncio.Task[None]] = []

    async def start(self, group: asyncio.TaskGroup) -> None:
        """Install the CRD, and start the clients and one watch for each server in ``group``."""
        for replica in self.watches:

            async def installed(replica: str = replica) -> Any:
                await self._request(replica, "POST", CRDS, kite_crd())
                code, response = await self._request(replica, "GET", kites())
                return code == 200 and response

            since = (await eventually(installed, seconds=PATIENCE))["metadata"]["resourceVersion"]
            self._tasks.append(group.create_task(self._watch(replica, since)))
            self._tasks += [group.create_task(self._run_client(replica)) for _ in range(CLIENTS_PER_SERVER)]

    async def allow(self, writes: int) -> None:
        """Let the clients of each server run until they have made this many more successful writes."""
        async with self._allowance:
            self._allowed = Counter(dict.fromkeys(self.watches, writes))
            self._allowance.notify_all()

    async def wait_for_writes(self, replicas: Iterable[str], *, left: int = 0) -> None:
        """Wait until the clients of these servers have used up their allowance, except for ``left`` writes."""
        async with asyncio.timeout(PATIENCE), self._allowance:
            await self._allowance.wait_for(lambda: all(self._allowed[replica] <= left for replica in replicas))

    async def wait_for_watches(self) -> None:
        """Wait until every watch has caught up with the acknowledged writes."""
        newest = max(operation.revision for operation in self.operations if operation.acknowledged)
        await eventually(
            lambda: all(events and events[-1].revision >= newest for events in self.watches.values()), seconds=PATIENCE
        )

    async def finish(self) -> list[list[Event]]:
        """Stop the clients, list through each server, and return the events of each watch up to one last write."""
        await self.allow(0)
        for replica in self.watches:
            await self._insist(replica, lambda: None)
        # Requests that are still on their way stay unknown, so that every response precedes the last write.
        recorded, self.operations = self.operations, []
        last = await self.create(next(iter(self.watches)))
        await self.wait_for_watches()
        for task in self._tasks:
            task.cancel()
        await asyncio.wait(self._tasks)
        self.operations = recorded + [
            each if each.request == last.request else Operation(each.request, each.invoked, each.completed, None)
            for each in self.operations
        ]
        return [[event for event in events if event.revision <= last.revision] for events in self.watches.values()]

    async def create(self, replica: str) -> Operation:
        """Create an object that the random clients leave alone."""
        return await self._insist(replica, lambda: Write("create", f"own-{next(self._clock)}", 0, 0))

    async def _insist(self, replica: str, next_request: Callable[[], Write | None]) -> Operation:
        async def succeeded() -> Operation | None:
            operation = await self.send(replica, next_request())
            return operation if operation.code in (200, 201) else None

        return await eventually(succeeded, seconds=PATIENCE, interval=_RETRY_DELAY)

    async def send(self, replica: str, request: Write | str | None) -> Operation:
        """Send a write, a get of a name or a list, and record it."""
        invoked, code, response = next(self._clock), None, {}
        try:
            code, response = await self._request(replica, *_http_request(request))
            assert code in (None, 200, 201, 404, 409), (request, response)
        finally:
            items = response.get("items", [response] if "spec" in response else [])
            objects = {item["metadata"]["name"]: State(item["spec"]["counter"], _revision(item)) for item in items}
            operation = Operation(request, invoked, next(self._clock), code, _revision(response), objects)
            self.operations.append(operation)
        self._seen |= objects
        return operation

    async def _request(self, replica: str, method: str, path: str, body: Any = None) -> tuple[int | None, Any]:
        """Return a response's status code and body. The code is None if the outcome is unknown."""
        with suppress(*CONNECTION_ERRORS):
            async with connected(self._servers.replicas[replica]) as connection:
                code, response = await connection.request(method, path, body)
                if code != _GATEWAY_TIMEOUT:
                    return code, response if isinstance(response, dict) else {}
        return None, {}

    async def _run_client(self, replica: str) -> None:
        while True:
            async with self._allowance:
                await self._allowance.wait_for(lambda: self._allowed[replica] > 0)
            operation = await self.send(replica, self._random_request())
            if operation.code is None:
                await asyncio.sleep(_RETRY_DELAY)
            elif operation.acknowledged:
                async with self._allowance:
                    self._allowed[replica] -= 1
                    self._allowance.notify_all()

    def _random_request(self) -> Write | str | None:
        """Choose a request. Updates increment what was last seen, so clients often write equal values."""
        name = self._rng.choice(NAMES)
        create = Write("create", name, 0, 1000 * next(self._clock))
        if (state := self._seen.get(name)) is None:
            return create
        update, delete = Write("update", name, state.revision, state.value + 1), Write("delete", name, state.revision)
        return self._rng.choices((None, name, create, update, delete), (1, 2, 2, 6, 1))[0]

    async def _watch(self, replica: str, since: str) -> None:
        """Record events, resuming after each interruption. Try the other servers if one lacks the history."""
        others, source = itertools.cycle(self.watches), replica
        while True:
            with suppress(StreamRejected, *CONNECTION_ERRORS):
                async with (
                    connected(self._servers.replicas[source]) as connection,
                    aclosing(connection.lines(f"{kites()}?watch=1&resourceVersion={since}")) as lines,
                ):
                    source = replica
                    async for line in lines:
                        kind, obj = (json.loads(line)[key] for key in ("type", "object"))
                        if kind == "ERROR":
                            assert obj["code"] in (410, _GATEWAY_TIMEOUT), obj
                            source = next(others)
                            break
                        since = obj["metadata"]["resourceVersion"]
                        event = Event(kind, obj["metadata"]["name"], obj["spec"]["counter"], int(since))
                        self.watches[replica].append(event)
            await asyncio.sleep(_RETRY_DELAY)


def _revision(obj: dict[str, Any]) -> int:
    return int(obj.get("metadata", {}).get("resourceVersion", 0))


def _http_request(request: Write | str | None) -> tuple[str, str, Any]:
    if not isinstance(request, Write):
        return "GET", f"{kites()}/{request}" if request else kites(), None
    verb, name, base, value = request
    if verb == "create":
        return "POST", kites(), kite(name, value)
    if verb == "delete":
        return "DELETE", f"{kites()}/{name}", {"preconditions": {"resourceVersion": str(base)}}
    # Without managedFields and their timestamps, two updates to the same value store the same bytes.
    return "PUT", f"{kites()}/{name}", kite(name, value, resourceVersion=str(base), managedFields=[{}])
