"""Finds the installed Helm, kustomize or kubectl, also behind the shim of a version manager, and runs it confined.

A shim needs the user's home and variables, which a renderer must not have. So it runs once, outside the checkout and
without any input, to show which program it starts.
"""

import os
import re
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.checkers.sandbox import pins, processes, variables
from crdkit.checkers.sandbox.access import Access
from crdkit.checkers.sandbox.pins import Pin
from crdkit.checkers.sandbox.processes import Command, ProcessError

SHELL: Final = Path("/bin/sh")
_LIBRARIES: Final = tuple(map(Path, ("/lib", "/lib64", "/usr/lib", "/usr/lib64", "/nix/store")))
_SYSTEM_FILES: Final = tuple(map(Path, ("/etc/ld.so.cache", "/dev/urandom", "/usr/share/zoneinfo")))
_SYSTEM_PROGRAMS: Final = tuple(map(Path, ("/bin", "/usr/bin")))
_LONG_OUTPUT: Final = ("completion", "bash")
"""The arguments with which each of the programs prints more than a pipe holds, and reads nothing."""
_MAX_VERSION_BYTES: Final = 1 << 16


class Executable(NamedTuple):
    """An installed program, with the files that it ``needs`` to start. ``version`` is empty if it printed none."""

    path: Path
    needs: tuple[Path, ...] = ()
    version: str = ""
    bypassed: Path | None = None
    """The script on the ``PATH`` that starts the program, and that does not work in the sandbox."""
    is_default: bool = False
    """Whether a version manager has chosen the program without the checkout's pin."""
    missed_pin: Path | None = None
    """The file that pins a version which the program is not known to have."""
    problem: str = ""
    """Why the program has no version, in its own words."""

    @property
    def number(self) -> str:
        """The version number, such as ``3.19.0``, or an empty string."""
        match = re.search(r"v([0-9][\w.+-]*+)", self.version)
        return match[1] if match else ""

    @property
    def is_script(self) -> bool:
        """Whether the program is a script, which may need programs and files that the sandbox denies."""
        with suppress(OSError), self.path.open("rb") as file:  # A binary can be executable without being readable.
            return file.read(2) == b"#!"
        return False

    @contextmanager
    def command(self, arguments: Sequence[str], workspace: Path | None = None) -> Iterator[Command]:
        """Provide the command that runs the program in the sandbox, with a temporary directory as its home."""
        with temporary_directory() as temporary:
            executable = [self.path, *self.needs, *_LIBRARIES, *filter(None, [workspace])]
            access = Access(_SYSTEM_FILES, executable, [temporary, Path(os.devnull)])
            directory = workspace or temporary
            if _may_be_in_checkout(directory):
                directory = Path(directory.anchor)
            yield Command([str(self.path), *arguments], variables.for_renderer(temporary), directory, access)


def find(name: str, *, is_sandboxed: bool = True) -> Executable | None:
    """Return a program on the ``PATH`` in a form that runs in the sandbox, or as it is unless it ``is_sandboxed``."""
    path = processes.which(name)
    if path is None:
        return None
    return _find(path, path.stat().st_mtime_ns, pins.find(name, Path.cwd()), is_sandboxed=is_sandboxed)


@cache
def _find(path: Path, _modified: int, pin: Pin | None, *, is_sandboxed: bool) -> Executable:
    if not is_sandboxed:
        return _with_version(Executable(path), Command([str(path), *_version_arguments(path)], os.environ))
    program = _first_working(path, pin.line if pin else "")
    if pin and not pin.allows(program.number, is_default=program.is_default):
        return program._replace(missed_pin=pin.file)
    return program


def _first_working(path: Path, pin: str) -> Executable:
    """Return the first form of a program that prints its version in the sandbox, or else one with a ``problem``."""
    for candidate in _candidates(path, pin):
        with candidate.command(_version_arguments(path)) as command:
            program = _with_version(candidate, command)
        if program.version:
            return program
    # In the sandbox, a shim only misses its files. Outside, it gives its real reason.
    outside = _with_version(Executable(path), _outside_checkout([str(path), *_version_arguments(path)]))
    return Executable(path, _SYSTEM_PROGRAMS, problem=outside.problem or program.problem)


def _outside_checkout(arguments: Sequence[str]) -> Command:
    """Return a command that runs in the root directory, with the user's variables."""
    environment = os.environ | {"PATH": os.pathsep.join(variables.search_path())}
    return Command(arguments, environment, Path(Path(arguments[0]).anchor))


def _candidates(path: Path, pin: str) -> Iterator[Executable]:
    """Yield the ways to run a program, beginning with those for which it needs the fewest rights to be inspected.

    ``pin`` is the line of ``.tool-versions`` that a version manager should follow, or "" for its default.
    """
    is_script = Executable(path).is_script
    if not is_script and path.resolve().stem == path.stem:
        yield Executable(path)
    unconfined = _outside_checkout([str(path), *_LONG_OUTPUT])
    with temporary_directory() as temporary:
        (temporary / pins.TOOL_VERSIONS).write_text(pin, encoding="ascii")
        is_pinned = bool(pin) and not _may_be_in_checkout(temporary)
        # Other users can write above the temporary directory, and they must not choose what mise installs.
        settings = {"MISE_CEILING_PATHS": str(temporary.parent), "MISE_AUTO_INSTALL": "false"}
        confined = unconfined._replace(
            environment={**unconfined.environment, **settings, "TMPDIR": str(temporary)},
            directory=temporary if is_pinned else unconfined.directory,
            access=Access(executable=[Path(path.anchor)], writable=[temporary, Path(os.devnull)]),
        )
        # A snap needs privileges to start, and some version managers download the program on first use.
        for command in (confined, unconfined):
            started = _started_by(command, path.stem)
            if started and (started.path.is_relative_to(temporary) or _leads_into_checkout(path, started.path)):
                continue
            if is_script:  # A wrapper may add flags, so it is kept if it works in the sandbox.
                yield Executable(path, (*_SYSTEM_PROGRAMS, *(started.needs if started else ())))
            if started:
                is_default = command is unconfined or not is_pinned
                yield started._replace(bypassed=path if is_script else None, is_default=is_default)
    yield Executable(path)


def _repositories_around(directory: Path) -> list[Path]:
    return [parent for parent in (directory, *directory.parents) if os.path.lexists(parent / ".git")]


def _may_be_in_checkout(directory: Path) -> bool:
    """Return whether a version manager that searches upwards from a directory could find an untrusted file."""
    return directory.is_relative_to(Path.cwd()) or bool(_repositories_around(directory))


def _leads_into_checkout(shim: Path, program: Path) -> bool:
    """Return whether a shim outside the working directory's repository starts a program in it that the PATH lacks."""
    named = [Path(directory, shim.name) for directory in variables.search_path()]
    if str(program) in map(os.path.realpath, named):
        return False
    roots = _repositories_around(Path.cwd())
    return any(program.is_relative_to(root) and not shim.parent.resolve().is_relative_to(root) for root in roots)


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


def _version_arguments(path: Path) -> list[str]:
    return ["version", "--client"] if path.stem == "kubectl" else ["version"]


def _with_version(program: Executable, command: Command) -> Executable:
    """Return a program with the version that a command prints, or with the reason why the command fails."""
    name = " ".join(command.arguments)
    try:
        result = processes.run(command, _MAX_VERSION_BYTES)
    except ProcessError as error:
        return program._replace(problem=f"'{name}' {error}")
    if result.status:
        return program._replace(problem=f"'{name}' failed: {result.reason}")
    size = program.path.stat().st_size  # Development builds share a version.
    return program._replace(version=f"{result.stdout.decode(errors='replace')} {size}")


@contextmanager
def temporary_directory() -> Iterator[Path]:
    """Provide an empty directory, by its real path."""
    with tempfile.TemporaryDirectory(prefix="crdkit-", ignore_cleanup_errors=True) as temporary:
        yield Path(temporary).resolve()
