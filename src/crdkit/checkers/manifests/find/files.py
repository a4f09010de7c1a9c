"""Lists the manifest files below directories, without following links out of the checkout.

The files may come from an untrusted pull request, whose links could otherwise put a secret file into a report.
"""

import errno
import glob
import os
from collections.abc import Iterable, Iterator
from pathlib import Path, PurePath
from typing import Final, NamedTuple, NoReturn

from crdkit.checkers.manifests.find.exclusions import ExclusionMatcher, Exclusions
from crdkit.checkers.manifests.parse.documents import STDIN, NoInput
from crdkit.checkers.report.unchecked import NOT_YAML, Reason, Unchecked
from crdkit.system import lookup

SUFFIXES: Final = (".yaml", ".yml", ".json")
CHART: Final = "Chart.yaml"
KUSTOMIZATION_NAMES: Final = ("kustomization.yaml", "kustomization.yml", "Kustomization")
MARKER_FILES: Final = frozenset({CHART, *KUSTOMIZATION_NAMES})
"""The names of the files that make a directory a chart or a kustomization, and that can refer to files elsewhere."""
OUTSIDE: Final = Unchecked(Reason.NOT_IN_INPUT, "link that leads out of the checkout")
OTHER_FORMAT: Final = Unchecked(Reason.NOT_DEPLOYED, NOT_YAML.detail)
UNUSED_PATCH: Final = Unchecked(Reason.NOT_DEPLOYED, "patch that no kustomization uses")
_NO_EXCLUSIONS: Final = Exclusions()


class Checkout(NamedTuple):
    """The directory tree, usually a git repository, that links and references in untrusted files must not leave."""

    root: Path
    is_repository: bool

    @classmethod
    def around(cls, path: str | Path) -> Checkout:
        """Return the git repository that contains a path, or else the working directory, or else the path itself."""
        path = absolute(path)
        working_directory = Path.cwd()
        root = None
        directory = Path()
        for part in path.parts:
            directory /= part
            if directory.is_symlink():
                is_local = directory.is_relative_to(working_directory)
                if root or (is_local and not real(directory).is_relative_to(working_directory)):
                    break  # A committed link may lead to another repository.
                directory = real(directory)  # The user's own link, such as /tmp on macOS, may lead into a checkout.
                root = next(filter(_has_git, (directory, *directory.parents)), None)
            elif _has_git(directory):
                root = directory
        if root:
            return cls(root, is_repository=True)
        return cls(working_directory if directory.is_relative_to(working_directory) else path, is_repository=False)

    def check(self, path: str | Path) -> None:
        """Raise `NoInput` if a path leads out of the checkout.

        Without a repository, the extent of the project is unknown, so only links are rejected, and not ``../base``.
        """
        is_bound = self.is_repository or any(map(absolute(path).is_relative_to, (self.root, real(self.root))))
        if is_bound and not self.contains(path):
            raise NoInput(f"{relative_path(str(path))} leads out of the checkout; name its target to read it")

    def contains(self, path: str | Path) -> bool:
        """Return whether a path is in the checkout, and not in ``.git``, which may have credentials."""
        root = real(self.root)
        # The kernel applies ".." to the target of a link, but Helm, kustomize and `absolute` to the link's name.
        for form in {Path(path).absolute(), absolute(path)}:
            target = _verified_target(form)
            if target is None or not target.is_relative_to(root) or is_in_git_directory(target.relative_to(root)):
                return False
        return True


def _has_git(directory: Path) -> bool:
    return os.path.lexists(directory / ".git")


def _verified_target(path: Path) -> Path | None:
    """Return a path with all links resolved, or None if the kernel could resolve it differently.

    `real` takes a link that it cannot read for a directory, as when the link's own path is too long.
    """
    if "\0" in str(path):
        return None
    try:
        target = Path(os.path.realpath(path, strict=True))
        return target if target.samefile(path) else None
    except FileNotFoundError, NotADirectoryError, PermissionError:
        # The path cannot be opened, or is a pipe in /dev/fd. But the path that `locate` makes of it may be readable.
        located = locate(path)
        if located != path:
            return _verified_target(located) if locate(located) == located else None
        target = real(path)
        return None if has_link(target) else target
    except OSError:
        return None


class Scope(NamedTuple):
    """The checkout and the ``--exclude`` patterns for all files that are found through one path of the input."""

    checkout: Checkout
    exclusions: ExclusionMatcher

    def is_excluded(self, path: Path) -> bool:
        """Return whether ``--exclude`` matches a path from `locate`."""
        return self.exclusions.matches(path)


class Listing:
    """The files at some paths: ``found`` may be manifests, and ``skipped`` gives the reason for each of the others.

    A path is a file, a directory, a glob pattern or ``-``. Raises `NoInput` if a path is missing, or if a manifest is
    a link that leads out of the checkout.
    """

    def __init__(self, paths: Iterable[str], exclusions: Exclusions = _NO_EXCLUSIONS) -> None:
        self.found: dict[Path, str] = {}
        """The name of each file as the user would write it, keyed by its path from `locate`."""
        self.skipped: dict[str, Unchecked] = {}
        self.hidden: dict[Path, Scope] = {}
        """The skipped files and directories whose names start with a dot."""
        self.scopes: dict[Path, Scope] = {}
        self._exclusions = exclusions
        self.directories: dict[Path, Scope] = {}
        """The scope of each directory that was listed, keyed by its resolved path."""
        self._links: list[tuple[str, Scope]] = []
        for path in paths:
            self._add_path(path)
        # Links to directories come last, so that a file is listed under its direct path if it has one.
        for link, scope in self._links:  # The loop may append to the list.
            try:
                scope.checkout.check(link)
            except NoInput:
                self.skipped[link] = OUTSIDE
            else:
                self._add_directory(link, scope)

    def _scope(self, found: str, named: str) -> Scope:
        """Return the scope of a path that was ``found`` through the path or glob pattern that the user ``named``."""
        checkout = Checkout.around(found)
        # Outside a repository and the working directory, a path is its own checkout, and a pattern may match its name.
        is_alone = not checkout.is_repository and checkout.root != Path.cwd()
        root = real(checkout.root.parent if is_alone else checkout.root)
        return Scope(checkout, self._exclusions.matcher(locate(absolute(named)), root))

    def _add_path(self, path: str) -> None:
        if path == STDIN:
            self.found[Path(STDIN)] = STDIN
            self.scopes[Path(STDIN)] = self._scope(path, path)
        elif os.path.lexists(path):
            scope = self._scope(path, path)
            scope.checkout.check(path)
            if scope.is_excluded(locate(absolute(path))):
                self.skipped[path] = Unchecked(Reason.EXCLUDED)
            elif Path(path).is_dir():
                self._add_directory(path, scope)
            else:
                self._add_file(path, scope)
        elif problem := lookup.problem(Path(path)):
            raise NoInput(f"cannot read {path}: {problem}")
        else:
            self._add_matches(path)

    def _add_matches(self, pattern: str) -> None:
        matched = glob.glob(pattern, recursive=True)  # noqa: PTH207 (Path.glob takes no absolute patterns)
        # Adding a closed directory reports why it cannot be read, unless it is excluded.
        for entry in sorted({*matched, *lookup.closed_directories(pattern, recursive=True)}):
            self._add_entry(Path(entry), self._scope(entry, pattern), is_matched=True)
        if not matched:
            raise NoInput(f"the path {pattern} does not exist")

    def _add_directory(self, directory: str, scope: Scope) -> None:
        if real(directory) in self.directories:
            return
        self.directories[real(directory)] = scope
        try:
            entries = sorted(Path(directory).iterdir(), key=_sort_key)
        except OSError as error:
            reject_unreadable(error)
        for entry in entries:
            if not is_hidden(entry.name):
                self._add_entry(entry, scope)
            elif entry.name not in (".git", ".crdkit.yaml"):
                self.skipped[str(entry)] = Unchecked(Reason.NOT_DEPLOYED, "hidden")
                self.hidden[locate(entry)] = scope

    def _add_entry(self, entry: Path, scope: Scope, *, is_matched: bool = False) -> None:
        """Add a file or a directory, or skip it. An entry that ``is_matched`` by a glob pattern may be below a link."""
        name = str(entry)
        if self._exclusions.patterns and scope.is_excluded(locate(entry)):
            self.skipped[name] = Unchecked(Reason.EXCLUDED)
        elif problem := lookup.problem(entry):  # It may be a manifest, or a directory of them.
            if _has_manifest_name(entry) or not entry.is_symlink():
                raise NoInput(f"cannot read {name}: {problem}")
            self._links.append((name, scope))
        elif entry.is_dir() and (entry.is_symlink() or (is_matched and not scope.checkout.contains(entry))):
            self._links.append((name, scope))
        elif entry.is_dir():
            self._add_directory(name, scope)
        elif not _has_manifest_name(entry):
            self.skipped[name] = OTHER_FORMAT
        elif not entry.is_file():
            self.skipped[name] = Unchecked(Reason.NO_OBJECTS, "not a regular file")
        else:
            scope.checkout.check(name)
            self._add_file(name, scope)

    def _add_file(self, name: str, scope: Scope) -> None:
        path = locate(name)
        self.found.setdefault(path, name)
        self.scopes.setdefault(path, scope)


def is_hidden(relative: str) -> bool:
    """Return whether a name, or any part of a relative path with forward slashes, starts with a dot."""
    return "/." in f"/{relative}"


def _has_manifest_name(entry: Path) -> bool:
    return entry.name.lower().endswith(SUFFIXES) or entry.name in KUSTOMIZATION_NAMES


def reject_unreadable(error: OSError) -> NoReturn:
    """Raise `NoInput` for a directory that cannot be listed. `os.walk` would skip it without this."""
    raise NoInput(f"cannot read {relative_path(error.filename)}: {error.strerror}") from error


def _sort_key(entry: Path) -> str:
    """Return a key that sorts the entries of a directory as git does."""
    return f"{entry.name}/" if entry.is_dir() else entry.name


def expand_paths(paths: Iterable[str]) -> list[str]:
    """Expand files, directories (recursively) and glob patterns to a list of distinct files. Raises `NoInput`."""
    found: dict[Path, str] = {}
    for path in paths:
        if not (listing := Listing([path])).found:
            raise NoInput(f"no YAML or JSON files in {path}")
        found |= {file: name for file, name in listing.found.items() if file not in found}
    return list(found.values())


def walk(directory: Path) -> Iterator[Path]:
    """Yield all files and links below a directory, apart from those in ``.git``. Links are not followed."""
    for parent, names, file_names in os.walk(directory):
        names[:] = [name for name in names if name != ".git"]
        links = [name for name in names if Path(parent, name).is_symlink()]
        yield from (Path(parent, name) for name in (*file_names, *links))


def new_path(directory: Path, name: str | PurePath) -> Path:
    """Create the directories on the way to a new file in a directory, and return its path. Raises `OSError`.

    Any file that is there is removed. The path never goes through a link or leaves the directory.
    """
    path = absolute(directory / name)
    if path == directory or not path.is_relative_to(directory):
        raise OSError(errno.EINVAL, f"{name} leads out of the checkout")
    parent = directory
    for part in path.relative_to(directory).parts[:-1]:
        parent /= part
        if parent.is_symlink():
            raise OSError(errno.EINVAL, f"{name} is below a link")
        parent.mkdir(exist_ok=True)
    path.unlink(missing_ok=True)
    return path


def is_in_git_directory(path: Path) -> bool:
    """Return whether a relative path goes through ``.git``, in any spelling that macOS or Windows accepts."""
    return any(part.casefold().rstrip(". ") in (".git", "git~1") for part in path.parts)


def absolute(path: str | Path) -> Path:
    """Return an absolute path without ``..``. Links are not resolved."""
    return Path(os.path.abspath(path))  # noqa: PTH100 (Path.absolute keeps "..")


def real(path: str | Path) -> Path:
    """Return a path with all links resolved. Unlike `Path.resolve`, this tolerates loops."""
    return Path(os.path.realpath(path))


def has_link(path: Path) -> bool:
    """Return whether a path, or any directory on the way to it, is a link."""
    full_path = path.absolute()
    return any(map(os.path.islink, (full_path, *full_path.parents)))


def is_pipe(path: Path) -> bool:
    """Return whether a path is standard input or a pipe such as ``<(COMMAND)``, which can be read only once."""
    return str(path) == STDIN or path.is_fifo()


def locate(file: str | Path) -> Path:
    """Return the path that identifies a file: links in its directory are resolved, but the file itself is not."""
    return real(Path(file).parent) / Path(file).name


def without_revision(file: str) -> Path:
    """Return a file's path relative to the working directory, without a revision: ``a.yaml`` for ``main:./a.yaml``."""
    return Path(relative_path(file.rpartition(":")[2] or "."))


def relative_path(path: str) -> str:
    """Return a path relative to the working directory, or unchanged if it is on another Windows drive."""
    try:
        return os.path.relpath(path)
    except ValueError:
        return path
