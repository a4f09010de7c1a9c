"""Runs kustomize and Helm in a sandbox on a copy of their input, and caches and parses their output.

The input may be untrusted, and can make either program read files or open connections. So a program sees only a
`Workspace`, a temporary directory with the files that were chosen for it. Since these are all of its inputs, they also
make an exact key for the cache.
"""

import os
import re
import shutil
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import field
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.options import Sandbox
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, ProgramError
from crdkit.checkers.manifests.render.cache import Rendered
from crdkit.checkers.manifests.render.tree import Tree, once_per_tree
from crdkit.checkers.sandbox import access, executables, processes
from crdkit.checkers.sandbox.executables import Executable
from crdkit.checkers.sandbox.processes import Command, ProcessError

_WORKSPACE: Final = "$WORKSPACE"
"""The placeholder for the temporary directory in a cached message."""
_DEBUG_ADVICE: Final = "Use --debug flag to render out invalid YAML"
"""The advice that Helm adds to its errors. crdkit has no such flag."""
_DENIED: Final = re.compile(r": (?:permission denied|operation not permitted)\b")
"""How Go words the errors with which the kernel enforces the sandbox."""
_DENIED_ADVICE: Final = (
    "rendering can use only the files of the checkout that the manifest names, and no network;"
    " correct the reference, or if you trust the input, use --sandbox=off"
)
_SHELL_ADVICE: Final = "if it works in your shell and you trust the input, use --sandbox=off"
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


class WorkspacePath(NamedTuple):
    """An argument that names a file in a workspace, whose directory is not known yet. ``prefix`` may be a flag."""

    name: str
    prefix: str = ""


type Argument = str | WorkspacePath


@record(kw_only=True)
class Workspace:
    """The regular files that a program is given, by their paths in a temporary directory.

    The program sees no other file of the checkout and cannot change one, so these are all of its inputs.
    """

    files: Mapping[str, bytes]
    scripts: Mapping[str, bytes] = field(default_factory=dict)
    """Executable files, at the top of the directory."""
    needs: Sequence[Path] = ()
    """The installed files that the scripts run."""
    copies: Mapping[str, Path] = field(default_factory=dict)
    """The files to copy from disk if the inputs are unknown, as with a kustomize plugin. They disable the cache."""
    names: Mapping[str, str] = field(default_factory=dict)
    """The name to show in error messages for a directory of the workspace, such as the URL of a remote base."""

    def write(self, directory: Path) -> None:
        """Create the files in an empty directory. Raises `OSError`."""
        for name, source in self.copies.items():
            shutil.copy(source, files.new_path(directory, name))
        for name, content in (*self.files.items(), *self.scripts.items()):
            files.new_path(directory, name).write_bytes(content)
        for name in self.scripts:
            (directory / name).chmod(0o700)
            if not os.access(directory / name, os.X_OK):
                raise OSError(f"cannot run a script in {directory.parent}; set TMPDIR to a directory without noexec")

    def renamed(self, message: str) -> str:
        """Return a message with the `names` in place of the paths in the workspace."""
        for place, name in self.names.items():
            message = message.replace(f"{_WORKSPACE}{os.sep}{place}", name)
        return message.replace(f"{_WORKSPACE}{os.sep}", "")

    def key(self) -> Iterator[bytes]:
        """Yield the parts of a cache key for the content."""
        yield repr(sorted(self.scripts.items())).encode()
        for name in sorted(self.files):
            yield os.fsencode(name)
            yield self.files[name]


@once_per_tree
def find(tree: Tree, name: str) -> Executable | None:
    """Return an installed program, or None. Add a notice if it runs unconfined or may not be the user's usual one.

    Call this before any process is forked, since the notices of a forked process are lost.
    """
    is_sandboxed = tree.options.sandbox is not Sandbox.OFF
    program = executables.find(name, is_sandboxed=is_sandboxed)
    if skipped := processes.skipped(name):
        tree.options.notices.add(
            f"Did not run {skipped}, since PATH names its directory by a relative path;"
            " if you trust the checkout, use the absolute one"
        )
    if program:
        tree.options.notices.update(_notices(program, is_sandboxed=is_sandboxed))
    return program


def _notices(program: Executable, *, is_sandboxed: bool) -> Iterator[str]:
    if reason := access.why_not_enforced() if is_sandboxed else "--sandbox=off":
        yield f"Rendered without a sandbox ({reason}), so check only input that you trust"
    if program.bypassed:
        yield f"Rendered with {program.path}, and without any flags that {program.bypassed} adds"
    if program.missed_pin:
        yield (
            f"Used {program.path} ({program.number or 'no version'}), which may not be the version that"
            f" {files.relative_path(str(program.missed_pin))} pins; install that one, and if you trust the checkout,"
            " put its directory first on the PATH, as 'mise exec -- crdkit' does"
        )


def require(tree: Tree, name: str) -> Executable:
    """Return an installed program. Raises `ProgramError` if it is missing, or is a binary that does not work."""
    program = find(tree, name)
    if program is None:
        remedy = "put it on the PATH, pipe the rendered manifests to 'crdkit validate -', or use --exclude"
        raise ProgramError(f"this directory must be rendered with {name}, which was not found: {remedy}", 1)
    if program.problem and not program.is_script:  # A wrapper may lack only the command "version".
        advice = "" if tree.options.sandbox is Sandbox.OFF else f" ({_SHELL_ADVICE})"
        raise ProgramError(f"{program.problem}{advice}", 1)
    return program


def kustomize_command() -> list[str]:
    """Return the start of the command that builds a kustomization, which uses kubectl if kustomize is missing."""
    return ["kustomize", "build"] if processes.which("kustomize") else ["kubectl", "kustomize"]


def render(tree: Tree, command: Sequence[Argument], workspace: Workspace) -> bytes:
    """Run a command on a workspace and return its output, or take that from the cache. Raises `ProgramError`."""
    arguments = _resolved(command, Path("workspace"))
    name = " ".join(arguments[:2])
    program = require(tree, arguments[0])
    is_sandboxed = tree.options.sandbox is not Sandbox.OFF
    try:
        if is_sandboxed and program.version and not workspace.copies:
            invocation = repr([program.version, access.why_not_enforced(), arguments]).encode()
            entry = tree.cache.entry(invocation, *workspace.key())
            result = entry.read() or entry.write(_run_in_workspace(tree, program, command, workspace))
        else:
            result = _run_in_workspace(tree, program, command, workspace)
        if result.has_failed:
            raise _failure(name, workspace.renamed(result.output.decode()))
    except ProgramError as failure:
        if is_sandboxed:
            raise _with_advice(tree, program, failure) from failure.__cause__
        raise
    return result.output


def _resolved(command: Sequence[Argument], directory: Path) -> list[str]:
    """Return the arguments of a command for a workspace in a directory."""
    return [part if isinstance(part, str) else part.prefix + (directory / part.name).as_posix() for part in command]


def _with_advice(tree: Tree, program: Executable, failure: ProgramError) -> ProgramError:
    """Return a failure with advice added if the sandbox may have caused it.

    If the program is broken or was denied access, ``stderr`` is dropped, so that callers do not blame the input.
    """
    if program.problem:
        return ProgramError(f"{failure}; {program.problem} ({_SHELL_ADVICE})", 1)
    if program.is_script and not failure.stderr:
        return ProgramError(f"{failure} ({program.path} is a script; {_SHELL_ADVICE})", 1)
    if _DENIED.search(failure.stderr) and not access.why_not_enforced():
        return ProgramError(f"{failure} ({_DENIED_ADVICE})", 1)
    if tree.options.names_programs:
        return ProgramError(f"{failure} (a flag that runs a program needs --sandbox=off)", 1, failure.stderr)
    return failure


@contextmanager
def _unconfined(arguments: Sequence[str]) -> Iterator[Command]:
    # A directory of its own keeps the program's temporary paths apart from the user's.
    with executables.temporary_directory() as temporary:
        yield Command(arguments, os.environ | dict.fromkeys(("TMPDIR", "TMP"), str(temporary)))


def _run_in_workspace(tree: Tree, program: Executable, command: Sequence[Argument], workspace: Workspace) -> Rendered:
    """Write a workspace and run a program on it. Return its output, or its error output if it rejects the input.

    Raises `ProgramError` if the program has crashed or could not run, so that such a failure is not cached.
    """
    with processes.cleanup_before_termination(), executables.temporary_directory() as directory:
        try:
            workspace.write(directory)
            name, *arguments = _resolved(command, directory)
            if tree.options.sandbox is Sandbox.OFF:
                invocation = _unconfined([str(program.path), *arguments])
            else:
                invocation = program._replace(needs=(*program.needs, *workspace.needs)).command(arguments, directory)
            with invocation as prepared:
                return Rendered(run(f"{name} {arguments[0]}", prepared))
        except (OSError, ValueError) as error:
            if isinstance(error, ProgramError) and error.stderr:
                return Rendered(error.stderr.replace(str(directory), _WORKSPACE).encode(), has_failed=True)
            raise ProgramError(workspace.renamed(str(error).replace(str(directory), _WORKSPACE)), 1) from error


def run(name: str, command: Command) -> bytes:
    """Return the output of a command, which has ``TMPDIR`` among its variables. Raises `ProgramError`.

    ``name`` stands for the command in messages.
    """
    try:
        result = processes.run(command, documents.MAX_BYTES)
    except ProcessError as error:
        raise ProgramError(f"'{name}' {error}", 1) from error
    if result.status:
        stderr = _repeatable_message(result.stderr.decode(errors="replace"), command.environment["TMPDIR"])
        if not stderr.strip():
            raise ProgramError(f"'{name}' failed: {result.reason}", 1)
        failure = _failure(name, stderr)
        raise failure if result.status == 1 else ProgramError(str(failure), 1)
    return result.stdout


def _failure(name: str, stderr: str) -> ProgramError:
    stderr = re.sub(r"(?s)literal sources \[.*", "a literal is not in the form key=value", stderr)  # It may be secret.
    stderr = re.sub(r"unknown anchor '[\w-]++'", "unknown anchor", stderr)  # So may an unquoted value after a *.
    return ProgramError(f"'{name}' failed: {' '.join(stderr.split())}", 1, stderr)


def _repeatable_message(stderr: str, temporary: str) -> str:
    """Return a program's error output without the parts that differ from run to run.

    These are times, process IDs, addresses, the random names in its ``temporary`` directory, and the order in which
    Helm lists the violations of a schema. The message could otherwise never match a baseline of accepted findings.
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
    """Rewrite an error that klog has formatted as ``error: ...``, which is how upstream kubectl prints it."""
    text = match["lines"] or match["quoted"]
    if match["quoted"]:
        with suppress(json.JsonError):  # A few of Go's escapes are not JSON's. Such a text stays quoted.
            text = json.decode(text.encode())
    return f"error: {text}"


def parse(tree: Tree, name: str, output: bytes) -> list[Document]:
    """Return the objects in the output of a command such as ``helm template``. Raises `ProgramError` if malformed."""
    rendered = []
    for document in documents.scan_bytes(output, name, tree.cache.read_yaml):
        if isinstance(document, DocumentError):
            raise ProgramError(f"line {document.line} of the output of '{name}': {document}", 1)
        rendered.append(document)
    return rendered
