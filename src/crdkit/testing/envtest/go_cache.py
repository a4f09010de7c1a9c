"""The key under which Go may cache the results of a command of ``crdkit envtest``.

Go's own key has the test binary, and what the tests read during ``m.Run``. It lacks the server, and the CRDs that a
``TestMain`` installs. A replayed run starts no server, so the key also has whatever decides whether a suite starts
one. Other Go sources are left to Go, so that it still caches each package.
"""

import hashlib
import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from crdkit.options.declarations import OPTIONS
from crdkit.system import own_files
from crdkit.testing.envtest.project import BuildTool, Project, read_text

_INPUTS: Final = (".yaml", ".yml", ".json", ".tpl", ".sh", ".mk", "akefile", "go.mod", "go.work")
_FOREIGN_DIRECTORIES: Final = (".git", ".venv", "__pycache__", "node_modules")
_SHELL_VARIABLES: Final = ("_", "OLDPWD", "SHLVL")
_MARKER: Final = re.compile(rb"(?m)^[ \t]*//[ \t]*\+.*")
"""A comment from which ``make test`` may generate a manifest after the key has been computed."""
_MAX_FILES: Final = 50_000


class Results:
    """The cached results that one run may use. ``path`` is from `record`."""

    def __init__(self, path: Path | None) -> None:
        self._path = path
        kept = read_text(path) if path else ""
        self.is_known = bool(kept)
        """Whether an earlier run with this key has passed the check that crdkit was used. Go may replay its results."""
        self.key = kept or os.urandom(8).hex()
        """It is random, so that Go never replays a run that has not been kept, such as one on a real server."""

    def keep(self) -> None:
        """Let later runs use the results of this one, which has passed that check. Raises `OSError`."""
        if self._path:
            own_files.write(self._path, self.key.encode(), own_files.ANY)


def record(
    command: Sequence[str], project: Project, assets: Path, server_options: Sequence[str], *, allow_unused: bool
) -> Path | None:
    """Return the file for the key of a command, a server and the manifests, or None if the tests must always run."""
    path_options = {option.flag: option.syntax.path for option in OPTIONS.values() if option.syntax.path}
    named = [(path_options.get(flag), value) for flag, _, value in (each.partition("=") for each in server_options)]
    if list(project.tools) != [BuildTool.GO] or any(role == "output" for role, _ in named):
        return None
    # The name of the assets stands for the version and the options. An editable crdkit changes without a new version.
    source = [path.stat().st_mtime_ns for files in _directories(Path(__file__).parents[2]) for path in files]
    variables = sorted(item for item in os.environ.items() if item[0] not in _SHELL_VARIABLES)
    digest = hashlib.sha256(repr((list(command), Path.cwd(), variables, assets, allow_unused, source)).encode())
    root = next((path for path in (project.root, *project.root.parents) if os.path.lexists(path / ".git")), None)
    try:
        for role, name in named:
            if role:
                digest.update(hashlib.sha256(Path(name).read_bytes()).digest())
        count = 0
        for files in _directories(root or project.root):
            if (count := count + len(files)) > _MAX_FILES:
                return None
            for path, content in _relevant_contents(files):
                digest.update(os.fsencode(path) + hashlib.sha256(content).digest())
    except OSError:  # A test may still be able to read it.
        return None
    return assets / "go-results" / digest.hexdigest()[:32]


def _directories(root: Path) -> Iterator[list[Path]]:
    """Yield the files of each directory below another, once even if links lead to it."""
    seen = set()
    for parent, subdirectories, names in root.walk(follow_symlinks=True):
        is_new = (real := parent.resolve()) not in seen
        seen.add(real)
        subdirectories[:] = sorted(name for name in subdirectories if is_new and name not in _FOREIGN_DIRECTORIES)
        if is_new:
            yield [parent / name for name in sorted(names)]


def _relevant_contents(files: Sequence[Path]) -> Iterator[tuple[Path, bytes]]:
    """Yield the parts of a directory's files that can change the CRDs, or the server that a suite starts."""
    contents = {path: path.read_bytes() for path in files if path.name.endswith((*_INPUTS, ".go")) and path.is_file()}
    is_suite = any(b"envtest" in content for path, content in contents.items() if path.suffix == ".go")
    for path, content in contents.items():
        has_types = b'json:"' in content
        if path.suffix != ".go" or has_types or b"envtest" in content or (is_suite and path.stem.endswith("_test")):
            yield path, content
        elif markers := _MARKER.findall(content):
            yield path, b"\n".join(markers)
