"""Tests for the lock on a data directory."""

from pathlib import Path

import pytest

from crdkit.apiserver.storage.errors import DirectoryInUse
from crdkit.apiserver.storage.lock import DirectoryLock


def test_releasing_twice_does_not_unlock_the_next_holder(tmp_path: Path) -> None:
    first = DirectoryLock(tmp_path)
    first.release()
    second = DirectoryLock(tmp_path)
    first.release()
    with pytest.raises(DirectoryInUse):
        DirectoryLock(tmp_path)
    second.release()
