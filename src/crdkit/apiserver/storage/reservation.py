"""Revision numbers that keep increasing across restarts of an in-memory store.

Otherwise a client could resume a watch at a resourceVersion from the previous run and silently miss changes.
"""

import logging
from pathlib import Path
from typing import Final

from crdkit.apiserver.storage.types import INITIAL_REVISION, Revision
from crdkit.system import own_files

logger = logging.getLogger(__name__)

BLOCK_SIZE: Final = 10_000


class RevisionReservation:
    """Keeps an in-memory store from reusing revision numbers after a restart.

    It reserves a large range of revisions by creating an empty file in ``directory``, named after the end of the
    range. After a restart, revisions continue from the highest such name. Several servers can share the directory.
    The constructor raises `OSError` if it is not writable.
    """

    def __init__(self, directory: Path) -> None:
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        self._directory = directory
        self.start: Final = Revision(max(self._bounds(), default=INITIAL_REVISION))
        """A revision above all those of earlier runs."""
        self._reserve(self.start)

    def cover(self, revision: Revision) -> None:
        """Ensure that ``revision`` is not reused after a restart, by reserving more revisions on disk if needed."""
        if revision < self._bound:
            return
        try:
            self._reserve(revision)
        except OSError as error:
            logger.warning("cannot record the current revision; restart clients when this server restarts: %s", error)

    def _reserve(self, revision: Revision) -> None:
        self._bound: int = revision + BLOCK_SIZE
        (self._directory / str(self._bound)).touch(mode=0o600)
        for bound in self._bounds():
            if bound < self._bound:
                own_files.remove(self._directory / str(bound), own_files.EMPTY)

    def _bounds(self) -> list[int]:
        return [int(path.name) for path in self._directory.iterdir() if path.name.isdecimal()]
