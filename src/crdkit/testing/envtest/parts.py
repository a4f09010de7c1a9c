"""Joins the traces that the servers of one suite have written, and reports on them."""

from __future__ import annotations

import os
import time
from collections.abc import Sequence
from pathlib import Path

from crdkit.apiserver.observability.trace_file import read_draft
from crdkit.testing.traces import files, reading, summary


def conclude(parts: Sequence[Path], trace_file: Path | None, *, has_failed: bool) -> list[str]:
    """Return the lines to print after a suite, given the draft of a trace from each of its servers.

    They are joined in ``trace_file``. Without one, those of a failed suite are joined in the cache directory.
    """
    path = trace_file or files.default_path(time.time(), os.getpid())
    is_kept = has_failed or trace_file is not None
    sections = []
    problems = []
    for part in parts:
        try:
            lines = read_draft(part, with_changes=is_kept)
            sections += reading.parse(lines)
        except (OSError, ValueError) as error:
            return [f"crdkit envtest: cannot read the trace of a server: {error}"]
        try:
            if is_kept:
                files.append(path, lines)
        except OSError as error:
            problems = [files.failure(path, error)]
    if not has_failed:
        return [f"crdkit envtest: {line}" for line in (*summary.render_doubts(summary.doubts(sections)), *problems)]
    if not sections:  # A server that could not start has already said why.
        return []
    footer = problems or [files.location(path)]
    return [f"crdkit envtest: {summary.TITLE}", *summary.render(summary.summarize(sections), footer)]
