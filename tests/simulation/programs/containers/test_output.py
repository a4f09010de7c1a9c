"""The limits on the output that is kept."""

import pytest

from crdkit.simulation.programs.containers.output import TAIL_BYTES, FinishedOutputs, Output


def output_of(*texts: bytes) -> Output:
    output = Output()
    for text in texts:
        output.append(text, 0)
    return output


def test_follow_yields_each_entry_once() -> None:
    output = output_of(b"a", b"b")
    additions = output.follow()
    assert [entry.text for entry in next(additions)] == [b"a", b"b"]
    output.append(b"c", 0)
    assert ([entry.text for entry in next(additions)], next(additions)) == ([b"c"], [])


def test_tail_spans_entries() -> None:
    assert output_of(b"abc", b"de", b"f").tail(4) == b"cdef"


def test_last_lines_have_no_color_codes() -> None:
    output = output_of(b"\x1b[33m WARN\x1b[", b"0m hello\n\x1b[01;31m\x1b[Kmatch\x1b[m\x1b[K\n")
    assert output.last_lines() == [" WARN hello", "match"]


def test_oldest_finished_programs_keep_only_their_tail(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.simulation.programs.containers.output.MAX_FINISHED_BYTES", 250_000)
    finished = FinishedOutputs()
    outputs = [output_of(bytes(100_000), b"end") for _ in range(4)]
    for output in outputs:
        finished.add(output)
    assert [len(output.tail(1_000_000)) for output in outputs] == [TAIL_BYTES, TAIL_BYTES, 100_003, 100_003]
    assert outputs[0].tail(3) == b"end"


@pytest.mark.parametrize(("start", "expected"), [(b"first\n", "xxx"), (b"first ", "...")])
def test_last_lines_mark_a_cut_within_a_line(start: bytes, expected: str) -> None:
    output = Output()
    output.append(start + b"x" * TAIL_BYTES, 0)
    assert [line[:3] for line in output.last_lines()] == [expected]
