"""Saves a trace and the logs of programs, where only their owner can read them."""

from __future__ import annotations

import contextlib
import errno
import io
import os
import shlex
import time
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Final

from crdkit.apiserver.directories import default_cache_directory, write_private
from crdkit.apiserver.observability.trace_format import HEADER
from crdkit.testing.traces.reading import is_trace

KEPT_RUNS: Final = 20
"""How many of the latest runs keep their files in the cache directory."""
MAX_FILE_BYTES: Final = 256 * 1024 * 1024
"""The size from which a file with several sections takes no more of them."""
_LOGS: Final = ".logs"


def default_path(started: float, process: int) -> Path:
    """Return the path in the user's cache directory for the trace of a run, given its Unix time and its process ID."""
    return _default_directory() / f"{time.strftime('%Y%m%d-%H%M%S', time.localtime(started))}-{process}.jsonl"


def _default_directory() -> Path:
    return default_cache_directory() / "traces"


def clear(path: Path) -> None:
    """Remove the files of an earlier run from the path for a trace. Raises `ValueError` if something else is there."""
    if os.path.lexists(path) and not (is_trace(path) or (path.is_file() and not path.stat().st_size)):
        raise ValueError(f"{path} exists and is not a trace")
    _remove(path)


def _remove(path: Path) -> None:
    """Remove a trace and the logs beside it, as far as they exist and can be removed."""
    with contextlib.suppress(OSError):  # Writing the next trace reports the problem.
        path.unlink(missing_ok=True)
        for log in log_directory(path).rglob("*.log"):
            log.unlink()
        for directory in (*log_directory(path).glob("*/"), log_directory(path)):
            directory.rmdir()


def append(path: Path, lines: Iterable[bytes], *, limit: int = MAX_FILE_BYTES) -> None:
    """Add the lines of a section to a trace, which is created if need be. Other processes may do the same.

    Raises `OSError`, also if the file already has ``limit`` bytes.
    """
    data = b"".join(lines)
    # The mocks of a failed test are still active, and tests of operators often replace open() and Path's methods.
    flags = os.O_WRONLY | os.O_APPEND | getattr(os, "O_BINARY", 0)
    try:
        descriptor = os.open(path, flags)
    except FileNotFoundError:
        _create(path, flags)
        descriptor = os.open(path, flags)
    with io.FileIO(descriptor, "a") as file:
        if file.tell() >= limit:
            raise OSError(errno.EFBIG, f"it has reached {limit >> 20} MiB")
        written = file.write(data)
        if written < len(data):
            file.truncate(file.tell() - written)  # Half a line would damage the sections that follow it.
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


def _create(path: Path, flags: int) -> None:
    """Create a trace without sections, unless another process is quicker. No process sees it without its header."""
    path.parent.mkdir(parents=True, exist_ok=True)
    draft = path.with_name(f".{path.name}.{os.getpid()}.new")
    try:
        with io.FileIO(os.open(draft, flags | os.O_CREAT | os.O_EXCL, 0o600), "a") as file:
            file.write(HEADER)
        with contextlib.suppress(FileExistsError):
            path.hardlink_to(draft)
    finally:
        draft.unlink(missing_ok=True)
    if path.parent == _default_directory():
        for old in sorted(path.parent.glob("*.jsonl"))[:-KEPT_RUNS]:
            _remove(old)


def log_directory(path: Path) -> Path:
    """Return the directory for the logs that belong to a trace."""
    return path.with_name(path.name + _LOGS)


def save_logs(directory: Path, logs: Mapping[str, bytes]) -> list[str]:
    """Write logs to files with their names, and return a line that says why if that fails."""
    try:
        for name, content in logs.items():
            write_private(directory / name, content)
    except OSError as error:
        return [f"The logs of the programs could not be written to {directory}: {error.strerror}"]
    return []


def log_location(directory: Path, logs: Mapping[str, bytes]) -> list[str]:
    """Return the line of a summary that says where the saved logs are, if there are any."""
    if len(logs) == 1:
        return [f"Log: {directory / next(iter(logs))}"]
    return [f"Logs of {len(logs)} programs: {directory}"] if logs else []


def location(path: Path, test: str = "") -> str:
    """Return the line of a summary that says how to open a trace, or the section of one ``test`` in it."""
    options = ["--test", test] if test else []
    return f"Trace: crdkit ui {shlex.join([str(path), *options])}"


def failure(path: Path, error: OSError) -> str:
    """Return the line that says why a trace is missing."""
    return f"The trace could not be written to {path}: {error.strerror}"
