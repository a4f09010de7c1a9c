"""Runs programs such as kustomize and Helm on copies of their input, and parses the manifests that they print."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import field
from functools import cache, partial
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.checkers.manifests import documents
from crdkit.checkers.manifests.cache import Cache, Rendered
from crdkit.checkers.manifests.documents import Document, DocumentError

_TIMEOUT_SECONDS: Final = 300
_WORKSPACE: Final = "$WORKSPACE"
"""Stands for the temporary directory in a cached message."""
_CLOSED_PROXY: Final = "127.0.0.1:0"
_DEBUG_ADVICE: Final = "Use --debug flag to render out invalid YAML"
"""What Helm adds to its errors. crdkit has no such flag."""
_SETTINGS: Final = ("HELM_", "KUSTOMIZE_")
"""The prefixes of the environment variables that can change a rendering."""
_OFFLINE: Final = {
    **dict.fromkeys(("HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"), f"http://{_CLOSED_PROXY}"),
    **dict.fromkeys(("NO_PROXY", "no_proxy"), ""),
    "GIT_ALLOW_PROTOCOL": "none",
}
"""An environment in which downloads fail, such as that of a ``$ref`` in a chart's values.schema.json."""
_LOG_HEADER: Final = re.compile(
    r"""^(?:
        [IWEF][0-9]{4}\ [0-9:.]++\ ++[0-9]++\ [^\s\]]++\]  # klog: E1226 13:44:39.577384   25825 run.go:72]
        | [0-9]{4}/[0-9]{2}/[0-9]{2}\ [0-9:.]++          # Go's log package: 2026/12/26 13:44:39
        | time="?[0-9]{4}-[0-9T:.+Z-]++"?                # slog and logrus: time=2026-12-26T13:44:39.577Z
    )\ """,
    re.VERBOSE | re.MULTILINE,
)
_LOGGED_ERROR: Final = re.compile(
    r'^"command failed" err=(?:(?P<quoted>".*")|<\n(?P<lines>(?>\t.*+\n)++) >)$', re.MULTILINE
)
"""How Kubernetes' programs log their final error through klog, which some builds of kubectl do too.

A text of one line is quoted. A longer one is indented with tabs, between ``err=<`` and `` >``.
"""
_LIST: Final = re.compile(r"^(?> *+- .*+\n)++", re.MULTILINE)
_POINTER: Final = re.compile(r"&\{0x[0-9a-f]++")
"""The start of a Go struct whose first field is an address. kustomize prints a generator like this."""
_TEMPORARY_NAME: Final = re.compile(r"(\$TMPDIR[/\\][A-Za-z_.-]*+)[0-9]++")
"""A file that Go's ``os.CreateTemp`` or ``os.MkdirTemp`` has named: a prefix and a random number."""


class ProgramError(DocumentError):
    """A program has failed. ``stderr`` has the lines of its message if it has rejected its input, and not crashed."""

    def __init__(self, message: str, line: int, stderr: str = "") -> None:
        super().__init__(message, line)
        self.stderr = stderr


@record(kw_only=True)
class Workspace:
    """The files that a program is given, by their paths in a temporary directory.

    The program sees no other file of the checkout and cannot change one, so these are all of its inputs.
    """

    files: Mapping[str, bytes]
    scripts: Mapping[str, bytes] = field(default_factory=dict)
    """Executable files, at the top of the directory."""
    links: Mapping[str, str] = field(default_factory=dict)
    """Symbolic links, each with its relative target."""
    copies: Mapping[str, Path] = field(default_factory=dict)
    """Directories to copy first, for a program whose inputs are unknown. Its output is then not cached."""
    names: Mapping[str, str] = field(default_factory=dict)
    """The text that stands for some of the directories in error messages."""

    def write(self, directory: Path) -> None:
        """Create the files in an empty directory. Raises `OSError`."""
        for name, source in self.copies.items():
            shutil.copytree(source, directory / name, symlinks=True, ignore=shutil.ignore_patterns(".git"))
        for name, content in self.files.items():
            path = directory / name
            path.parent.mkdir(parents=True, exist_ok=True)
            if not path.parent.resolve().is_relative_to(directory):
                raise OSError(f"{name} is below a link")
            path.unlink(missing_ok=True)
            path.write_bytes(content)
        for name, content in self.scripts.items():
            (directory / name).write_bytes(content)
            (directory / name).chmod(0o700)
        for name, target in self.links.items():
            path = directory / name
            path.parent.mkdir(parents=True, exist_ok=True)
            if not os.path.lexists(path):
                path.symlink_to(target)

    def renamed(self, message: str) -> str:
        """Return a message with the `names` in place of the paths in the workspace."""
        for place, name in self.names.items():
            message = message.replace(f"{_WORKSPACE}{os.sep}{place}", name)
        return message.replace(f"{_WORKSPACE}{os.sep}", "")

    def key(self) -> Iterator[bytes]:
        """Yield the parts of a cache key for the content."""
        yield repr([sorted(self.links.items()), sorted(self.scripts.items())]).encode()
        for name in sorted(self.files):
            yield os.fsencode(name)
            yield self.files[name]


def render(
    command: Callable[[Path], Sequence[str]], workspace: Workspace, cache: Cache | None, *, allow_remote: bool = False
) -> bytes:
    """Run a program on a workspace and return its output, or take that from a cache. Raises `DocumentError`.

    ``command`` returns the arguments, given the workspace's directory. Nothing is cached with ``allow_remote``.
    """
    compute = partial(_run_in, command, workspace, allow_remote=allow_remote)
    arguments = command(Path("workspace"))
    program_version = version(arguments[0])
    if cache is None or allow_remote or workspace.copies or not program_version:
        result = compute()
    else:
        settings = sorted(item for item in os.environ.items() if item[0].startswith(_SETTINGS))
        invocation = repr([program_version, settings, list(arguments)]).encode()
        result = cache.rendering([invocation, *workspace.key()], compute)
    if result.has_failed:
        raise _failure(arguments, workspace.renamed(result.output.decode()))
    return result.output


def _run_in(command: Callable[[Path], Sequence[str]], workspace: Workspace, *, allow_remote: bool) -> Rendered:
    """Return what a program prints. Raises `ProgramError` if it has crashed or could not run, which is not cached."""
    with tempfile.TemporaryDirectory(prefix="crdkit-", ignore_cleanup_errors=True) as temporary:
        directory = os.path.realpath(temporary)
        try:
            workspace.write(Path(directory))
            return Rendered(run(command(Path(directory)), allow_remote=allow_remote))
        except (OSError, ValueError) as error:
            if isinstance(error, ProgramError) and error.stderr:
                return Rendered(error.stderr.replace(directory, _WORKSPACE).encode(), has_failed=True)
            raise ProgramError(workspace.renamed(str(error).replace(directory, _WORKSPACE)), 1) from error


def _failure(command: Sequence[str], stderr: str) -> ProgramError:
    return ProgramError(f"'{' '.join(command[:2])}' failed: {' '.join(stderr.split())}", 1, stderr)


def version(program: str) -> str:
    """Return what a program prints as its version, or an empty string if it is missing or fails."""
    path = shutil.which(program)
    return _version(path, Path(path).stat().st_mtime_ns) if path else ""


@cache
def _version(path: str, _modified: int) -> str:
    flags = ["--client"] if Path(path).stem == "kubectl" else []
    try:
        output = run([path, "version", *flags], allow_remote=False)
    except DocumentError:
        return ""
    return f"{output.decode(errors='replace')} {Path(path).stat().st_size}"  # Development builds share a version.


def run(command: Sequence[str], *, allow_remote: bool, **variables: str) -> bytes:
    """Run a command with some more environment ``variables``, and return its output. Raises `ProgramError`."""
    name = " ".join(command[:2])
    if shutil.which(command[0]) is None:
        remedy = "pipe the rendered manifests to 'crdkit validate -', or use --exclude"
        raise ProgramError(f"this directory must be rendered with '{name}': install {command[0]}, {remedy}", 1)
    environment = {**os.environ, **variables}
    if not allow_remote:
        environment |= _OFFLINE
    try:
        # A directory of its own keeps the program's temporary paths apart from the user's.
        with tempfile.TemporaryDirectory(prefix="crdkit-", ignore_cleanup_errors=True) as temporary:
            directory = os.path.realpath(temporary)
            process = subprocess.run(  # noqa: S603 (a fixed program and an absolute path)
                command,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                timeout=_TIMEOUT_SECONDS,
                check=False,
                env=environment | dict.fromkeys(("TMPDIR", "TMP"), directory),
            )
    except subprocess.TimeoutExpired as error:
        raise ProgramError(f"'{name}' timed out after {_TIMEOUT_SECONDS} seconds", 1) from error
    except (OSError, ValueError) as error:
        raise ProgramError(f"'{name}' failed: {error}", 1) from error
    if process.returncode:
        stderr = _repeatable_message(process.stderr.decode(errors="replace"), directory)
        failure = _failure(command, stderr)
        raise failure if process.returncode == 1 else ProgramError(str(failure), 1)
    if len(process.stdout) > documents.MAX_BYTES:
        raise ProgramError(f"the output of '{name}' is larger than {documents.MAX_BYTES} bytes", 1)
    return process.stdout


def _repeatable_message(stderr: str, temporary: str) -> str:
    """Return a program's error output without the parts that differ from run to run.

    These are times, process IDs, addresses, the random names in its ``temporary`` directory, and the order in which
    Helm lists the violations of a schema. A baseline could otherwise never accept the message.
    """
    message = _LOG_HEADER.sub("", stderr).replace(_DEBUG_ADVICE, "")
    message = _LOGGED_ERROR.sub(_plain_error, message)
    message = _POINTER.sub("&{...", message)
    message = _LIST.sub(_sorted_list, f"{message}\n")
    return _TEMPORARY_NAME.sub(r"\1", message.replace(temporary, "$TMPDIR"))


def _sorted_list(match: re.Match[str]) -> str:
    """Return the lines of a nested list with the items of each level sorted."""
    paths: list[list[str]] = []
    ancestors: list[str] = []
    for line in match[0].removesuffix("\n").split("\n"):
        while ancestors and ancestors[-1].index("-") >= line.index("-"):
            ancestors.pop()
        ancestors.append(line)
        paths.append(ancestors.copy())
    return "".join(f"{path[-1]}\n" for path in sorted(paths))


def _plain_error(match: re.Match[str]) -> str:
    """Return an error that klog has formatted in the form that upstream kubectl prints."""
    text = match["lines"] or match["quoted"]
    if match["quoted"]:
        with suppress(json.JsonError):  # A few of Go's escapes are not JSON's. Such a text stays quoted.
            text = json.decode(text.encode())
    return f"error: {text}"


def parse(name: str, output: bytes, cache: Cache | None) -> list[Document]:
    """Return the objects in the output of a command such as ``helm template``. Raises `ProgramError` if malformed."""
    rendered = []
    for document in documents.scan_bytes(output, name, cache.read_yaml if cache else documents.read_yaml):
        if isinstance(document, DocumentError):
            raise ProgramError(f"line {document.line} of the output of '{name}': {document}", 1)
        rendered.append(document)
    return rendered
