"""Takes the trace of a running server, for the report on a test or a command."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from crdkit.apimachinery.meta.offload import run_in_thread
from crdkit.apiserver.observability.trace_file import end_line, section_lines
from crdkit.apiserver.settings import Settings
from crdkit.apiserver.trace.entries import AnyEntry, Note, RequestEntry
from crdkit.apiserver.trace.secrets import Redactor
from crdkit.apiserver.trace.trace import Excerpt, Trace
from crdkit.testing.traces import reading, summary

if TYPE_CHECKING:
    from crdkit.simulation.simulation import Simulation


class Capture(NamedTuple):
    """The ``lines`` of a section of a trace file, and the ``logs`` of programs by file name. Neither has secrets."""

    lines: list[bytes]
    logs: dict[str, bytes]

    def summarize(self) -> summary.Summary:
        """Return the facts about the section."""
        return summary.summarize(reading.parse(self.lines))


class LiveSection:
    """The part of a trace with a ``title``, by default from now on. Await its methods on the server's event loop."""

    def __init__(
        self,
        trace: Trace,
        settings: Settings,
        simulation: Simulation | None,
        title: str,
        *,
        first_number: int | None = None,
    ) -> None:
        self._trace = trace
        self._simulation = simulation
        self._description = settings.describe_section(title)
        self._first_number = trace.next_number if first_number is None else first_number
        self._closing_messages: set[str] = set()

    async def capture(self, *, has_failed: bool = False) -> Capture:
        """Return all that has happened so far. ``has_failed`` marks the section as that of a failed test."""
        self._description["failed"] = has_failed
        excerpt = await self._excerpt()
        redactor = self._trace.secrets.redactor()
        logs = self._simulation.logs() if self._simulation else {}

        def encode() -> Capture:
            hidden = {name: redactor.text(text).encode() for name, text in logs.items()}
            return Capture(self._lines(excerpt, redactor), hidden)

        return await run_in_thread(encode)

    async def doubts(self) -> list[summary.Doubt]:
        """Return what may make a pass hollow. This is quick, since it looks only at notes and forbidden users."""
        entries = (await self._excerpt()).entries
        requests = [kept.entry for kept in entries if isinstance(kept.entry, RequestEntry)]
        users = {request.user for request in requests if request.code == 403}

        def is_needed(entry: AnyEntry) -> bool:
            return isinstance(entry, Note) or (isinstance(entry, RequestEntry) and entry.user in users)

        needed = [kept for kept in entries if is_needed(kept.entry)]
        if not needed:
            return []
        return summary.doubts(reading.parse(self._lines(Excerpt(needed, 0), self._trace.secrets.redactor())))

    async def _excerpt(self) -> Excerpt:
        if self._simulation is not None:
            for note in await self._simulation.closing_notes():
                if note.message not in self._closing_messages:
                    self._closing_messages.add(note.message)
                    self._trace.add(note)
        return self._trace.excerpt(self._first_number)

    def _lines(self, excerpt: Excerpt, redactor: Redactor) -> list[bytes]:
        return [*section_lines(self._description, excerpt, redactor), end_line()]
