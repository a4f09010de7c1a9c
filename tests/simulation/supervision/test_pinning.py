"""A symbolic link that appears during an operation cannot redirect it."""

import sys
from pathlib import Path

import pytest

from crdkit.simulation.supervision.pinning import create_directories, pinned

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux isolates programs")


def test_pinned_path_ignores_a_replacement(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("checked")
    (tmp_path / "other").write_text("other")
    with pinned(tmp_path / "file") as path:
        (tmp_path / "file").unlink()
        (tmp_path / "file").symlink_to("other")
        assert path.read_text() == "checked"


def test_no_directory_is_created_behind_a_link(tmp_path: Path) -> None:
    volume = tmp_path / "volume"
    volume.mkdir()
    (volume / "link").symlink_to(tmp_path)
    with pytest.raises(ValueError, match="behind a symbolic link"):
        create_directories(volume / "link/new")
    with pytest.raises(ValueError, match="leads out of its volume"):
        create_directories(volume / "link/new", within=volume)
    assert list(tmp_path.iterdir()) == [volume]
