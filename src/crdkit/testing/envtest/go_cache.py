"""The key under which Go may cache the results of a command of ``crdkit envtest``.

Go's own key has the test binary, and what the tests read during ``m.Run``. It lacks the server, and the CRDs that a
``TestMain`` installs. Go sources that cannot change either are left to Go, so that it still caches each package.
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

_MANIFESTS: Final = (".yaml", ".yml", ".json", ".tpl", ".mk", "akefile", "go.mod", "go.work")
_FOREIGN_DIRECTORIES: Final = ("__pycache__", "node_modules")
_MARKER: Final = re.compile(rb"(?m)^[ \t]*//[ \t]*\+.*")
"""A comment from which ``make test`` may generate a CRD after the key has been computed."""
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
    package = str(Path(__file__).parents[2])
    source = [(path, os.stat(path).st_mtime_ns) for path in _files(package)]  # noqa: PTH116
    digest = hashlib.sha256(repr((list(command), os.getcwd(), str(assets), allow_unused, source)).encode())  # noqa: PTH109
    root = next((path for path in (project.root, *project.root.parents) if os.path.lexists(path / ".git")), None)
    try:
        for role, path in named:
            if role:
                digest.update(hashlib.sha256(Path(path).read_bytes()).digest())
        for number, path in enumerate(_files(str(root or project.root))):
            if number == _MAX_FILES:
                return None
            if content := _relevant_content(path):
                digest.update(os.fsencode(path) + hashlib.sha256(content).digest())
    except OSError:  # A test may still be able to read it.
        return None
    return assets / "go-results" / digest.hexdigest()[:32]


def _files(root: str) -> Iterator[str]:
    for parent, subdirectories, names in os.walk(root):
        subdirectories[:] = sorted(
            name for name in subdirectories if name[0] != "." and name not in _FOREIGN_DIRECTORIES
        )
        yield from (f"{parent}/{name}" for name in sorted(names))


def _relevant_content(path: str) -> bytes:
    if not path.endswith((*_MANIFESTS, ".go")) or not os.path.isfile(path):  # noqa: PTH113
        return b""
    content = Path(path).read_bytes()
    if not path.endswith(".go") or b"envtest" in content:  # Such a file can make the suite choose another server.
        return content
    return b"\n".join(_MARKER.findall(content))
