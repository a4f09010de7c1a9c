"""`Monitor`, through which a tool follows a test server and controls the programs in its pods."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.storage.types import Event, EventKind
from crdkit.apiserver.test_hooks.faults import Fault
from crdkit.apiserver.trace.entries import AnyEntry, ChangeEntry, Origin, RequestEntry
from crdkit.apiserver.trace.trace import INTERNAL, OBJECTS
from crdkit.simulation.kubelet.script import LogEntry
from crdkit.simulation.supervision.restartable import Restartable
from crdkit.testing.backend import Backend
from crdkit.testing.kinds import RESTMapping
from crdkit.testing.server import Server
from crdkit.testing.traces.live import LiveSection, Pieces

if TYPE_CHECKING:
    from crdkit.simulation.programs.kubelet import ProgramKubelet


class Observation(NamedTuple):
    """The events on a server since the last observation."""

    changes: list[tuple[float, str, JsonObject | None]]
    """The Unix time and the storage key of each write, and the object's new content, or None if it was deleted."""
    requests: list[RequestEntry]
    """The requests that clients have completed over the network."""
    is_busy: bool
    """Whether a request other than a watch is being handled, or a built-in controller has work."""


class MonitoredServer(Server):
    """A test server with a simulated cluster, and with the internal methods that ``crdkit explore`` needs.

    ``kube`` includes the feature gates and optional APIs. The other ``options`` are those of `Server`.
    """

    def __init__(self, kube: KubeVersion, **options: Any) -> None:
        super().__init__(simulate=True, **options)
        self._kube = kube

    def monitor(self) -> Monitor:
        """Start following the objects and requests of the server, which must be running."""
        return Monitor(self._backend)

    def resolve(self, kind: str) -> RESTMapping:
        """Return the API group, version and resource for a name that kubectl accepts. Raises `Rejected`."""
        return self._resolve(kind)


class Monitor:
    """Follows a server that simulates a cluster. Get it from a `MonitoredServer`, and call `poll` regularly."""

    def __init__(self, backend: Backend) -> None:
        assert backend.simulation is not None
        self._backend, self._simulation = backend, backend.simulation
        self._cache = backend.server.registry.cache
        self._entries: list[AnyEntry] = []
        backend.call(self._subscribe)

    def _subscribe(self) -> None:
        existing = [entry for entry in self._cache.list(OBJECTS).entries if not entry.key.startswith(INTERNAL)]
        self._entries += [
            ChangeEntry(Event(EventKind.PUT, item.key, item.value, item.revision, None)) for item in existing
        ]
        self._backend.trace.listeners.append(self._entries.append)

    def poll(self) -> Observation:
        """Return the entries that the server's trace has got since the last call.

        The changes of the first call include every object that exists.
        """

        def take() -> tuple[list[AnyEntry], bool]:
            entries = self._entries.copy()
            self._entries.clear()
            has_work = any(controller.queue.is_busy for controller in self._simulation.cluster().controllers)
            return entries, has_work or bool(self._backend.in_flight)

        entries, is_busy = self._backend.call(take)
        events = [(entry.time, entry.event) for entry in entries if isinstance(entry, ChangeEntry)]
        changes = [(time, event.key, json.decode(event.value) if event.value else None) for time, event in events]
        requests = [entry for entry in entries if isinstance(entry, RequestEntry) and entry.origin is Origin.NETWORK]
        return Observation(changes, requests, is_busy)

    def begin_section(self) -> Callable[[Pieces], list[bytes]]:
        """Return a function that gives the lines of a trace file for all that happens from now on.

        Its argument is the output of a command that runs outside the pods.
        """
        section = LiveSection(self._backend.server, self._backend.settings, self._simulation, "")
        return lambda log: self._backend.run(section.capture(has_failed=True, own_log=log, own_name="operator")).lines

    @property
    def revision(self) -> int:
        """The resourceVersion of the latest write."""
        return self._cache.revision

    def inject(self, fault: Fault) -> Fault:
        """Add a fault, and return it."""
        return self._backend.call(self._backend.injector.add, fault)

    def wait_for_webhooks(self) -> list[str]:
        """Wait while programs that serve webhooks are starting. Describe each webhook that does not work."""
        return self._backend.run(self._simulation.wait_for_webhooks())

    def scripted_to_fail(self, pods: Sequence[JsonObject]) -> list[JsonObject]:
        """Return the pods that a rule or an annotation makes fail or wait."""
        kubelet = self._simulation.cluster().kubelet
        return self._backend.call(lambda: list(filter(kubelet.is_scripted_to_fail, pods)))

    def supervise(self) -> Restartable:
        """Return the programs of the containers that always restart and are started from now until the next reset.

        The server must have ``exec``. Its kubelet leaves their restarts to the caller.
        """
        programs = self._simulation.cluster().programs
        assert programs is not None
        return _PodPrograms(self._backend, programs.kubelet)


class _PodPrograms(Restartable):
    def __init__(self, backend: Backend, kubelet: ProgramKubelet) -> None:
        self._call = backend.call
        self._kubelet = kubelet
        self._queue = kubelet.queue
        self._restarts = kubelet.restarts
        self._sandboxes = kubelet.sandboxes
        self._processes_seen = kubelet.restarts.supervised = []
        self._logs: list[Iterator[list[LogEntry]]] = []

    @override
    def restart(self) -> None:
        self._call(lambda: self._queue.add(*self._restarts.release()))

    @override
    def exit_status(self) -> int | None:
        return self._call(lambda: max((process.exit_code or 0 for process in self._restarts.held), default=None))

    @override
    def read_output(self) -> bytes:
        def read() -> bytes:
            self._logs += [process.output.follow() for process in self._processes_seen[len(self._logs) :]]
            return b"".join(entry.text for log in self._logs for entry in next(log))

        return self._call(read)

    @override
    def has_starting_pod(self, patience: float) -> bool:
        from crdkit.simulation.programs.startup import problems  # noqa: PLC0415 (only servers with programs need it)

        return self._call(problems.has_starting_pod, self._kubelet, patience)

    @override
    def skip_grace_periods(self) -> bool:
        def kill() -> bool:
            stopping = [process for process in self._sandboxes.running() if process.is_stopping]
            for process in stopping:
                process.kill()
            return bool(stopping)

        return self._call(kill)

    @override
    def process_ids(self) -> list[int]:
        return [pid for process in self._processes_seen for pid in process.pids]
