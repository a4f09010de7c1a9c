"""Finds the installed Helm, kustomize or kubectl, also behind the shim of a version manager, and runs it confined.

A shim needs the user's home and variables, which a renderer must not have. So it runs once, outside the checkout and
without any input, to show which program it starts.
"""

from __future__ import annotations

import os
import re
import stat
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.checkers.sandbox import processes, variables
from crdkit.checkers.sandbox.access import Access
from crdkit.checkers.sandbox.processes import Command, ProcessError

SHELL: Final = Path("/bin/sh")
_LIBRARIES: Final = tuple(map(Path, ("/lib", "/lib64", "/usr/lib", "/usr/lib64", "/nix/store")))
_SYSTEM_FILES: Final = tuple(map(Path, ("/etc/ld.so.cache", "/dev/urandom", "/usr/share/zoneinfo")))
_SYSTEM_PROGRAMS: Final = tuple(map(Path, ("/bin", "/usr/bin")))
_LONG_OUTPUT: Final = ("completion", "bash")
"""The arguments with which each of the programs prints more than a pipe holds, and reads nothing."""
_PIN_FILES: Final = (".tool-versions", "mise.toml", ".mise.toml", ".mise/config.toml", ".config/mise.toml")
_PIN: Final = re.compile(r'^(\w++) *+(?>= *+")?+(v?[0-9][\w.+-]{0,40}+)', re.MULTILINE | re.ASCII)
_MAX_VERSION_BYTES: Final = 1 << 16


class Executable(NamedTuple):
    """An installed program. It ``needs`` some files to start, and has no ``version`` if it cannot print one."""

    path: Path
    needs: tuple[Path, ...] = ()
    version: str = ""
    bypassed: Path | None = None
    """The script on the ``PATH`` that starts the program, and that does not work in the sandbox."""

    @contextmanager
    def command(self, arguments: Sequence[str], workspace: Path | None = None) -> Iterator[Command]:
        """Provide the command that runs the program in the sandbox, with a temporary directory as its home."""
        with temporary_directory() as temporary:
            executable = [self.path, *self.needs, *_LIBRARIES, *filter(None, [workspace])]
            access = Access(_SYSTEM_FILES, executable, [temporary, Path(os.devnull)])
            yield Command(
                [str(self.path), *arguments], variables.for_renderer(temporary), workspace or temporary, access
            )


def find(name: str, *, is_sandboxed: bool = True) -> Executable | None:
    """Return a program on the ``PATH`` in a form that runs in the sandbox, or as it is unless it ``is_sandboxed``."""
    path = processes.which(name)
    if path is None:
        return None
    pin = _pinned_version(path.stem, Path.cwd())
    return _find(path, path.stat().st_mtime_ns, pin, is_sandboxed=is_sandboxed)


@cache
def _find(path: Path, _modified: int, pin: str, *, is_sandboxed: bool) -> Executable:
    if not is_sandboxed:
        return Executable(path, version=_version(Command([str(path), *_version_arguments(path)], os.environ)))
    for candidate in _candidates(path, pin):
        with candidate.command(_version_arguments(path)) as command:
            if version := _version(command):
                return candidate._replace(version=version)
    return Executable(path, _SYSTEM_PROGRAMS)


def _candidates(path: Path, pin: str) -> Iterator[Executable]:
    """Yield the ways to run a program, beginning with those for which it needs the fewest rights to be inspected.

    ``pin`` is the version that a version manager should choose, or "" for its default.
    """
    is_script = _is_script(path)
    if not is_script and path.resolve().stem == path.stem:
        yield Executable(path)
    arguments = [str(path), *_LONG_OUTPUT]
    environment = os.environ | {"PATH": os.pathsep.join(variables.search_path())}
    root = Path(path.anchor)
    with temporary_directory() as temporary:
        (temporary / _PIN_FILES[0]).write_text(f"{path.stem} {pin}\n", encoding="ascii")
        access = Access(executable=[root], writable=[temporary, Path(os.devnull)])
        confined = Command(arguments, environment | {"TMPDIR": str(temporary)}, temporary if pin else root, access)
        # A snap needs privileges to start, and some version managers download the program on first use.
        for command in (confined, Command(arguments, environment, root)):
            started = _started_by(command, path.stem)
            if is_script:  # A wrapper may add flags, so it is kept if it works in the sandbox.
                yield Executable(path, (*_SYSTEM_PROGRAMS, *(started.needs if started else ())))
            if started:
                yield started._replace(bypassed=path if is_script else None)
    yield Executable(path)


def _pinned_version(name: str, directory: Path) -> str:
    """Return the version number of a program that a version manager's file in or above a directory has, if any.

    The manager must not read those files itself, since they can also name a program or a command to run.
    """
    for parent in (directory, *directory.parents):
        for file in (parent / file_name for file_name in _PIN_FILES):
            with suppress(OSError):  # Most of the files do not exist.
                if stat.S_ISREG(file.lstat().st_mode):
                    with file.open("rb") as stream:
                        text = stream.read(_MAX_VERSION_BYTES).decode(errors="replace")
                    for program, version in _PIN.findall(text):
                        if program == name:
                            return str(version)
    return ""


def _started_by(command: Command, name: str) -> Executable | None:
    """Return the program with a name that a command starts, along with the libraries that it has loaded."""
    import psutil  # noqa: PLC0415 (most programs need no inspection)

    with suppress(OSError, ProcessError, psutil.Error), processes.paused(command) as pid:
        parent = psutil.Process(pid)
        for process in reversed([parent, *parent.children(recursive=True)]):
            path = Path(process.exe())
            if path.name.lower().lstrip(".").startswith(name):
                mapped = process.memory_maps() if hasattr(process, "memory_maps") else []
                libraries = [Path(region.path) for region in mapped if ".so" in Path(region.path).suffixes]
                return Executable(path, (path, *libraries))
    return None


def _is_script(path: Path) -> bool:
    with suppress(OSError), path.open("rb") as file:  # A binary can be executable without being readable.
        return file.read(2) == b"#!"
    return False


def _version_arguments(path: Path) -> list[str]:
    return ["version", "--client"] if path.stem == "kubectl" else ["version"]


def _version(command: Command) -> str:
    """Return what a program prints as its version, or an empty string if it fails."""
    try:
        result = processes.run(command, _MAX_VERSION_BYTES)
    except ProcessError:
        return ""
    if result.status:
        return ""
    size = Path(command.arguments[0]).stat().st_size  # Development builds share a version.
    return f"{result.stdout.decode(errors='replace')} {size}"


@contextmanager
def temporary_directory() -> Iterator[Path]:
    """Provide an empty directory, by its real path."""
    with tempfile.TemporaryDirectory(prefix="crdkit-", ignore_cleanup_errors=True) as temporary:
        yield Path(temporary).resolve()
