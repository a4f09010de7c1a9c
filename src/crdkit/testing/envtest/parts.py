"""Joins the traces that the servers of one suite have written, and reports on them."""

import os
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from crdkit.apiserver.observability.trace_export import Parts
from crdkit.testing.traces import TITLE, endpoint, files, reading, summary

MAX_SUMMARIZED_BYTES: Final = files.MAX_FILE_BYTES
"""The size from which a summary takes no more servers, since it needs all of their entries in memory."""


def conclude(parts: Sequence[Path], trace_file: Path | None, *, has_failed: bool) -> list[str]:
    """Return the lines to print after a suite, given the part of the trace from each of its servers.

    They are joined in ``trace_file``. Without one, those of a failed suite are joined in the cache directory.
    """
    if not parts:  # A server that could not start has already said why.
        return []
    traces = _Parts(parts, may_replace=trace_file is not None)
    if has_failed:
        return _explain(traces, trace_file or files.default_path(time.time(), os.getpid()))
    caveats = []
    for lines, sections in traces.read(None if trace_file else _may_give_caveat):
        caveats += summary.caveats(sections)
        if trace_file:
            traces.save(trace_file, lines)
    return [f"crdkit envtest: {line}" for line in (*summary.render_caveats(caveats), *traces.problems())]


def _may_give_caveat(line: bytes) -> bool:
    """Return whether `summary.caveats` needs a line. Decoding all of them would delay the end of each passing suite."""
    if line.startswith(b'{"type":"request"'):
        return b'"user":"system:serviceaccount:' in line
    return not line.startswith(b'{"type":"change"')


def _explain(traces: _Parts, path: Path) -> list[str]:
    """Join the parts of a failed suite's trace at a path, and return their summary."""
    summarized: list[reading.Section] = []
    size = 0
    footer = []
    for lines, sections in traces.read():
        if size >= MAX_SUMMARIZED_BYTES:
            footer.append(f"Left out: all servers after the first {len(summarized):,}, since the trace is full.")
            break
        size += sum(map(len, lines))
        summarized += sections
        traces.save(path, lines)
    footer += traces.problems()
    if not summarized:
        return [f"crdkit envtest: {line}" for line in footer]
    if not traces.write_error:
        footer.append(files.location(path))
    if endpoint.was_asked(summarized):
        return [f"crdkit envtest: {line}" for line in footer]
    return [f"crdkit envtest: {TITLE}", *summary.render(summary.summarize(summarized), footer)]


class _Parts:
    """Reads and saves the parts of a suite's trace one at a time, and remembers what has failed."""

    def __init__(self, paths: Sequence[Path], *, may_replace: bool) -> None:
        self._paths = paths
        self._may_replace = may_replace
        """Whether the trace file may still be that of an earlier run."""
        self._read_error = ""
        self.write_error = ""

    def read(
        self, is_needed: Callable[[bytes], bool] | None = None
    ) -> Iterator[tuple[list[bytes], list[reading.Section]]]:
        """Yield the finished lines of each part, also parsed."""
        parts = Parts()
        readable = []
        for path in self._paths:
            with self._noting_error():
                parts.add(path)
                readable.append(path)
        for path in readable:
            with self._noting_error():
                lines = parts.read(path, is_needed)
                yield lines, reading.parse(lines)

    @contextmanager
    def _noting_error(self) -> Iterator[None]:
        try:
            yield
        except (OSError, ValueError) as error:
            self._read_error = f"The trace of a server is missing: {error}"

    def save(self, path: Path, lines: Sequence[bytes]) -> None:
        try:
            if self._may_replace:
                files.replace(path, lines)
                self._may_replace = False
            else:
                files.append(path, lines)
        except OSError as error:
            self.write_error = files.failure(path, error)

    def problems(self) -> list[str]:
        return [error for error in (self._read_error, self.write_error) if error]
