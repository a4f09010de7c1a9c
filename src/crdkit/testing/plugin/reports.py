"""Explains the tests of a pytest session: the summary of each failed test, and one trace file for all of them."""

from __future__ import annotations

import logging
from collections import deque
from collections.abc import Coroutine
from contextlib import suppress
from functools import partial
from pathlib import Path
from time import time  # This name is not replaced when a test patches time.time.
from typing import TYPE_CHECKING, Any, Final, override

import pytest

from crdkit.testing.backend import Backend
from crdkit.testing.plugin.output import printable
from crdkit.testing.traces import files
from crdkit.testing.traces.live import Failure, LiveSection, Pieces

if TYPE_CHECKING:
    from crdkit.testing.traces.summary import Caveat

_RESPONSE_SECONDS: Final = 30.0
_MAX_RECORDS: Final = 2000
_MAX_RECORD_LENGTH: Final = 20_000


class LogRecorder(logging.Handler):
    """Keeps the latest records of Python's logging, to which an operator in the test's process writes."""

    def __init__(self) -> None:
        super().__init__()
        self.setFormatter(logging.Formatter("%(levelname)s %(name)s: %(message)s"))
        self._pieces: deque[tuple[float, bytes]] = deque(maxlen=_MAX_RECORDS)

    @override
    def emit(self, record: logging.LogRecord) -> None:
        try:
            text = self.format(record)
        except Exception:  # noqa: BLE001 (pytest's own handler reports it)
            text = f"{record.levelname} {record.name}: (a message that cannot be formatted)"
        if len(text) > _MAX_RECORD_LENGTH:  # In a part of the text, a token could not be recognized.
            text = f"{record.levelname} {record.name}: (a message of {len(text):,} characters)"
        self._pieces.append((time(), text.encode(errors="replace") + b"\n"))

    def pieces(self) -> Pieces:
        """Return the text of each record after its time."""
        return list(self._pieces.copy())


class TestTrace:
    """The part of a test server's trace from the start of the test ``title`` on, and the file at ``path`` for it."""

    __test__ = False  # pytest would collect a class with this name.

    def __init__(self, backend: Backend, title: str, path: Path) -> None:
        self._backend = backend
        self._path = path
        self._section = LiveSection(backend.server, backend.settings, backend.simulation, title)
        backend.call_soon(partial(backend.trace.begin_test, backend.server.registry.cache, self._section.first_number))
        self.log_recorder = LogRecorder()
        self._footer: list[str] | None = None

    def explain(self, excinfo: pytest.ExceptionInfo[BaseException] | None, test_file: Path) -> str:
        """Return the summary for a test that has failed, after saving its trace."""
        try:
            return self._explain(_failure(excinfo, test_file) if excinfo else None)
        except Exception as error:  # noqa: BLE001 (it would end the session, and the test's mocks are still active)
            return f"There is no summary, because of an error: {error!r}"

    def _explain(self, failure: Failure | None) -> str:
        from crdkit.testing.traces import summary  # noqa: PLC0415 (most tests pass)

        capturing = self._section.capture(has_failed=True, failure=failure, own_log=self.log_recorder.pieces())
        if (capture := self._ask_server(capturing)) is None:
            return "There is no summary, because the server has stopped or does not respond."
        if self._footer is None:  # The teardown of a test that has failed can fail too.
            self._footer = files.save_test(self._path, capture.title, capture.lines, capture.logs)
        return "\n".join(summary.render(capture.summarize(), self._footer))

    def keep(self) -> list[str]:
        """Save the files of a test that has not failed, and return a line that says why if that is not possible."""
        try:
            return self._keep() if self._footer is None else []
        except Exception as error:  # noqa: BLE001 (as in explain)
            return [f"The trace lacks a test, because of an error: {error!r}"]

    def _keep(self) -> list[str]:
        if (capture := self._ask_server(self._section.capture(own_log=self.log_recorder.pieces()))) is None:
            return ["The trace lacks a test, because the server has stopped or does not respond."]
        try:
            files.append(self._path, capture.lines, limit=files.MAX_FILE_BYTES // 2)  # The rest is for failed tests.
        except OSError as error:
            return [files.failure(self._path, error)]
        return files.save_logs(files.directory_of_test(self._path, capture.title), capture.logs)

    def caveats(self) -> list[Caveat]:
        """Return the caveats about the pass of the test."""
        return self._ask_server(self._section.caveats()) or []

    def _ask_server[T](self, coroutine: Coroutine[Any, Any, T]) -> T | None:
        """Return the result of a coroutine, or None if the server cannot run it. An exception would end the session."""
        try:
            return self._backend.run(coroutine, _RESPONSE_SECONDS)
        except TimeoutError, RuntimeError:
            return None


def _failure(excinfo: pytest.ExceptionInfo[BaseException], test_file: Path) -> Failure:
    """Return the error of a test, with the innermost statement in its own file that has led to it."""
    entries = [entry for entry in excinfo.traceback if entry.path == test_file] or excinfo.traceback
    entry = entries[-1]
    place = f"{Path(entry.path).name}:{entry.lineno + 1}"
    statement = ""
    with suppress(IndexError, AssertionError, SyntaxError):  # The file has been edited, or the code has none.
        statement = str(entry.statement.deindent())
    # The further lines of a WaitTimeout have the whole object, which the trace has anyway.
    message = excinfo.exconly().partition("\nLast state:")[0]
    return Failure(place, statement, printable(message))
