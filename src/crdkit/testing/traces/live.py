"""Takes the trace of a running server, for the report on a test or a command."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from msgspec.structs import replace

from crdkit.apimachinery.meta.offload import run_in_thread
from crdkit.apimachinery.meta.shortening import shortened
from crdkit.apiserver.observability.trace_export import Exporter
from crdkit.apiserver.observability.trace_file import end_line
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.run import Server
from crdkit.apiserver.settings import Settings
from crdkit.apiserver.storage.types import Entry
from crdkit.apiserver.trace.entries import (
    AnyEntry,
    Category,
    ChangeEntry,
    Delivery,
    Note,
    Origin,
    RequestEntry,
    Subject,
    Wait,
)
from crdkit.apiserver.trace.lines import Log, ObjectJson, Unchanged
from crdkit.apiserver.trace.trace import Excerpt
from crdkit.testing.traces.scope import Scope, readable_entry

if TYPE_CHECKING:
    from crdkit.simulation.simulation import Simulation
    from crdkit.testing.traces.summary import Caveat, Summary

type Pieces = Sequence[tuple[float, bytes]]
"""The output of a program, in pieces that each follow their time in Unix seconds."""
type _Stored = Sequence[tuple[ResourceInfo, Sequence[Entry]]]

_MAX_LOG_LINES: Final = 5000
_MAX_TEXT_LENGTH: Final = 1000
_MAX_OBJECT_BYTES: Final = 8 * 1024 * 1024


class Failure(NamedTuple):
    """The ``place`` and the ``statement`` at which a test has failed, and its error."""

    place: str
    statement: str
    message: str


class Capture(NamedTuple):
    """The ``lines`` of a section of a trace file, and the ``logs`` of programs by file name.

    The ``closing_lines`` are those among the lines that are no entries of the trace: objects and logs. ``title`` is
    that of the section as the file has it.
    """

    title: str
    lines: list[bytes]
    closing_lines: list[bytes]
    logs: dict[str, bytes]

    def summarize(self) -> Summary:
        """Return the facts about the section."""
        from crdkit.testing.traces import reading, summary  # noqa: PLC0415 (most tests pass)

        return summary.summarize(reading.parse(self.lines))


class LiveSection:
    """The part of a trace with a ``title``, by default from now on. Await its methods on the server's event loop."""

    def __init__(
        self,
        server: Server,
        settings: Settings,
        simulation: Simulation | None,
        title: str,
        *,
        first_number: int | None = None,
        scope: Scope | None = None,
    ) -> None:
        assert server.trace is not None
        self._server = server
        self._trace = server.trace
        self._simulation = simulation
        self._start = replace(settings.start_line(title), begins_later=first_number is None)
        self.first_number = self._trace.next_number if first_number is None else first_number
        self._scope = scope
        if scope:
            self._start.time = scope.since
        self._closing_messages: set[str] = set()

    async def capture(
        self,
        *,
        has_failed: bool = False,
        failure: Failure | None = None,
        own_log: Pieces = (),
        own_name: str = "Python logging",
    ) -> Capture:
        """Return all that has happened so far, with the logs of the programs and the caller's ``own_log``.

        The section of a test that ``has_failed`` also gets the objects that it concerns and has no change of.
        """
        excerpt = await self._excerpt()
        exporter = Exporter(self._trace)
        outputs = self._simulation.logs() if self._simulation else {}
        if scope := self._scope:
            outputs = {
                name: own for name, pieces in outputs.items() if (own := pieces[bisect_left(pieces, (scope.since,)) :])
            }
        stored = self._stored(excerpt) if has_failed else []

        def encode() -> Capture:
            parts = (shortened(exporter.text(part), _MAX_TEXT_LENGTH) for part in failure or () if part)
            start = replace(self._start, failed=has_failed, failure="\n".join(parts))
            logs = {name: _read_log(pieces, exporter) for name, pieces in outputs.items()}
            closing_lines = [*exporter.finish(line.encode() for line in _unchanged(stored, excerpt)), *_log_lines(logs)]
            if own_log:
                closing_lines += _log_lines({own_name: _read_log(own_log, exporter)})
            lines = [*exporter.section(start, excerpt), *closing_lines, end_line()]
            texts = {name: log.text.encode() for name, log in logs.items()}
            return Capture(exporter.text(start.title), lines, closing_lines, texts)

        return await run_in_thread(encode)

    @property
    def has_file(self) -> bool:
        """Whether the server has been able to write its own trace file so far."""
        return not self._trace.has_lost_file

    async def wait_for_file(self) -> None:
        """Wait until the server has begun its own trace file, or has failed to."""
        await self._trace.has_tried_file.wait()

    def close_file_with(self, capture: Capture) -> None:
        """Add the objects and the logs of a capture to the server's own trace file."""
        self._trace.closing_lines = capture.closing_lines

    async def has_requests(self) -> bool:
        """Return whether a client may have sent a request over the network."""
        entries, omitted = await self._excerpt()
        origins = {kept.entry.origin for kept in entries if isinstance(kept.entry, RequestEntry)}
        return bool(omitted) or not origins <= {Origin.SERVER, Origin.TEST}

    async def caveats(self) -> list[Caveat]:
        """Return the caveats about a pass. This is quick, since it looks only at notes and forbidden users."""
        entries, omitted = await self._excerpt()
        requests = [kept.entry for kept in entries if isinstance(kept.entry, RequestEntry)]
        users = {request.user for request in requests if request.code == 403}

        def is_needed(entry: AnyEntry) -> bool:
            if isinstance(entry, Note):
                return entry.category is not Category.RESET
            return isinstance(entry, RequestEntry) and entry.user in users

        needed = Excerpt([kept for kept in entries if is_needed(kept.entry)], omitted)
        if not needed.entries:
            return []
        from crdkit.testing.traces import reading, summary  # noqa: PLC0415 (most tests have no caveat)

        return summary.caveats(reading.parse(Exporter(self._trace).section(self._start, needed)))

    async def _excerpt(self) -> Excerpt:
        if self._scope:  # What the simulation reports at its end concerns all tests.
            excerpt, self._start.leftovers = self._scope.select(self._trace, self._server.registry)
            return excerpt
        if self._simulation is not None:
            for note in await self._simulation.closing_notes():
                if note.message not in self._closing_messages:
                    self._closing_messages.add(note.message)
                    self._trace.add(note)
        return self._trace.excerpt(self.first_number)

    def _stored(self, excerpt: Excerpt) -> _Stored:
        """Return the stored objects of each resource that is in use, or with a scope those that its requests name.

        The others may be what earlier tests have left behind.
        """
        registry = self._server.registry
        infos: dict[str, ResourceInfo] = {}
        for resource in (*registry.builtin(), *registry.crds.active_resources()):
            infos.setdefault(resource.info.prefix, resource.info)
        if not self._scope:
            return [(info, registry.cache.list(prefix).entries) for prefix, info in infos.items() if prefix]
        by_resource = {(info.group, info.plural): info for prefix, info in infos.items() if prefix}
        requests = (kept.entry.info for kept in excerpt.entries if isinstance(kept.entry, RequestEntry))
        named = {
            info.key(request.namespace, request.name): info
            for request in requests
            if request.name and (info := by_resource.get((request.group, request.resource)))
        }
        return [(info, [entry]) for key, info in named.items() if (entry := readable_entry(registry, key))]


def _unchanged(stored: _Stored, excerpt: Excerpt) -> Iterator[Unchanged]:
    """Yield the objects without a change in an excerpt that can explain a failure, such as those of a fixture.

    These are the pods, the objects that are being deleted, and those of the resources that clients have asked for.
    """
    changed = set()
    resources = {("", "pods")}
    for entry, _ in excerpt.entries:
        if isinstance(entry, ChangeEntry):
            changed.add(entry.event.key)
        elif isinstance(entry, RequestEntry) and entry.info.verb != "create":
            resources.add((entry.info.group, entry.info.resource))
        elif isinstance(entry, Wait):
            resources.add((entry.subject.group, entry.subject.resource))
        elif isinstance(entry, Delivery):
            resources.add((entry.watcher.subject.group, entry.watcher.subject.resource))
    found = [
        (item, info)
        for info, items in stored
        for item in items
        if item.key not in changed
        and ((info.group, info.plural) in resources or b'"deletionTimestamp":"' in item.value)
    ]
    size = 0
    for item, info in sorted(found, key=lambda pair: len(pair[0].value)):
        size += len(item.value)
        if size > _MAX_OBJECT_BYTES:
            return
        subject = Subject(info.kind, *info.split_key(item.key), info.group, info.plural)
        yield Unchanged(key=item.key, object_json=ObjectJson(item.value), **subject._asdict())


class _Log(NamedTuple):
    """The ``text`` of a log, and the time at which each of its lines was completed."""

    text: str
    times: Sequence[float]


def _read_log(pieces: Pieces, exporter: Exporter) -> _Log:
    from crdkit.simulation.programs.containers.output import plain_text  # noqa: PLC0415 (start-up time)

    times = [round(time, 3) for time, data in pieces for _ in range(data.count(b"\n"))]
    if pieces and not pieces[-1][1].endswith(b"\n"):
        times.append(round(pieces[-1][0], 3))
    text = plain_text(b"".join(data for _, data in pieces))
    return _Log(exporter.text(text), times)


def _log_lines(logs: Mapping[str, _Log]) -> Iterator[bytes]:
    """Yield a line of a trace file with the end of each log."""
    for name, log in logs.items():
        texts = log.text.split("\n")[: len(log.times)]
        kept = [shortened(text, _MAX_TEXT_LENGTH) for text in texts[-_MAX_LOG_LINES:]]
        yield Log(name=name, times=log.times[-_MAX_LOG_LINES:], lines=kept, omitted=len(texts) - len(kept)).encode()
