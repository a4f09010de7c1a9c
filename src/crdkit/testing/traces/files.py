"""Saves a trace and the logs of programs, where only their owner can read them."""

import contextlib
import errno
import hashlib
import io
import os
import re
import shlex
import time
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Final

from crdkit.apiserver.directories import NoHomeDirectory, default_cache_directory
from crdkit.apiserver.trace.lines import HEADER, SIGNATURE
from crdkit.system import own_files, streams

KEPT_RUNS: Final = 20
"""How many of the latest runs keep their files in the cache directory."""
_SUITE_SECONDS: Final = 3600
"""How long the sections that tests have asked for are kept in any case. A suite can have many servers."""
_OF_TESTS: Final = "-tests"
MAX_FILE_BYTES: Final = 256 * 1024 * 1024
"""The size from which a file with several sections takes no more of them."""
_MAX_LIST_BYTES: Final = 1024 * 1024
_MAX_NAME_LENGTH: Final = 100
_LOGS: Final = ".logs"
_LOG_LIST: Final = ".crdkit-logs"
"""The file in a directory of logs that names those which crdkit has written. A log has no signature of its own."""
NOWHERE: Final = Path(os.devnull)
"""The default path of a trace for a user without a cache directory."""
_streams: Final[dict[Path, streams.Stream | OSError]] = {}
"""The streams that have a trace's header, or why they do not. They stay open, or the reader of a pipe would leave."""


def default_path(started: float, process: int, *, of_tests: bool = False) -> Path:
    """Return the path in the user's cache directory for the trace of a run, given its Unix time and its process ID.

    The file ``of_tests`` has the sections that tests have asked one server for.
    """
    name = f"{time.strftime('%Y%m%d-%H%M%S', time.localtime(started))}-{process}{_OF_TESTS if of_tests else ''}.jsonl"
    directory = _default_directory()
    return directory / name if directory else NOWHERE


def _default_directory() -> Path | None:
    try:
        return default_cache_directory() / "traces"
    except NoHomeDirectory:
        return None


def check(path: Path) -> None:
    """Raise `ValueError` if there is something other than an earlier trace at the path for a trace."""
    try:
        own_files.check_output(path, SIGNATURE)
    except FileExistsError as error:
        raise ValueError(f"{path}: {error.strerror}") from error
    except OSError:
        return  # Writing the trace reports the problem, which must not change the outcome of a test.


def replace(path: Path, lines: Iterable[bytes] = ()) -> None:
    """Replace an earlier trace by one with some lines, and then delete the earlier logs. Raises `OSError`."""
    if streams.is_stream(path):
        _append_to_stream(path, b"".join(lines))
        return
    own_files.write(path, [HEADER, *lines], SIGNATURE)
    remove_logs(path)


def remove_logs(path: Path) -> None:
    """Delete the logs that crdkit has saved beside a trace, and the directories that are then empty."""
    root = log_directory(path)
    if root is None or root.is_symlink():
        return
    for directory, _, names in os.walk(root, topdown=False):  # This follows no link.
        with contextlib.suppress(OSError):  # The directory is not crdkit's, or has more than its logs.
            if _LOG_LIST in names:
                listed = _listed_logs(Path(directory))
                for name in listed.intersection(names):
                    own_files.remove(Path(directory, name), own_files.ANY)
                own_files.remove(Path(directory, _LOG_LIST), own_files.ANY)
            if _LOG_LIST in names or Path(directory) == root:
                os.rmdir(directory)  # noqa: PTH106


def _listed_logs(directory: Path) -> set[str]:
    if not (directory / _LOG_LIST).is_file():
        return set()
    with io.FileIO(os.open(directory / _LOG_LIST, os.O_RDONLY | own_files.NO_FOLLOW)) as file:
        return set(os.fsdecode(file.read(_MAX_LIST_BYTES)).splitlines())


def append(path: Path, lines: Iterable[bytes], *, limit: int = MAX_FILE_BYTES) -> None:
    """Add the lines of a section to a trace, which is created if need be. Other processes may do the same.

    Raises `OSError`, also if the file already has ``limit`` bytes.
    """
    data = b"".join(lines)
    if streams.is_stream(path):
        _append_to_stream(path, data)
        return
    # The mocks of a failed test are still active, and tests of operators often replace open() and Path's methods.
    flags = os.O_WRONLY | os.O_APPEND | own_files.NO_FOLLOW
    own_files.check(path, SIGNATURE)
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


def _append_to_stream(path: Path, data: bytes) -> None:
    if not data:
        return
    if path not in _streams:
        try:
            _streams[path] = streams.Stream(path)
        except OSError as error:  # Each test would wait for the reader of a pipe again.
            _streams[path] = error
        data = HEADER + data
    stream = _streams[path]
    if isinstance(stream, OSError):
        raise stream
    stream.write(data)


def _create(path: Path, flags: int) -> None:
    """Create a trace without sections, unless another process is quicker. No process sees it without its header."""
    path.parent.mkdir(parents=True, exist_ok=True)
    temporary = path.with_name(f".{path.name}.{os.getpid()}.new")
    try:
        with io.FileIO(os.open(temporary, flags | os.O_CREAT | os.O_EXCL, 0o600), "a") as file:
            streams.write_lines(file.fileno(), HEADER)
        with contextlib.suppress(FileExistsError):
            path.hardlink_to(temporary)
    finally:
        temporary.unlink(missing_ok=True)
    if path.parent == _default_directory():
        _remove_earlier_runs(path)


def _remove_earlier_runs(new: Path) -> None:
    """Delete the oldest traces beside a new one. Its own name is old too if its server has run for long."""
    others = sorted(set(new.parent.glob("[0-9]*-[0-9]*-[0-9]*.jsonl")) - {new})
    for old in others[: 1 - KEPT_RUNS]:
        with contextlib.suppress(FileNotFoundError):  # Another process has been quicker.
            if not (old.stem.endswith(_OF_TESTS) and time.time() - old.lstat().st_mtime < _SUITE_SECONDS):
                own_files.remove(old, SIGNATURE)
                remove_logs(old)


def log_directory(path: Path) -> Path | None:
    """Return the directory for the logs that belong to a trace. A stream has none."""
    return None if streams.is_stream(path) else path.with_name(path.name + _LOGS)


def save_logs(directory: Path | None, logs: Mapping[str, bytes]) -> list[str]:
    """Write logs to a `log_directory` or to one in it, and return a line that says why if that fails."""
    if not logs or directory is None:
        return []
    root = directory if directory.name.endswith(_LOGS) else directory.parent
    try:
        list_file = own_files.below(root.parent, str((directory / _LOG_LIST).relative_to(root.parent)))
        listed = _listed_logs(directory)
        for name in logs.keys() - listed:
            own_files.check(directory / name, own_files.EMPTY)
        own_files.write(list_file, os.fsencode("\n".join(sorted({*listed, *logs}))), own_files.ANY)
        for name, content in logs.items():
            own_files.write(directory / name, content, own_files.ANY)
    except OSError as error:
        return [f"The logs of the programs could not be written to {directory}: {error.strerror}"]
    return []


def directory_of_test(path: Path, title: str) -> Path | None:
    """Return the directory in the `log_directory` for the logs of one test."""
    readable = re.sub(r"[^\w.-]+", "-", title, flags=re.ASCII)[-_MAX_NAME_LENGTH:]
    digest = hashlib.sha256(title.encode(errors="replace")).hexdigest()[:8]
    root = log_directory(path)
    return root / f"{readable}-{digest}" if root else None


def save_test(path: Path, title: str, lines: Iterable[bytes], logs: Mapping[str, bytes]) -> list[str]:
    """Add the section and the logs of a failed test to a trace, and return the lines that say where they are."""
    try:
        append(path, lines)
    except OSError as error:
        return [failure(path, error)]
    directory = directory_of_test(path, title)
    return [*(save_logs(directory, logs) or log_location(directory, logs)), location(path, title)]


def log_location(directory: Path | None, logs: Mapping[str, bytes]) -> list[str]:
    """Return the line of a summary that says where the saved logs are, if there are any."""
    if directory is None:
        return []
    if len(logs) == 1:
        return [f"Log: {directory / next(iter(logs))}"]
    return [f"Logs of {len(logs)} programs: {directory}"] if logs else []


def location(path: Path, test: str = "") -> str:
    """Return the line of a summary that says how to open a trace, or the section of one ``test`` in it."""
    if path == NOWHERE and not _default_directory():
        return "Trace: not kept. It needs a trace file, or a cache directory from HOME or XDG_CACHE_HOME."
    if streams.is_stream(path):
        return f"Trace: written to {path}"
    options = ["--test", test] if test else []
    return f"Trace: crdkit ui {shlex.join([str(path), *options])}"


def failure(path: Path, error: OSError) -> str:
    """Return the line that says why a trace is missing."""
    return f"The trace could not be written to {path}: {error.strerror}"
