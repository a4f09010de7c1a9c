"""Joins the traces that the servers of one suite have written, and reports on them."""

from __future__ import annotations

import os
import time
from collections.abc import Sequence
from pathlib import Path

from crdkit.testing.traces import files, reading, summary


def conclude(parts: Sequence[Path], trace_file: Path | None, *, has_failed: bool) -> list[str]:
    """Return the lines to print after a suite, given the trace of each of its servers.

    They are joined in ``trace_file``. Without one, those of a failed suite are joined in the cache directory.
    """
    try:
        sections = [section for part in parts for section in reading.read(part, with_changes=has_failed)]
    except (OSError, reading.InvalidTrace) as error:
        return [f"crdkit envtest: cannot read the trace of a server: {error}"]
    if not has_failed:
        problems = _join(parts, trace_file) if trace_file else []
        return [f"crdkit envtest: {line}" for line in (*summary.render_doubts(summary.doubts(sections)), *problems)]
    if not sections:  # A server that could not start has already said why.
        return []
    path = trace_file or files.default_path(time.time(), os.getpid())
    footer = _join(parts, path) or [files.location(path)]
    return [f"crdkit envtest: {summary.TITLE}", *summary.render(summary.summarize(sections), footer)]


def _join(parts: Sequence[Path], path: Path) -> list[str]:
    """Append the sections of some traces to the one at ``path``. Return a line if that fails."""
    try:
        for part in parts:
            with part.open("rb") as file:
                next(file)
                files.append(path, (line for line in file if line.endswith(b"\n")))
    except OSError as error:
        return [files.failure(path, error)]
    return []
