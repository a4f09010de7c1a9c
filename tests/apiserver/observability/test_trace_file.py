"""The trace file of a running server."""

import asyncio
import base64
from collections.abc import Callable
from pathlib import Path

import pytest

from crdkit.apiserver.observability import trace_file
from crdkit.apiserver.observability.trace_file import TraceFile
from crdkit.apiserver.trace import lines, retention
from crdkit.apiserver.trace.entries import Category, Note
from crdkit.apiserver.trace.trace import Trace
from crdkit.testing.traces import reading


async def wait_for(condition: Callable[[], object]) -> None:
    async with asyncio.timeout(60):
        while not condition():  # noqa: ASYNC110 (another thread writes the file)
            await asyncio.sleep(0.01)


def has_text(path: Path, text: str) -> bool:
    return path.exists() and text in path.read_text()


async def test_file_is_usable_before_it_is_closed(tmp_path: Path) -> None:
    trace = Trace()
    file = TraceFile(trace, tmp_path / "trace", lines.Start(title="a"))
    for message in ("first", "second"):
        trace.add(Note(Category.BLOCKED, message))
        await wait_for(lambda message=message: has_text(tmp_path / "trace", message))  # type: ignore[misc]
    (section,) = reading.read(tmp_path / "trace")
    assert (len(section.lines), section.is_complete) == (2, False)
    await file.close()
    assert reading.read(tmp_path / "trace")[0].is_complete


async def test_file_is_bounded_and_counts_what_it_has_lost(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(trace_file, "FLUSH_SECONDS", 0.001)
    monkeypatch.setattr(trace_file, "MAX_GROWTH_BYTES", 20_000)
    monkeypatch.setattr(retention, "WINDOW_BYTES", 20_000)
    trace = Trace()
    file = TraceFile(trace, tmp_path / "trace", lines.Start())
    trace.add(Note(Category.BLOCKED, "first"))
    for batch in range(30):
        for _ in range(100):
            trace.add(Note(Category.LIMITATION, "loop"))
        trace.add(Note(Category.LIMITATION, f"batch {batch}"))
        await wait_for(lambda batch=batch: has_text(tmp_path / "trace", f"batch {batch}"))  # type: ignore[misc]
    await file.close()
    notes = reading.read(tmp_path / "trace")[0].of_type(lines.Note)
    assert (notes[0].message, sum(note.count for note in notes)) == ("first", 3031)
    assert len(notes) < 500


async def test_value_is_hidden_in_the_lines_from_before_its_secret(tmp_path: Path) -> None:
    trace = Trace()
    file = TraceFile(trace, tmp_path / "trace", lines.Start())
    trace.add(Note(Category.BLOCKED, "the password is hunter2"))
    await wait_for(lambda: has_text(tmp_path / "trace", "hunter2"))
    secret = {"metadata": {"name": "a"}, "data": {"password": base64.b64encode(b"hunter2").decode()}}
    trace.secrets.add_secret(secret)
    await file.close()
    assert reading.read(tmp_path / "trace")[0].of_type(lines.Note)[0].message.startswith("the password is (hidden ")


async def test_file_that_cannot_be_written_is_given_up(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    trace = Trace()
    file = TraceFile(trace, tmp_path / "trace", lines.Start())
    await wait_for((tmp_path / "trace").exists)
    (tmp_path / "trace").unlink()
    trace.add(Note(Category.BLOCKED, "a"))
    await file.close()
    assert "cannot write the trace to " in caplog.text
    assert trace.listeners == []


async def test_file_is_removed_if_its_secrets_cannot_be_hidden(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    trace = Trace()
    file = TraceFile(trace, tmp_path / "trace", lines.Start())
    await wait_for((tmp_path / "trace").exists)
    monkeypatch.setattr(trace_file, "RESERVED_BYTES", 1 << 62)
    trace.add(Note(Category.BLOCKED, "a"))
    await file.close()
    assert not (tmp_path / "trace").exists()
