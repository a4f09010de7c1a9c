"""Cutting the journal of a run into steps."""

from __future__ import annotations

from crdkit.explore.runs.recorder import _last_lines_and_panics
from crdkit.explore.traces.trace import Line


def test_a_panic_is_kept_however_much_output_follows() -> None:
    panic = Line(1, "Observed a panic: nil map")
    later = [Line(2, f"INFO line {number}") for number in range(3000)]
    assert _last_lines_and_panics([Line(0, "INFO start"), panic, *later]) == [panic, *later[-2000:]]
