"""Explains the tests of a pytest session: the summary of each failed test, and one trace file for all of them."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Coroutine
from pathlib import Path
from typing import Any, Final, TypeVar

from crdkit.testing.backend import Backend
from crdkit.testing.traces import files, summary
from crdkit.testing.traces.live import Capture, LiveSection

T = TypeVar("T")

_RESPONSE_SECONDS: Final = 30.0
_MAX_NAME_LENGTH: Final = 100


class TestTrace:
    """The part of a test server's trace from the start of the test ``title`` on, and the file at ``path`` for it."""

    __test__ = False  # pytest would collect a class with this name.

    def __init__(self, backend: Backend, title: str, path: Path) -> None:
        self._backend = backend
        self._title = title
        self._path = path
        self._section = LiveSection(backend.trace, backend.settings, backend.simulation, title)
        self._footer: list[str] | None = None

    def explain(self) -> str:
        """Return the summary for a test that has failed, after saving its trace."""
        if (capture := self._ask_server(self._section.capture(has_failed=True))) is None:
            return "There is no summary, because the server has stopped or does not respond."
        if self._footer is None:  # The teardown of a test that has failed can fail too.
            self._footer = self._save(capture)
        return "\n".join(summary.render(capture.summarize(), self._footer))

    def keep(self) -> list[str]:
        """Save the files of a test that has not failed, and return a line that says why if that is not possible."""
        if self._footer is not None:
            return []
        if (capture := self._ask_server(self._section.capture())) is None:
            return ["The trace lacks a test, because the server has stopped or does not respond."]
        try:
            files.append(self._path, capture.lines, limit=files.MAX_FILE_BYTES // 2)  # The rest is for failed tests.
        except OSError as error:
            return [files.failure(self._path, error)]
        return files.save_logs(self._log_directory(), capture.logs)

    def doubts(self) -> list[summary.Doubt]:
        """Return what may make the pass of the test hollow."""
        return self._ask_server(self._section.doubts()) or []

    def _ask_server(self, coroutine: Coroutine[Any, Any, T]) -> T | None:
        """Return the result of a coroutine, or None if the server cannot run it. An exception would end the session."""
        try:
            return self._backend.run(coroutine, _RESPONSE_SECONDS)
        except (TimeoutError, RuntimeError):
            return None

    def _save(self, capture: Capture) -> list[str]:
        """Write the files of a failed test, and return the lines that say where they are."""
        try:
            files.append(self._path, capture.lines)
        except OSError as error:
            return [files.failure(self._path, error)]
        directory = self._log_directory()
        logs = files.save_logs(directory, capture.logs) or files.log_location(directory, capture.logs)
        return [*logs, files.location(self._path)]

    def _log_directory(self) -> Path:
        readable = re.sub(r"[^\w.-]+", "-", self._title, flags=re.ASCII)[-_MAX_NAME_LENGTH:]
        digest = hashlib.sha256(self._title.encode(errors="replace")).hexdigest()[:8]
        return files.log_directory(self._path) / f"{readable}-{digest}"
