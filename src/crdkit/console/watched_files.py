"""The manifests given to ``crdkit ui``, which are read again when their files change."""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from crdkit.checkers.manifests import loading
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.path_order import in_path_order
from crdkit.checkers.manifests.render.result import Manifests
from crdkit.checkers.report.progress import NO_PROGRESS, Progress


class WatchedFiles:
    """Reads manifests, and detects changes by polling. The constructor reads them and may raise `NoInput`."""

    def __init__(self, paths: Sequence[str], options: ReadOptions, progress: Progress) -> None:
        self._paths, self._options = paths, options
        self.manifests = Manifests()
        self._polled = self._snapshot()
        self._read(self._polled, progress)
        self._options = replace(options, jobs=1)  # The server has threads, so it cannot fork safely.

    def refresh(self) -> bool:
        """Read the manifests again if a file has changed, and return whether they were read. Raises `NoInput`.

        A change must last for two calls. While an editor saves a file, it may be missing or empty, which would delete
        its CRDs.
        """
        if documents.STDIN in self._paths:
            return False
        previous, self._polled = self._polled, self._snapshot()
        if self._polled == self._seen or self._polled != previous:
            return False
        self._read(self._polled, NO_PROGRESS)
        return True

    def _read(self, before: dict[str, tuple[int, int]], progress: Progress) -> None:
        self._seen = before
        self.manifests = loading.load(self._paths, self._options, progress)
        self.inputs = in_path_order(self.manifests.inputs, self._paths)
        self._seen = _versions(self.manifests.used) | before  # A file that was saved meanwhile still counts as changed.

    def _snapshot(self) -> dict[str, tuple[int, int]]:
        names = list(self.manifests.used)
        for path in self._paths:
            with suppress(documents.NoInput):  # A URL, a revision, or a missing file, which reading will report.
                names += files.Listing([path], self._options.exclusions).found.values()
        return _versions(names)


def _versions(names: Iterable[str]) -> dict[str, tuple[int, int]]:
    """Return the modification time and size of each file that exists."""
    versions = {}
    for name in names:
        with suppress(OSError):
            status = Path(name).stat()
            versions[name] = status.st_mtime_ns, status.st_size
    return versions
